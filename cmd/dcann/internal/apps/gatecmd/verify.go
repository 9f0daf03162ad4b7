package gatecmd

import (
	"context"
	"fmt"
	"io"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// verify checks a backup by restoring it into stores that discard everything.
func verify(ctx context.Context, backup io.Reader) (gate.RestoreResult, error) {
	got, err := gate.Restore(ctx, backup, storage.NopStore{}, discardBlobs{}, gate.RestoreOptions{})
	if err == nil {
		_, err = io.Copy(io.Discard, backup)
	}
	return got, err
}

// The function verdict summarises the verification of a complete backup. It returns "verified" or a warning.
func verdict(r gate.RestoreResult) string {
	if r.Customers == 0 {
		return "WARNING: the backup has no customers. If you have some, keep your earlier backups, and check that the gate's disk is mounted"
	}
	if r.Damaged == 0 {
		return "verified"
	}
	return fmt.Sprintf(`WARNING: it has no good copy of %d of the files: "dcann gate file damaged" lists them`, r.Damaged)
}

// discardBlobs is a storage.Blobs that discards all writes.
type discardBlobs struct{}

func (discardBlobs) Put(_ context.Context, _ string, r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return err
}
func (discardBlobs) Open(context.Context, string) (io.ReadSeekCloser, error) {
	return nil, storage.ErrNotFound
}
func (discardBlobs) Delete(context.Context, string) error                               { return nil }
func (discardBlobs) ListFrom(context.Context, string, func(string, string) error) error { return nil }

// PrintBackupSummary verifies a gate's backup, and prints a summary of it.
func PrintBackupSummary(ctx context.Context, session *program.Session, backup io.Reader) error {
	got, err := verify(ctx, backup)
	if err != nil {
		return err
	}
	return session.Show(map[string]any{"kind": "gate", "provider": got.Provider, "created": got.Time, "files": got.Files,
		"damaged": got.Damaged, "customers": got.Customers},
		func(w io.Writer) { _ = program.PrintLine(w, "a gate's %s, %s", describe(got), verdict(got)) })
}
