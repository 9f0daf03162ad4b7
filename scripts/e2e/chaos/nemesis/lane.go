package nemesis

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

type Kind string

// Config says which faults to inject, and into which fleet.
type Config struct {
	Fleet *fleet.Fleet
	Seed  uint64
	Kinds []Kind // the kinds to choose from; default: SupportedFaultKinds
	Log   *slog.Logger
	// Acknowledged returns how many writes have been acknowledged so far.
	Acknowledged func() int
	Violation    func(history.Violation)
}

// Nemesis runs all fault lanes. Create it with New, and call Run once.
type Nemesis struct {
	config Config
	fleet  *fleet.Fleet
	claims *claims

	mu   sync.Mutex
	done map[Kind]int
	goal int // maximum number of injections per kind; 0 means no limit
}

// fault is one kind of fault. Its "strike" function injects and then repairs the fault. That function returns errSkipped if the
// fault was not fully injected. Any other error is a defect of the harness.
type fault struct {
	kind   Kind
	needs  func(*fleet.Fleet) bool // reports whether the fleet supports the fault; if nil, every fleet does
	strike func(context.Context, *lane) error
}

// A lane injects one fault after the other. It belongs to one goroutine.
type lane struct {
	*Nemesis
	name        string
	least, most int
	random      *rand.Rand
	faults      []fault
}

// errSkipped means that a fault was not fully injected. Such a fault is not counted. Either the run ended first, or the fault had
// no target, for example because there was no leader.
var errSkipped = errors.New("skipped")

// FaultKinds returns all kinds, in the order of the summary.
func FaultKinds() []Kind {
	var kinds []Kind
	for _, lane := range lanes {
		for _, f := range lane.faults {
			kinds = append(kinds, f.kind)
		}
	}
	return kinds
}

// SupportedFaultKinds returns the kinds of fault that f supports.
func SupportedFaultKinds(f *fleet.Fleet) []Kind {
	var kinds []Kind
	for _, lane := range lanes {
		for _, fault := range lane.faults {
			if fault.needs == nil || fault.needs(f) {
				kinds = append(kinds, fault.kind)
			}
		}
	}
	return kinds
}

func New(c Config) *Nemesis {
	if c.Kinds == nil {
		c.Kinds = SupportedFaultKinds(c.Fleet)
	}
	return &Nemesis{config: c, fleet: c.Fleet, claims: newClaims(), done: map[Kind]int{}}
}

// Run injects faults until ctx is done. When it returns, everything is repaired, but nodes may still be
// starting.
func (n *Nemesis) Run(ctx context.Context) error {
	var all sync.WaitGroup
	errs := make([]error, len(lanes))
	for i, plan := range lanes {
		l := &lane{Nemesis: n, name: plan.name, least: plan.least, most: plan.most, random: rand.New(rand.NewPCG(n.config.Seed, 1<<32+uint64(i)))}
		for _, f := range plan.faults {
			if slices.Contains(n.config.Kinds, f.kind) {
				l.faults = append(l.faults, f)
			}
		}
		if len(l.faults) > 0 {
			all.Go(func() { errs[i] = l.run(ctx) })
		}
	}
	all.Wait()
	return errors.Join(errs...)
}

// InjectedFaultCounts returns how many faults of each kind were injected so far.
func (n *Nemesis) InjectedFaultCounts() map[Kind]int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return maps.Clone(n.done)
}

// SetMaxFaultsPerKind limits how many times each kind of fault is injected. Once a kind reaches the limit, it stops competing
// with the other kinds for nodes.
func (n *Nemesis) SetMaxFaultsPerKind(maxFaults int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.goal = maxFaults
}

func (n *Nemesis) finished(kind Kind) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.goal > 0 && n.done[kind] >= n.goal
}

func (l *lane) run(ctx context.Context) error {
	for {
		for _, i := range l.random.Perm(len(l.faults)) {
			f := l.faults[i]
			l.pause(ctx, l.least, l.most)
			if ctx.Err() != nil {
				return nil
			}
			if l.finished(f.kind) {
				continue
			}

			began := time.Now()
			err := f.strike(ctx, l)
			switch {
			case errors.Is(err, errSkipped):
				l.config.Log.Info("skipped", "lane", l.name, "kind", f.kind)
				continue
			case err != nil:
				return fmt.Errorf("%s: %w", f.kind, err)
			}

			l.config.Log.Info("struck", "lane", l.name, "kind", f.kind, "took", time.Since(began).Round(time.Millisecond))
			l.mu.Lock()
			l.done[f.kind]++
			l.mu.Unlock()
		}
	}
}

// The method pause sleeps for a random time in the given range of milliseconds, or until ctx is done. If the bounds are equal, it
// draws no random number. Polling loops must use equal bounds: their number of iterations varies, so drawing random numbers in
// them would make the same seed produce different faults.
func (l *lane) pause(ctx context.Context, least, most int) {
	d := time.Duration(least) * time.Millisecond
	if least < most {
		d += time.Duration(l.random.IntN(most-least+1)) * time.Millisecond
	}
	timeutil.Sleep(ctx, d)
}

// The method leader claims the node that currently leads.
func (l *lane) leader(ctx context.Context) (*fleet.Node, error) {
	return l.claim(ctx, func(leader *fleet.Node) *fleet.Node { return leader })
}

// The method claim reserves a node for a fault. The "pick" function receives the current leader, and chooses the node. If the
// chosen node gains or loses leadership while the lane waits for that node, the method starts again.
func (l *lane) claim(ctx context.Context, pick func(leader *fleet.Node) *fleet.Node) (*fleet.Node, error) {
	for range 10 {
		leader, _ := l.fleet.LeaderAndTerm(ctx)
		if leader == nil {
			l.pause(ctx, 50, 50)
			continue
		}
		n := pick(leader)
		if !l.claims.one(ctx, n) {
			return nil, errSkipped
		}
		if now, _ := l.fleet.LeaderAndTerm(ctx); (now == n) == (leader == n) {
			return n, nil
		}
		l.claims.free(n)
	}
	return nil, errSkipped
}

// The method "either" claims the leader or a follower, with equal probability.
func (l *lane) either(ctx context.Context) (*fleet.Node, error) {
	if l.random.IntN(2) == 0 {
		return l.leader(ctx)
	}
	return l.follower(ctx)
}

// The method follower claims a voter that does not lead.
func (l *lane) follower(ctx context.Context) (*fleet.Node, error) {
	pick := l.random.IntN(fleet.VoterCount - 1)
	return l.claim(ctx, func(leader *fleet.Node) *fleet.Node { return l.others(leader)[pick] })
}

// others returns all voters except n.
func (l *lane) others(n *fleet.Node) []*fleet.Node {
	return slices.DeleteFunc(slices.Clone(l.fleet.VoterNodes()), func(o *fleet.Node) bool { return o == n })
}

// recoveryTimeout is how long the registry may take to recover after a fault is repaired. It is generous, because four nodes, all
// clients and all lanes share the machine. The same node may also be hit by other faults meanwhile, such as a slow disk, a cut
// link or a leader change. For the actual recovery time, see the longest gap between writes in the summary.
const recoveryTimeout = time.Minute

// The method recovered waits until another write is acknowledged and the given nodes are ready. It reports a violation if the
// wait exceeds recoveryTimeout.
func (l *lane) recovered(ctx context.Context, after Kind, nodes ...*fleet.Node) {
	before := l.config.Acknowledged()
	missing := retry.Run(ctx, retry.Policy{For: recoveryTimeout, First: 20 * time.Millisecond}, func() error {
		for _, n := range nodes {
			if !n.IsReady(ctx) {
				return errors.New(n.Name + " is not ready")
			}
		}
		if l.config.Acknowledged() == before {
			return errors.New("no write is acknowledged")
		}
		return nil
	})

	if missing != nil && ctx.Err() == nil {
		l.config.Violation(history.Violation{Kind: history.NoRecovery, Detail: fmt.Sprintf("%v after %s, %v", recoveryTimeout, after, missing)})
	}
}
