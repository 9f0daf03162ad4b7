package trees

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry/merkle"
)

// AppendLeaves prefetches the buckets of a large batch in parallel. The resulting root must equal that of a map built from all
// rows.
func TestParallelPrefetchMatchesFullScan(t *testing.T) {
	db := newFilledDB(t, 5000)
	before, err := Load(db)
	if err != nil {
		t.Fatal(err)
	}

	// Change some of the stored subjects, and add as many new ones. The stored subjects are regenerated from newFilledDB's seed.
	var leaves []merkle.Leaf
	for _, seed := range [][32]byte{{}, {1}} {
		random := rand.NewChaCha8(seed)
		for range 4 * minBucketsPerReader {
			var subject merkle.Key
			_, _ = random.Read(subject[:])
			leaf, _ := merkle.NewLeaf(merkle.TypeCreate, subject, 0, 2, subject)
			leaves = append(leaves, leaf)
		}
	}

	batch := db.NewBatch()
	after, err := before.AppendLeaves(db, batch, leaves)
	if err := errors.Join(err, batch.Commit(pebble.NoSync), batch.Close()); err != nil {
		t.Fatal(err)
	}

	rows, err := openRows(db)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = rows.close() }()

	size := after.Map.LogSize()
	scanned, err := merkle.BuildMap(size, rows, nil)
	if err != nil || scanned.Root() != after.Map.Root() {
		t.Errorf("the rows give the root %s, %v, want %s", scanned.Root(), err, after.Map.Root())
	}
	_, row, err := rows.Seek(leaves[0].Subject())
	if count := row.OpeningAt(size).Count; err != nil || count != 2 {
		t.Errorf("a changed subject has %d leaves, %v, want 2", count, err)
	}
}
