package gate

import (
	"bytes"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
)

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
