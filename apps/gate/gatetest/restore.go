package gatetest

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
)

// NewWithRestorableRegistry is like NewForSynctest, but its trust file also lists the new log that World.RestoreRegistry starts.
func NewWithRestorableRegistry(t testing.TB) *World {
	w := NewForSynctest(t)
	w.TrustFile += "log " + w.registry.RestoreFromBackup(w.registry).VerifierKey() + "\n"
	w.Trust = rogue.Must(resolver.Pinned([]byte(w.TrustFile), w.Node))
	return w
}

// SnapshotRegistry returns a snapshot of the registry, for RestoreRegistry.
func (w *World) SnapshotRegistry() *rogue.Registry {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.registry.Fork()
}

// RestoreRegistry rolls the registry back to a snapshot from SnapshotRegistry, and starts a new timeline.
func (w *World) RestoreRegistry(snapshot *rogue.Registry) {
	w.settle()
	w.publish(func() { w.registry = w.registry.RestoreFromBackup(snapshot) })
}

// PublishChangesWithKey is like PublishChanges, but signs with the given rotation key instead of the first one.
func (r *Record) PublishChangesWithKey(key jws.PrivateKey) {
	r.w.publish(func() {
		r.w.registry.SignAndAppendOperation(key, registry.Content{Act: registry.Update, ID: r.ID, Record: &r.Record})
	})
}

// DeactivateWithKey is like Deactivate, but signs with the given rotation key. The first rotation key can then undo the
// deactivation.
func (r *Record) DeactivateWithKey(key jws.PrivateKey) {
	r.w.publish(func() { r.w.registry.SignAndAppendOperation(key, registry.Content{Act: registry.Deactivate, ID: r.ID}) })
}
