package begin

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/registry/state"
)

// Recovery is what Recover did.
type Recovery struct {
	Last    uint64   // index of the last log entry that the node keeps
	Without []string // names of the members that were dropped from the cluster
}

// Recover makes this stopped node the only member of its cluster, by appending a new configuration to its Raft log.
// Unless force is set, it first checks that the majority is lost. It implements cluster.Recover, which validates cfg.
func Recover(ctx context.Context, cfg Config, stateDir *fsm.Dir, force bool) (Recovery, error) {
	st, err := stateDir.Open(state.Options{})
	if err != nil {
		return Recovery{}, err
	}
	defer st.Close()

	ignoreFailure := func(error) {} // there is no running cluster to stop
	d, err := OpenData(cfg, st, stateDir, ignoreFailure)
	if err != nil {
		return Recovery{}, err
	}
	defer func() { _ = d.Log.Close() }()

	if empty, err := d.empty(); err != nil || empty {
		return Recovery{}, errors.Join(err, fmt.Errorf("there is no cluster data in %s", cfg.Dir))
	}
	if err := d.alignLogWithSnapshot(); err != nil {
		return Recovery{}, err
	}
	if members := d.Members(); len(members.Servers) > 0 && !IsMember(members, cfg.Name) {
		return Recovery{}, fmt.Errorf("node %s was removed from its registry, so its old data cannot be used: "+
			"empty its data directory and join it again", cfg.Name)
	}
	if err := d.checkLogMatchesState(); err != nil {
		return Recovery{}, err
	}
	if !force {
		const noProcess = 0 // only a running node identifies its process to the peers
		if err := newStartup(ctx, cfg, d, noProcess).checkMajorityLost(ctx); err != nil {
			return Recovery{}, err
		}
	}

	address := cfg.Address
	if address == "" {
		address = cfg.Name // a node without a peer address uses its name
	}

	// If the data were just restored from a backup, the node must not wait for the other restored members.
	if err := d.startRestoredAlone(); err != nil {
		return Recovery{}, err
	}

	var r Recovery
	r.Last, _ = d.LogEnd()
	for _, s := range d.Members().Servers {
		if s.ID != raft.ServerID(cfg.Name) {
			r.Without = append(r.Without, string(s.ID))
		}
	}
	alone := configurationOf([]calls.Peer{{Name: cfg.Name, Address: address}})
	return r, d.appendConfiguration(alone, cfg.Nodes)
}
