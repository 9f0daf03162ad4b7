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

// AskTimeout is the timeout of one call to another node. Each node gets its own timeout, so that a machine that
// is down does not use up the time for the others.
const AskTimeout = 10 * Poll

// Answer is the result of polling one other node.
type Answer struct {
	Peer  peerrpc.Peer
	Hello HelloReply
	Err   error // why the hello call failed

	admitted  bool           // the polled node admitted the caller to its cluster
	admission AdmitReply     // the peer's reply, if it admitted the caller
	refused   error          // why the caller was not admitted
	others    []peerrpc.Peer // further nodes that the reply named; they are polled too
}

// Hello sends a HelloRequest to p. hasRun is true if this node is a member of a cluster that has run, and expects p to be a
// member too.
func (o *Others) Hello(ctx context.Context, p peerrpc.Peer, hasRun bool) Answer {
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()

	request := HelloRequest{HasRun: hasRun, Address: o.cfg.Address, Process: o.Process}
	if hasRun {
		request.Term, _ = o.data.Log.GetUint64(raftlog.KeyCurrentTerm) // 0 means unknown
	}

	answer := Answer{Peer: p}
	answer.Err = o.Call(ctx, p.Name, peerrpc.MethodHello, request, &answer.Hello)
	if answer.Hello.LeftBehind && o.Believes(p.Name) {
		warning := splitWarning(p.Name, o.cfg.Name)
		o.split.add(warning)
		o.leftBehind.add(warning)
	}
	if answer.Hello.LeftBehind && !answer.Hello.HasRun {
		answer.Err = peerrpc.ErrCallerNotMember // the peer withheld its status, and must not be mistaken for an empty node
	}
	return answer
}

// RequestAdmission asks the named node to admit this node to its cluster. It succeeds only if the named node is the leader, and
// only once this node is not a voter.
func (o *Others) Admit(ctx context.Context, name string) (reply AdmitReply, err error) {
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()

	err = o.Call(ctx, name, peerrpc.MethodAdmit, AdmitRequest{Process: o.Process}, &reply)
	return reply, err
}

// HelloFunc sends a hello to another node. This package has the implementation that is used before Raft starts, and package
// cluster has the one that is used while Raft runs.
type Greeting func(context.Context, peerrpc.Peer) Answer

// askForVoters sends a hello to p, and adds the voters in the reply to the nodes to poll next.
func (greet Greeting) askForVoters(ctx context.Context, p peerrpc.Peer) Answer {
	answer := greet(ctx, p)
	answer.others = answer.Hello.Voters
	return answer
}

// PollKnown sends a hello to each known peer that passes TrustsHelloReply, and then to the voters that their replies name.
func (o *Others) AskKnown(ctx context.Context, greet Greeting) []Answer {
	peers := slices.Concat(o.KnownPeers(), o.Told())
	peers = slices.DeleteFunc(peers, func(p peerrpc.Peer) bool { return !o.Believes(p.Name) })

	return o.pollNodes(ctx, peers, func(ctx context.Context, p peerrpc.Peer) Answer {
		answer := greet(ctx, p)
		if answer.Hello.HasRun && o.isCurrent(answer.Hello.Changed) { // a node that is behind may name removed voters
			answer.others = answer.Hello.Voters
		}
		return answer
	})
}

// pollNodes calls ask for all peers in parallel, and then for the further nodes that their replies name. When every node has
// responded or timed out, it returns the results sorted by name. If a peer admits this node, pollNodes returns at once, with the
// results unsorted.
func (o *Others) pollNodes(ctx context.Context, peers []peerrpc.Peer,
	ask func(context.Context, peerrpc.Peer) Answer) (replies []Answer) {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	answers := make(chan Answer, len(peers)+maxLearnedPeers)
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
			o.reported.add(answer.others, answer.Hello.Changed)
		}
		if answer.admitted {
			return replies
		}
		if len(asked)+len(answer.others) <= maxLearnedPeers {
			o.learned.add(answer.others)
			pending += askAll(answer.others)
		}
	}

	slices.SortFunc(replies, func(a, b Answer) int { return strings.Compare(a.Peer.Name, b.Peer.Name) })
	return replies
}

// MembershipView is what a polled peer reports about its cluster, and about the caller's membership. If the peer's response was
// inconclusive, both NotMember and IsMember are false.
type View struct {
	Name      string
	HasRun    bool   // the peer answered, its cluster has run, and its data are not an outdated copy
	leader    string // the leader, as far as the peer knows
	NotMember bool   // the peer says that the caller is not a member
	IsMember  bool   // the peer says that the caller is a member
}

// PollViews polls all peers in parallel for their MembershipView. It takes at most CallTimeout.
func (o *Others) AskViews(ctx context.Context, peers []peerrpc.Peer, greet Greeting) (all []View) {
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()

	answers := make(chan View, len(peers))
	asked := map[string]bool{o.cfg.Name: true}
	for _, p := range peers {
		if asked[p.Name] {
			continue
		}
		asked[p.Name] = true
		go func() { answers <- o.askView(ctx, greet(ctx, p)) }()
	}

	for range len(asked) - 1 { // asked includes this node, which was not called
		all = append(all, <-answers)
	}
	return all
}

// fetchView builds a MembershipView from a peer's hello reply. If the peer has usable data, fetchView requests its cluster
// overview. A peer serves the overview only to members, so success or rejection shows whether it regards this node as a member.
func (o *Others) askView(ctx context.Context, answer Answer) View {
	view := View{Name: answer.Peer.Name, HasRun: answer.Err == nil && answer.Hello.HasRun && !answer.Hello.Forgot}
	if view.HasRun {
		var overview struct { // the part of wire.Overview that is needed here
			Leader string `json:"leader"`
		}
		err := o.Call(ctx, answer.Peer.Name, peerrpc.MethodOverview, peerrpc.None{}, &overview)
		view.leader = overview.Leader
		view.NotMember = errors.Is(err, peerrpc.ErrCallerNotMember)
		view.IsMember = err == nil
	}
	return view
}
