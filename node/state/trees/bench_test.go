package trees

import (
	"errors"
	"flag"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/merkle"
)

var subjects = flag.Int("subjects", 1_000_000, "size of the map in BenchmarkLoad")

// newFilledDB returns a database whose Merkle log and map have this many random subjects.
func newFilledDB(b testing.TB, subjects int) *pebble.DB {
	db, err := pebble.Open(b.TempDir(), &pebble.Options{DisableWAL: true, MemTableSize: 64 << 20})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { db.Close() })

	var t Trees
	random := rand.NewChaCha8([32]byte{})
	for left := subjects; left > 0; left = subjects - int(t.Log.Size()) {
		leaves := make([]merkle.Leaf, min(left, 1_000_000))
		for i := range leaves {
			var subject merkle.Key
			_, _ = random.Read(subject[:])
			leaves[i], _ = merkle.NewLeaf(merkle.TypeCreate, subject, 0, 1, subject)
		}

		batch := db.NewBatch()
		t, err = t.AppendLeaves(db, batch, leaves)
		if err := errors.Join(err, batch.Commit(pebble.NoSync), batch.Close(), db.Flush()); err != nil {
			b.Fatal(err)
		}
	}
	return db
}

// BenchmarkLoad measures the time that a node needs at startup to load the Merkle log and map. Few of their rows fit in the block
// cache.
func BenchmarkLoad(b *testing.B) {
	db := newFilledDB(b, testkit.BenchmarkProblemSize(*subjects, 2000))
	for b.Loop() {
		if _, err := Load(db); err != nil {
			b.Fatal(err)
		}
	}
}
