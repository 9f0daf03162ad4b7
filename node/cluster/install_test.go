package cluster

import (
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/transport"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/state"
)

// cutLogs flushes the state of every running node, and truncates its Raft log.
func (f *fleet) cutLogs() {
	f.t.Helper()
	for _, s := range f.servers {
		if n := s.node(); n != nil {
			err := n.cutLog(1)
			if err != nil {
				f.t.Fatalf("%s: truncate the log: %v", s.name, err)
			}
		}
	}
}

// triggerReader calls r.do once, after r.at bytes have been read.
type triggerReader struct {
	io.Reader
	at, read int
	do       func() error
}

func (r *triggerReader) Read(p []byte) (int, error) {
	if r.do != nil {
		if r.read >= r.at {
			do := r.do
			r.do = nil
			if err := do(); err != nil {
				return 0, err
			}
		} else {
			p = p[:min(len(p), r.at-r.read)]
		}
	}

	n, err := r.Reader.Read(p)
	r.read += n
	return n, err
}

// bitFlipReader flips a bit in the first byte of each read.
type bitFlipReader struct{ io.Reader }

func (r bitFlipReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if n > 0 {
		p[0] ^= 1
	}
	return n, err
}

// A node whose missing entries have been truncated from the Raft log receives a snapshot, even if the first attempt to send it
// fails.
func TestSnapshotIsSentAgainAfterFailure(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		// The function "first" injects a fault partway through the first snapshot stream.
		first func(f *fleet, from string, r *triggerReader) error
		disk  func(string) vfs.FS
	}{
		{name: "at once", disk: inMemory},
		{name: "at once, on disks"},
		{name: "after the link was cut", disk: inMemory, first: func(f *fleet, from string, _ *triggerReader) error {
			f.net.cut(from, "n3")
			return nil
		}},
		{name: "after the receiver crashed", disk: inMemory, first: func(f *fleet, _ string, _ *triggerReader) error {
			f.server("n3").crash(vfs.CrashCloneCfg{})
			return nil
		}},
		{name: "after an altered stream", disk: inMemory, first: func(_ *fleet, _ string, r *triggerReader) error {
			r.Reader = bitFlipReader{r.Reader}
			return nil
		}},
		{name: "after a stream that failed", disk: inMemory, first: func(*fleet, string, *triggerReader) error {
			return io.ErrUnexpectedEOF
		}},
	} {
		runInBubble(t, tt.name, func(t *testing.T) {
			network := newNet()
			var f *fleet
			var once atomic.Bool
			tripped := make(chan struct{})
			var receiver atomic.Pointer[node]
			network.onInstall = func(from, to string, data io.Reader) io.Reader {
				for f.server("n3").node() == nil && t.Context().Err() == nil { // n3 is still starting
					time.Sleep(time.Millisecond)
				}
				receiver.Store(f.server("n3").node())
				if tt.first == nil {
					return data
				}

				r := &triggerReader{Reader: data, at: 20_000}
				r.do = func() (err error) {
					if !once.Swap(true) {
						err = tt.first(f, from, r)
						close(tripped)
					}
					return err
				}
				return r
			}

			f = startClusterOn(t, 3, network, tt.disk, nil)
			f.waitSettled()
			before := f.createPassports("n1", 5)
			f.mustHavePassports("n3", before...)

			// n3 misses 40 writes, which the others then delete from their logs.
			f.server("n3").halt()
			all := append(before, f.createPassports(f.leader("n3").cfg.Name, 40)...)
			f.cutLogs()
			f.server("n3").start()
			if tt.first != nil {
				<-tripped
				if f.server("n3").err() != nil { // n3 crashed, so restart it on its old state
					f.server("n3").start()
				}
				network.clearFaults()
			}
			f.mustHavePassports("n3", all...)
			f.mustAgree()

			n3 := f.server("n3").node()
			installed, _, ok := n3.data.StateDir.InstalledSnapshotIndexAndTerm()
			if !ok {
				t.Error("precondition not met: nothing was installed")
			}

			// Until the receiving node exits to reopen its state, Raft may request entries that only the installed snapshot
			// covers. The node must not treat those entries as lost.
			if held, _ := (storageHooks{receiver.Load().Cluster}).HeldByState(); held < installed {
				t.Errorf("after the install, HeldByState = %d, want at least %d", held, installed)
			}
			n3.mustHaveNoLogGap(t)

			f.server("n3").crash(vfs.CrashCloneCfg{}) // the installed snapshot must be durable
			f.server("n3").start()
			f.mustHavePassports("n3", all...)
		})
	}
}

// skipStartupTruncation disables the truncation of the Raft log that a node performs before it starts Raft.
func skipStartupTruncation(c *Config) {
	open := c.withDefaults().OpenLog
	running := new(atomic.Bool)
	c.OpenLog = func(path string) (raftlog.File, error) {
		f, err := open(path)
		return noTruncateFile{f, running}, err
	}
	rewire(c, func(*wiring) { running.Store(true) })
}

// noTruncateFile ignores DeleteRange until Raft runs.
type noTruncateFile struct {
	raftlog.File
	running *atomic.Bool
}

func (f noTruncateFile) DeleteRange(first, last uint64) error {
	if !f.running.Load() {
		return nil
	}
	return f.File.DeleteRange(first, last)
}

// A deposed leader has a long tail of uncommitted entries, and receives a snapshot whose index falls inside that tail. The tail
// must be deleted.
func TestInstallingSnapshotDeletesUncommittedEntries(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f := startCluster(t, 3, func(name string, c *Config) {
			longTimeouts(name, c)
			if guardOff && name == "n1" {
				skipStartupTruncation(c)
			}
		})

		f.waitSettled()
		n1 := f.makeLeader("n1")
		all := f.createPassports("n1", 5)
		f.waitSettled()
		f.net.isolate("n1")
		tick := state.Batch{Time: n1.clocks.Now(), Commands: []state.Command{state.TickProposal().Command()}}
		data, err := tick.Encode()
		if err != nil {
			t.Fatal(err)
		}

		// While it is isolated, n1 appends up to 300 entries that are never committed.
		committed := n1.raft.LastIndex()
		for range 300 {
			n1.raft.Apply(data, 0)
		}
		testkit.Eventually(t, "n1 is deposed", func() bool { return n1.leadership.Leading() == nil })

		// The others write fewer entries and truncate their logs, so that n1 needs a snapshot.
		tail := n1.raft.LastIndex()
		other := f.leader("n1")
		// Discard the messages in transit to n1. One of them could deliver all entries, and n1 would then need no snapshot.
		f.net.refuse("n1")
		for range 10 { // adds one entry each time
			p, op := newPassport()
			f.write(other.cfg.Name, op)
			all = append(all, p)
		}

		for _, name := range f.followers(n1) {
			f.mustHavePassports(name, all...)
		}
		f.cutLogs()
		if last := f.leader("n1").raft.LastIndex(); last >= tail || tail == committed {
			t.Fatalf("precondition not met: the cluster is at %d, the tail ends at %d", last, tail)
		}

		f.net.setAdmits(nil) // reconnects n1
		if guardOff {
			testkit.Eventually(t, "n1 does not start on what it was sent", func() bool {
				err := f.server("n1").err()
				return err != nil && !errors.Is(err, fsm.ErrStateReplaced)
			})
			if err := f.server("n1").err(); !strings.Contains(err.Error(), "from different histories") {
				t.Errorf("n1 exited with %v, want an error about different histories", err)
			}
			return
		}
		f.mustHavePassports("n1", all...)
		f.mustAgree()
		if _, _, ok := f.server("n1").node().data.StateDir.InstalledSnapshotIndexAndTerm(); !ok {
			t.Error("precondition not met: nothing was installed")
		}

		p, op := newPassport()
		f.write("n1", op)
		f.mustHavePassports("n1", p)
	})
}

// A deposed leader has truncated its Raft log up to its applied index. The log then holds only two uncommitted entries, which the
// new leader must overwrite. Sending a snapshot would not help, because both nodes' states end at the same index. The third node
// is down, so nothing commits until the deposed leader has caught up.
func TestUncommittedEntriesAfterSnapshotAreOverwritten(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f := startCluster(t, 3, func(name string, c *Config) {
			longTimeouts(name, c)
			if guardOff && name == "n1" {
				rewire(c, withoutRPCFilter)
			}
		})

		f.waitAllUp()
		n1 := f.makeLeader("n1")
		all := f.createPassports("n1", 5)
		f.mustSeal()

		f.waitSettled()
		next := f.server("n2").node()
		other := f.server("n3").node()
		releaseNext := next.blockAppends(t)
		releaseOther := other.blockAppends(t)
		f.net.isolate("n1")
		for range 2 {
			n1.raft.Apply(nil, 0)
		}

		// Either of the others may win the election. From here on, the variable "next" is the winner.
		testkit.Eventually(t, "another leads", func() bool {
			if other.raft.State() == raft.Leader {
				next, other = other, next
			}
			return next.raft.State() == raft.Leader
		})

		f.net.isolate(other.cfg.Name)
		releaseNext()
		releaseOther()
		f.server(other.cfg.Name).halt()
		testkit.Eventually(t, "the next leader has written an entry of its own", func() bool {
			_, last, err := next.data.Log.FirstAndLastIndex()
			return err == nil && last > next.AppliedIndex()
		})

		f.cutLogs()
		first, last, err := n1.data.Log.FirstAndLastIndex()
		at, _ := n1.st.AppliedIndexAndTerm()
		if sent, _ := next.st.AppliedIndexAndTerm(); err != nil || first != at+1 || last < first || sent != at {
			t.Fatalf("precondition not met: n1 has a state up to %d and the entries %d..%d, the other's state ends at %d (%v)",
				at, first, last, sent, err)
		}

		f.net.reconnect("n1", next.cfg.Name)
		if guardOff {
			testkit.Eventually(t, "n1 is sent the state that it has", func() bool {
				n := f.server("n1").node()
				if n == nil {
					return false
				}
				_, _, sent := n.data.StateDir.InstalledSnapshotIndexAndTerm()
				return sent
			})
			return
		}

		p, op := newPassport()
		f.write("n1", op)
		f.mustHavePassports("n1", append(all, p)...)
	})
}

// A new leader's first AppendEntries request is empty. Its PrevLogEntry is the end of the leader's Raft log, and may be the
// receiver's last applied entry. Raft cannot find that entry if the receiver has truncated it. FilteringTransport therefore
// compares PrevLogEntry with the state's last applied entry instead. If they match, the filter sets PrevLogEntry to 0, which
// disables Raft's own check. Whether or not they match, the filter caps the request's commit index at the original PrevLogEntry.
func TestAppendEntriesIsCheckedAgainstLastAppliedEntry(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var filter *transport.FilteringTransport
		n := start(t, t.TempDir(), func(c *Config) { rewire(c, func(w *wiring) { filter = w.trans.(*transport.FilteringTransport) }) })
		for _, termOffset := range []uint64{0, 1} {
			for again := true; again; { // repeat if an entry was applied meanwhile
				index, term := n.data.State.AppliedIndexAndTerm()
				q := &raft.AppendEntriesRequest{PrevLogEntry: index, PrevLogTerm: term + termOffset, LeaderCommitIndex: index + 5}
				passes := filter.Accept(raft.RPC{Command: q})
				want := index * termOffset // the filter sets PrevLogEntry to 0 only if the terms match
				now, _ := n.data.State.AppliedIndexAndTerm()
				again = now != index
				if !again && (!passes || q.PrevLogEntry != want || q.LeaderCommitIndex != index) {
					t.Errorf("term offset %d: accepted = %t with %+v, want true with PrevLogEntry %d and LeaderCommitIndex %d",
						termOffset, passes, q, want, index)
				}
			}
		}
	})
}

// Two of three nodes are permanently lost. The third is recovered alone, and new nodes join it.
func TestClusterCanBeRecoveredFromOneSurvivor(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		all := f.createPassports("n2", 20)
		f.mustHavePassports("n1", all...)
		for _, s := range f.servers {
			s.halt()
			if s.name != "n1" {
				s.wipe()
			}
		}

		n1 := f.server("n1")
		n1.recover()
		f.mustHavePassports("n1", all...)
		p, op := newPassport()
		f.write("n1", op)

		for _, name := range []string{"n2", "n3"} {
			f.server(name).start()
			testkit.Eventually(t, name+" waits to be joined", func() bool {
				f.server(name).mu.Lock()
				defer f.server(name).mu.Unlock()
				return f.server(name).waiting != ""
			})
			f.leader().mustJoin(t, peerrpc.Peer{Name: name, Address: addressOf(name)}, false)
			f.mustHavePassports(name, append(all, p)...)
		}
		f.mustAgree()
	})
}
