package membership

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/internal/event"
)

// The settings of raft-autopilot.
const (
	// AutopilotInterval is how often the autopilot checks the members.
	AutopilotInterval = 250 * time.Millisecond

	// MaxLag is how many entries a healthy member may be behind the leader: 256 batches of up to five entries each.
	MaxLag = 5 * 256

	// MaxSilence is how old the latest report of a healthy member may be.
	MaxSilence = 2 * time.Second

	// StabilizationTime is how long a nonvoter must have been healthy before it is promoted.
	StabilizationTime = time.Second

	// MinVoters is how many voters must remain after a dead voter is removed.
	MinVoters = 3
)

// Autopilot runs hashicorp/raft-autopilot while this node leads. It promotes nonvoters that have caught up, and removes voters
// that have been silent for RemoveDeadAfter.
type Autopilot struct {
	Settings
	RemoveDeadAfter time.Duration // 0 or negative: never
	Logger          hclog.Logger

	Life             *lifecycle.Lifetime
	Raft             AutopilotRaft
	CommittedMembers CommittedMembersFunc
	LogEnd           func() (index, term uint64) // returns this node's last Raft log entry
	Reports          *report.LatestReports
	Eligibility      *VoterEligibility
	Leader           LeadershipView
}

// Run runs raft-autopilot whenever this node is the leader. It returns when the node closes.
func (a *Autopilot) Run() {
	var running *autopilot.Autopilot
	stop := func() {
		if running != nil {
			<-running.Stop()
			running = nil
		}
	}
	defer stop()

	ctx, cancel := context.WithCancel(a.Life.Context())
	defer cancel()

	a.Life.RepeatUntilClosing(AutopilotInterval, func() {
		if a.Leader.Leading() == nil {
			stop()
		} else if running == nil {
			running = a.start(ctx)
		}
	})
}

func (a *Autopilot) start(ctx context.Context) *autopilot.Autopilot {
	d := &autopilotDelegate{node: a}
	pilot := autopilot.New(SafePromoter{Raft: a.Raft, Committed: a.CommittedMembers}, d,
		autopilot.WithPromoter(d),
		autopilot.WithLogger(a.Logger.Named("autopilot")),
		autopilot.WithUpdateInterval(AutopilotInterval),
		autopilot.WithReconcileInterval(AutopilotInterval))
	pilot.Start(ctx)
	return pilot
}

// An autopilotDelegate implements the callbacks of raft-autopilot, for one period in which this node leads.
type autopilotDelegate struct {
	autopilot.StablePromoter
	node *Autopilot

	removing atomic.Bool // a dead member is being removed

	mu           sync.Mutex
	runningSince time.Time // when this node became leader or resumed from a long pause
	lastCall     time.Time // when lastResume was last called
}

func (d *autopilotDelegate) AutopilotConfig() *autopilot.Config {
	return &autopilot.Config{
		CleanupDeadServers:      d.node.RemoveDeadAfter > 0,
		LastContactThreshold:    MaxSilence,
		MaxTrailingLogs:         MaxLag,
		MinQuorum:               MinVoters,
		ServerStabilizationTime: StabilizationTime,
	}
}

func (d *autopilotDelegate) NotifyState(*autopilot.State) {}

// FetchServerStats implements autopilot.ApplicationIntegration. The numbers come from the members' reports.
func (d *autopilotDelegate) FetchServerStats(
	context.Context, map[raft.ServerID]*autopilot.Server,
) map[raft.ServerID]*autopilot.ServerStats {
	stats := make(map[raft.ServerID]*autopilot.ServerStats)
	for name, r := range d.node.Reports.All() {
		stats[raft.ServerID(name)] = &autopilot.ServerStats{LastContact: time.Since(r.At), LastTerm: r.LastTerm, LastIndex: r.LastIndex}
	}

	last, term := d.node.LogEnd()
	stats[raft.ServerID(d.node.Name)] = &autopilot.ServerStats{LastTerm: term, LastIndex: last}
	return stats
}

func (d *autopilotDelegate) KnownServers() map[raft.ServerID]*autopilot.Server {
	return d.servers(d.node.Raft.Members(), time.Now())
}

// The method servers returns all members. A member that has been silent for RemoveDeadAfter is marked as failed.
func (d *autopilotDelegate) servers(members raft.Configuration, now time.Time) map[raft.ServerID]*autopilot.Server {
	resumed := d.lastResume(now)
	reports := d.node.Reports.All()

	servers := make(map[raft.ServerID]*autopilot.Server)
	for _, member := range members.Servers {
		server := &autopilot.Server{
			ID:          member.ID,
			Name:        string(member.ID),
			Address:     member.Address,
			NodeStatus:  autopilot.NodeAlive,
			RaftVersion: int(raft.ProtocolVersionMax),
			IsLeader:    member.ID == raft.ServerID(d.node.Name),
		}
		if member.Suffrage == raft.Voter {
			server.NodeType = autopilot.NodeVoter // raft-autopilot counts the voters to decide how many it may remove
		}

		silentSince := resumed
		if r, ok := reports[server.Name]; ok && r.At.After(resumed) {
			silentSince = r.At
		}
		dead := d.node.RemoveDeadAfter > 0 && now.Sub(silentSince) > d.node.RemoveDeadAfter
		if dead && !server.IsLeader {
			server.NodeStatus = autopilot.NodeFailed
		}
		servers[member.ID] = server
	}
	return servers
}

// lastResume returns when this node began to lead, or last resumed from a long process pause. A paused leader receives no
// reports, so a member's silence before that time must not count against the member. A long gap between two calls of lastResume
// indicates a pause.
func (d *autopilotDelegate) lastResume(now time.Time) time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()

	if now.Sub(d.lastCall) > max(d.node.RemoveDeadAfter/2, 2*AutopilotInterval) {
		d.runningSince = now
	}
	d.lastCall = now
	return d.runningSince
}

// RemoveFailedServer implements autopilot.ApplicationIntegration, and must not block. It does not retry a failed removal, because
// raft-autopilot calls this method again in each round until the member is gone.
func (d *autopilotDelegate) RemoveFailedServer(server *autopilot.Server) {
	if !d.removing.CompareAndSwap(false, true) {
		return
	}

	d.node.Life.Go(func() {
		defer d.removing.Store(false)

		removal := d.node.Raft.RemoveServer(server.ID, anyConfigIndex, d.node.ProposeTimeout)
		if d.node.Life.AwaitFuture(context.Background(), removal) != nil {
			return
		}
		what := fmt.Sprintf("node %s was unreachable for more than %s: it is removed from the cluster", server.Name, d.node.RemoveDeadAfter)
		d.node.Event(event.DeadMemberRemoved, what, "member", server.Name)
	})
}

// FilterFailedServerRemovals implements autopilot.Promoter. It lets the autopilot remove only dead voters, which make a majority
// harder to reach. A dead nonvoter does no harm, and may come back.
func (d *autopilotDelegate) FilterFailedServerRemovals(
	_ *autopilot.Config, _ *autopilot.State, failed *autopilot.FailedServers,
) *autopilot.FailedServers {
	failed.FailedNonVoters = nil
	failed.StaleNonVoters = nil
	return failed
}

// CalculatePromotionsAndDemotions implements autopilot.Promoter. It filters raft-autopilot's promotions, and keeps only members
// that could replace the leader (see VoterEligibility). A member that has just rejoined after losing its data must first send
// reports for StabilizationTime, because raft-autopilot may still remember it as healthy.
func (d *autopilotDelegate) CalculatePromotionsAndDemotions(cfg *autopilot.Config, state *autopilot.State) autopilot.RaftChanges {
	changes := d.StablePromoter.CalculatePromotionsAndDemotions(cfg, state)
	reports := d.node.Reports.All()

	var promotions []raft.ServerID
	for _, id := range changes.Promotions {
		eligible, _ := d.node.Eligibility.MayBecomeVoter(reports[string(id)])
		if eligible && d.node.Reports.ReportingDuration(string(id)) >= StabilizationTime {
			promotions = append(promotions, id)
		}
	}
	changes.Promotions = promotions
	return changes
}
