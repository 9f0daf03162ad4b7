package membership

// This file implements the last step of a join. The new member starts as a nonvoter, and AddNode waits until the member is
// promoted and serves reads. A member can vote once it has stored the Raft log, but serves reads only once it has applied the
// log.
//
// The leader delays the promotion while the member has a blocker. A blocker is a fault or a missing setting that would keep the
// member from leading. It is reported as a wire.HealthFault.

import (
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

const (
	// JoinSilenceTimeout is how long AddNode waits for an unresponsive new member. The timeout is long because a node does not
	// respond while it opens a received snapshot.
	JoinSilenceTimeout = time.Minute

	// settingsTimeout is how long AddNode tolerates wrong settings on the new member. The operator may just have fixed the
	// settings and restarted the member. This delay lets the member's outdated status reports expire.
	settingsTimeout = MaxSilence + time.Second

	// faultTimeout is how long AddNode tolerates a fault on the new member, because faults can be transient. For example, a new
	// node briefly reports that its valid signing key is not allowed. That fault clears once the node has replayed the entry that
	// added the key.
	faultTimeout = 15 * time.Second
)

// awaitJoined waits until a member serves reads. Unless the member is a replica, it must also have become a voter. awaitJoined
// gives up if the member is removed, stops responding, or has a persistent problem that prevents its promotion.
func (c *Changer) awaitJoined(ctx context.Context, name string, replica bool) error {
	// The watcher cancels ctx if the member answers no ping for JoinSilenceTimeout.
	ctx, watcher := stall.WatchWithPings(ctx, JoinSilenceTimeout, func(ctx context.Context) error {
		if name == c.Name {
			return nil
		}
		return c.Prober.ping(ctx, name)
	})
	defer watcher.Stop()

	wasMember, votes := false, false
	lastUnblocked := time.Now() // the last time that the member had no blocker
	var lastBlocker wire.HealthFault
	for ctx.Err() == nil {
		// Use the committed members, because Raft.Members may include an uncommitted change.
		members := c.Data.Members()
		votes = slices.Contains(startup.VoterNames(members), name)
		isMember := startup.IsMember(members, name)
		if wasMember && !isMember {
			return registry.Errorf(registry.Conflict, "the join did not finish: "+
				"node %s was removed from the cluster before it had caught up", name)
		}
		wasMember = isMember

		status := c.fetchStatus(ctx, name)
		if (votes || replica) && servesReads(status) {
			return nil
		}
		if ctx.Err() != nil {
			break
		}

		lastBlocker = status.Lacks
		if replica && lastBlocker.Reason != "" {
			return peerrpc.Unavailablef("node %s is a member, and cannot catch up: %s", name, lastBlocker.Reason)
		}
		if lastBlocker.Reason == "" {
			lastUnblocked = time.Now()
		} else if err := checkBlocker(name, lastBlocker, time.Since(lastUnblocked)); err != nil {
			return err
		}

		select {
		case <-time.After(report.Interval):
		case <-ctx.Done():
		case <-c.Life.Closing():
			return lifecycle.ErrClosing
		}
	}

	role := "a member without a vote"
	if votes {
		role = "a member that votes"
	}
	if cause := context.Cause(ctx); stall.IsUnresponsiveError(cause) {
		return peerrpc.Unavailablef("node %s is %s, and has been %v: start it, and type this command again", name, role, cause)
	}
	if lastBlocker.Reason != "" {
		return blockedError(registry.Unavailable, name, lastBlocker)
	}
	return peerrpc.Unavailablef("node %s is %s, and has not caught up yet. It continues by itself: "+
		"see dcann cluster status --config FILE", name, role)
}

// fetchStatus gets a member's status from the leader. If the leader is unreachable, only this node's own status is available.
func (c *Changer) fetchStatus(ctx context.Context, name string) wire.NodeStatus {
	ctx, cancel := context.WithTimeout(ctx, MaxSilence)
	defer cancel()

	for _, node := range c.Overview(ctx).Nodes {
		if node.Name == name {
			return node
		}
	}
	return wire.NodeStatus{}
}

// servesReads reports whether a member has recently reported to the leader that its state is fresh enough for bounded reads.
func servesReads(status wire.NodeStatus) bool {
	return status.Heard != nil && *status.Heard <= MaxSilence.Milliseconds() && !status.Stale
}

// checkBlocker returns the error for AddNode if the blocker has lasted too long, or nil if waiting may still help.
func checkBlocker(name string, blocker wire.HealthFault, lasted time.Duration) error {
	timeout := faultTimeout
	if blocker.Ability == abilitySettings {
		timeout = settingsTimeout
	}
	if lasted < timeout {
		return nil
	}

	// An operator must fix a missing setting or a lasting signing fault. Other faults may be transient.
	kind := registry.Unavailable
	if blocker.Ability == abilitySettings || blocker.Ability == wire.AbilitySign {
		kind = registry.Conflict
	}
	return blockedError(kind, name, blocker)
}

func blockedError(kind registry.Kind, name string, blocker wire.HealthFault) error {
	return registry.Errorf(kind, "node %s gets no vote: %s. It stays a non-voting member, and is promoted once that is fixed",
		name, blocker.Reason)
}
