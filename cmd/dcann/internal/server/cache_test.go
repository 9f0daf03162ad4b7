package server

import (
	"testing"

	"github.com/dcann/dcann/resolver"
)

// A server keeps only evidence of misbehaviour on disk. The other shelves (kinds of entries) stay in memory, because they
// would list the passports that use the server.
func TestCachePersistsOnlyEvidence(t *testing.T) {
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
