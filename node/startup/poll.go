package startup

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
)

// This file polls the other nodes in parallel. The basic call is the hello, which returns a node's status and the voters
// that it knows. A node without data also asks to be admitted, that is, to be accepted into a running cluster.

// CallTimeout is the timeout of one call to another node. Each node gets its own timeout, so that a machine that
// is down does not use up the time for the others.
const CallTimeout = 10 * PeerPollInterval

// PollResult is the result of polling one other node.
type PollResult struct {
	Peer  peerrpc.Peer
	Hello HelloReply
	Err   error // why the hello call failed

	admitted  bool           // the polled node admitted the caller to its cluster
	admission AdmitReply     // the peer's reply, if it admitted the caller
	refused   error          // why the caller was not admitted
	others    []peerrpc.Peer // other nodes that the reply named, which must be polled too
}

// SendHello sends a HelloRequest to p. clusterHasRun is true if this node belongs to a cluster that has run, and p is expected to
// belong to it too.
func (o *Peers) SendHello(ctx context.Context, p peerrpc.Peer, clusterHasRun bool) PollResult {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()

	request := HelloRequest{HasRun: clusterHasRun, Address: o.cfg.Address, ProcessID: o.ProcessID}
	if clusterHasRun {
		request.Term, _ = o.data.Log.GetUint64(raftlog.CurrentTermStoreKey) // 0 means unknown
	}

	answer := PollResult{Peer: p}
	answer.Err = o.Call(ctx, p.Name, peerrpc.MethodHello, request, &answer.Hello)
	if answer.Hello.LeftBehind && o.TrustsHelloReply(p.Name) {
		warning := splitWarning(p.Name, o.cfg.Name)
		o.split.add(warning)
		o.leftBehind.add(warning)
	}
	if answer.Hello.LeftBehind && !answer.Hello.HasRun {
		answer.Err = peerrpc.ErrCallerNotMember // the peer withheld its status, so do not treat it as a node without data
	}
	return answer
}

// RequestAdmission asks the named node to admit this node to its cluster. Only the leader can do so. If this node was a voter,
// the leader first demotes it to a non-voter.
func (o *Peers) RequestAdmission(ctx context.Context, leaderName string) (reply AdmitReply, err error) {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()

	err = o.Call(ctx, leaderName, peerrpc.MethodAdmit, AdmitRequest{ProcessID: o.ProcessID}, &reply)
	return reply, err
}

// A HelloFunc sends a hello to another node. This package implements it for use before Raft starts, and package cluster
// implements it for use while Raft runs.
type HelloFunc func(context.Context, peerrpc.Peer) PollResult

// askForVoters sends a hello to p, and adds the voters in the reply to the nodes to poll next.
func (greet HelloFunc) askForVoters(ctx context.Context, p peerrpc.Peer) PollResult {
	answer := greet(ctx, p)
	answer.others = answer.Hello.Voters
	return answer
}

// PollKnownPeers sends a hello to each known peer for which TrustsHelloReply is true, and then to the voters listed in the
// replies.
func (o *Peers) PollKnownPeers(ctx context.Context, sendHello HelloFunc) []PollResult {
	peers := slices.Concat(o.KnownPeers(), o.LearnedPeers())
	peers = slices.DeleteFunc(peers, func(p peerrpc.Peer) bool { return !o.TrustsHelloReply(p.Name) })

	return o.pollNodes(ctx, peers, func(ctx context.Context, p peerrpc.Peer) PollResult {
		answer := sendHello(ctx, p)
		if answer.Hello.HasRun && o.isCurrent(answer.Hello.ConfigurationIndex) { // a lagging node may still list voters that were removed
			answer.others = answer.Hello.Voters
		}
		return answer
	})
}

// pollNodes calls the "ask" callback for all peers in parallel, and then for any further nodes that their replies name. When
// every node has responded or timed out, pollNodes returns the results sorted by name. If a peer admits this node, pollNodes
// returns at once, with the results unsorted.
func (o *Peers) pollNodes(ctx context.Context, peers []peerrpc.Peer,
	ask func(context.Context, peerrpc.Peer) PollResult) (replies []PollResult) {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	answers := make(chan PollResult, len(peers)+maxLearnedPeers)
	asked := map[string]bool{o.cfg.Name: true}
	askAll := func(peers []peerrpc.Peer) (count int) {
		for _, p := range peers {
			if !asked[p.Name] {
				asked[p.Name] = true
				count++
				asking.Go(func() { answers <- ask(ctx, p) })
			}
		}
		return count
	}

	for pending := askAll(peers); pending > 0; pending-- {
		answer := <-answers
		replies = append(replies, answer)
		if answer.Hello.HasRun {
			o.reported.add(answer.others, answer.Hello.ConfigurationIndex)
		}
		if answer.admitted {
			return replies
		}
		if len(asked)+len(answer.others) <= maxLearnedPeers {
			o.learned.add(answer.others)
			pending += askAll(answer.others)
		}
	}

	slices.SortFunc(replies, func(a, b PollResult) int { return strings.Compare(a.Peer.Name, b.Peer.Name) })
	return replies
}

// MembershipView is what a polled peer reports about its cluster, and about whether this node is a member. If the peer's response
// was inconclusive, both NotMember and IsMember are false.
type MembershipView struct {
	Name      string
	HasRun    bool   // the peer answered, its cluster has run, and its data are not an outdated copy
	leader    string // the leader, as far as the peer knows
	NotMember bool   // the peer says that the caller is not a member
	IsMember  bool   // the peer says that the caller is a member
}

// PollMembershipViews polls all peers in parallel for their MembershipView. It takes at most CallTimeout.
func (o *Peers) PollMembershipViews(ctx context.Context, peers []peerrpc.Peer, sendHello HelloFunc) (all []MembershipView) {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()

	answers := make(chan MembershipView, len(peers))
	asked := map[string]bool{o.cfg.Name: true}
	for _, p := range peers {
		if asked[p.Name] {
			continue
		}
		asked[p.Name] = true
		go func() { answers <- o.fetchView(ctx, sendHello(ctx, p)) }()
	}

	for range len(asked) - 1 { // subtract one for this node, which is in the list but was not called
		all = append(all, <-answers)
	}
	return all
}

// fetchView builds a MembershipView from a peer's hello reply. If the peer has usable data, fetchView requests the peer's cluster
// overview. A peer serves the overview only to members, so the response shows whether the peer regards this node as a member.
func (o *Peers) fetchView(ctx context.Context, answer PollResult) MembershipView {
	view := MembershipView{Name: answer.Peer.Name, HasRun: answer.Err == nil && answer.Hello.HasRun && !answer.Hello.RolledBack}
	if view.HasRun {
		var overview struct { // the part of wire.Overview that is needed here
			Leader string `json:"leader"`
		}
		err := o.Call(ctx, answer.Peer.Name, peerrpc.MethodOverview, peerrpc.EmptyMessage{}, &overview)
		view.leader = overview.Leader
		view.NotMember = errors.Is(err, peerrpc.ErrCallerNotMember)
		view.IsMember = err == nil
	}
	return view
}
