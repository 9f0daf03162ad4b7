package cluster

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
)

// watchedNet is a Network that counts the "confirm" RPCs that its node sends and serves. A leader sends these RPCs to the voters
// before a linearizable read.
type watchedNet struct {
	peerrpc.Network
	mu        sync.Mutex
	asked     map[string]int // the number of calls sent to each voter, including calls in flight
	open      map[string]int
	maxOpen   int // the most calls that were ever in flight to one voter
	answered  int
	cancelled int // calls that the sender cancelled
}

func (w *watchedNet) Connect(address func(string) (string, bool), answer peerrpc.Handler) (peerrpc.Links, error) {
	links, err := w.Network.Connect(address, func(ctx context.Context, from, method string, request []byte) ([]byte, error) {
		reply, err := answer(ctx, from, method, request)
		if method == peerrpc.MethodConfirmLeadership {
			w.update(func() { w.answered++ })
		}
		return reply, err
	})
	return &watchedLinks{links, w}, err
}

func (w *watchedNet) update(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

// check evaluates the given condition while the counters are locked.
func (w *watchedNet) check(condition func() bool) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return condition()
}

type watchedLinks struct {
	peerrpc.Links
	net *watchedNet
}

func (l *watchedLinks) Call(ctx context.Context, name, method string, request []byte) ([]byte, error) {
	if method != peerrpc.MethodConfirmLeadership {
		return l.Links.Call(ctx, name, method, request)
	}
	w := l.net
	w.update(func() {
		w.asked[name]++
		w.open[name]++
		w.maxOpen = max(w.maxOpen, w.open[name])
	})

	reply, err := l.Links.Call(ctx, name, method, request)
	w.update(func() {
		w.open[name]--
		if err != nil && errors.Is(ctx.Err(), context.Canceled) {
			w.cancelled++
		}
	})
	return reply, err
}

// watchNets returns a watchedNet for each named node, and a function that installs it in the node's Config.
func watchNets(names ...string) (nets map[string]*watchedNet, change func(name string, c *Config)) {
	nets = make(map[string]*watchedNet)
	for _, name := range names {
		nets[name] = &watchedNet{asked: map[string]int{}, open: map[string]int{}}
	}
	return nets, func(name string, c *Config) {
		if w := nets[name]; w != nil {
			w.Network, c.Net = c.Net, w
		}
	}
}

// Linearizable reads share one "confirm" RPC to each voter, and never cancel it. Cancelling the RPC to the slower voter would
// close the connection to that voter, and the leader would spend most of its time on TLS handshakes.
func TestLinearizableReadsShareOneLeadershipCheck(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		nets, change := watchNets("n1")
		f := startCluster(t, 3, change)
		f.waitSettled()
		n1, w := f.makeLeader("n1"), nets["n1"]
		f.net.cutOneWay("n3", "n1") // delays n3's replies
		reads, ctx := 0, timeoutContext(t)
		for ; reads < 50 || !w.check(func() bool { return w.asked["n3"] > 0 }); reads++ { // n2 may confirm before n3 is called
			if err := n1.AwaitAcknowledgedWrites(ctx); err != nil {
				t.Fatal(err)
			}
		}

		f.net.reconnect("n3", "n1")
		testkit.Eventually(t, "no question is open", func() bool {
			return w.check(func() bool { return w.open["n2"]+w.open["n3"] == 0 })
		})

		w.check(func() bool {
			if w.cancelled > 0 {
				t.Errorf("%d confirm calls were cancelled, want 0: %v were sent for %d reads", w.cancelled, w.asked, reads)
			}
			if w.maxOpen > 1 {
				t.Errorf("%d questions to one voter were in flight at once, want one, which the reads share", w.maxOpen)
			}
			return true
		})
	})
}

// A slow voter's reply to a "confirm" RPC is still in transit when another leader is elected. A client then starts a read on the
// old leader, and the reply arrives during this read. The reply predates the election, so it must not confirm the read.
//
// startDeposedLeaderWith calls its second callback just before the election. p is a passport whose latest update has not reached
// n1. With the guard off, the test expects the read to return stale data.
func TestReadIgnoresOutdatedLeadershipConfirmation(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		nets, change := watchNets("n3")
		var reader atomic.Pointer[node]
		f, n1, p := startDeposedLeaderWith(t, func(name string, c *Config) {
			change(name, c)
			if name == "n1" {
				applyIf(guardOff, confirmedEarly(&reader))(c)
			}
		}, func(f *fleet, n1 *node) {
			f.net.cutOneWay("n3", "n1")
			before := nets["n3"].answeredCalls()
			if err := n1.AwaitAcknowledgedWrites(timeoutContext(t)); err != nil { // n2 confirms n1's leadership
				t.Fatal(err)
			}
			testkit.Eventually(t, "n3 has answered", func() bool { return nets["n3"].answeredCalls() > before })
		})
		mustNotReadStale(t, n1, p, guardOff, func(ctx context.Context) error {
			reader.Store(n1)
			answer := make(chan error, 1)
			go func() { answer <- n1.AwaitAcknowledgedWrites(ctx) }()
			testkit.Eventually(t, "the read waits for n3", func() bool { return n1.pendingTermQueries()["n3"] > 0 })
			f.net.reconnect("n3", "n1")
			return <-answer
		})
	})
}

// answeredCalls returns how many confirm calls the node has served.
func (w *watchedNet) answeredCalls() (n int) {
	w.update(func() { n = w.answered })
	return n
}
