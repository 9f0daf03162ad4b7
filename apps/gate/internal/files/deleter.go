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

// ErrDeletionOnHold says that this gate may not delete files now. The caller keeps its work for later.
var ErrDeletionOnHold = errors.New("the deletion is on hold")

// Deleter is the only way for a routine job to delete a file. It asks before each deletion whether this gate may delete,
// because a copy of a gate may take the original's live files for garbage. TestOnlyTheDeleterDeletesForJobs guards that.
type Deleter struct {
	mayDelete func(context.Context) error
	blobs     storage.Blobs   // nil with an upstream
	upstream  *upstream.Vault // nil with blobs
	backend   Backend
}

// NewDeleter returns a deleter that deletes only while mayDelete returns nil. Either blobs or up is nil.
func NewDeleter(mayDelete func(context.Context) error, blobs storage.Blobs, up *upstream.Vault, backend Backend) *Deleter {
	return &Deleter{mayDelete: mayDelete, blobs: blobs, upstream: up, backend: backend}
}

// Hold returns why the gate must not delete files now, or nil. A job can ask in order to skip work that would be refused.
func (d *Deleter) Hold(ctx context.Context) error { return d.mayDelete(ctx) }

// AtUpstream reports whether the files are at an upstream, and not in blobs.
func (d *Deleter) AtUpstream() bool { return d.blobs == nil }

// OnRequest returns the deleter for an erase that the operator has just asked for. At an upstream, that request deletes
// directly, even at a copy. No routine job may call OnRequest.
func (d *Deleter) OnRequest() *Deleter {
	if !d.AtUpstream() {
		return d
	}
	return NewDeleter(func(context.Context) error { return nil }, nil, d.upstream, d.backend)
}

// ifAllowed runs a deletion, or returns ErrDeletionOnHold. A failure to find out is an ordinary error.
func (d *Deleter) ifAllowed(ctx context.Context, deletion func() error) error {
	err := d.Hold(ctx)
	if ownership.IsHold(err) {
		return fmt.Errorf("%w: %w", ErrDeletionOnHold, err)
	}
	if err != nil {
		return err
	}
	return deletion()
}

// DeleteBlob deletes a blob that no row refers to.
func (d *Deleter) DeleteBlob(ctx context.Context, name string) error {
	if d.AtUpstream() || storage.CheckName(name) != nil { // the name came from a damaged row
		return nil
	}
	return d.ifAllowed(ctx, func() error { return d.blobs.Delete(ctx, name) })
}

// DeleteOrphan deletes a blob or an upstream's folder that Orphans has found.
func (d *Deleter) DeleteOrphan(ctx context.Context, name string) error {
	return d.ifAllowed(ctx, func() error {
		if d.AtUpstream() {
			return wrapUpstreamError(d.upstream.RemoveAll(ctx, name))
		}
		return d.blobs.Delete(ctx, name)
	})
}

// DeleteFolder deletes the folder of a place from the upstream. Blobs have no folders: each gets a job of its own.
// A folder that may remain is no error here, since a retry would not help: UpstreamFolders.Remains reports it.
func (d *Deleter) DeleteFolder(ctx context.Context, p rows.Place) error {
	if !d.AtUpstream() {
		return nil
	}

	err := d.ifAllowed(ctx, func() error { return d.backend.ClearPlace(ctx, p) })
	if errors.Is(err, ErrMayRemain) {
		return nil
	}
	return err
}

// CheckEmpty reports whether a place has no files. At an upstream that takes a listing, which deletes old scratch files.
func (d *Deleter) CheckEmpty(ctx context.Context, p rows.Place) (empty bool, _ error) {
	if !d.AtUpstream() {
		return d.backend.isEmpty(ctx, p)
	}

	err := d.ifAllowed(ctx, func() (err error) {
		empty, err = d.backend.isEmpty(ctx, p)
		return err
	})
	return empty, err
}
