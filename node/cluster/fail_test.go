package cluster

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
)

// An entry from a newer release cannot be applied and must not be skipped, so the node stops with an error.
func TestNodeStopsIfEntryCannotBeApplied(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		n.waitIdle(t)
		index := n.AppliedIndex()

		// This release cannot decode these bytes as a batch.
		if err := n.raft.Apply([]byte{0xff, 0xff}, 0).Error(); err != nil {
			t.Fatal(err)
		}

		<-n.Done()
		if n.Err() == nil {
			t.Fatal("the node stopped with a nil Err, want the cause")
		}

		t.Log(n.Err())
		_, op := newPassport()
		if _, err := n.Submit(t.Context(), op); registry.KindOf(err) != registry.Unavailable {
			t.Errorf("Submit on the stopped node: got %v, want Unavailable", err)
		}
		if err := n.CheckStalenessWithinLimit(); registry.KindOf(err) != registry.Unavailable {
			t.Errorf("Bounded on the stopped node: got %v, want Unavailable", err)
		}
		if n.CheckReady() == nil {
			t.Error("Ready on the stopped node: got nil, want an error")
		}

		// Raft keeps delivering entries, but those after the failed entry must not be applied.
		responses := n.machine.ApplyBatch([]*raft.Log{{Index: index + 2, Type: raft.LogCommand}})
		if _, failed := responses[0].(error); !failed || n.AppliedIndex() != index {
			t.Errorf("entry after the failed one: got %v at applied index %d, want an error at %d", responses[0], n.AppliedIndex(), index)
		}
		if err := n.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
	})
}

// A node whose Raft log hangs for longer than LogStall exits, so that another node can lead. A sole voter keeps running, and only
// reports that it is not ready.
func TestNodeExitsWhenRaftLogHangs(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		for _, alone := range []bool{true, false} {
			n := start(t, t.TempDir(), func(c *Config) { c.LogStall = 40 * time.Millisecond })
			if !alone {
				// The new configuration takes effect at once. It is never committed, because node b does not exist.
				n.raft.AddVoter("b", "b", 0, 0)
				testkit.Eventually(t, "there is another voter", func() bool {
					return !startup.IsSoleVoter(n.raft.GetConfiguration().Configuration(), n.cfg.Name)
				})
			}

			release := n.blockAppends(t)
			submitLater(t, n)
			if alone {
				testkit.Eventually(t, "the node is not ready", func() bool { return n.CheckReady() != nil })
				if n.Err() != nil {
					t.Error("the only voter gave up, though nobody else could lead")
				}
			} else {
				<-n.Done()
			}
			release()
		}
	})
}
