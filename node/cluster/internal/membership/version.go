package membership

// This file guards upgrades of the cluster version, which determines the commands that the leader may propose.
//
// From state.VersionWithLog on, every node keeps a Merkle tree over the registry's log, and builds that tree in the background
// before the upgrade. Log entries that are not in the tree yet are called unlogged.

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// maxUnlogged is how many log entries may still be missing from a node's Merkle tree when the cluster version is raised. Adding
// that many takes a fraction of a second.
const maxUnlogged = 8192

// CheckClusterVersionUpgrade returns nil if the leader may raise the cluster version. entriesNotInTree is the number of log
// entries that are missing from the leader's Merkle tree. The other members send their own numbers in their reports.
//
// Every member must have reported recently that its release supports the version. A member without that support would stop at the
// first command of that version.
func CheckClusterVersionUpgrade(
	newVersion uint32, leaderName string, entriesNotInTree uint64,
	members raft.Configuration, reports map[string]report.ReceivedReport, now time.Time,
) error {
	if err := checkUnlogged(newVersion, leaderName, entriesNotInTree); err != nil {
		return err
	}

	for _, member := range members.Servers {
		name := string(member.ID)
		if name == leaderName {
			continue
		}

		r, ok := reports[name]
		if !ok || now.Sub(r.At) > report.MaxAge {
			return registry.Errorf(registry.Conflict, "cannot upgrade to cluster version %d: node %s has not been heard from lately, "+
				"so it is not known what its release supports: bring it back, or remove it", newVersion, name)
		}
		if r.MaxClusterVersion < newVersion {
			return registry.Errorf(registry.Conflict, "cannot upgrade to cluster version %d: node %s runs release %s, "+
				"which supports cluster versions up to %d: upgrade it first", newVersion, name, r.Version, r.MaxClusterVersion)
		}
		if err := checkUnlogged(newVersion, name, r.UnloggedEntries); err != nil {
			return err
		}
	}
	return nil
}

// checkUnlogged rejects an upgrade if the new cluster version needs the log's Merkle tree, and a node is still building that
// tree. After such an upgrade, the node could not apply any other command until the tree was complete.
func checkUnlogged(clusterVersion uint32, name string, unlogged uint64) error {
	if clusterVersion < state.VersionWithLog || unlogged <= maxUnlogged {
		return nil
	}
	return peerrpc.Unavailablef("node %s is still adding earlier changes to its log, with %d entries to go: "+
		"the cluster version can be raised when it has caught up, so try again later", name, unlogged)
}
