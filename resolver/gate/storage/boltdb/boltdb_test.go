package boltdb

import (
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/resolver/gate/internal/storagetest"
	"github.com/dcann/dcann/resolver/gate/storage"
)

var must = storagetest.Must

func open(t testing.TB, dir string) *Store {
	s, err := Open(filepath.Join(dir, "gate.db"))
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

func TestContract(t *testing.T) {
	storagetest.Rows(t, func(t *testing.T) (a, b storage.Rows) {
		s := open(t, t.TempDir())
		return s, s
	})
}
