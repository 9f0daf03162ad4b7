package transport

import (
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
)

// snapshotReadTimeout is how long this node waits for the next bytes of an incoming snapshot.
//
// Raft reads a snapshot to its end in its main loop, even one that it refuses or cannot store. Meanwhile the node can neither
// vote nor lead, so a stalled sender must not block it for long.
const snapshotReadTimeout = 5 * time.Second

// snapshotReader is the stream of an incoming snapshot. It calls onTimeout when one Read takes snapshotReadTimeout. The time
// between reads does not count: if this node's own disk is slow, a new transfer would not help.
type snapshotReader struct {
	source    io.Reader
	onTimeout func()
}

func (s snapshotReader) Read(p []byte) (int, error) {
	timer := time.AfterFunc(snapshotReadTimeout, s.onTimeout)
	defer timer.Stop()
	return s.source.Read(p)
}

// interruptSnapshot breaks the connection of a stalled snapshot, which makes the blocked Read fail.
func (f *Filter) interruptSnapshot() {
	if links, ok := f.Links.(calls.Interrupter); ok {
		f.OnChange("nothing comes any more of the state that is being received: it will be sent anew")
		links.Interrupt()
	}
}

// refuseSnapshot answers an InstallSnapshot request in the background. It drains the stream first, or the transport would
// parse the rest of the snapshot as the next message. Closing the transport ends the goroutine.
func refuseSnapshot(rpc raft.RPC, term uint64, err error) {
	go func() {
		_, _ = io.Copy(io.Discard, rpc.Reader)
		rpc.Respond(&raft.InstallSnapshotResponse{Term: term}, err)
	}()
}
