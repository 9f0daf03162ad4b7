package handover

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
)

// EarlyElection starts an election when the lease of a leader that refuses connections has ended, without Raft's random wait.
// That wait also keeps the followers from splitting the vote, so EarlyElection picks one of them during the pre-vote.
// See node/cluster/DESIGN.md, "A leader whose process is gone".
//
// Only one goroutine may call Watch. The other methods are safe for concurrent use.
type EarlyElection struct {
	Name            string // of this node
	ElectionTimeout time.Duration
	LeaseTimeout    time.Duration

	Life      *lifecycle.Lifetime
	Raft      TimerRaft
	Candidacy *Candidacy
	Outage    func(name string) (time.Duration, error) // the error is that of the last call, if the node did not answer it
	LogEnd    func() (index, term uint64)

	leaderGone bool // Raft's heartbeat timeout is lowered to the lease
	campaign   atomic.Pointer[campaign]
}

// campaign is this node's attempt to win an early election.
type campaign struct {
	term     uint64
	ctx      context.Context // is cancelled by withdraw, and expires when Raft's own timeout has passed on every voter
	withdraw context.CancelFunc
	rivals   map[raft.ServerID]*rival
}

// rival is another member during a campaign.
type rival struct {
	refused    atomic.Bool   // this node has refused it a pre-vote
	leaderless chan struct{} // closed at that refusal: a node that asks for pre-votes also grants them
}

// Watch has Raft give up on a leader whose process seems gone. leader is the one that this node knows, or "". Call it regularly.
func (e *EarlyElection) Watch(leader string) {
	gone := e.isGone(leader)
	if gone == e.leaderGone {
		return
	}
	e.leaderGone = gone

	timeout := e.ElectionTimeout
	if gone {
		timeout = e.LeaseTimeout
		e.beginCampaign()
	}

	// A lower timeout makes Raft check its last contact at once. Config.Validate has made sure that Raft accepts both values.
	_ = e.Raft.Reconfigure(func(config *raft.ReloadableConfig) { config.HeartbeatTimeout = timeout })
}

// isGone reports whether the leader has been silent for a whole lease, and has refused the last call.
func (e *EarlyElection) isGone(leader string) bool {
	if leader == "" || leader == e.Name || time.Since(e.Raft.LastContact()) < e.LeaseTimeout {
		return false
	}
	_, err := e.Outage(leader)
	return cause.Of(err) == cause.ConnectionRefused
}

// beginCampaign starts a campaign for the next term, unless this node is unhealthy and must leave the election to the others.
func (e *EarlyElection) beginCampaign() {
	if e.Candidacy.CheckPreVote() != nil {
		e.campaign.Store(nil)
		return
	}

	c := &campaign{term: e.Raft.CurrentTerm() + 1, rivals: map[raft.ServerID]*rival{}}
	c.ctx, c.withdraw = context.WithTimeout(e.Life.Context(), 3*e.ElectionTimeout)
	for _, member := range e.Raft.Members().Servers {
		c.rivals[member.ID] = &rival{leaderless: make(chan struct{})}
	}
	e.campaign.Store(c)
}

// campaignAgainst returns the running campaign for a term, if there is one and it knows the member.
func (e *EarlyElection) campaignAgainst(member raft.ServerID, term uint64) (*campaign, bool) {
	c := e.campaign.Load()
	return c, c != nil && c.term == term && c.ctx.Err() == nil && c.rivals[member] != nil
}

// Canvass calls ask, which requests a voter's pre-vote for a term, and returns the result that Raft should count.
//
// A voter refuses until it has given up on the leader too, and Raft would ask again only after an election timeout. So during a
// campaign, Canvass asks again when the voter asks for a pre-vote itself. An unhealthy voter never does, so Canvass also asks
// once after a pause that is longer than the time between two heartbeats.
func (e *EarlyElection) Canvass(voter raft.ServerID, term uint64, ask func() (bool, error)) (granted bool, err error) {
	c, ok := e.campaignAgainst(voter, term)
	if !ok {
		return ask()
	}

	leaderless := c.rivals[voter].leaderless
	pause := time.After(e.ElectionTimeout / 4)
	for {
		granted, err = ask()
		if errors.Is(c.ctx.Err(), context.Canceled) {
			return false, err // this node has withdrawn
		}
		if granted || err != nil || leaderless == nil {
			return granted, err
		}

		select {
		case <-leaderless:
			leaderless = nil
		case <-pause:
		case <-c.ctx.Done():
			return false, nil
		}
	}
}

// RefusePreVote refuses the first pre-vote that a weaker rival requests during a campaign, and reports whether it did. A stronger
// rival's request ends the campaign, unless the election has begun. The stronger node has the longer log or, with equal logs, the
// name that sorts first.
func (e *EarlyElection) RefusePreVote(rpc raft.RPC) bool {
	request, ok := rpc.Command.(*raft.RequestPreVoteRequest)
	if !ok {
		return false
	}
	id := raft.ServerID(request.ID)
	c, ok := e.campaignAgainst(id, request.Term)
	if !ok {
		return false
	}

	index, term := e.LogEnd()
	lead := cmp.Or(cmp.Compare(term, request.LastLogTerm), cmp.Compare(index, request.LastLogIndex), cmp.Compare(string(id), e.Name))
	if lead < 0 && e.Raft.CurrentTerm() < c.term {
		c.withdraw()
		return false
	}

	// Refuse only once, so that a node that cannot win does not block a rival that can.
	if c.rivals[id].refused.Swap(true) {
		return false
	}
	close(c.rivals[id].leaderless)
	rpc.Respond(&raft.RequestPreVoteResponse{Term: request.Term}, nil)
	return true
}
