package cluster

import (
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/raftlog"
)

// bareRaft starts hashicorp/raft with a node's log store and settings, but with a no-op state machine.
func bareRaft(b *testing.B) *raft.Raft {
	b.Helper()
	db, err := boltlog.Open(filepath.Join(b.TempDir(), raftlog.FileName), boltlog.NewBoltOptions(2*defaults.LogBytes))
	if err != nil {
		b.Fatal(err)
	}

	cfg := raftConfig(Config{Name: "a"}.withDefaults(), RaftLogger(slog.New(slog.DiscardHandler)))
	cfg.NotifyCh = make(chan bool, 1)
	leads := make(chan bool, 1)
	cfg.NotifyCh = leads
	addr, trans := raft.NewInmemTransport("a")
	servers := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: addr}}}
	snaps := raft.NewDiscardSnapshotStore()
	if err := raft.BootstrapCluster(cfg, db, db, snaps, trans, servers); err != nil {
		b.Fatal(err)
	}

	r, err := raft.NewRaft(cfg, noopFSM{}, db, db, snaps, trans)
	if err != nil {
		b.Fatal(err)
	}

	<-leads
	b.Cleanup(func() {
		if err := errors.Join(r.Shutdown().Error(), db.Close()); err != nil {
			b.Error(err)
		}
	})
	return r
}

type noopFSM struct{}

func (noopFSM) Apply(*raft.Log) any                 { return nil }
func (noopFSM) ApplyBatch(logs []*raft.Log) []any   { return make([]any, len(logs)) }
func (noopFSM) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.New("none") }
func (noopFSM) Restore(r io.ReadCloser) error       { return r.Close() }
