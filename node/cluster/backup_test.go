package cluster

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
)

// A backup that is cancelled, as at a shutdown, reports the cancellation. If it reported damage, the operator would discard an
// intact state.
func TestCancelledBackupIsNotReportedAsDamage(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n1 := startCluster(t, 1, nil).leader()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := n1.Backup(ctx, true); !errors.Is(err, context.Canceled) || strings.Contains(err.Error(), "damaged") {
			t.Errorf("cancelled backup: got %v, want context.Canceled and no mention of damage", err)
		}
	})
}

// A backup timer can fire between the first election and the first policy. That backup would have no country and no data.
func TestBackupBeforeFirstPolicyIsRefused(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := newFleet(t, 1, newNet(), nil)
		f.server("n1").start()
		n1 := f.leader()

		for _, stale := range []bool{false, true} {
			backup, err := n1.Backup(timeoutContext(t), stale)
			if err == nil {
				_ = backup.Close()
			}
			if !errors.Is(err, registry.Unavailable) {
				t.Errorf("stale %t: got %v, want the kind %v", stale, err, registry.Unavailable)
			}
		}
	})
}

// A partitioned or removed node refuses to make a backup. If the caller allows a stale backup, the node makes one and marks it as
// stale. An unmarked backup would silently lack the writes that the other nodes have acknowledged since this node was cut off.
func TestBackupOfIsolatedNodeIsRefusedOrMarkedStale(t *testing.T) {
	t.Parallel()
	for name, disconnect := range map[string]func(f *fleet, n3 *node){
		"cut off": func(f *fleet, _ *node) { f.net.isolate("n3") },
		"removed": func(f *fleet, n3 *node) {
			f.leader().mustRemove(f.t, "n3")
			testkit.Eventually(f.t, "n3 knows", n3.self.IsRemoved)
		},
	} {
		runInBubble(t, name, func(t *testing.T) {
			f := startCluster(t, 3, nil)
			f.waitSettled()
			f.makeLeader("n1")
			n3 := f.server("n3").node()
			current := f.backupHeader(n3, false)
			if current.AsOf != nil {
				t.Errorf("backup of a connected node: AsOf = %v, want nil", current.AsOf)
			}

			began := time.Now()
			disconnect(f, n3)
			f.createPassports("n1", 5)

			// Backup's second argument allows a stale backup. If it is false, n3 must refuse. If it is true, n3 must mark the
			// backup as stale with AsOf.
			if b, err := n3.Backup(timeoutContext(t), false); err == nil {
				_ = b.Close()
				t.Fatalf("got a backup at index %d, want a refusal: the others have applied %d", b.Header().Index, f.leader("n3").AppliedIndex())
			} else if registry.KindOf(err) != registry.Unavailable {
				t.Errorf("refused with %v, want kind unavailable", err)
			}
			if h := f.backupHeader(n3, true); h.AsOf == nil {
				t.Error("stale backup: AsOf is nil, want a time")
			} else if made := time.Now(); h.AsOf.Before(began.Add(-time.Minute)) || h.AsOf.After(made) {
				t.Errorf("a stale backup is as of %v, want about %v", h.AsOf, began)
			}

			// f.leader("n3") is the leader among the other nodes.
			if h := f.backupHeader(f.leader("n3"), true); h.AsOf != nil {
				t.Errorf("backup of the leader with stale allowed: AsOf = %v, want nil", h.AsOf)
			}
		})
	}
}

// backupHeader makes a backup of n and returns its header, as a restore reads it.
func (f *fleet) backupHeader(n *node, stale bool) archive.Header {
	f.t.Helper()
	b, err := n.Backup(timeoutContext(f.t), stale)
	if err != nil {
		f.t.Fatal(err)
	}
	defer b.Close()

	r, w := io.Pipe()
	go func() {
		_, err := b.WriteTo(w)
		w.CloseWithError(err)
	}()

	h, err := archive.Receive(vfs.NewMem(), r, "copy", archive.ReceiveLimits{}, nil)
	if err != nil {
		f.t.Fatal(err)
	}
	return h
}
