package rows

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Format manages the format version of the store. These features need the version formatShapes: grants that are limited
// to certain kinds of records (shapes) or months, grants that report file changes (subscribe), and folders that are mapped
// to another name at the storage server behind the gate.
//
// Several gates may share a store. A gate of an earlier release would ignore those limits, report no changes, and use the
// wrong folder. Such a gate refuses to start on a store with formatShapes, so the features are safe once the store has that
// version.
type Format struct {
	Store     Store
	Exclusive bool        // no other gate can have the store open
	raised    atomic.Bool // caches that the store has formatShapes
}

func (s Store) format(ctx context.Context) (int, error) {
	var row Gate
	_, err := s.Read(ctx, KeyGate, &row)
	return row.Format, err
}

// OffersShapes reports whether the gate accepts grants with shapes or subscribe. It reads a shared store on every call until
// the version is raised, because the provider may raise it through another gate.
func (f *Format) OffersShapes(ctx context.Context) (bool, error) {
	if f.Exclusive || f.raised.Load() {
		return true, nil
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second) // the metadata route must answer even while the store is down
	defer cancel()
	version, err := f.Store.format(ctx)
	if version >= formatShapes {
		f.raised.Store(true)
	}
	return version >= formatShapes, err
}

// Admit checks that the store's format supports the permission p, and raises the format if necessary.
func (f *Format) Admit(ctx context.Context, p grant.Permission) error {
	switch {
	case len(p.Shapes) > 0:
		return f.Require(ctx, "limit a grant to shapes and months")
	case p.Allows(grant.Subscribe):
		return f.Require(ctx, "tell a company of changes")
	}
	return nil
}

// Require makes sure that the store has formatShapes. feature completes the error "this vault cannot ...".
//
// The provider must raise the version of a shared store by hand. A gate with an exclusive store raises it here, at the first
// use of a feature, so that the provider can downgrade until then.
func (f *Format) Require(ctx context.Context, feature string) error {
	switch offered, err := f.OffersShapes(ctx); {
	case err != nil:
		return err
	case !offered:
		return grant.Errorf(vault.Invalid, "this vault cannot %s yet: "+
			`its provider must upgrade all its gates, and then run "dcann gate upgrade"`, feature)
	}
	return f.raise(ctx)
}

// raise sets the store's format version to formatShapes, unless it is that high already.
func (f *Format) raise(ctx context.Context) error {
	if version, err := f.Store.format(ctx); err != nil || version >= formatShapes {
		return err
	}

	return f.Store.Update(ctx, KeyGate, func(t *Txn) error {
		if row := (Gate{}); t.Get(KeyGate, &row) {
			row.Format = max(row.Format, formatShapes)
			t.Put(KeyGate, row)
		}
		return nil
	})
}
