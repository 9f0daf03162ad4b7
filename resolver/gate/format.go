package gate

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// storeFormat manages the format version of the store. These features need the version formatShapes: grants that are limited
// to certain kinds of records (shapes) or months, grants that report file changes (subscribe), and folders that are mapped
// to another name at the storage server behind the gate.
//
// Several gates may share a store. A gate of an earlier release would ignore those limits, report no changes, and use the
// wrong folder. Such a gate refuses to start on a store with formatShapes, so the features are safe once the store has that
// version.
type storeFormat struct {
	store     store
	exclusive bool        // no other gate can have the store open
	raised    atomic.Bool // caches that the store has formatShapes
}

func (s store) format(ctx context.Context) (int, error) {
	var row gateRow
	_, err := s.read(ctx, keyGate, &row)
	return row.Format, err
}

// offersShapes reports whether the gate accepts grants with shapes or subscribe. It reads a shared store on every call until
// the version is raised, because the provider may raise it through another gate.
func (f *storeFormat) offersShapes(ctx context.Context) (bool, error) {
	if f.exclusive || f.raised.Load() {
		return true, nil
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second) // the metadata route must answer even while the store is down
	defer cancel()
	version, err := f.store.format(ctx)
	if version >= formatShapes {
		f.raised.Store(true)
	}
	return version >= formatShapes, err
}

// admit checks that the store's format supports the permission p, and raises the format if necessary.
func (f *storeFormat) admit(ctx context.Context, p grant.Permission) error {
	switch {
	case len(p.Shapes) > 0:
		return f.require(ctx, "limit a grant to shapes and months")
	case p.Allows(grant.Subscribe):
		return f.require(ctx, "tell a company of changes")
	}
	return nil
}

// require makes sure that the store has formatShapes. feature completes the error "this vault cannot ...".
//
// The provider must raise the version of a shared store by hand. A gate with an exclusive store raises it here, at the first
// use of a feature, so that the provider can downgrade until then.
func (f *storeFormat) require(ctx context.Context, feature string) error {
	switch offered, err := f.offersShapes(ctx); {
	case err != nil:
		return err
	case !offered:
		return grant.Errorf(vault.Invalid, "this vault cannot %s yet: "+
			`its provider must upgrade all its gates, and then run "dcann gate upgrade"`, feature)
	}
	return f.raise(ctx)
}

// raise sets the store's format version to formatShapes, unless it is that high already.
func (f *storeFormat) raise(ctx context.Context) error {
	if version, err := f.store.format(ctx); err != nil || version >= formatShapes {
		return err
	}

	return f.store.update(ctx, keyGate, func(t *txn) error {
		if row := (gateRow{}); t.get(keyGate, &row) {
			row.Format = max(row.Format, formatShapes)
			t.put(keyGate, row)
		}
		return nil
	})
}
