package gate

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// storeFormat keeps grants with shapes or subscribe, and places with mappedPrefix, out of a store that a gate of an earlier
// release may use. That gate would ignore shapes and since, count no changes, and use the wrong folder. It refuses to start
// on a store with formatShapes.
type storeFormat struct {
	store     store
	exclusive bool        // no other gate can have the store open
	raised    atomic.Bool // the store was seen with formatShapes
}

func (s store) format(ctx context.Context) (int, error) {
	var own gateRow
	_, err := s.read(ctx, keyGate, &own)
	return own.Format, err
}

// offersShapes reports whether the gate takes such grants. It asks a shared store until that is raised, since
// the provider raises it through any one gate.
func (f *storeFormat) offersShapes(ctx context.Context) (bool, error) {
	if f.exclusive || f.raised.Load() {
		return true, nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second) // the metadata must come also while the store is down
	defer cancel()
	found, err := f.store.format(ctx)
	if found >= formatShapes {
		f.raised.Store(true)
	}
	return found >= formatShapes, err
}

// admit prepares the store for a grant, or refuses that.
func (f *storeFormat) admit(ctx context.Context, p grant.Permission) error {
	switch {
	case len(p.Shapes) > 0:
		return f.require(ctx, "limit a grant to shapes and months")
	case p.Allows(grant.Subscribe):
		return f.require(ctx, "tell a company of changes")
	}
	return nil
}

// require raises the store, or says what the vault lacks. A single gate raises its store only when it must, so its
// provider can go back to an earlier release until then.
func (f *storeFormat) require(ctx context.Context, lacks string) error {
	switch offered, err := f.offersShapes(ctx); {
	case err != nil:
		return err
	case !offered:
		return grant.Errorf(vault.Invalid, "this vault cannot %s yet: "+
			`its provider must upgrade all its gates, and then run "dcann gate upgrade"`, lacks)
	}
	return f.raise(ctx)
}

func (f *storeFormat) raise(ctx context.Context) error {
	if found, err := f.store.format(ctx); err != nil || found >= formatShapes {
		return err
	}
	return f.store.update(ctx, keyGate, func(t *rows) error {
		if own := (gateRow{}); t.get(keyGate, &own) {
			own.Format = max(own.Format, formatShapes)
			t.put(keyGate, own)
		}
		return nil
	})
}
