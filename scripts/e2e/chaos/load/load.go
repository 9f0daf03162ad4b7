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
	Nodes   []Node
	// Desks is how many passports are used at a time. Rate is how many calls begin in a second, over all
	// clients.
	Desks int
	Rate  float64
	Seed  uint64
	Start time.Time // when the run began: the times of events count from here

	// Done gets every passport about which no more calls are made. Violation gets broken answers, and what
	// Audit finds. Both may be called by many goroutines at once.
	Done      func(*history.Subject)
	Violation func(history.Violation)
}

// Load is all clients. Make it with New, and run it once.
type Load struct {
	config Config
	caller *caller
	pace   *pace
	count  counts
	desks  []*desk
	probes sync.WaitGroup
}

// New makes the clients. They send nothing before Run.
func New(c Config) *Load {
	l := &Load{config: c, caller: newCaller(c.Nodes, c.Start), pace: newPace(c.Rate)}
	for i := range c.Desks {
		l.desks = append(l.desks, &desk{load: l, first: i * (clientsPerDesk + probesPerDesk), probes: make(chan struct{}, probesPerDesk)})
	}
	return l
}

// Run lets the clients work until ctx is done. It returns when all calls have ended and the last passports
// are handed over.
func (l *Load) Run(ctx context.Context) error {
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

// Counts returns what the clients have done so far.
func (l *Load) Counts() Counts { return l.count.snapshot() }

// crowded is how many requests a node may leave unanswered before most clients choose another one.
const crowded = 12

// node picks a random node, but seldom one that leaves many requests unanswered. Otherwise all clients would
// soon wait for that node.
func (l *Load) node(r *rand.Rand) Node {
	n := l.config.Nodes[r.IntN(len(l.config.Nodes))]
	if l.caller.waiting(n) > crowded && r.IntN(5) > 0 {
		n = l.config.Nodes[r.IntN(len(l.config.Nodes))]
	}
	return n
}

// slowest picks the node with the most unanswered requests, or sometimes any node.
func (l *Load) slowest(r *rand.Rand) Node {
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

// pace lets calls begin at a steady rate. Permits that nobody takes are lost, so that no flood of calls
// follows a stall.
type pace struct {
	every  time.Duration
	permit chan struct{}
}

func newPace(rate float64) *pace {
	return &pace{every: time.Duration(float64(time.Second) / rate), permit: make(chan struct{}, 8)}
}

func (p *pace) run(ctx context.Context) {
	timeutil.Every(ctx, p.every, func() {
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
