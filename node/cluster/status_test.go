package cluster

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// A node is ready when it has recently caught up with the leader's commit index, participates in Raft, and has no stalled write
// to its Raft log.
func TestNodeIsReadyOnlyWhenCaughtUpWithLeader(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		began := time.Now().Add(-time.Hour)
		st, err := state.Open("state", state.Options{FS: vfs.NewMem(), CacheBytes: 1 << 20})
		if err != nil {
			t.Fatal(err)
		}
		defer st.Close()

		disk := new(logDisk)
		log := newLog(t, disk)
		cfg := &Config{Disk: quickDisk{}, LogStall: 20 * time.Millisecond, Clock: steadyClock{}}
		ready := startup.PreparedNode{Data: &startup.NodeStorage{State: st, Log: log}, Peers: new(startup.Peers)}
		c := newCluster(cfg, lifecycle.New(), ready, nil)
		c.clocks.MonotonicBase = began
		if c.clocks.Watch, err = clock.NewMonitor(t.TempDir(), "n1", steadyClock{}, func() registry.Millis { return 0 }); err != nil {
			t.Fatal(err)
		}

		ago := func(d time.Duration) health.ClockReading { return c.clocks.ReadBothClocks().Minus(d) }
		expectReady := func(ready bool, when string) {
			t.Helper()
			if err := c.CheckReady(); (err == nil) != ready {
				t.Errorf("%s: got %v, want ready to be %t", when, err, ready)
			}
		}
		expectReady(false, "before a leader was heard")

		// recordCommit takes the time of the leader's report, the leader's commit index, and this node's applied index.
		c.freshness.recordCommit(ago(2*MaxContactAge), 10, 9)
		expectReady(false, "behind what the leader had committed when it was first heard")
		c.freshness.recordCommit(ago(time.Second), 12, 9)
		expectReady(false, "in touch with the leader, and still behind")

		c.freshness.recordApplied(10)
		expectReady(false, "at what the leader had committed long ago")
		c.freshness.recordCommit(ago(time.Second), 12, 11)
		expectReady(false, "not at what it had committed a moment ago")

		c.freshness.recordApplied(12)
		expectReady(false, "before it takes part")
		c.participation.Start()
		expectReady(true, "at what it had committed a moment ago")

		release := disk.hangs.shut(t)
		written := make(chan error, 1)
		go func() { written <- log.StoreLog(&raft.Log{Index: 1, Term: 1}) }()
		testkit.Eventually(t, "a write hangs", func() bool { return log.CurrentStallDuration() > 11*time.Millisecond })
		expectReady(false, "while a log write has hung for more than half of LogStall")

		release()
		if err := <-written; err != nil {
			t.Fatal(err)
		}
		expectReady(true, "when the write has ended")
		c.clocks.MonotonicBase = began.Add(-2 * MaxContactAge) // make the last contact with the leader look too old
		expectReady(false, "out of touch with the leader")
	})
}

// A change of leader is counted when a leader is seen in a new term. An empty name means that no leader is known.
func TestLeaderChangeIsDetectedOncePerTerm(t *testing.T) {
	t.Parallel()
	var r knownLeader
	for i, step := range []struct {
		leader string
		term   uint64
		want   bool
	}{
		{"", 0, false},
		{"a", 2, false}, // the first known leader does not count as a change
		{"a", 2, false},
		{"", 3, false}, // an election
		{"b", 3, true},
		{"b", 3, false},
		{"", 4, false},
		{"b", 5, true}, // elected again
		{"c", 6, true},
	} {
		if got := r.changed(step.leader, step.term); got != step.want {
			t.Errorf("step %d, %q in term %d: got %t, want %t", i, step.leader, step.term, got, step.want)
		}
	}
}

func TestStatusIncludesValuesForMetrics(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		_, op := newPassport()
		n.mustSubmit(t, op)
		s := n.Status()
		if !s.StalenessKnown || s.Staleness != 0 || !s.ClockKnown || s.ClockOffset != 0 {
			t.Errorf("staleness %s (known: %t), clock %s off (known: %t), want 0 of both, known", s.Staleness, s.StalenessKnown, s.ClockOffset, s.ClockKnown)
		}
		if s.LogWrites.Count == 0 || s.LogWrites.Sum == 0 {
			t.Errorf("%d log writes took %s, want some", s.LogWrites.Count, s.LogWrites.Sum)
		}
		if k := n.LocalOverview(); len(k.Nodes) != 1 || k.Nodes[0].Name != s.Name || !k.Nodes[0].Healthy || !k.Nodes[0].Leader {
			t.Errorf("known nodes: got %+v, want one healthy leader", k.Nodes)
		}
	})
}
