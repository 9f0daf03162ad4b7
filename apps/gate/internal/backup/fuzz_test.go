package backup

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage/boltdb"
)

// FuzzRestore checks that Restore rejects every input except the intact backup. All inputs share one store, since a failed
// restore can be retried.
func FuzzRestore(f *testing.F) {
	open := func() *boltdb.Store {
		db, err := boltdb.Open(filepath.Join(f.TempDir(), "rows"))
		if err != nil {
			f.Fatal(err)
		}
		f.Cleanup(func() { db.Close() })
		return db
	}

	s := rows.NewStore(open())
	to := open()
	var backup bytes.Buffer
	err := s.Update(f.Context(), "", func(t *rows.Txn) error {
		t.Put(rows.PrefixGrant+"a", rows.Grant{})
		return nil
	})

	if err != nil {
		f.Fatal(err)
	}
	if err := Write(f.Context(), &backup, &damage.Tracker{Store: s}, Header{Time: 1}, []string{f.TempDir()}); err != nil {
		f.Fatal(err)
	}

	f.Add(backup.Bytes()[:backup.Len()-1])
	f.Fuzz(func(t *testing.T, text []byte) {
		if bytes.HasPrefix(text, backup.Bytes()) {
			return
		}
		if _, err := Restore(t.Context(), bytes.NewReader(text), to, nil, RestoreOptions{}); err == nil {
			t.Errorf("Restore accepted %q, want an error", text)
		}
	})
}
