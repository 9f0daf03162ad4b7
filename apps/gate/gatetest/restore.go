package gatetest

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
)

// Restorable is InBubble with a trust file that also names the log which Restore begins.
func Restorable(t testing.TB) *World {
	w := InBubble(t)
	w.TrustFile += "log " + w.registry.Restore(w.registry).Key() + "\n"
	w.Trust = rogue.Must(resolver.Pinned([]byte(w.TrustFile), w.Node))
	return w
}

// Backup returns the registry as it is now.
func (w *World) Backup() *rogue.Registry {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.registry.Fork()
}

// Restore lets the registry go on from a backup.
func (w *World) Restore(backup *rogue.Registry) {
	w.settle()
	w.publish(func() { w.registry = w.registry.Restore(backup) })
}

// UpdateBy is Update with another rotation key than the first.
func (r *Record) UpdateBy(key jws.PrivateKey) {
	r.w.publish(func() { r.w.registry.Submit(key, registry.Content{Act: registry.Update, ID: r.ID, Record: &r.Record}) })
}

// DeactivateBy is Deactivate with another rotation key than the first, so that the first can undo it.
func (r *Record) DeactivateBy(key jws.PrivateKey) {
	r.w.publish(func() { r.w.registry.Submit(key, registry.Content{Act: registry.Deactivate, ID: r.ID}) })
}
