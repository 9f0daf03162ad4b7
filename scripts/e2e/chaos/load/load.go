package load

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// Config says which nodes the clients use, and how.
type Config struct {
	Country registry.Country
	Nodes   []TargetNode
	// Desks is the number of passports in use at a time. Rate is the total number of calls per second.
	Desks int
	Rate  float64
	Seed  uint64
	Start time.Time // start of the run; event times are relative to it

	// Done receives a passport's history after its last call. Violation receives invalid responses, and the findings of
	// CheckAcknowledgedWrites. Both may be called concurrently.
	Done      func(*history.PassportHistory)
	Violation func(history.Violation)
}

// Workload runs all the clients. Create it with New, and call Run once.
type Workload struct {
	config Config
	caller *caller
	pace   *pace
	count  counts
	desks  []*desk
	probes sync.WaitGroup
}

// New makes the clients. They send nothing before Run.
func New(c Config) *Workload {
	l := &Workload{config: c, caller: newCaller(c.Nodes, c.Start), pace: newPace(c.Rate)}
	for i := range c.Desks {
		l.desks = append(l.desks, &desk{load: l, first: i * (clientsPerDesk + probesPerDesk), probes: make(chan struct{}, probesPerDesk)})
	}
	return l
}

// Run runs the clients until ctx is done. It returns after all calls have ended and the last histories have been passed to
// Config.Done.
func (l *Workload) Run(ctx context.Context) error {
	pacing, stop := context.WithCancel(context.Background())
	var paced sync.WaitGroup
	paced.Go(func() { l.pace.run(pacing) })

	var all sync.WaitGroup
	errs := make([]error, len(l.desks)*clientsPerDesk)
	n := 0
	for _, d := range l.desks {
		for i := range clientsPerDesk {
			c := &client{desk: d, number: d.first + i, random: rand.New(rand.NewPCG(l.config.Seed, uint64(d.first+i)))}
			err := &errs[n]
			n++
			all.Go(func() { *err = c.run(ctx) })
		}
	}

	all.Wait()
	l.probes.Wait()
	stop()
	paced.Wait()

	for _, d := range l.desks {
		if d.current == nil {
			continue
		}
		if s := d.current.close(); s != nil {
			l.config.Done(s)
		}
	}
	return errors.Join(errs...)
}

// Stats returns what the clients have done so far.
func (l *Workload) Stats() Stats { return l.count.snapshot() }

// A node is crowded if it has more than this many requests in flight. Clients then usually choose another node.
const crowded = 12

// The method node returns a random node, but usually avoids one with many requests in flight. Otherwise all clients would soon be
// blocked on a stalled node.
func (l *Workload) node(r *rand.Rand) TargetNode {
	n := l.config.Nodes[r.IntN(len(l.config.Nodes))]
	if l.caller.waiting(n) > crowded && r.IntN(5) > 0 {
		n = l.config.Nodes[r.IntN(len(l.config.Nodes))]
	}
	return n
}

// slowest returns the node with the most requests in flight. One time in four, it returns a random node instead.
func (l *Workload) slowest(r *rand.Rand) TargetNode {
	n := l.config.Nodes[r.IntN(len(l.config.Nodes))]
	if r.IntN(4) == 0 {
		return n
	}
	for _, other := range l.config.Nodes {
		if l.caller.waiting(other) > l.caller.waiting(n) {
			n = other
		}
	}
	return n
}

// pace is a rate limiter for calls. Unused permits are dropped, so that no burst follows a stall.
type pace struct {
	every  time.Duration
	permit chan struct{}
}

func newPace(rate float64) *pace {
	return &pace{every: time.Duration(float64(time.Second) / rate), permit: make(chan struct{}, 8)}
}

func (p *pace) run(ctx context.Context) {
	timeutil.RunPeriodically(ctx, p.every, func() {
		select {
		case p.permit <- struct{}{}:
		default:
		}
	})
}

// wait waits until a call may begin. It returns false when ctx is done.
func (p *pace) wait(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-p.permit:
		return ctx.Err() == nil
	}
}
