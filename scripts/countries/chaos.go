package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/lies/rogue"
)

// attack is one chaos run.
type attack struct {
	*network
	liar   *liar
	length time.Duration
	over   atomic.Bool

	mu     sync.Mutex
	counts map[string]int
	cutOff map[registry.Country]time.Time // since when the resolver cannot reach it
}

const population = 27

func (a *attack) count(what string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.counts[what]++
}

func chaos(n *network, length time.Duration, seed uint64) {
	a := &attack{network: n, length: length, counts: map[string]int{}, cutOff: map[registry.Country]time.Time{}}
	n.addCountry(3)
	n.addCountry(3)
	a.liar = n.newLiar(n.addCountry(3))
	defer a.liar.Close()
	n.begin(func(c *country) (flags string) {
		if c == a.liar.of {
			flags = a.liar.endpoints()
		}
		return flags + " --cosigner " + n.cosigner("witness", string(c.code))
	}, "--need-witnesses 2 --need-auditors 1 --auditor "+n.cosigner("audit", "auditor"), "--refresh "+refresh.String())
	n.must(os.WriteFile(n.path("liar.txt"), []byte(n.dcann("zone trust %s"+follow, a.liar.of.code)), 0o600))

	people := make([]*person, population)
	n.atOnce(population, func(i int) {
		provider := n.countries[i/3%3]
		p := newPerson(n.countries[i%3], provider.vault)
		_, err := p.home.client.Submit(n.ctx, p.signed[0].Bytes())
		n.must(err)
		n.accept(p, provider)
		n.shows(p.id, p.endpoint())
		people[i] = p
	})
	traveller := a.newTraveller()
	fmt.Printf("three countries of three nodes, %d passports, %s of faults, -seed %d\n", population+1, length, seed)
	n.work.Go(func() { a.faults(rand.New(rand.NewPCG(seed, 0))) })
	parts := []func(){func() { a.travel(traveller) }}
	for _, p := range people {
		parts = append(parts, func() { a.live(p) }, func() { a.watch(p) })
	}
	n.atOnce(len(parts), func(i int) { parts[i]() })
	n.atOnce(population, func(i int) {
		p := people[i]
		n.checkOneHome(p)
		n.shows(p.id, p.endpoint(), string(p.signed[len(p.signed)-1].Name), fmt.Sprintf(`/%s"`, p.home.code))
	})
	for _, what := range slices.Sorted(maps.Keys(a.counts)) {
		fmt.Printf("%8d  %s\n", a.counts[what], what)
	}
	if a.counts["moves"] == 0 || a.counts["answers: stale, and marked"] == 0 {
		n.must(errors.New("no passport has moved, or no answer was stale: the run has shown too little"))
	}
	fmt.Println("no wrong answer, no stale one without its mark, " +
		"every lie refused, every fork proved, one home for each passport")
}

// live changes a passport every few seconds, and moves it about three times in the run.
func (a *attack) live(p *person) {
	pause := max(8*time.Second, a.length/400) // within the quota
	for moves := 0; !a.over.Load(); a.sleep(rand.N(pause)) {
		if moves < registry.MaxMoves && rand.N(a.length) < 3*pause/2 {
			a.move(p, a.countries[(slices.Index(a.countries, p.home)+1+rand.IntN(2))%3])
			moves++
			a.count("moves")
		} else {
			a.operate(p, registry.Update, "")
			a.count("updates")
		}
	}
}

// newTraveller makes a passport with a history of more than a MiB, which arrives in several pages.
func (a *attack) newTraveller() *person {
	p := newPerson(a.countries[0], a.countries[0].vault)
	_, err := p.home.client.Submit(a.ctx, p.signed[0].Bytes())
	a.must(err)
	for r := p.signed[0].Record; len(r.Strands) < registry.MaxStrands; {
		r.Strands = append(r.Strands, registry.DigestOf([32]byte{byte(len(r.Strands))}))
	}
	for range 220 {
		a.operate(p, registry.Update, "")
	}
	return p
}

func (a *attack) travel(p *person) {
	for i := range registry.MaxMoves {
		a.sleep(a.length / (2 * registry.MaxMoves))
		a.move(p, a.countries[(i+1)%3])
		a.count("moves of a long history")
	}
	a.shows(p.id, string(p.signed[len(p.signed)-1].Name))
}

// watch asks the resolver for one passport, and judges each answer.
func (a *attack) watch(p *person) {
	for seen := uint64(0); !a.over.Load(); a.sleep(rand.N(400 * time.Millisecond)) {
		got := answer{asked: time.Now()}
		res, body, err := get(a.resolver.url() + wire.RecordPath(p.id))
		switch {
		case err != nil:
			a.count("no answer: the resolver is down")
			continue
		case res.StatusCode != http.StatusOK:
			err = a.refused(p, wire.ReadProblem(res.StatusCode, res.Header, body, got.asked))
		default:
			a.must(wire.Decode(body, &got.record))
			got.stale = res.Header.Get(wire.HeaderStale) == "true"
			a.mu.Lock()
			cutOff := a.cutOff[got.country()]
			a.mu.Unlock()
			err, seen = got.judge(p.history(), p.endpoint(), seen, cutOff), got.record.Seq
			a.count(map[bool]string{false: "answers: fresh", true: "answers: stale, and marked"}[got.stale])
		}
		if err != nil {
			a.must(fmt.Errorf("WRONG ANSWER at %s: %w: %s", got.asked.Format(time.TimeOnly), err, body))
		}
	}
}

// refused returns an error if a passport cannot have this refusal.
func (a *attack) refused(p *person, e *registry.Error) error {
	a.count("refusals: " + string(e.Kind))
	has := func(is func(signed) bool) bool { return slices.ContainsFunc(p.history(), is) }
	switch lying := a.liar.of.code; {
	case e.Kind == registry.Unavailable, e.Kind == registry.Stale:
	case e.Kind == registry.InTransit && has(func(s signed) bool { return s.To == e.Country }):
	case e.Kind == registry.Unverifiable && has(func(s signed) bool { return s.in == lying || s.To == lying }):
	default:
		return errors.New("nothing that has happened explains this refusal")
	}
	return nil
}

// faults plays all faults in a random order, again and again, and each at least once.
func (a *attack) faults(dice *rand.Rand) {
	defer a.over.Store(true)
	some := func(of int) *country { return a.countries[dice.IntN(of)] }
	all := map[string]func(){
		"a node is killed":               func() { a.killed(4*time.Second, nil, some(3).nodes[dice.IntN(3)]) },
		"a country is killed":            func() { c := some(3); a.killed(8*time.Second, c, c.nodes...) },
		"the resolver is killed":         func() { a.killed(time.Second, nil, a.resolver) },
		"a cosigner is killed":           func() { a.killed(3*time.Second, nil, a.processes[9+dice.IntN(4)]) },
		"a node is cut from its country": func() { c := some(3); a.cut(nil, c.nodes[dice.IntN(3)], c.nodes) },
		// not the liar, which is no node
		"a country is cut from the resolver": func() { c := some(2); a.cut(c, a.resolver, c.nodes) },
		"a hidden change, refused":           func() { a.lie(hideChange, func() {}) },
		"a fork, proved by evidence":         func() { a.lie(a.fork(a.liar), a.checkEvidence) },
	}
	names := slices.Sorted(maps.Keys(all))
	for i, end := 0, time.Now().Add(a.length); i < len(names) || time.Now().Before(end); i++ {
		if i%len(names) == 0 {
			dice.Shuffle(len(names), reflect.Swapper(names))
		}
		name := names[i%len(names)]
		fmt.Fprintln(os.Stderr, time.Now().Format(time.TimeOnly), name)
		all[name]()
		a.count("faults: " + name)
		for _, c := range a.countries { // all must recover
			_, err := c.client.SubjectBundle(a.ctx, merkle.Key{}, true)
			a.must(err)
			a.shows(c.vault.id, c.vault.url)
		}
	}
}

// lasts waits while a fault lasts. It keeps the resolver from a country, unless that is nil.
func (a *attack) lasts(d time.Duration, c *country) {
	if c != nil {
		set := func(t time.Time) { a.mu.Lock(); a.cutOff[c.code] = t; a.mu.Unlock() }
		set(time.Now())
		defer set(time.Time{})
	}
	a.sleep(d)
}

func (a *attack) killed(d time.Duration, whole *country, victims ...*process) {
	for _, p := range victims {
		p.kill()
	}
	a.lasts(d, whole)
	for _, p := range victims {
		a.start(p)
	}
}

func (a *attack) cut(whole *country, one *process, others []*process) {
	both := func(do func(from, to int) error) {
		for _, other := range others {
			if other != one {
				a.must(errors.Join(do(one.place, other.place), do(other.place, one.place)))
			}
		}
	}
	both(a.wires.Cut)
	a.lasts(12*time.Second, whole)
	both(a.wires.Mend)
}

// lie lies until the resolver has refused the liar, and caught has returned. The resolver's operator then
// forgives the country, so that it can lie again.
func (a *attack) lie(lie func(*proof.Bundle), caught func()) {
	a.liar.lie.Store(&lie)
	a.sleep(2 * refresh)
	a.shows(a.liar.of.vault.id, wire.ProblemBase+string(registry.Unverifiable))
	caught()
	a.liar.lie.Store(nil)
	if len(a.evidence()) > 0 {
		a.resolver.kill()
		a.must(os.RemoveAll(a.path("resolver/evidence")))
		a.start(a.resolver)
	}
}

func (a *attack) evidence() []string {
	return rogue.Must(fs.Glob(os.DirFS(a.dir), "resolver/evidence/"+strings.Repeat("[0-9a-f]", 64)))
}

func (a *attack) checkEvidence() {
	a.until("evidence of the fork", func() error {
		if a.shows(a.liar.of.vault.id); len(a.evidence()) == 0 {
			return fs.ErrNotExist
		}
		return nil
	})
	for _, file := range a.evidence() { // evidence against another country would fail here
		a.dcann("evidence --trust liar.txt %s", file)
	}
}
