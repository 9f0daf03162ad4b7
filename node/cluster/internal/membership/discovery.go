package membership

// This file sends hellos. A hello is a call outside Raft that works between any two nodes, members or not. The reply states
// whether the other node has data, and lists the voters that it knows.

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

// maxFindLeaderBackoff is the longest pause between two rounds of RunLeaderDiscovery.
const maxFindLeaderBackoff = 10 * time.Second

// PeerPoller queries the known nodes, and discovers more nodes from their replies. startup.Peers implements it.
type PeerPoller interface {
	KnownPeers() []peerrpc.Peer
	// PollKnownPeers sends a hello to all known nodes, and remembers the voters listed in their replies.
	PollKnownPeers(ctx context.Context, greet startup.HelloFunc) []startup.PollResult
	// PollMembershipViews queries each peer for its view of the cluster, including whether this node is a member.
	PollMembershipViews(ctx context.Context, peers []peerrpc.Peer, greet startup.HelloFunc) []startup.MembershipView
	// ClearLearnedPeers forgets the nodes that were discovered from replies.
	ClearLearnedPeers()
}

// Discovery uses hello calls to keep this node in contact with nodes that Raft's own messages do not reach.
type Discovery struct {
	Settings

	Life     *lifecycle.Lifetime
	Raft     Raft
	HasRun   func() (bool, error) // reports whether this node has data from a running cluster
	CaughtUp func() bool          // reports whether this node has applied the leader's recent commits
	Others   PeerPoller
	Reports  *report.LatestReports
	Self     *OwnMembership
	Hello    startup.HelloFunc
}

// RunLeaderDiscovery runs until the node closes. Whenever this node has no leader, it asks all known nodes for their lists of
// voters, and checks whether it was removed from the cluster.
//
// The leader may have joined while this node was down. This node refuses connections from unknown nodes, so it has to learn the
// leader's name from the others first. startup.Peers remembers the learned names.
func (d *Discovery) RunLeaderDiscovery() {
	ctx := d.Life.Context()
	pause := d.ElectionTimeout

	for d.Life.Sleep(pause) {
		switch leader := d.Raft.LeaderName(); {
		case leader == "":
			d.Others.PollKnownPeers(ctx, d.Hello)
			d.checkRemoved(ctx)
			pause = min(2*pause, maxFindLeaderBackoff)
		case startup.IsMember(d.Raft.Members(), leader):
			// Keep the discovered nodes until this node has caught up. While it catches up, it replays old configurations, which
			// may not include the current leader.
			if d.CaughtUp() {
				d.Others.ClearLearnedPeers()
			}
			pause = d.ElectionTimeout
		}
	}
}

// checkRemoved asks the other voters whether this node is still a member. A node that was removed while it was down gets no
// messages, and would wait for a leader forever.
//
// A majority must confirm the removal, because a single voter may not have learned yet that this node joined.
func (d *Discovery) checkRemoved(ctx context.Context) {
	voters := startup.VoterNames(d.Raft.Members())

	var sayRemoved, sayMember int
	for _, view := range d.Others.PollMembershipViews(ctx, d.Others.KnownPeers(), d.Hello) {
		if !view.HasRun || !slices.Contains(voters, view.Name) { // ignore nonvoters and voters without data
			continue
		}
		if view.NotMember {
			sayRemoved++
		} else if view.IsMember {
			sayMember++
		}
	}

	// If a majority says that this node was removed, record the removal. Otherwise, clear a recorded removal if any voter lists
	// this node as a member. In all other cases, such as when no voter responds, change nothing.
	if sayRemoved >= len(voters)/2+1 {
		d.Self.SetRemovedAccordingToPeers(true)
	} else if sayMember > 0 {
		d.Self.SetRemovedAccordingToPeers(false)
	}
}

// GreetUncontactedNodes keeps sending hellos to the nodes that this node has no contact with. It returns when the node closes.
//
// A founding member that has lost its data could bootstrap a second cluster. The hello tells that member that a cluster exists
// already.
func (d *Discovery) GreetUncontactedNodes() {
	var hellos sync.WaitGroup
	defer hellos.Wait()

	// Each node is called in its own goroutine, one call at a time, so that a machine that is off does not delay the others.
	var inFlight sync.Map
	d.Life.RepeatUntilClosing(d.ElectionTimeout, func() {
		for _, name := range d.silentNodes() {
			if _, busy := inFlight.LoadOrStore(name, true); busy {
				continue
			}
			hellos.Go(func() {
				defer inFlight.Delete(name)
				d.Hello(d.Life.Context(), peerrpc.Peer{Name: name})
			})
		}
	})
}

// silentNodes returns the nodes that GreetUncontactedNodes should call now. A leader calls the nodes that send it no status
// reports. A node without a leader calls all nodes.
//
// The candidates are the current members, and the founding members that the settings list. A founding member is called even after
// its removal from the cluster, because it could still start with an empty disk and bootstrap a second cluster.
func (d *Discovery) silentNodes() []string {
	if hasRun, err := d.HasRun(); err != nil || !hasRun {
		return nil // there is no cluster to announce
	}
	leader := d.Raft.LeaderName()
	if leader != "" && leader != d.Name {
		return nil // the leader sends the hellos, so a follower sends none
	}

	reports := d.Reports.All()
	maxSilence := max(d.ElectionTimeout, 3*report.Interval)
	var names []string
	for _, peer := range d.Others.KnownPeers() {
		silent := leader == "" || time.Since(reports[peer.Name].At) > maxSilence
		if silent && peer.Name != d.Name {
			names = append(names, peer.Name)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}
