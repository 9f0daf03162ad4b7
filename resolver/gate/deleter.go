package gate

import (
	"context"
	"errors"
	"fmt"

	"github.com/dcann/dcann/resolver/gate/internal/rows"
	"github.com/dcann/dcann/resolver/gate/storage"
	"github.com/dcann/dcann/resolver/gate/upstream"
)

// errDeletionOnHold says that this gate may not delete files now. The caller keeps its work for later.
var errDeletionOnHold = errors.New("the deletion is on hold")

// fileDeleter is the only way for a routine job to delete a file. It asks before each deletion whether this gate may delete,
// because a copy of a gate may take the original's live files for garbage. TestOnlyTheDeleterDeletesForJobs guards that.
type fileDeleter struct {
	mayDelete func(context.Context) error
	blobs     storage.Blobs   // nil with an upstream
	upstream  *upstream.Vault // nil with blobs
	backend   fileBackend
}

// newDeleter returns a deleter that deletes only while mayDelete returns nil. Either blobs or up is nil.
func newDeleter(mayDelete func(context.Context) error, blobs storage.Blobs, up *upstream.Vault, backend fileBackend) *fileDeleter {
	return &fileDeleter{mayDelete: mayDelete, blobs: blobs, upstream: up, backend: backend}
}

// hold returns why the gate must not delete files now, or nil. A job can ask in order to skip work that would be refused.
func (d *fileDeleter) hold(ctx context.Context) error { return d.mayDelete(ctx) }

// atUpstream reports whether the files are at an upstream, and not in blobs.
func (d *fileDeleter) atUpstream() bool { return d.blobs == nil }

// onRequest returns the deleter for an erase that the operator has just asked for. At an upstream, that request deletes
// directly, even at a copy. No routine job may call onRequest.
func (d *fileDeleter) onRequest() *fileDeleter {
	if !d.atUpstream() {
		return d
	}
	return newDeleter(func(context.Context) error { return nil }, nil, d.upstream, d.backend)
}

// ifAllowed runs a deletion, or returns errDeletionOnHold.
func (d *fileDeleter) ifAllowed(ctx context.Context, deletion func() error) error {
	if err := d.hold(ctx); err != nil {
		return fmt.Errorf("%w: %w", errDeletionOnHold, err)
	}
	return deletion()
}

// deleteBlob deletes a blob that no row refers to.
func (d *fileDeleter) deleteBlob(ctx context.Context, name string) error {
	if d.atUpstream() || storage.CheckName(name) != nil { // the name came from a damaged row
		return nil
	}
	return d.ifAllowed(ctx, func() error { return d.blobs.Delete(ctx, name) })
}

// deleteOrphan deletes a blob or an upstream's folder that orphanSet has found.
func (d *fileDeleter) deleteOrphan(ctx context.Context, name string) error {
	return d.ifAllowed(ctx, func() error {
		if d.atUpstream() {
			return wrapUpstreamError(d.upstream.RemoveAll(ctx, name))
		}
		return d.blobs.Delete(ctx, name)
	})
}

// deleteFolder deletes the folder of the place at path from the upstream. Blobs have no folders: each gets a job of its own.
func (d *fileDeleter) deleteFolder(ctx context.Context, path string) error {
	if !d.atUpstream() {
		return nil
	}
	return d.ifAllowed(ctx, func() error { return d.backend.clearPlace(ctx, path) })
}

// checkEmpty reports whether a place has no files. At an upstream that takes a listing, which deletes old scratch files.
func (d *fileDeleter) checkEmpty(ctx context.Context, p rows.Place) (empty bool, _ error) {
	if !d.atUpstream() {
		return d.backend.isEmpty(ctx, p)
	}

	err := d.ifAllowed(ctx, func() (err error) {
		empty, err = d.backend.isEmpty(ctx, p)
		return err
	})
	return empty, err
}
