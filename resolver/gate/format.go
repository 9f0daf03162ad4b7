package gate

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// storeFormat keeps grants with shapes out of a store that a gate of an earlier release may use. That gate would
// ignore shapes and since, and it refuses to start on a store with formatShapes.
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

// offersShapes reports whether the gate takes grants with shapes. It asks a shared store until that is raised, since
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

// admitShapes prepares the store for a grant with shapes, or refuses that. A single gate raises its store only now,
// so its provider can go back to an earlier release until then.
func (f *storeFormat) admitShapes(ctx context.Context) error {
	switch offered, err := f.offersShapes(ctx); {
	case err != nil:
		return err
	case !offered:
		return grant.Errorf(vault.Invalid, "this vault cannot limit a grant to shapes and months yet: "+
			`its provider must upgrade all its gates, and then run "dcann gate upgrade"`)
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
