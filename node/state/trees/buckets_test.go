package trees

import (
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
)

// Load reads buckets in one goroutine and hashes them in another. An error in either goroutine must stop the other one too. This
// map has more buckets than the channel between the goroutines can hold, so the other goroutine would otherwise block.
func TestLoadingLargeMapDetectsDamagedBuckets(t *testing.T) {
	db := newFilledDB(t, 150*bucketBatchSize)
	if _, err := Load(db); err != nil {
		t.Fatal(err)
	}

	for _, damage := range []struct{ name, hash, wantText string }{
		// This bucket sorts first. Its hash has the right length, but is fake.
		{"\x00", strings.Repeat("h", 32), "impossible hash"},
		// This bucket sorts near the end, and its hash is too short.
		{"\xff\xff\x80", "short", "has a hash of 5 bytes"},
	} {
		batch := db.NewIndexedBatch()
		if err := batch.Set(append([]byte{local, spaceBucket}, damage.name...), []byte(damage.hash), pebble.NoSync); err != nil {
			t.Fatal(err)
		}
		if _, err := Load(batch); err == nil || !strings.Contains(err.Error(), damage.wantText) {
			t.Errorf("with the bucket %x: got %v, want %q", damage.name, err, damage.wantText)
		}
		batch.Close()
	}
}
