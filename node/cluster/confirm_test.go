package cluster

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/calls"
)

// watchedNet is a Network that counts the questions for a confirmation that its node sends and answers.
type watchedNet struct {
	calls.Network
	mu       sync.Mutex
	asked    map[string]int // by the name of the voter; includes open questions
	open     map[string]int
	most     int // open questions to one voter at the same time
	answered int
	given    int // questions that the asking node gave up
}

func (w *watchedNet) Connect(address func(string) (string, bool), answer calls.Answer) (calls.Links, error) {
	links, err := w.Network.Connect(address, func(ctx context.Context, from, method string, request []byte) ([]byte, error) {
		reply, err := answer(ctx, from, method, request)
		if method == calls.MethodConfirm {
			w.count(func() { w.answered++ })
		}
		return reply, err
	})
	return &watchedLinks{links, w}, err
}

func (w *watchedNet) count(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

// is calls holds while the counters are locked, and returns its result.
func (w *watchedNet) is(holds func() bool) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return holds()
}

type watchedLinks struct {
	calls.Links
	net *watchedNet
}

func (l *watchedLinks) Call(ctx context.Context, name, method string, request []byte) ([]byte, error) {
	if method != calls.MethodConfirm {
		return l.Links.Call(ctx, name, method, request)
	}
	w := l.net
	w.count(func() { w.asked[name]++; w.open[name]++; w.most = max(w.most, w.open[name]) })
	reply, err := l.Links.Call(ctx, name, method, request)
	w.count(func() {
		w.open[name]--
		if err != nil && errors.Is(ctx.Err(), context.Canceled) {
			w.given++
		}
	})
	return reply, err
}

// watch returns a watched network for each named node, and the change of settings that makes the nodes use
// them.
func watch(names ...string) (nets map[string]*watchedNet, change func(name string, c *Config)) {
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

// Former bug: each confirmed read gave up its question to the slower voter. That closed the connection to
// this voter, and the next read had to set it up again. Most of the leader's work was TLS handshakes.
func TestAConfirmedReadGivesUpNoQuestion(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		nets, change := watch("n1")
		f := startCluster(t, 3, change)
		f.settled()
		n1, w := f.makeLeader("n1"), nets["n1"]
		f.net.cutOneWay("n3", "n1") // its answers are late
		reads, ctx := 0, inTime(t)
		for ; reads < 50 || !w.is(func() bool { return w.asked["n3"] > 0 }); reads++ { // n2 may be faster
			if err := n1.ReadIndex(ctx); err != nil {
				t.Fatal(err)
			}
		}
		f.net.mend("n3", "n1")
		testkit.Eventually(t, "no question is open", func() bool {
			return w.is(func() bool { return w.open["n2"]+w.open["n3"] == 0 })
		})
		w.is(func() bool {
			if w.given > 0 {
				t.Errorf("%d questions were given up: %v were asked for %d reads", w.given, w.asked, reads)
			}
			if w.most > 1 {
				t.Errorf("%d questions to one voter were under way at once: expected one, which the reads share", w.most)
			}
			return true
		})
	})
}

// A slow voter has answered a question, but the answer is still on its way. Then another leader is elected,
// and a client begins to read through the old one. The answer arrives during this read. It says nothing about
// the time after the election, so it must not confirm the read.
func TestAnAnswerToAnEarlierReaderConfirmsNothing(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, off bool) {
		nets, change := watch("n3")
		var reader atomic.Pointer[node]
		f, n1, p := deposedWith(t, func(name string, c *Config) {
			change(name, c)
			if name == "n1" {
				only(off, confirmedEarly(&reader))(c)
			}
		}, func(f *fleet, n1 *node) {
			f.net.cutOneWay("n3", "n1")
			before := nets["n3"].sum()
			if err := n1.ReadIndex(inTime(t)); err != nil { // n2 confirms it
				t.Fatal(err)
			}
			testkit.Eventually(t, "n3 has answered", func() bool { return nets["n3"].sum() > before })
		})
		mustReadTruly(t, n1, p, off, func(ctx context.Context) error {
			reader.Store(n1)
			answer := make(chan error, 1)
			go func() { answer <- n1.ReadIndex(ctx) }()
			testkit.Eventually(t, "the read waits for n3", func() bool { return n1.openQuestions()["n3"] > 0 })
			f.net.mend("n3", "n1")
			return <-answer
		})
	})
}

// sum returns how many questions the node has answered.
func (w *watchedNet) sum() (n int) {
	w.count(func() { n = w.answered })
	return n
}
