//go:build e2e && linux

package dir

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/storagetest"
)

// An upload that does not fit fails with ErrFull, and leaves no temporary file.
func TestUploadOnFullDiskFailsWithErrFull(t *testing.T) {
	dir := storagetest.MountSmallDisk(t) // less than 17 MiB
	s := open(t, dir)
	filler := filepath.Join(dir, "filler")
	put := func(size int) error {
		return s.Put(t.Context(), storagetest.NewBlobName(), bytes.NewReader(make([]byte, size)))
	}
	if err := put(17 << 20); !errors.Is(err, storage.ErrFull) {
		t.Errorf("Put of more than the disk: got %v, want ErrFull", err)
	}
	wantNoUploads(t, dir)

	// Uploads stop before the disk is quite full, so that the gate's database can still grow.
	var err error
	for err == nil {
		err = put(100 << 10)
	}
	if !errors.Is(err, storage.ErrFull) {
		t.Errorf("Put on a full disk: got %v, want ErrFull", err)
	}
	if err := os.WriteFile(filler, make([]byte, 1<<20), 0o600); err != nil {
		t.Errorf("uploads have left no room for a revocation: %v", err)
	}

	// The store opens even without any free space.
	if os.WriteFile(filler, make([]byte, 17<<20), 0o600) == nil {
		t.Fatal("the disk is not full")
	}
	open(t, dir)
}
