package load

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// These limits keep each passport's history short, because porcupine (the linearizability checker) is slow on long histories.
const (
	clientsPerDesk = 3
	probesPerDesk  = 4 // limit on concurrent background reads
	maxEvents      = 45
	maxAge         = 12 * time.Second
)

// These are the clients' request timeouts. A read's timeout must be longer than the time for which a leader is frozen. The read
// is then still pending when the leader resumes, and is among the first requests served.
const (
	writeTimeout = 4 * time.Second
	readTimeout  = 6 * time.Second
)

// file is the passport that a desk works on, with its recorded history.
type file struct {
	holder *holder
	began  time.Duration

	mu     sync.Mutex
	busy   int // calls in flight for this passport
	closed bool
	events []history.RequestEvent
	// The fields head and seq identify the newest operation that any client has seen. They are valid only if the field "exists"
	// is true. The create operation has sequence number 0.
	exists bool
	head   registry.OpID
	seq    uint64
	sent   []*registry.Operation // every submitted operation, beginning with the one that created the passport
}

// desk is a small group of clients that compete for one passport at a time.
type desk struct {
	load   *Workload
	first  int           // client number of the desk's first client; its background reads use later numbers
	probes chan struct{} // semaphore: one element for each probe in flight

	mu      sync.Mutex
	current *file
}

// take returns the current passport, or a new one if the current one has reached its limits. The caller must call file.leave
// afterwards.
func (d *desk) take() (*file, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if f := d.current; f != nil {
		if f.enter(d.load.caller.now()) {
			return f, nil
		}
		if s := f.close(); s != nil {
			d.load.config.Done(s)
		}
	}

	h, err := newHolder(d.load.config.Country)
	if err != nil {
		return nil, err
	}
	d.current = &file{holder: h, began: d.load.caller.now(), busy: 1, sent: []*registry.Operation{h.create}}
	return d.current, nil
}

func (f *file) enter(now time.Duration) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed || len(f.events) >= maxEvents || now-f.began > maxAge {
		return false
	}
	f.busy++
	return true
}

// The method leave ends a call, and records the event e unless e is nil. If file.close has been called and no other call is in
// flight, the method returns the finished history.
func (f *file) leave(e *history.RequestEvent) *history.PassportHistory {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e != nil {
		f.events = append(f.events, *e)
		f.learn(e)
	}
	f.busy--
	if !f.closed || f.busy > 0 {
		return nil
	}
	return &history.PassportHistory{ID: f.holder.create.ID, Events: f.events}
}

func (f *file) learn(e *history.RequestEvent) {
	head := e.Head
	if e.Action == history.Submit {
		head = e.Op
	}
	if e.Outcome == history.OK && (!f.exists || e.Seq > f.seq) {
		f.exists = true
		f.head = head
		f.seq = e.Seq
	}
}

// The method close prevents further calls on the passport. It returns the finished history if no call is in flight. Otherwise
// file.leave returns the history when the last call ends.
func (f *file) close() *history.PassportHistory {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	f.closed = true
	if f.busy > 0 || len(f.events) == 0 {
		return nil
	}
	return &history.PassportHistory{ID: f.holder.create.ID, Events: f.events}
}

// client is one client of a desk. It belongs to one goroutine.
type client struct {
	desk   *desk
	number int
	random *rand.Rand
	// index is the highest Dcann-Index header in the responses to this client's writes. Some reads send it as min_index.
	index uint64
	// pending is an operation whose outcome is unknown. The field "of" is the passport that it belongs to.
	pending *registry.Operation
	of      *file
}

// The method run sends requests until ctx is done.
func (c *client) run(ctx context.Context) error {
	l := c.desk.load
	for l.pace.wait(ctx) {
		f, err := c.desk.take()
		if err != nil {
			return err
		}
		if c.of != f {
			c.of = f
			c.pending = nil
		}

		e := &history.RequestEvent{Client: c.number}
		err = c.act(ctx, f, e)
		var broken *invalidResponse
		switch {
		case errors.Is(err, errNotSent):
			e = nil
			l.count.add(&l.count.NotSent)
		case errors.As(err, &broken):
			l.config.Violation(history.Violation{Kind: history.InvalidResponse, ID: f.holder.create.ID, Detail: broken.detail})
		case err != nil:
			return err
		}

		acknowledged := e != nil && e.Action == history.Submit && e.Outcome == history.OK
		if acknowledged && c.random.IntN(100) < 70 {
			c.probe(f)
		}
		c.desk.leave(f, e)
	}
	return nil
}

func (d *desk) leave(f *file, e *history.RequestEvent) {
	if e != nil {
		d.load.count.event(e)
	}
	if s := f.leave(e); s != nil {
		d.load.config.Done(s)
	}
}

// The method probe starts a background read of the passport that was just written, usually at the slowest node. That node may be
// a frozen or partitioned leader that does not know that it has been deposed. While the read is pending, the client makes more
// writes, which a deposed leader would miss. The caller must have obtained f from desk.take.
func (c *client) probe(f *file) {
	d := c.desk
	select {
	case d.probes <- struct{}{}:
	default:
		return
	}

	f.mu.Lock()
	f.busy++
	f.mu.Unlock()
	n := d.load.slowest(c.random)
	number := d.first + clientsPerDesk + c.random.IntN(probesPerDesk)

	d.load.probes.Go(func() {
		defer func() { <-d.probes }()
		ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
		defer cancel()
		e := &history.RequestEvent{Client: number}
		err := d.load.caller.read(ctx, n, f.holder.create.ID, wire.Linearizable, 0, e)
		var broken *invalidResponse
		switch {
		case errors.Is(err, errNotSent):
			e = nil
			d.load.count.add(&d.load.count.NotSent)
		case errors.As(err, &broken):
			d.load.config.Violation(history.Violation{Kind: history.InvalidResponse, ID: f.holder.create.ID, Detail: broken.detail})
		}
		d.leave(f, e)
	})
}

// The method act sends one request of a random kind.
func (c *client) act(ctx context.Context, f *file, e *history.RequestEvent) error {
	l := c.desk.load
	n := l.node(c.random)
	f.mu.Lock()
	exists := f.exists
	head := f.head
	seq := f.seq
	again := f.sent[c.random.IntN(len(f.sent))]
	f.mu.Unlock()

	dice := c.random.IntN(100)
	switch {
	case c.pending != nil && dice < 60: // resubmit, to learn the outcome
		return c.submit(ctx, n, c.pending, e)
	case !exists && dice < 70:
		return c.submit(ctx, n, f.holder.create, e)
	case exists && dice < 40 && seq+1 < HourlyOperationQuota:
		op, err := f.holder.update(head, seq)
		if err != nil {
			return err
		}
		f.mu.Lock()
		f.sent = append(f.sent, op)
		f.mu.Unlock()
		return c.submit(ctx, n, op, e)
	case dice < 45:
		return c.submit(ctx, n, again, e)
	}
	return c.read(ctx, n, f, e)
}

func (c *client) submit(ctx context.Context, n TargetNode, op *registry.Operation, e *history.RequestEvent) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	err := c.desk.load.caller.submit(ctx, n, op, e)
	switch {
	case err != nil || e.Outcome == history.Unknown:
		c.pending = op
	case e.Outcome == history.OK:
		c.index = max(c.index, e.Index)
		fallthrough
	default:
		c.pending = nil
	}
	return err
}

func (c *client) read(ctx context.Context, n TargetNode, f *file, e *history.RequestEvent) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	consistency := wire.Linearizable
	index := uint64(0)
	switch dice := c.random.IntN(100); {
	case dice < 55:
	case dice < 70:
		consistency = wire.Bounded
	case dice < 80:
		consistency = wire.Stale
	case dice < 90:
		consistency = wire.Bounded
		index = c.index
	default:
		consistency = wire.Stale
		index = c.index
	}
	return c.desk.load.caller.read(ctx, n, f.holder.create.ID, consistency, index, e)
}
