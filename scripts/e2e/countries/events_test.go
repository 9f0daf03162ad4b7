//go:build e2e && linux

package countries

import (
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// The method events plays rounds until the run's time is up. Each round has all events, in random order. The first round is
// always completed, and it is the only round in which a country leaves.
func (a *attack) events(dice *rand.Rand) {
	defer a.over.Store(true)
	some := func(of int) *country { return a.countries[dice.IntN(of)] }
	const leaves = "a country is suspended, and then leaves"
	all := map[string]func(){
		"a node is killed":               func() { a.killed(4*time.Second, nil, some(3).nodes[dice.IntN(3)]) },
		"a country is killed":            func() { c := some(3); a.killed(8*time.Second, c, c.nodes...) },
		"the resolver is killed":         func() { a.restartResolvers(func() { a.Sleep(time.Second) }) },
		"a cosigner is killed":           func() { a.killed(3*time.Second, nil, a.cosigners[dice.IntN(4)]) },
		"a node is cut from its country": func() { c := some(3); a.cut(nil, c.nodes, c.nodes[dice.IntN(3)]) },
		// Never pick the lying country, because the resolver connects to its proxy instead of its nodes.
		"a country is cut from the resolver": func() { c := some(2); a.cut(c, c.nodes, a.resolvers()...) },
		"a hidden change, refused":           func() { a.lie(hideChange, func() {}) },
		"a fork, proved by evidence":         func() { a.lie(a.fork(a.liar), a.checkEvidence) },

		"a witness and the auditor stop": func() { a.stopCosigners(a.cosigners[dice.IntN(3)], a.cosigners[3]) },
		"the keys of providers rotate":   a.rotateProviders,
		"the key of a log rotates":       func() { a.rotateLog(a.countries[0]) },
		"a policy changes":               func() { a.changePolicy(some(3)) },
		"a country is restored":          func() { a.restore(a.countries[1]) },
		leaves:                           func() { a.leave(a.countries[3]) },
	}
	end := time.Now().Add(a.length)
	for first := true; first || time.Now().Before(end); first = false {
		names := slices.Sorted(maps.Keys(all))
		dice.Shuffle(len(names), reflect.Swapper(names))
		for _, name := range names {
			if !first && time.Now().After(end) {
				return
			}
			a.T.Log(time.Now().Format(time.TimeOnly), name)
			all[name]()
			a.count("events: " + name)
			a.RunInParallel(3, func(i int) { a.recovers(a.countries[i]) })
		}
		delete(all, leaves)
	}
}

// The method recovers waits until country c publishes a checkpoint, and the resolver serves verified responses for that country.
func (a *attack) recovers(c *country) {
	a.until("a checkpoint of "+string(c.code), func() error {
		_, err := c.client.SubjectBundle(a.Ctx, merkle.Key{}, true)
		return err
	})
	a.shows(c.vault.id, c.vault.url)
}

// The method lasts sleeps for the duration of a fault. If c is not nil, the method records that c is cut off from the resolver
// meanwhile.
func (a *attack) lasts(d time.Duration, c *country) {
	if c != nil {
		set := func(t time.Time) { a.mu.Lock(); a.cutOff[c.code] = t; a.mu.Unlock() }
		set(time.Now())
		defer set(time.Time{})
	}
	a.Sleep(d)
}

func (a *attack) killed(d time.Duration, whole *country, victims ...*process) {
	for _, p := range victims {
		p.Kill()
	}
	a.lasts(d, whole)
	for _, p := range victims {
		p.Start()
	}
}

func (a *attack) cut(whole *country, others []*process, victims ...*process) {
	both := func(do func(from, to int) error) {
		for _, one := range victims {
			for _, other := range others {
				if other != one {
					a.Must(errors.Join(do(one.host, other.host), do(other.host, one.host)))
				}
			}
		}
	}
	both(a.wires.Cut)
	a.lasts(12*time.Second, whole)
	both(a.wires.Mend)
}

// The method lie makes the lying proxy serve altered bundles. It waits until the resolver has rejected them, calls the "caught"
// callback, and then stops the proxy's lies. Finally it deletes any evidence at the resolvers and the gate, as their operators
// would. The country can then lie again in a later event.
func (a *attack) lie(lie func(*proof.Bundle), caught func()) {
	defer a.excuses.begin(excuse{cause: lied, country: a.liar.of.code})()
	a.liar.lie.Store(&lie)
	a.Sleep(2 * refresh)
	a.shows(a.liar.of.vault.id, wire.ProblemBase+string(registry.Unverifiable))
	caught()
	a.liar.lie.Store(nil)
	if len(a.evidence(a.resolver)) > 0 {
		a.restartResolvers(func() {
			for _, resolver := range a.resolvers() {
				a.Must(os.RemoveAll(a.Path(resolver.Name + "/evidence")))
			}
		})
		a.restartGate(func() { a.Must(os.RemoveAll(a.Path("gate/resolver/evidence"))) })
	}
}

// restartResolvers kills the resolvers, runs the callback, restarts them, and waits until they respond.
func (a *attack) restartResolvers(meanwhile func()) {
	defer a.excuses.begin(excuse{cause: resolverDown})()
	for _, resolver := range a.resolvers() {
		resolver.Kill()
	}
	meanwhile()
	for _, resolver := range a.resolvers() {
		resolver.Start()
		a.awaitOK(resolver.url() + "/livez")
	}
}

func (a *attack) evidence(resolver *process) []string {
	return rogue.Must(fs.Glob(os.DirFS(a.Dir), resolver.Name+"/evidence/"+strings.Repeat("[0-9a-f]", 64)))
}

func (a *attack) checkEvidence() {
	for _, resolver := range a.resolvers() {
		a.until("evidence of the fork at the "+resolver.Name, func() error {
			a.shows(a.liar.of.vault.id)
			if len(a.evidence(resolver)) == 0 {
				return fs.ErrNotExist
			}
			return nil
		})
		for _, file := range a.evidence(resolver) { // all evidence must be against the lying country
			a.Run("evidence --trust liar.txt %s", file)
		}
	}
}

func (n *network) awaitOK(url string) {
	n.until(url, func() error {
		_, err := probe.ReadOKBody(direct.Get(url))
		return err
	})
}
