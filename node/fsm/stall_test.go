package fsm

import (
	"io"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/state"
)

// slowFS blocks the creation of a received state's files until the test closes the channel slowFS.open.
type slowFS struct {
	vfs.FS
	once          sync.Once
	reached, open chan struct{}
}

func (fs *slowFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if strings.Contains(name, ".partial") {
		fs.once.Do(func() { close(fs.reached) })
		<-fs.open
	}
	return fs.FS.Create(name, c)
}

// fakeNode is a Node that implements only Term.
type fakeNode struct {
	Node
	term uint64
}

func (n fakeNode) Term() (uint64, error) { return n.term, nil }

// The receiver of a snapshot spends time writing to its own disk. That time does not count as a stall of the sender. If it did, a
// node with a slow disk would abort every transfer.
func TestSlowReceiverDiskIsNotMistakenForStalledSender(t *testing.T) {
	t.Parallel()
	fs := &slowFS{FS: vfs.NewMem(), reached: make(chan struct{}), open: make(chan struct{})}
	stateDir, err := OpenDir(fs, "data")
	if err != nil {
		t.Fatal(err)
	}

	// Make the sender's snapshot, of a state with one entry.
	senderDir, err := OpenDir(vfs.NewMem(), "data")
	if err != nil {
		t.Fatal(err)
	}

	st, err := senderDir.Open(state.Options{CacheBytes: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()

	members := raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: "n1:1"}}})
	if _, err := st.ApplyBatch([]state.Entry{{Index: 1, Term: 1, Data: members, Configuration: true}}); err != nil {
		t.Fatal(err)
	}

	stream, err := OpenStateSnapshot(st, senderDir, archive.Header{Kind: "checkpoint"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()

	snapshot, err := io.ReadAll(stream)
	if err != nil {
		t.Fatal(err)
	}

	h := stream.Header()
	machine := New(st, stateDir, fakeNode{term: h.Term})
	snaps := machine.SnapshotStore()

	// expectStalled checks whether the stall timer is running. It should run only while the receiver is waiting for bytes.
	expectStalled := func(when string, want bool) {
		t.Helper()
		if got := machine.IsWaitingForSnapshotData(); got != want {
			t.Errorf("%s: IsWaitingForSnapshotData = %t, want %t", when, got, want)
		}
	}
	expectStalled("nothing is received", false)

	sink, err := snaps.Create(1, h.Index+1, h.Term, raft.DecodeConfiguration(h.Configuration), h.ConfigurationIndex, nil)
	if err != nil {
		t.Fatal(err)
	}
	expectStalled("before the first byte", true)

	written := make(chan error, 1)
	go func() {
		_, err := sink.Write(snapshot)
		written <- err
	}()

	<-fs.reached
	expectStalled("while the disk is busy", false)
	close(fs.open)
	if err := <-written; err != nil {
		t.Fatal(err)
	}
	expectStalled("when the disk is done", true)
	if err := sink.Cancel(); err != nil {
		t.Error(err)
	}
	expectStalled("when it was given up", false)
}
