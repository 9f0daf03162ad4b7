package registry

import (
	"testing"

	"github.com/dcann/dcann/registry/jws"
)

// The test parses more keys than the cache has slots, so some keys must collide.
func TestKeyCacheHandlesCollisions(t *testing.T) {
	for range len(signerKeys) + 1 {
		private, err := jws.GenerateKey(jws.ES256)
		if err != nil {
			t.Fatal(err)
		}

		want := private.Public().Multikey()
		for range 2 {
			if got, err := parseSignerKey(want); err != nil || got.Multikey() != want {
				t.Fatalf("got %s and %v, want %s", got.Multikey(), err, want)
			}
			if _, err := parseSignerKey(want + "1"); err == nil {
				t.Fatal("an invalid key was accepted")
			}
		}
	}
}
