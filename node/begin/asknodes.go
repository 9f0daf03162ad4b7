package begin

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/dcann/dcann/node/calls"
)

// AskTimeout is how long one other node may take to answer one question. Each node has this time for itself,
// so that a machine that is off does not keep the others from being asked.
const AskTimeout = 10 * Poll

// Answer is the result of asking one other node.
type Answer struct {
	Peer  calls.Peer
	Hello HelloReply
	Err   error // why the hello call failed

	admitted bool         // the node admitted this one to its cluster
	in       AdmitReply   // the reply, if admitted
	refused  error        // why this node was not admitted
	others   []calls.Peer // further nodes that the reply named; they are polled too
}

// Hello says hello to another node. begun is HelloRequest.Begun.
func (o *Others) Hello(ctx context.Context, p calls.Peer, begun bool) Answer {
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()

	request := HelloRequest{Begun: begun, Address: o.cfg.Address, Process: o.Process}
	m := Answer{Peer: p}
	m.Err = o.Call(ctx, p.Name, calls.MethodHello, request, &m.Hello)
	return m
}

// Greeting is a function that says hello to another node. The node uses one before Raft runs, and another
// while it runs.
type Greeting func(context.Context, calls.Peer) Answer

// askForVoters says hello to another node and also notes the voters that it names.
func (greet Greeting) askForVoters(ctx context.Context, p calls.Peer) Answer {
	m := greet(ctx, p)
	m.others = m.Hello.Voters
	return m
}

// AskKnown says hello to all KnownPeers, and to the voters that they name.
func (o *Others) AskKnown(ctx context.Context, greet Greeting) []Answer {
	return o.askNodes(ctx, o.KnownPeers(), greet.askForVoters)
}

// askNodes asks all peers at once, and then the nodes that they name. It returns the answers sorted by name
// when every node has answered or run out of time. If a node admits this one, it stops there, and the answers
// are unsorted.
func (o *Others) askNodes(ctx context.Context, peers []calls.Peer, ask func(context.Context, calls.Peer) Answer) (replies []Answer) {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan Answer, len(peers)+maxToldNodes)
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
		if len(asked)+len(m.others) <= maxToldNodes {
			o.told.add(m.others)
			pending += askAll(m.others)
		}
	}
	slices.SortFunc(replies, func(a, b Answer) int { return strings.Compare(a.Peer.Name, b.Peer.Name) })
	return replies
}

// View is what another node says of its registry, and of this node's place in it.
type View struct {
	Name      string
	Begun     bool   // the node answered, and has data that were not rolled back
	leader    string // the leader, as far as that node knows
	NotMember bool   // the node says that this node is not a member
	IsMember  bool   // the node says that this node is a member
}

// AskViews asks all peers at the same time, for at most AskTimeout.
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
