package orgserver

import (
	"encoding/binary"
	"testing"

	"github.com/dcann/dcann/resolver"
)

// Cache entries other than evidence stay in memory, because on disk they would reveal which passports use the server.
func TestCacheWritesOnlyMisbehaviourEvidenceToDisk(t *testing.T) {
	disk := resolver.Dir(t.TempDir())
	for _, shelf := range []resolver.Shelf{resolver.Answers, resolver.Counts, resolver.Homes, resolver.Evidence} {
		c := newCache(disk)
		if err := c.Update(shelf, resolver.Key{}, func([]byte) []byte { return []byte("x") }); err != nil {
			t.Fatal(err)
		}
		if got, err := c.Get(shelf, resolver.Key{}); string(got) != "x" {
			t.Errorf("%s has %q, %v: expected what was stored", shelf, got, err)
		}

		persists := shelf == resolver.Evidence
		if got, err := newCache(disk).Get(shelf, resolver.Key{}); err != nil || (got != nil) != persists {
			t.Errorf("after a restart, %s has %q, %v: expected an entry: %t", shelf, got, err, persists)
		}
	}
}

// Every read needs the provider's record. The cache must keep that record while three times its capacity in passports is added.
func TestCacheDoesNotEvictFrequentlyUsedRecord(t *testing.T) {
	c := newCache(nil)
	put := func(i int) (k resolver.Key) {
		binary.BigEndian.PutUint32(k[:], uint32(i))
		if err := c.Update(resolver.Answers, k, func([]byte) []byte { return []byte("x") }); err != nil {
			t.Fatal(err)
		}
		return k
	}

	provider := put(0)
	for i := range 3 * cachedRecords {
		put(i + 1)
		if got, _ := c.Get(resolver.Answers, provider); got == nil {
			t.Fatalf("the provider's record is gone after %d passports", i+1)
		}
	}

	c.answers.CleanUp()
	if got := c.answers.EstimatedSize(); got > cachedRecords {
		t.Errorf("the cache has %d records, want at most %d", got, cachedRecords)
	}
}
