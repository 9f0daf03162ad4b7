package gate

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
)

// FuzzRestore checks that only the backup as it was written is restored. One store serves all inputs, since a failed
// restore can be repeated.
func FuzzRestore(f *testing.F) {
	open := func() *boltdb.Store {
		db, err := boltdb.Open(filepath.Join(f.TempDir(), "rows"))
		if err != nil {
			f.Fatal(err)
		}
		f.Cleanup(func() { db.Close() })
		return db
	}

	// Back up a minimal store with one row.
	s := newStore(open())
	to := open()
	var backup bytes.Buffer
	err := s.update(f.Context(), "", func(t *txn) error {
		t.put(prefixGrant+"a", grantRow{})
		return nil
	})

	if err != nil {
		f.Fatal(err)
	}
	if err := writeBackup(f.Context(), &backup, &damageTracker{store: s}, backupHeader{Time: 1}); err != nil {
		f.Fatal(err)
	}

	f.Add(backup.Bytes()[:backup.Len()-1])
	f.Fuzz(func(t *testing.T, text []byte) {
		if bytes.HasPrefix(text, backup.Bytes()) {
			return
		}
		if _, err := restoreBackup(t.Context(), bytes.NewReader(text), to, nil, restoreOptions{}); err == nil {
			t.Errorf("Restore accepted %q, want an error", text)
		}
	})
}
