package dir

import (
	"testing"

	"github.com/dcann/dcann/resolver/gate/internal/storagetest"
)

var must = storagetest.Must

func open(t testing.TB, dir string) *Store {
	s, err := Open(dir)
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

func TestContract(t *testing.T) { storagetest.Blobs(t, open(t, t.TempDir())) }
