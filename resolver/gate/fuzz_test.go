package gate

import (
	"bytes"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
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

// FuzzRevocations checks that each journal entry which parses survives a round trip through its text.
func FuzzRevocations(f *testing.F) {
	f.Add(fmt.Sprintf("\na %s ;\n\nb c d %s ;\r\ne", checksum("a"), checksum("b c d")))
	f.Add("undelete 7 a b c " + checksum("undelete 7 a b c") + " ;")
	f.Fuzz(func(t *testing.T, text string) {
		_ = readEntries(strings.NewReader(text), func(a journalEntry) error {
			if again, err := parseEntry(strings.Fields(a.String())); err != nil || again != a {
				t.Errorf("round trip: got %+v, %v; want %+v", again, err, a)
			}
			return nil
		})
	})
}

// FuzzRestore checks that only the backup as it was written is restored. One store serves all inputs, since a failed
// restore can be repeated.
func FuzzRestore(f *testing.F) {
	open := func() *boltdb.Store {
		rows, err := boltdb.Open(filepath.Join(f.TempDir(), "rows"))
		if err != nil {
			f.Fatal(err)
		}
		f.Cleanup(func() { rows.Close() })
		return rows
	}

	// Back up a minimal gate with one row.
	g := &Gate{meter: &meter{now: time.Now}, store: newStore(open()), now: func() time.Time { return time.Unix(1, 0) }}
	to := open()
	g.damages = &damageTracker{store: g.store}
	g.guard = &rollbackGuard{journal: new(journal), stamps: &stamps{storeID: gateRow{}.id()}}
	var backup bytes.Buffer
	err := g.store.update(f.Context(), "", func(t *txn) error {
		t.put(prefixGrant+"a", grantRow{})
		return nil
	})

	if err != nil {
		f.Fatal(err)
	}
	if err := g.Backup(f.Context(), &backup, false); err != nil {
		f.Fatal(err)
	}

	f.Add(backup.Bytes()[:backup.Len()-1])
	f.Fuzz(func(t *testing.T, text []byte) {
		if bytes.HasPrefix(text, backup.Bytes()) {
			return
		}
		if _, err := Restore(t.Context(), bytes.NewReader(text), to, nil); err == nil {
			t.Errorf("Restore accepted %q, want an error", text)
		}
	})
}
