package begin

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/dcann/dcann/node/calls"
)

// AskTimeout is the timeout of one call to another node. Each node gets its own timeout, so that a machine that
// is down does not use up the time for the others.
const AskTimeout = 10 * Poll

// Answer is the result of polling one other node.
type Answer struct {
	Peer  calls.Peer
	Hello HelloReply
	Err   error // why the hello call failed

	admitted  bool         // the node admitted this one to its cluster
	admission AdmitReply   // the reply, if admitted
	refused   error        // why this node was not admitted
	others    []calls.Peer // further nodes that the reply named; they are polled too
}

// Hello sends a HelloRequest to another node. begun is HelloRequest.Begun.
func (o *Others) Hello(ctx context.Context, p calls.Peer, begun bool) Answer {
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()

	request := HelloRequest{Begun: begun, Address: o.cfg.Address, Process: o.Process}
	m := Answer{Peer: p}
	m.Err = o.Call(ctx, p.Name, calls.MethodHello, request, &m.Hello)
	return m
}

// Greeting is a function that sends a hello to another node. There are two: one for the time before Raft starts, and
// one, in package cluster, for the time while it runs.
type Greeting func(context.Context, calls.Peer) Answer

// askForVoters sends a hello to p, and marks the voters in its reply for polling.
func (greet Greeting) askForVoters(ctx context.Context, p calls.Peer) Answer {
	m := greet(ctx, p)
	m.others = m.Hello.Voters
	return m
}

// AskKnown sends a hello to all KnownPeers, and to the voters that their replies name.
func (o *Others) AskKnown(ctx context.Context, greet Greeting) []Answer {
	return o.pollNodes(ctx, o.KnownPeers(), greet.askForVoters)
}

// pollNodes calls ask for all peers in parallel, and then for the further nodes that their answers name. When every
// node has answered or timed out, it returns the answers sorted by name. If a node admits this one, pollNodes returns
// at once, with the answers unsorted.
func (o *Others) pollNodes(ctx context.Context, peers []calls.Peer, ask func(context.Context, calls.Peer) Answer) (replies []Answer) {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	answers := make(chan Answer, len(peers)+maxLearnedPeers)
	asked := map[string]bool{o.cfg.Name: true}
	askAll := func(peers []calls.Peer) (count int) {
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
		m := <-answers
		replies = append(replies, m)
		if m.admitted {
			return replies
		}
		if len(asked)+len(m.others) <= maxLearnedPeers {
			o.learned.add(m.others)
			pending += askAll(m.others)
		}
	}

	slices.SortFunc(replies, func(a, b Answer) int { return strings.Compare(a.Peer.Name, b.Peer.Name) })
	return replies
}

// View is another node's view of its cluster, and of this node's membership.
type View struct {
	Name      string
	Begun     bool   // the node answered, and has data that were not rolled back
	leader    string // the leader, as far as that node knows
	NotMember bool   // the node says that this node is not a member
	IsMember  bool   // the node says that this node is a member
}

// AskViews polls all peers in parallel for their View. It takes at most AskTimeout.
func (o *Others) AskViews(ctx context.Context, peers []calls.Peer, greet Greeting) (all []View) {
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

	for range len(asked) - 1 {
		all = append(all, <-answers)
	}
	return all
}

// askView completes the answer to a hello. If the node has data, it requests that node's cluster overview, which
// only members may request.
func (o *Others) askView(ctx context.Context, m Answer) View {
	w := View{Name: m.Peer.Name, Begun: m.Err == nil && m.Hello.Begun && !m.Hello.Forgot}
	if w.Begun {
		var view struct { // the part of wire.Overview that is needed here
			Leader string `json:"leader"`
		}
		err := o.Call(ctx, m.Peer.Name, calls.MethodOverview, calls.None{}, &view)
		w.leader = view.Leader
		w.NotMember = errors.Is(err, calls.ErrCallerNotMember)
		w.IsMember = err == nil
	}
	return w
}
