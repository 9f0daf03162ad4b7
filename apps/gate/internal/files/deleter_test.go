package files

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/gate/internal/ownership"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/dir"
)

var errCopy = ownership.ErrBucketInUse

// The deleter checks its permission for each blob, so a hold that begins during a sweep stops the next deletion.
func TestDeleterRechecksPermissionBeforeEachBlob(t *testing.T) {
	blobs, err := dir.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	var hold error
	d := NewDeleter(func(context.Context) error { return hold }, blobs, nil, nil)

	for method, deletion := range map[string]func(context.Context, string) error{
		"DeleteBlob":              d.DeleteBlob,
		"DeleteOrphan":            d.DeleteOrphan,
		"DeleteOrphan on request": d.ForOperatorRequest().DeleteOrphan,
	} {
		for _, hold = range []error{nil, errCopy} {
			name := rows.RandomName()
			if err := blobs.Put(t.Context(), name, strings.NewReader("content")); err != nil {
				t.Fatal(err)
			}
			if err := deletion(t.Context(), name); !errors.Is(err, hold) {
				t.Errorf("%s: got %v, want %v", method, err, hold)
			}

			content, err := blobs.Open(t.Context(), name)
			if err == nil {
				content.Close()
			}
			if gone := errors.Is(err, storage.ErrNotFound); gone != (hold == nil) {
				t.Errorf("%s with the hold %v: the blob is gone: %t", method, hold, gone)
			}
		}
	}
}

// This deleter has no upstream or backend to call, so any attempt to reach one would panic.
func TestDeleterDoesNotContactUpstreamIfDeletionIsForbidden(t *testing.T) {
	d := NewDeleter(func(context.Context) error { return errCopy }, nil, nil, nil)

	_, listErr := d.IsFolderEmpty(t.Context(), rows.Folder{Path: "s/a"})
	for method, err := range map[string]error{
		"CheckEmpty":   listErr,
		"DeleteFolder": d.DeleteFolder(t.Context(), rows.Folder{Path: "s/a"}),
		"DeleteOrphan": d.DeleteOrphan(t.Context(), "s/a"),
	} {
		if !errors.Is(err, ErrDeletionOnHold) {
			t.Errorf("%s: got %v, want %v", method, err, ErrDeletionOnHold)
		}
	}

	if err := d.ForOperatorRequest().CheckDeletionAllowed(t.Context()); err != nil {
		t.Errorf("the operator's erase is held back: %v", err)
	}
}

func TestDeleterReturnsStoreErrorFromPermissionCheck(t *testing.T) {
	d := NewDeleter(func(context.Context) error { return storage.ErrUnavailable }, nil, nil, nil)
	err := d.DeleteFolder(t.Context(), rows.Folder{Path: "s/a"})
	if !errors.Is(err, storage.ErrUnavailable) || errors.Is(err, ErrDeletionOnHold) {
		t.Errorf("got %v, want the store's error, and no hold", err)
	}
}
