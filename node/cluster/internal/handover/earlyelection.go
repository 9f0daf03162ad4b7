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

// EarlyElection shortens failover when the leader's process is gone. If the leader refuses connections, EarlyElection starts an
// election as soon as the lease has expired, without Raft's random delay. That delay normally prevents split votes. EarlyElection
// prevents them instead by picking a single candidate during the pre-vote. See node/cluster/DESIGN.md, "A leader whose process is
// gone".
//
// Only one goroutine may call ShortenTimeoutIfLeaderIsGone. The other methods are safe for concurrent use.
type EarlyElection struct {
	Name            string // this node's name
	ElectionTimeout time.Duration
	LeaseTimeout    time.Duration

	Life      *lifecycle.Lifetime
	Raft      RaftWithTimeouts
	Candidacy *CandidacyGuard
	// Outage returns how long calls to the named node have gone unanswered. It also returns the last call's error, if that
	// call was recent and got no response.
	Outage func(name string) (time.Duration, error)
	LogEnd func() (index, term uint64)

	leaderGone bool // true while Raft's heartbeat timeout is lowered to LeaseTimeout
	campaign   atomic.Pointer[campaign]
}

// A campaign is this node's attempt to win an early election.
type campaign struct {
	term     uint64
	ctx      context.Context // ends when this node withdraws, or once every voter has timed out on the leader
	withdraw context.CancelFunc
	rivals   map[raft.ServerID]*rival
}

// A rival tracks another member during a campaign. That member may compete with this node.
type rival struct {
	refused atomic.Bool // this node has rejected a pre-vote request from the rival
	// The channel "leaderless" is closed when this node rejects the rival's pre-vote request. That request shows that the rival
	// has timed out on the leader too, and will therefore grant pre-votes.
	leaderless chan struct{}
}

// ShortenTimeoutIfLeaderIsGone makes Raft time out early on a leader whose process seems to be gone. Its argument is the name of
// this node's current leader, or "" if there is none. Call it periodically.
func (e *EarlyElection) ShortenTimeoutIfLeaderIsGone(leaderName string) {
	gone := e.isGone(leaderName)
	if gone == e.leaderGone {
		return
	}
	e.leaderGone = gone

	timeout := e.ElectionTimeout
	if gone {
		timeout = e.LeaseTimeout
		e.beginCampaign()
	}

	// Lowering the timeout makes Raft check its last leader contact at once. Reconfigure cannot fail, because Config.Validate has
	// checked ElectionTimeout and LeaseTimeout.
	_ = e.Raft.Reconfigure(func(config *raft.ReloadableConfig) { config.HeartbeatTimeout = timeout })
}

// isGone reports whether the leader has been silent for a whole lease, and the last call to it failed with "connection refused".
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

// campaignAgainst returns the current campaign. It also reports whether that campaign is still running, is for the given term,
// and has the given member as a rival.
func (e *EarlyElection) campaignAgainst(member raft.ServerID, term uint64) (*campaign, bool) {
	c := e.campaign.Load()
	return c, c != nil && c.term == term && c.ctx.Err() == nil && c.rivals[member] != nil
}

// RequestPreVote uses the callback to request a voter's pre-vote for the given term, and returns the result that Raft should
// count.
//
// A voter rejects pre-votes until it too has timed out on the leader. After a rejection, Raft would retry only after an election
// timeout. During a campaign, RequestPreVote retries as soon as the voter sends its own pre-vote request, which shows that the
// voter has timed out. An unhealthy voter sends no such request. RequestPreVote therefore also retries once after a pause, which
// is longer than the heartbeat interval.
func (e *EarlyElection) RequestPreVote(voter raft.ServerID, term uint64, sendPreVote func() (bool, error)) (granted bool, err error) {
	c, ok := e.campaignAgainst(voter, term)
	if !ok {
		return sendPreVote()
	}

	leaderless := c.rivals[voter].leaderless
	pause := time.After(e.ElectionTimeout / 4)
	for {
		granted, err = sendPreVote()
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

// RejectPreVoteIfRivalIsWeaker rejects a weaker rival's first pre-vote request during a campaign, and reports whether it did. A
// stronger rival's request makes this node withdraw, unless this node's election has already begun. The stronger node is the one
// with the more up-to-date Raft log. If the logs are equal, the node whose name sorts first is the stronger one.
func (e *EarlyElection) RejectPreVoteIfRivalIsWeaker(rpc raft.RPC) bool {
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

	// Reject each rival only once. This node may be unable to win, and must not keep blocking a rival that can.
	if c.rivals[id].refused.Swap(true) {
		return false
	}
	close(c.rivals[id].leaderless)
	rpc.Respond(&raft.RequestPreVoteResponse{Term: request.Term}, nil)
	return true
}
