package membership

// This file has the last step of a join. The new member starts as a nonvoter, and Join waits until the leader has promoted it.
// The leader holds a promotion back while the member has a blocker: a fault or a missing setting that would keep it from leading.
// The API's type for a fault is wire.HealthFault.

import (
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/silence"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

const (
	// JoinSilenceTimeout is how long Join waits for a new member that does not answer. It is long, because a node does not
	// answer while it opens a received snapshot.
	JoinSilenceTimeout = time.Minute

	// settingsTimeout is how long Join tolerates wrong settings on the new member. The operator may just have corrected them
	// and restarted the member. So Join waits until a status report from before that restart is too old to count.
	settingsTimeout = MaxSilence + time.Second

	// faultTimeout is how long Join tolerates a fault of the new member, which may pass by itself. Even a key that is not allowed
	// may be right: an empty node replays the entries from before that key's rotation, and the fault then lingers for a moment.
	faultTimeout = 15 * time.Second
)

// awaitPromotion waits until a member votes. It gives up if the member is removed, stops answering, or has a lasting problem
// that keeps the leader from promoting it.
func (c *Changer) awaitPromotion(ctx context.Context, name string) error {
	// The watcher cancels ctx if the member answers no ping for JoinSilenceTimeout.
	ctx, watcher := silence.Watch(ctx, JoinSilenceTimeout, func(ctx context.Context) error {
		if name == c.Name {
			return nil
		}
		return c.Prober.ping(ctx, name)
	})
	defer watcher.Stop()

	wasMember := false
	lastAsked := time.Now()     // when the leader was last asked about the member
	lastUnblocked := time.Now() // when the leader last named no problem
	var lastBlocker wire.HealthFault
	for ctx.Err() == nil {
		members := c.Data.Members() // committed, unlike Raft.Members
		if slices.Contains(startup.VotersAmong(members), name) {
			return nil
		}

		isMember := startup.IsMember(members, name)
		if wasMember && !isMember {
			return registry.Errorf(registry.Conflict, "the join did not finish: "+
				"node %s was removed from the cluster before it had caught up", name)
		}
		wasMember = isMember

		if time.Since(lastAsked) >= report.Interval {
			lastAsked = time.Now()
			blocker := c.askForBlocker(ctx, name)
			if ctx.Err() != nil {
				break
			}

			lastBlocker = blocker
			if blocker.Reason == "" {
				lastUnblocked = time.Now()
			} else if err := checkBlocker(name, blocker, time.Since(lastUnblocked)); err != nil {
				return err
			}
		}

		select {
		case <-time.After(lifecycle.LeaderPollInterval):
		case <-ctx.Done():
		case <-c.Life.Closing():
			return lifecycle.ErrClosing
		}
	}

	if cause := context.Cause(ctx); silence.Is(cause) {
		return peerrpc.Unavailable("node %s is a member without a vote, and has been %v: start it, and type this command again",
			name, cause)
	}
	if lastBlocker.Reason != "" {
		return blockedError(registry.Unavailable, name, lastBlocker)
	}
	return peerrpc.Unavailable("node %s is a member and has not caught up yet: it votes as soon as it has; "+
		"see dcann cluster status --config FILE", name)
}

// askForBlocker asks the leader what keeps it from promoting a member. The result is zero if nothing does, or if the leader
// does not answer.
func (c *Changer) askForBlocker(ctx context.Context, name string) wire.HealthFault {
	ctx, cancel := context.WithTimeout(ctx, MaxSilence)
	defer cancel()

	for _, node := range c.Overview(ctx).Nodes {
		if node.Name == name {
			return node.Lacks
		}
	}
	return wire.HealthFault{}
}

// checkBlocker returns Join's error if the blocker has lasted too long, or nil if waiting may still help.
func checkBlocker(name string, blocker wire.HealthFault, lasted time.Duration) error {
	timeout := faultTimeout
	if blocker.Ability == abilitySettings {
		timeout = settingsTimeout
	}
	if lasted < timeout {
		return nil
	}

	// Missing settings and a key that still cannot sign need an operator. Other faults may pass by themselves.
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
