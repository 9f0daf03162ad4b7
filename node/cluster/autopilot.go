package cluster

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"

	"github.com/dcann/dcann/registry/wire"
)

// When a member is fit to vote, and how often the autopilot checks that.
const (
	autopilotEvery   = 250 * time.Millisecond
	maxTrailing      = 256             // entries that it may be behind the leader
	maxSilence       = 2 * time.Second // since the last report from it
	stabilization    = time.Second     // how long all of this must have held
	minVotersToPrune = 3
)

// autopilotDelegate tells raft-autopilot what this package knows. The autopilot gives members a vote when they have
// caught up, and removes voters that have been silent for Config.RemoveDeadAfter (DESIGN 9).
type autopilotDelegate struct {
	autopilot.StablePromoter
	*core
	reports *reports
	mayVote func(heardReport) (bool, wire.Sickness)

	mu     sync.Mutex
	since  time.Time // see listeningSince
	looked time.Time // the last call of listeningSince
}

// runAutopilot runs the autopilot while this node leads.
func (m *membership) runAutopilot() {
	tick := time.NewTicker(autopilotEvery)
	defer tick.Stop()
	var running *autopilot.Autopilot
	stop := func() {
		if running != nil {
			<-running.Stop()
			running = nil
		}
	}
	defer stop()
	ctx, cancel := m.untilQuit()
	defer cancel()
	for {
		select {
		case <-tick.C:
		case <-m.quit:
			return
		}
		switch leads := m.leadership.leading() != nil; {
		case leads && running == nil:
			p := &autopilotDelegate{core: m.core, reports: m.reports, mayVote: m.mayVote}
			running = autopilot.New(promoter{m.raft, m.data.CommittedMembers}, p, autopilot.WithPromoter(p), autopilot.WithLogger(m.hclog.Named("autopilot")),
				autopilot.WithUpdateInterval(autopilotEvery), autopilot.WithReconcileInterval(autopilotEvery))
			running.Start(ctx)
		case !leads:
			stop()
		}
	}
}

// AutopilotConfig implements autopilot.ApplicationIntegration.
func (p *autopilotDelegate) AutopilotConfig() *autopilot.Config {
	return &autopilot.Config{
		CleanupDeadServers: p.cfg.RemoveDeadAfter > 0, LastContactThreshold: maxSilence, MaxTrailingLogs: maxTrailing,
		MinQuorum: minVotersToPrune, ServerStabilizationTime: stabilization,
	}
}

// NotifyState implements autopilot.ApplicationIntegration.
func (p *autopilotDelegate) NotifyState(*autopilot.State) {}

// FetchServerStats implements autopilot.ApplicationIntegration. The figures are from the members' own
// reports.
func (p *autopilotDelegate) FetchServerStats(context.Context, map[raft.ServerID]*autopilot.Server) map[raft.ServerID]*autopilot.ServerStats {
	stats := make(map[raft.ServerID]*autopilot.ServerStats)
	for name, h := range p.reports.all() {
		stats[raft.ServerID(name)] = &autopilot.ServerStats{LastContact: time.Since(h.at), LastTerm: h.LastTerm, LastIndex: h.Last}
	}
	last, term := p.data.LogEnd()
	stats[raft.ServerID(p.cfg.Name)] = &autopilot.ServerStats{LastTerm: term, LastIndex: last}
	return stats
}

// KnownServers implements autopilot.ApplicationIntegration. It returns all members. One that has been silent
// for Config.RemoveDeadAfter is marked as failed.
func (p *autopilotDelegate) KnownServers() map[raft.ServerID]*autopilot.Server {
	return p.serversAt(time.Now())
}

func (p *autopilotDelegate) serversAt(now time.Time) map[raft.ServerID]*autopilot.Server {
	since := p.listeningSince(now)
	servers := make(map[raft.ServerID]*autopilot.Server)
	heard := p.reports.all()
	for _, s := range p.members().Servers {
		server := &autopilot.Server{
			ID: s.ID, Name: string(s.ID), Address: s.Address, NodeStatus: autopilot.NodeAlive, RaftVersion: int(raft.ProtocolVersionMax),
			IsLeader: s.ID == raft.ServerID(p.cfg.Name),
		}
		if s.Suffrage == raft.Voter {
			// The autopilot counts the voters to know how many it may remove.
			server.NodeType = autopilot.NodeVoter
		}
		at := since
		if h, ok := heard[server.Name]; ok && h.at.After(at) {
			at = h.at
		}
		if !server.IsLeader && p.cfg.RemoveDeadAfter > 0 && now.Sub(at) > p.cfg.RemoveDeadAfter {
			server.NodeStatus = autopilot.NodeFailed
		}
		servers[s.ID] = server
	}
	return servers
}

// listeningSince returns since when this node has led without a long pause. Silence before that does not
// count: a process that stands still hears nobody. A pause shows as a gap between two calls.
func (p *autopilotDelegate) listeningSince(now time.Time) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.looked) > max(p.cfg.RemoveDeadAfter/2, 2*autopilotEvery) {
		p.since = now
	}
	p.looked = now
	return p.since
}

// RemoveFailedServer implements autopilot.ApplicationIntegration.
func (p *autopilotDelegate) RemoveFailedServer(s *autopilot.Server) {
	p.cfg.OnChange(fmt.Sprintf("node %s was silent for more than %s: it is taken out of the cluster", s.Name, p.cfg.RemoveDeadAfter))
	p.raft.RemoveServer(s.ID, 0, p.cfg.ProposeTimeout)
}

// FilterFailedServerRemovals implements autopilot.Promoter. Only dead voters are removed, since they count
// for the majority. A replica may come back.
func (p *autopilotDelegate) FilterFailedServerRemovals(_ *autopilot.Config, _ *autopilot.State, failed *autopilot.FailedServers) *autopilot.FailedServers {
	failed.FailedNonVoters = nil
	failed.StaleNonVoters = nil
	return failed
}

// CalculatePromotionsAndDemotions implements autopilot.Promoter. It promotes all members that are fit to
// vote, but never a replica. A member without a report is not promoted, since it may be a replica. A member
// that was just admitted is promoted only after it has been reporting for the time stabilization.
func (p *autopilotDelegate) CalculatePromotionsAndDemotions(cfg *autopilot.Config, s *autopilot.State) autopilot.RaftChanges {
	changes := p.StablePromoter.CalculatePromotionsAndDemotions(cfg, s)
	heard := p.reports.all()
	var fit []raft.ServerID
	for _, id := range changes.Promotions {
		if may, _ := p.mayVote(heard[string(id)]); may && p.reports.known(string(id)) >= stabilization {
			fit = append(fit, id)
		}
	}
	changes.Promotions = fit
	return changes
}
