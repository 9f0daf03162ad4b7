package cluster

import (
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/maintenance"
	"github.com/dcann/dcann/node/state"
)

// growLog appends the same operation repeatedly, until the Raft log is larger than size bytes.
func (n *node) growLog(t *testing.T, size int64) {
	t.Helper()
	_, op := newPassport()
	batch := state.Batch{Time: n.clocks.Now()}
	for range (128 << 10) / len(op.Bytes()) {
		batch.Commands = append(batch.Commands, state.Command{Type: state.OperationCommand, Bytes: op.Bytes()})
	}

	data, err := batch.Encode()
	if err != nil {
		t.Fatal(err)
	}

	for n.data.Log.SizeBytes() <= size {
		if err := n.raft.Apply(data, 0).Error(); err != nil {
			t.Fatal(err)
		}
	}
}

// waitForMaintenance waits for two maintenance passes, so that at least one has seen the Raft log's current contents. The node
// must have a very short FlushInterval.
func (n *node) waitForMaintenance(t *testing.T) {
	t.Helper()
	for range 2 {
		_, op := newPassport()
		n.mustSubmit(t, op)
		n.waitDurable(t)
	}
}

// waitDurable waits until all entries applied so far are durable in the state.
func (n *node) waitDurable(t *testing.T) {
	t.Helper()
	applied := n.AppliedIndex()
	testkit.Eventually(t, "what is applied is durable", func() bool { return n.Status().Durable >= applied })
}

func TestStateIsFlushedPeriodically(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), func(c *Config) { c.FlushInterval = 10 * time.Millisecond })
		for range 3 {
			_, op := newPassport()
			n.mustSubmit(t, op)
			n.waitDurable(t)
		}
	})
}

// The Raft log keeps the entries that follow a snapshot until the snapshot's receiver has fetched them, even if the log exceeds
// LogBytes. A larger limit, RaftLogLimitMultiplierDuringSnapshot times LogBytes, still applies.
func TestRaftLogIsRetainedWhileSnapshotIsSent(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const limit = 512 << 10
		f := startCluster(t, 1, func(_ string, c *Config) { c.LogBytes, c.FlushInterval = limit, time.Millisecond })
		n := f.waitSettled()
		_, snapshot, err := n.machine.SnapshotStore().Open("for another node")
		if err != nil {
			t.Fatal(err)
		}

		mustKeep := func(when string) {
			t.Helper()
			n.growLog(t, 2*limit)
			first := n.logFirst()
			n.waitForMaintenance(t)
			if now, size := n.logFirst(), n.Status().LogBytes; now != first || size <= 2*limit {
				t.Errorf("%s: the log's first index went from %d to %d and it holds %d bytes, want no truncation", when, first, now, size)
			}
		}

		mustCut := func(when string) {
			t.Helper()
			testkit.Eventually(t, when+" the log is truncated", func() bool { return n.data.Log.SizeBytes() <= limit })
			n.mustHaveNoLogGap(t)
		}
		mustKeep("while a snapshot is open")

		// The larger limit applies although the snapshot is still open.
		n.growLog(t, maintenance.RaftLogLimitMultiplierDuringSnapshot*limit)
		mustCut("beyond the larger limit")

		// After the snapshot is closed, the log is kept for the time set by KeepRaftLogFor.
		if err := snapshot.Close(); err != nil {
			t.Fatal(err)
		}

		n.machine.SnapshotStore().KeepRaftLogFor(time.Hour) // longer than the test can take
		mustKeep("after a snapshot was sent")
		n.machine.SnapshotStore().KeepRaftLogFor(0)
		mustCut("after that")
	})
}
