package gate

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// storeFormat manages the format version of the store, which gates newer features: grants with shapes or subscribe, and
// places with mappedPrefix.
//
// A gate of an earlier release that shares the store would ignore shapes and since, count no changes, and use the wrong
// folder. Such a gate refuses to start on a store with formatShapes, so the features are allowed only once the store has
// that version.
type storeFormat struct {
	store     store
	exclusive bool        // no other gate can have the store open
	raised    atomic.Bool // caches that the store has formatShapes
}

func (s store) format(ctx context.Context) (int, error) {
	var storeRow gateRow
	_, err := s.read(ctx, keyGate, &storeRow)
	return storeRow.Format, err
}

// offersShapes reports whether the gate accepts grants with shapes or subscribe. It reads a shared store on every call until
// the version is raised, because the provider may raise it through another gate.
func (f *storeFormat) offersShapes(ctx context.Context) (bool, error) {
	if f.exclusive || f.raised.Load() {
		return true, nil
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second) // the metadata route must answer even while the store is down
	defer cancel()
	found, err := f.store.format(ctx)
	if found >= formatShapes {
		f.raised.Store(true)
	}
	return found >= formatShapes, err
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

// require raises the format, or returns an error that says the vault cannot yet do feature. A single gate raises its format
// only when a feature needs it, so that the provider can downgrade until then.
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
	if found, err := f.store.format(ctx); err != nil || found >= formatShapes {
		return err
	}

	return f.store.update(ctx, keyGate, func(t *txn) error {
		if storeRow := (gateRow{}); t.get(keyGate, &storeRow) {
			storeRow.Format = max(storeRow.Format, formatShapes)
			t.put(keyGate, storeRow)
		}
		return nil
	})
}
