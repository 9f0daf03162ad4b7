package gate

import (
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
)

// FuzzBearer checks that no Authorization header yields a token other than the one that the gate has issued.
func FuzzBearer(f *testing.F) {
	rows, err := boltdb.Open(filepath.Join(f.TempDir(), "rows"))
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { rows.Close() })

	secret := []byte("secret")
	row := gateRow{Tokens: []tokenSecret{{Key: secret}}}
	g := &Gate{store: newStore(rows), now: func() time.Time { return time.Unix(1, 0) }}
	guard := &rollbackGuard{journal: new(journal), stamps: &stamps{storeID: row.id()}}
	g.secrets = &tokenSecrets{store: g.store, guard: guard, provider: new(provider), now: g.now, exclusive: true}
	err = g.store.update(f.Context(), keyGate, func(t *txn) error {
		t.put(keyGate, row)
		return nil
	})
	if err != nil {
		f.Fatal(err)
	}

	// The token expires at second 2, and the clock stands at second 1.
	sealed := bearer{vault.ScopeHolder, "did", "key", 2}
	f.Add("bearer  " + sealed.seal(secret))
	f.Fuzz(func(t *testing.T, header string) {
		request := &http.Request{Header: http.Header{"Authorization": {header}}}
		if got, err := g.bearer(&call{r: request}); err == nil && got != sealed {
			t.Errorf("header %q: got the token %+v, want %+v or an error", header, got, sealed)
		}
	})
}
