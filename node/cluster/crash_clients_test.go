package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// How the clients behave.
const (
	clientCount    = 5
	openSubjects   = 4  // passports in use at a time
	subjectEvents  = 60 // a passport with so many events is not used any more, which keeps judging it cheap
	subjectUnknown = 8  // the same for unknown outcomes: each may double the cost of judging
	clientTimeout  = 400 * time.Millisecond
	clientPause    = 40 * time.Millisecond // at most, between two acts
)

// subject is a passport that several clients write. All of them know its key.
type subject struct {
	mu      sync.Mutex
	trace   history.Subject
	ops     []*registry.Operation // all that were ever signed
	head    *registry.Operation   // the newest that a client has seen accepted; nil: none
	indexes []uint64              // of acknowledged operations
	unknown int
}

// sharedKeys returns the keys of all passports. To make new ones for each would be most of the work.
var sharedKeys = sync.OnceValues(func() (jws.PrivateKey, jws.Multikey) { return testkit.Key(), testkit.Key().Public().Multikey() })

// sign makes an operation: a create, or an update of head. The caller holds mu.
func (s *subject) sign() *registry.Operation {
	key, spare := sharedKeys()
	c := registry.Content{Act: registry.Create, Country: "zz", Iat: time.Now().Unix(), Record: &registry.Record{
		Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()},
		Keys: []registry.Key{{ID: fmt.Sprintf("k%d", serial.Add(1)), Key: spare, Use: []registry.Use{registry.UseAuth}}},
	}}
	if s.trace.ID != "" {
		c.Act, c.Country, c.ID, c.Prev, c.Seq = registry.Update, "", s.trace.ID, s.head.Name, s.head.Seq+1
	}
	op, err := c.Sign(key)
	if err != nil {
		panic(err)
	}
	if s.trace.ID == "" {
		s.trace.ID = op.ID
	}
	s.ops = append(s.ops, op)
	return op
}

// next returns what a client submits: a new operation, or one of the last three again.
func (s *subject) next(rng *rand.Rand) *registry.Operation {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.ops); n > 0 && (s.head == nil || rng.IntN(6) == 0) {
		return s.ops[n-1-rng.IntN(min(n, 3))]
	}
	return s.sign()
}

// noteAccepted notes that an operation was accepted. The caller holds mu.
func (s *subject) noteAccepted(name registry.OpID) {
	i := slices.IndexFunc(s.ops, func(op *registry.Operation) bool { return op.Name == name })
	if i >= 0 && (s.head == nil || s.head.Seq < s.ops[i].Seq) {
		s.head = s.ops[i]
	}
}

func (s *subject) note(e history.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trace.Events = append(s.trace.Events, e)
	switch {
	case e.Outcome == history.Unknown:
		s.unknown++
	case e.Action == history.Submit && e.Outcome == history.OK:
		s.noteAccepted(e.Op)
		s.indexes = append(s.indexes, e.Index)
	case e.Action == history.Read || e.Refusal == registry.Conflict:
		s.noteAccepted(e.Head)
	}
}

func (s *subject) full() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.trace.Events) >= subjectEvents || s.unknown >= subjectUnknown
}

// passportPool holds the passports of a round.
type passportPool struct {
	mu   sync.Mutex
	open []*subject
	all  []*subject
}

func (b *passportPool) pick(rng *rand.Rand) *subject {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := rng.IntN(openSubjects)
	for len(b.open) <= i {
		b.open = append(b.open, nil)
	}
	if b.open[i] == nil || b.open[i].full() {
		b.open[i] = new(subject)
		b.all = append(b.all, b.open[i])
	}
	return b.open[i]
}

// close returns all passports and empties the book. Clients then get new passports.
func (b *passportPool) close() []*subject {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := b.all
	b.open, b.all = nil, nil
	return all
}

// clients starts the clients. They work until stop is closed.
func (w *simulation) clients(round int, stop <-chan struct{}) *sync.WaitGroup {
	var working sync.WaitGroup
	for id := range clientCount {
		rng := rand.New(rand.NewPCG(w.seed, uint64(id+(round+1)<<8)))
		working.Go(func() {
			for {
				select {
				case <-stop:
					return
				case <-time.After(time.Duration(rng.Int64N(int64(clientPause)))):
				}
				w.act(id, rng, w.servers[rng.IntN(len(w.servers))], w.passportPool.pick(rng), 45)
			}
		})
	}
	return &working
}

// act makes a client do one thing through server h: a write in as many of a hundred cases as writes says, else
// a read.
func (w *simulation) act(id int, rng *rand.Rand, srv *server, s *subject, writePercent int) {
	target := srv.node()
	if target == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), clientTimeout)
	defer cancel()
	e := history.Event{Client: id, Node: srv.name}
	target.use(func() {
		if rng.IntN(100) < writePercent {
			w.submit(ctx, target, s, s.next(rng), e)
		} else {
			w.read(ctx, target, s, rng, e)
		}
	})
}

func (w *simulation) submit(ctx context.Context, target *node, s *subject, op *registry.Operation, e history.Event) {
	e.Action, e.Op, e.Prev, e.Call = history.Submit, op.Name, op.Prev, w.now()
	r, err := target.Submit(ctx, op)
	e.Return = w.now()
	kind := registry.KindOf(err)
	switch {
	case errors.Is(target.Err(), errPower), err != nil && kind == registry.Unavailable && !errors.Is(err, calls.ErrNoLeader):
		e.Outcome, e.Return = history.Unknown, history.Open
		w.counts.unknown.Add(1)
	case err == nil:
		e.Outcome, e.Seq, e.Position, e.Index = history.OK, r.Seq, r.Position, r.Index
		w.counts.acked.Add(1)
	case kind == registry.Unavailable:
		// The error says that nothing was written, so no event is noted. If something was written after all,
		// the judge finds an operation that no client submitted.
		return
	default:
		e.Outcome, e.Refusal = history.Refused, kind
		if own, ok := errors.AsType[*registry.Error](err); ok {
			e.Head = own.Head
		}
		w.counts.refused.Add(1)
	}
	s.note(e)
}

func (w *simulation) read(ctx context.Context, target *node, s *subject, rng *rand.Rand, e history.Event) {
	s.mu.Lock()
	id, indexes := s.trace.ID, s.indexes
	s.mu.Unlock()
	if id == "" {
		return
	}
	e.Action, e.Level, e.Call = history.Read, wire.Linearizable, w.now()
	var err error
	if rng.IntN(2) == 0 {
		err = target.ReadIndex(ctx)
	} else {
		e.Level = wire.Bounded
		if len(indexes) > 0 && rng.IntN(2) == 0 {
			e.MinIndex = indexes[rng.IntN(len(indexes))]
			err = target.WaitIndex(ctx, e.MinIndex)
		}
		err = errors.Join(err, target.Bounded())
		e.Staleness, _ = target.Staleness()
	}
	if err != nil {
		return
	}
	v, err := target.st.Record(id)
	e.Return = w.now()
	switch {
	case errors.Is(target.Err(), errPower):
		return
	case err == nil:
		e.Outcome, e.Head, e.Seq, e.Position = history.OK, v.Head, v.Seq, v.Position
	default:
		e.Outcome, e.Refusal = history.Refused, registry.KindOf(err)
	}
	w.counts.reads.Add(1)
	s.note(e)
}
