package cluster

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

const (
	lookEvery    = 500 * time.Millisecond // how often the outcomes are collected
	probeEvery   = time.Second
	recoverySpan = 5 * time.Second // a healed node counts as impaired for so long
)

// fitness judges whether this node can lead, by the outcomes of its work and of its probes (DESIGN.md, Fitness).
// It waits for no disk, no other node and no loop of Raft. Safe for concurrent use.
type fitness struct {
	*core
	clocks      *clocks
	fresh       *freshness
	storage     *storage
	contacts    *contacts
	signer      *signer
	witnesses   *witnessProbe
	replication *replication

	mu   sync.Mutex
	last map[wire.Ability]pastFault
}

func newFitness(k *clocks, r *replication) *fitness {
	n := k.core
	c := &contacts{core: n}
	f := &fitness{
		core: n, clocks: k, fresh: &freshness{mu: make(ctxMutex, 1)}, storage: &storage{core: n}, contacts: c, replication: r,
		signer: &signer{core: n, contacts: c}, witnesses: &witnessProbe{core: n, contacts: c}, last: make(map[wire.Ability]pastFault),
	}
	f.storage.space.watch(n.cfg.Disk, n.cfg.Dir, n.cfg.MinFree)
	return f
}

type pastFault struct {
	err error
	at  time.Time
}

// finding is the outcome for one ability.
type finding struct {
	ability wire.Ability
	grade   wire.Fitness // if err is not nil
	err     error
	lingers bool // its end counts only after recoverySpan
}

// findings lists the worse grade of an ability first. A clock and a backlog are measured and not probed, so their
// faults do not linger.
func (f *fitness) findings() []finding {
	return []finding{
		{wire.AbilityNetwork, wire.Unable, f.contacts.fault.get(), true},
		{wire.AbilityNetwork, wire.Unable, f.replication.fault.get(), true},
		{wire.AbilityClock, wire.Unable, f.clocks.fault(), false},
		{wire.AbilityStore, wire.Unable, f.storage.failure(), true},
		{wire.AbilityStore, wire.Unable, f.fresh.backlog(time.Since(f.clocks.epoch)), false},
		{wire.AbilityStore, wire.Impaired, f.storage.slowness(), true},
		{wire.AbilitySign, wire.Impaired, f.signer.fault(), true},
		{wire.AbilityPublish, wire.Impaired, f.witnesses.fault.get(), true},
	}
}

// judgement has at most one sickness for each ability.
type judgement struct {
	present sicknesses
	healing sicknesses // ended less than recoverySpan ago
}

func (j judgement) all() sicknesses { return slices.Concat(j.present, j.healing) }

// judge is the one judgement of this node's fitness.
func (f *fitness) judge() (j judgement) {
	findings := f.findings()
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, o := range findings {
		if o.err == nil || j.present.has(o.ability) {
			continue
		}
		j.present = append(j.present, sickness(o.ability, o.grade, o.err.Error()))
		if o.lingers {
			f.last[o.ability] = pastFault{o.err, time.Now()}
		}
	}
	for _, o := range findings {
		if past, ok := f.last[o.ability]; ok && time.Since(past.at) < recoverySpan && !j.all().has(o.ability) {
			j.healing = append(j.healing, sickness(o.ability, wire.Impaired, "until a moment ago, "+past.err.Error()))
		}
	}
	return j
}

// suspected returns the abilities that are slow now, perhaps not yet for long enough to count as a sickness.
func (f *fitness) suspected() (abilities []wire.Ability) {
	if f.storage.suspected() {
		abilities = append(abilities, wire.AbilityStore)
	}
	if f.signer.pace.slowFor() > 0 {
		abilities = append(abilities, wire.AbilitySign)
	}
	return abilities
}

// watch collects the outcomes, and tells the operator when a sickness begins or ends.
func (f *fitness) watch() {
	var told sicknesses
	f.repeat(lookEvery, func() {
		f.storage.look()
		f.replication.fault.set(f.replication.check())
		now := f.judge().all()
		if f.clocks.doubted(false) != nil && !told.has(wire.AbilityClock) { // clock.Watch tells of a doubt
			now = slices.DeleteFunc(now, func(s wire.Sickness) bool { return s.Ability == wire.AbilityClock })
		}
		for _, s := range now {
			if !told.has(s.Ability) {
				f.cfg.OnChange(fmt.Sprintf("node %s is %s", f.cfg.Name, describe(s)))
			}
		}
		for _, s := range told {
			if !now.has(s.Ability) {
				f.cfg.OnChange(fmt.Sprintf("node %s has recovered (%s)", f.cfg.Name, s.Ability))
			}
		}
		told = now
	})
}

// sickness cuts the reason to what a report can carry: the leader cannot decode invalid UTF-8.
func sickness(a wire.Ability, grade wire.Fitness, reason string) wire.Sickness {
	return wire.Sickness{Ability: a, Fitness: grade, Reason: strings.ToValidUTF8(fmt.Sprintf("%.1000s", reason), "?")}
}

// describe returns the words that follow "this node is".
func describe(s wire.Sickness) string {
	if s.Fitness == wire.Unable {
		return "unable to lead: " + s.Reason
	}
	return "impaired: " + s.Reason
}

type sicknesses []wire.Sickness

func (all sicknesses) has(a wire.Ability) bool {
	return slices.ContainsFunc(all, func(s wire.Sickness) bool { return s.Ability == a })
}

func (all sicknesses) grade() wire.Fitness {
	switch r := all.rank(); {
	case r == 0:
		return wire.Fit
	case r < rankNoWrites:
		return wire.Impaired
	}
	return wire.Unable
}

func (all sicknesses) String() string {
	reasons := make([]string, len(all))
	for i, s := range all {
		reasons[i] = s.Reason
	}
	return strings.Join(reasons, "; and ")
}

// rank orders nodes by what the registry would lack under them: the lower, the fitter. It is a set of bits, so a
// sickness that two nodes share does not hide their other differences.
type rank uint

const (
	rankUnknown rank = 1 << iota // an earlier release
	rankSlow
	rankNoCosignatures
	rankNoProofs
	rankNoWrites
	rankNoTime // followers answer no bounded reads either
	rankNoCalls
)

func (all sicknesses) rank() (r rank) {
	for _, s := range all {
		r |= rankOf(s.Ability, s.Fitness)
	}
	return r
}

func rankOf(a wire.Ability, grade wire.Fitness) rank {
	switch unable := grade == wire.Unable; {
	case unable && a == wire.AbilityNetwork:
		return rankNoCalls
	case unable && a == wire.AbilityClock:
		return rankNoTime
	case unable:
		return rankNoWrites
	case a == wire.AbilitySign:
		return rankNoProofs
	case a == wire.AbilityPublish:
		return rankNoCosignatures
	}
	return rankSlow
}
