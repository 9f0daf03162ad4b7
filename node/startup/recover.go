package startup

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
)

// RecoveryResult describes the outcome of Recover.
type RecoveryResult struct {
	LastIndex uint64   // index of the last log entry that the node keeps
	Dropped   []string // names of the members that were dropped from the cluster
}

// RecoverOptions are the optional parts of a recovery.
type RecoverOptions struct {
	// Force skips the check that the majority is really lost, which polls the other nodes.
	Force bool

	// Check, if not nil, is called after all other checks and before anything is changed. Force does not skip it. If it returns
	// an error, the recovery ends with that error.
	Check func(SurvivorInfo) error
}

// Recover makes this stopped node the only member of its cluster, by appending a new configuration to the node's Raft log. Unless
// o.Force is set, Recover first checks that the majority is lost. The caller, cluster.Recover, validates cfg.
func Recover(ctx context.Context, cfg Config, stateDir *fsm.Dir, o RecoverOptions) (RecoveryResult, error) {
	st, err := stateDir.Open(state.Options{})
	if err != nil {
		return RecoveryResult{}, err
	}
	defer st.Close()

	ignoreFailure := func(error) {} // there is no running cluster to stop
	d, err := OpenNodeStorage(cfg, st, stateDir, ignoreFailure)
	if err != nil {
		return RecoveryResult{}, err
	}
	defer func() { _ = d.Log.Close() }()

	if err := d.checkRecoverable(); err != nil {
		return RecoveryResult{}, err
	}
	if !o.Force {
		const noProcess = 0 // only a running node identifies its process to the peers
		if err := newStartup(ctx, cfg, d, noProcess).checkMajorityLost(ctx); err != nil {
			return RecoveryResult{}, err
		}
	}
	if o.Check != nil {
		survivor, err := d.survivor()
		if err != nil {
			return RecoveryResult{}, err
		}
		if err := o.Check(survivor); err != nil {
			return RecoveryResult{}, err
		}
	}
	return d.becomeOnlyMember(cfg)
}

// checkRecoverable returns an error if the node could not start on its data.
func (d *NodeStorage) checkRecoverable() error {
	if empty, err := d.empty(); err != nil || empty {
		return errors.Join(err, fmt.Errorf("there is no cluster data in %s", d.dir))
	}
	if err := CheckStateValid(d.dir, d.StateDir); err != nil {
		return err
	}
	if err := d.alignLogWithSnapshot(); err != nil {
		return err
	}

	// Check the Raft log too: after a crash, the state may predate the node's admission, and so not list it as a member.
	newest, err := d.newestConfiguration()
	if err != nil {
		return err
	}
	if d.IsRemovedInLocalConfig() && !IsMember(newest, d.node) {
		return fmt.Errorf("node %s was removed from its registry, so its old data cannot be used: "+
			"empty it (dcann cluster reset --config FILE) and join it again", d.node)
	}
	return d.checkLogMatchesState()
}

// becomeOnlyMember appends a Raft configuration in which this node is the only member.
func (d *NodeStorage) becomeOnlyMember(cfg Config) (RecoveryResult, error) {
	members, err := d.newestConfiguration()
	if err != nil {
		return RecoveryResult{}, err
	}

	address := cfg.Address
	if address == "" {
		address = cfg.Name // a node without a peer address uses its name
	}

	// If the data were just restored from a backup, the node must not wait for the other restored members.
	if err := d.startRestoredAlone(); err != nil {
		return RecoveryResult{}, err
	}

	var r RecoveryResult
	r.LastIndex, _ = d.LastIndexAndTerm()
	for _, s := range members.Servers {
		if s.ID != raft.ServerID(cfg.Name) {
			r.Dropped = append(r.Dropped, string(s.ID))
		}
	}
	alone := configurationOf([]peerrpc.Peer{{Name: cfg.Name, Address: address}})
	return r, d.appendConfiguration(alone, cfg.Nodes)
}
