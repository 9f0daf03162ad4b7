package cluster

import (
	"bytes"
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/peerrpc"
)

// If Raft cannot store a snapshot or rejects it, Raft drains the stream without a timeout. The test sends a snapshot of zeros,
// which cannot be stored, and a snapshot with the unknown version 99, which is rejected. If the sender stalls, the receiver must
// abort the stream. Otherwise the receiver would apply no new writes.
func TestStalledSnapshotDoesNotBlockReceiver(t *testing.T) {
	t.Parallel()
	for name, version := range map[string]raft.SnapshotVersion{"not stored": raft.SnapshotVersionMax, "refused": 99} {
		runInBubble(t, name, func(t *testing.T) {
			f, stall := startWithStalledSender(t, partialSnapshotBytes)
			leader := f.waitAllUp()
			from, to := leader.cfg.Name, f.followers(leader)[0]
			request := &raft.InstallSnapshotRequest{Term: leader.raft.CurrentTerm(), Size: 2 * partialSnapshotBytes, SnapshotVersion: version,
				Configuration: raft.EncodeConfiguration(leader.members()),
				RPCHeader:     raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from), Addr: []byte(addressOf(from))}}
			go func() {
				_ = leader.transport.Transport.InstallSnapshot(raft.ServerID(to), raft.ServerAddress(addressOf(to)), request,
					new(raft.InstallSnapshotResponse), bytes.NewReader(make([]byte, request.Size)))
			}()
			f.waitForStall(stall, to)
			f.mustHavePassports(to, f.createPassports(from, 1)...)
		})
	}
}

// CompareStates waits for a node that scans slowly, but gives up on a node that has not responded for 20 s.
func TestStateComparisonWaitsOnlyForResponsiveNodes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		network.timeout = time.Hour
		f := startClusterOn(t, 3, network, inMemory, nil)
		leader := f.waitAllUp()
		name := f.followers(leader)[0]

		// Holding this lock delays the follower's scan.
		scanning := f.server(name).node().hasher.ScanLock
		_ = scanning.Acquire(context.Background(), 1)
		time.AfterFunc(time.Minute, func() { scanning.Release(1) })
		if report, err := leader.CompareStates(t.Context(), true); err != nil || !report.Equal {
			t.Errorf("check with a scan of one minute: got %+v, %v, want equal states", report, err)
		}

		// In the second check, the follower is also cut off after a second.
		_ = scanning.Acquire(context.Background(), 1)
		defer time.AfterFunc(time.Minute, func() { scanning.Release(1) }).Stop()
		time.AfterFunc(time.Second, func() { f.net.isolate(name) })
		report, err := leader.CompareStates(timeoutContext(t), true)
		if err != nil {
			t.Fatal(err)
		}

		for _, n := range report.Nodes {
			if strings.Contains(n.Problem, "silent for 20s") != (n.Name == name) {
				t.Errorf("want only %s reported as silent, got %+v", name, n)
			}
		}
	})
}

// The new node receives no Raft messages, so AddMember keeps waiting for it to catch up. Once the node is isolated, AddMember
// must fail with an error that explains why.
func TestJoinFailsWhenNewNodeStopsResponding(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 1, newNet(), inMemory, nil)
		leader, s := f.waitAllUp(), f.add("n2", false)
		s.start()
		f.net.holdRaft("n1", s.name)
		time.Sleep(time.Second)
		time.AfterFunc(time.Second, func() { f.net.isolate(s.name) })
		ctx, cancel := context.WithTimeout(t.Context(), 2*membership.JoinSilenceTimeout)
		defer cancel()
		err := leader.AddMember(ctx, peerrpc.Peer{Name: s.name, Address: s.address}, false)
		if err == nil || !strings.Contains(err.Error(), "has been silent") {
			t.Errorf("Join: got %v, want an error that the node has been silent", err)
		}
	})
}

// The joining node has the wrong checkpoint key, but the caller's deadline expires before AddMember rejects the key. The error
// must still mention the key.
func TestJoinReportsWrongKeyEvenAfterTimeout(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startFaultyFleet(t, 1, 1, false, nil)
		leader := f.waitAllUp()
		s := f.add("n2", false)
		f.hosts["n2"] = &host{key: testkit.Key(), guard: filepath.Join(s.dir, "signed")}
		s.start()
		time.Sleep(time.Second)

		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		err := leader.AddMember(ctx, peerrpc.Peer{Name: s.name, Address: s.address}, false)
		if err == nil || !strings.Contains(err.Error(), "gets no vote") || !strings.Contains(err.Error(), "key") {
			t.Errorf("Join: got %v, want an error about the checkpoint key", err)
		}
	})
}
