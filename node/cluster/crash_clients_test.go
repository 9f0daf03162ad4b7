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
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// The clients of the crash simulation (see TestCrashCluster) read and write passports, and record each outcome for
// the linearizability check.
const (
	clientCount  = 5
	openSubjects = 4 // passports in use at a time
	// A passport is retired after subjectEvents events, so that its history stays cheap to check.
	subjectEvents = 60
	// A passport is also retired after subjectUnknown unknown outcomes, because each may double the cost of the check.
	subjectUnknown = 8
	clientTimeout  = 400 * time.Millisecond
	clientPause    = 40 * time.Millisecond // the longest pause between a client's requests
)

// A subject is a passport that several clients write concurrently, with the history of their requests. All clients share the
// passport's key.
type subject struct {
	mu      sync.Mutex
	trace   history.PassportHistory
	ops     []*registry.Operation // every operation signed so far
	head    *registry.Operation   // the newest operation that is known to have been accepted, or nil
	indexes []uint64              // Raft indexes of acknowledged operations
	unknown int
}

// sharedKeys returns the keys that all passports share. Generating keys for each passport would dominate the run time.
var sharedKeys = sync.OnceValues(func() (jws.PrivateKey, jws.Multikey) { return testkit.Key(), testkit.Key().Public().Multikey() })

// sign returns a new operation: a create, or an update on top of s.head. The caller holds mu.
func (s *subject) sign() *registry.Operation {
	key, spare := sharedKeys()
	c := registry.Content{Act: registry.Create, Country: "zz", Iat: time.Now().Unix(), Record: &registry.Record{
		Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()},
		Keys: []registry.Key{{ID: fmt.Sprintf("k%d", serial.Add(1)), Key: spare, Use: []registry.Use{registry.UseAuth}}},
	}}
	if s.trace.ID != "" {
		c.Act = registry.Update
		c.Country = ""
		c.ID = s.trace.ID
		c.Prev = s.head.Name
		c.Seq = s.head.Seq + 1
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

// next returns the next operation to submit: a new one, or a repeat of one of the last three.
func (s *subject) next(rng *rand.Rand) *registry.Operation {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.ops); n > 0 && (s.head == nil || rng.IntN(6) == 0) {
		return s.ops[n-1-rng.IntN(min(n, 3))]
	}
	return s.sign()
}

// noteAccepted advances s.head to the named operation, if that is newer. The caller holds mu.
func (s *subject) noteAccepted(name registry.OpID) {
	i := slices.IndexFunc(s.ops, func(op *registry.Operation) bool { return op.Name == name })
	if i >= 0 && (s.head == nil || s.head.Seq < s.ops[i].Seq) {
		s.head = s.ops[i]
	}
}

// The method note records the outcome of a read or a write.
func (s *subject) note(e history.RequestEvent) {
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

// The method full reports whether the history is so long that clients should move to another passport.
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

// pick returns a random passport in use. If that passport's history is full, pick replaces it with a new passport.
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

// close returns all passports and empties the pool. Clients then get new passports.
func (b *passportPool) close() []*subject {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := b.all
	b.open, b.all = nil, nil
	return all
}

// The method clients starts the simulation's clients. They run until the stop channel is closed.
func (sim *simulation) clients(round int, stop <-chan struct{}) *sync.WaitGroup {
	var working sync.WaitGroup
	for id := range clientCount {
		rng := rand.New(rand.NewPCG(sim.seed, uint64(id+(round+1)<<8)))
		working.Go(func() {
			for {
				select {
				case <-stop:
					return
				case <-time.After(time.Duration(rng.Int64N(int64(clientPause)))):
				}
				const writePercent = 45
				sim.act(id, rng, sim.servers[rng.IntN(len(sim.servers))], sim.passportPool.pick(rng), writePercent)
			}
		})
	}
	return &working
}

// act makes the given client send one request through srv: a write with a probability of writePercent, or else a read.
func (sim *simulation) act(id int, rng *rand.Rand, srv *server, s *subject, writePercent int) {
	target := srv.node()
	if target == nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), clientTimeout)
	defer cancel()
	e := history.RequestEvent{Client: id, Node: srv.name}
	target.use(func() {
		if rng.IntN(100) < writePercent {
			sim.submit(ctx, target, s, s.next(rng), e)
		} else {
			sim.read(ctx, target, s, rng, e)
		}
	})
}

// submit sends op through target, and records the outcome.
func (sim *simulation) submit(ctx context.Context, target *node, s *subject, op *registry.Operation, e history.RequestEvent) {
	e.Action = history.Submit
	e.Op = op.Name
	e.Prev = op.Prev
	e.Call = sim.now()
	r, err := target.Submit(ctx, op)
	e.Return = sim.now()
	kind := registry.KindOf(err)
	switch {
	// After a power failure, or if the write may have reached a leader, the client cannot know the outcome.
	case errors.Is(target.Err(), errPower), err != nil && kind == registry.Unavailable && !errors.Is(err, peerrpc.ErrNoLeader):
		e.Outcome, e.Return = history.Unknown, history.UnknownReturnTime
		sim.counts.unknown.Add(1)
	case err == nil:
		e.Outcome = history.OK
		e.Seq = r.Seq
		e.Position = r.Position
		e.Index = r.Index
		sim.counts.acked.Add(1)
	case kind == registry.Unavailable:
		// The error guarantees that nothing was written, so record no event. If something was written anyway, the history check
		// finds an operation that no client submitted.
		return
	default:
		e.Outcome, e.Refusal = history.Refused, kind
		if own, ok := errors.AsType[*registry.Error](err); ok {
			e.Head = own.Head
		}
		sim.counts.refused.Add(1)
	}
	s.note(e)
}

// The method read does a linearizable or a bounded read on target, and records the outcome.
func (sim *simulation) read(ctx context.Context, target *node, s *subject, rng *rand.Rand, e history.RequestEvent) {
	s.mu.Lock()
	id, indexes := s.trace.ID, s.indexes
	s.mu.Unlock()
	if id == "" {
		return
	}

	e.Action = history.Read
	e.Level = wire.Linearizable
	e.Call = sim.now()
	var err error
	if rng.IntN(2) == 0 {
		err = target.AwaitAcknowledgedWrites(ctx)
	} else {
		e.Level = wire.Bounded
		if len(indexes) > 0 && rng.IntN(2) == 0 {
			e.MinIndex = indexes[rng.IntN(len(indexes))]
			err = target.AwaitAppliedIndex(ctx, e.MinIndex)
		}
		err = errors.Join(err, target.CheckStalenessWithinLimit())
		e.Staleness, _ = target.Staleness()
	}
	if err != nil {
		return
	}

	v, err := target.st.Record(id)
	e.Return = sim.now()
	switch {
	case errors.Is(target.Err(), errPower):
		return
	case err == nil:
		e.Outcome = history.OK
		e.Head = v.Head
		e.Seq = v.Seq
		e.Position = v.Position
	default:
		e.Outcome = history.Refused
		e.Refusal = registry.KindOf(err)
	}
	sim.counts.reads.Add(1)
	s.note(e)
}
