package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/plumbing/silence"
	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// leaderSettings names what this node has of the settings that a leader uses. A registry may run without each of them, so
// only the comparison with the leader shows that one is missing.
func (c *core) leaderSettings() []string {
	names := []string{}
	if c.cfg.Notary != nil {
		names = append(names, "checkpoint-key and log-host")
	}
	if c.cfg.Zone != nil {
		names = append(names, "zone and zone-root")
	}
	if p := c.data.State.Policy(); p != nil && c.cfg.Witnesses != nil {
		if trust, _ := c.cfg.Witnesses(p.Country); trust != nil {
			names = append(names, "witnesses")
		}
	}
	return names
}

// abilitySettings is what a member lacks if the leader has more leaderSettings.
const abilitySettings wire.Ability = "settings"

// mayVote decides on the leader whether the member with this report may get a vote. It may not while it lacks something
// for leading that the leader has: the registry would seem to survive the leader's loss, and would not. lacks is zero for a
// replica, and for a member that cannot be judged yet.
func (m *membership) mayVote(h heardReport) (may bool, lacks wire.Sickness) {
	// A member checks its key against its own state, which must therefore be recent.
	if _, changed := m.data.CommittedMembers(); h.Replica || time.Since(h.at) > maxSilence || h.Applied < changed {
		return false, lacks
	}
	if h.Settings == nil { // an earlier release, which does not tell
		return true, lacks
	}
	own := m.ownReport()
	for _, name := range own.Settings {
		if !slices.Contains(h.Settings, name) {
			return false, wire.Sickness{Ability: abilitySettings, Fitness: wire.Impaired,
				Reason: "it lacks the " + name + " of the voters: copy these settings and their files to it, and restart it"}
		}
	}
	for _, s := range h.Sicknesses {
		if !sicknesses(own.Sicknesses).has(s.Ability) {
			return false, s
		}
	}
	return true, lacks
}

// How long a joining member may lack something before Join says so. A report from before the member's restart counts for
// maxSilence. A fault of its disk, clock or network may pass by itself.
const (
	settingsPatience = maxSilence + time.Second
	faultPatience    = 15 * time.Second
)

// joinSilence is how long Join waits for a node that does not answer. A node is silent while it opens a received state.
const joinSilence = time.Minute

// awaitVote waits until a member votes, or until the leader has a lasting reason to give it no vote.
func (m *membership) awaitVote(ctx context.Context, name string) error {
	ctx, watcher := silence.Watch(ctx, joinSilence, func(ctx context.Context) error {
		if name == m.cfg.Name {
			return nil
		}
		return calls.Ping(ctx, m.others.Links, name)
	})
	defer watcher.Stop()
	asked := time.Now()
	lackedNothing := time.Now()
	for seen := false; ctx.Err() == nil; {
		members := m.data.Members() // Raft also lists changes that are not committed
		if slices.Contains(begin.VotersAmong(members), name) {
			return nil
		}
		there := begin.IsMember(members, name)
		if seen && !there {
			return registry.Errorf(registry.Conflict, "the join did not finish: "+
				"node %s was removed from the cluster before it had caught up", name)
		}
		seen = there
		if time.Since(asked) >= followEvery {
			asked = time.Now()
			if lacks := m.askLacks(ctx, name); lacks.Reason == "" {
				lackedNothing = time.Now()
			} else if err := refuseVote(name, lacks, time.Since(lackedNothing)); err != nil {
				return err
			}
		}
		select {
		case <-time.After(leaderPoll):
		case <-ctx.Done():
		case <-m.quit:
			return errClosing
		}
	}
	if cause := context.Cause(ctx); silence.Is(cause) {
		return calls.Unavailable("node %s is a member without a vote, and has been %v: start it, and type this command again", name, cause)
	}
	return calls.Unavailable("node %s is a member and has not caught up yet: it votes as soon as it has; see dcann cluster status --config FILE", name)
}

// askLacks returns why the leader gives a member no vote. It is zero if the leader does not answer.
func (m *membership) askLacks(ctx context.Context, name string) wire.Sickness {
	ctx, cancel := context.WithTimeout(ctx, maxSilence)
	defer cancel()
	o, _ := m.overview(ctx)
	for _, n := range o.Nodes {
		if n.Name == name {
			return n.Lacks
		}
	}
	return wire.Sickness{}
}

// refuseVote returns the error for a member that has lacked something for so long, or nil if it is worth waiting.
func refuseVote(name string, lacks wire.Sickness, lasted time.Duration) error {
	kind := registry.Unavailable
	patience := faultPatience
	if lacks.Ability == abilitySettings || lacks.Ability == wire.AbilitySign {
		kind = registry.Conflict
		patience = settingsPatience
	}
	if lasted < patience {
		return nil
	}
	return registry.Errorf(kind, "node %s gets no vote: %s. It stays a non-voting member, and is promoted once that is fixed",
		name, lacks.Reason)
}
