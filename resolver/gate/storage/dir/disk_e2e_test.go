//go:build e2e && linux

package dir

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/resolver/gate/storage"
)

func TestFullDisk(t *testing.T) {
	dir := storagetest.SmallDisk(t)
	s, filler := open(t, dir), filepath.Join(dir, "filler")
	put := func(size int) error {
		return s.Put(t.Context(), storagetest.Name(), bytes.NewReader(make([]byte, size)))
	}
	if err := put(17 << 20); !errors.Is(err, storage.ErrFull) {
		t.Errorf("Put of more than the disk: %v", err)
	}
	wantNoUploads(t, dir)
	var err error
	for err == nil {
		err = put(100 << 10)
	}
	if !errors.Is(err, storage.ErrFull) {
		t.Errorf("Put on a full disk: %v", err)
	}
	if err := os.WriteFile(filler, make([]byte, 1<<20), 0o600); err != nil {
		t.Errorf("uploads have left no room for a revocation: %v", err)
	}
	if os.WriteFile(filler, make([]byte, 17<<20), 0o600) == nil {
		t.Fatal("the disk is not full")
	}
	open(t, dir)
}
