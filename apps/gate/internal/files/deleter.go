package files

import (
	"context"
	"errors"
	"fmt"

	"github.com/dcann/dcann/apps/gate/internal/ownership"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/apps/storage"
)

// ErrDeletionOnHold means that this gate is not allowed to delete files at the moment. The caller should retry later.
var ErrDeletionOnHold = errors.New("the deletion is on hold")

// Deleter is the only way for a background job to delete a file. Before each deletion it checks that this gate may delete,
// because a gate that runs on a copy of the database could mistake the original gate's live files for garbage.
// TestBackgroundJobsDeleteFilesOnlyThroughDeleter enforces that no job bypasses it.
type Deleter struct {
	mayDelete func(context.Context) error
	blobs     storage.Blobs    // nil with an upstream
	upstream  *upstream.Client // nil with blobs
	backend   Backend
}

// NewDeleter returns a deleter that deletes only while mayDelete returns nil. Exactly one of the blob storage and the upstream
// client must be non-nil.
func NewDeleter(mayDelete func(context.Context) error, blobs storage.Blobs, upstreamClient *upstream.Client, backend Backend) *Deleter {
	return &Deleter{mayDelete: mayDelete, blobs: blobs, upstream: upstreamClient, backend: backend}
}

// CheckDeletionAllowed returns the reason why the gate must not delete files now, or nil. A job can call it to skip work that
// would be refused.
func (d *Deleter) CheckDeletionAllowed(ctx context.Context) error { return d.mayDelete(ctx) }

// UsesUpstream reports whether the files are at an upstream, and not in blobs.
func (d *Deleter) UsesUpstream() bool { return d.blobs == nil }

// ForOperatorRequest returns the deleter for an erasure that the operator has just requested. At an upstream, this deleter skips
// the mayDelete check, so it deletes even if the gate runs on a copy of the database. Background jobs must not call
// ForOperatorRequest.
func (d *Deleter) ForOperatorRequest() *Deleter {
	if !d.UsesUpstream() {
		return d
	}
	return NewDeleter(func(context.Context) error { return nil }, nil, d.upstream, d.backend)
}

// ifAllowed calls the deletion function if the gate may delete, and otherwise returns ErrDeletionOnHold. If the permission check
// itself fails, its error is returned unchanged.
func (d *Deleter) ifAllowed(ctx context.Context, deletion func() error) error {
	err := d.CheckDeletionAllowed(ctx)
	if ownership.IsDeletionBlocked(err) {
		return fmt.Errorf("%w: %w", ErrDeletionOnHold, err)
	}
	if err != nil {
		return err
	}
	return deletion()
}

// DeleteBlob deletes a blob that no row refers to.
func (d *Deleter) DeleteBlob(ctx context.Context, name string) error {
	if d.UsesUpstream() || storage.CheckBlobName(name) != nil { // an invalid name comes from a damaged row
		return nil
	}
	return d.ifAllowed(ctx, func() error { return d.blobs.Delete(ctx, name) })
}

// DeleteOrphan deletes a blob or an upstream folder that OrphanFinder has found.
func (d *Deleter) DeleteOrphan(ctx context.Context, blobOrFolderName string) error {
	return d.ifAllowed(ctx, func() error {
		if d.UsesUpstream() {
			return wrapUpstreamError(d.upstream.RemoveAll(ctx, blobOrFolderName))
		}
		return d.blobs.Delete(ctx, blobOrFolderName)
	})
}

// DeleteFolder deletes a customer's folder from the upstream. Without an upstream it does nothing, because each blob has its own
// deletion job. It ignores ErrFilesMayRemainUpstream: a retry would not help, and UpstreamFolders.CheckFilesErased reports such folders.
func (d *Deleter) DeleteFolder(ctx context.Context, folder rows.Folder) error {
	if !d.UsesUpstream() {
		return nil
	}

	err := d.ifAllowed(ctx, func() error { return d.backend.ClearFolder(ctx, folder) })
	if errors.Is(err, ErrFilesMayRemainUpstream) {
		return nil
	}
	return err
}

// IsFolderEmpty reports whether a folder has no files. At an upstream, listing a folder also deletes the gate's old temporary
// files in it, so IsFolderEmpty fails unless the gate may delete.
func (d *Deleter) IsFolderEmpty(ctx context.Context, folder rows.Folder) (empty bool, _ error) {
	if !d.UsesUpstream() {
		return d.backend.isEmpty(ctx, folder)
	}

	err := d.ifAllowed(ctx, func() (err error) {
		empty, err = d.backend.isEmpty(ctx, folder)
		return err
	})
	return empty, err
}
