package state

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// This file has the fixture for tests with several countries.

// A network consists of the registries of three countries, xa, xb and xc, under one root zone.
type network struct {
	t          *testing.T
	xa, xb, xc *fixture
	trust      *proof.Trust
	failures   sync.Map // from registry.Country to resolver.Kind

	serving  sync.Mutex
	requests []string // the country and path of each request that a resolver sent
	entries  int      // the number of record entries in all responses
}

// newNetwork bootstraps the three countries, and marks the test as parallel.
func newNetwork(t *testing.T) *network {
	t.Parallel()
	return foundNetwork(t)
}

func foundNetwork(t *testing.T) *network {
	n := &network{t: t}
	newCountry := func(country registry.Country) *fixture {
		fx := &fixture{t: t, store: n.open(), now: start, accreditationKey: testkit.Key(), country: country}
		p := registry.DefaultPolicy(country)
		p.Accreditation = []jws.Multikey{fx.accreditationKey.Public().Multikey()}
		p.Iat = start.Unix()
		p.PerHour = 100 // quotas that the tests do not reach
		p.PerDay = 100
		fx.mustSucceed(fx.submitPolicy(p, fx.accreditationKey))
		fx.raiseToMaxClusterVersion()
		fx.publish()
		return fx
	}

	n.xa = newCountry("xa")
	n.xb = newCountry("xb")
	n.xc = newCountry("xc")
	n.setZone("")
	return n
}

func (n *network) all() []*fixture { return []*fixture{n.xa, n.xb, n.xc} }

// setZone sets the root zone's trust file to the given lines, followed by the current log key of each country.
func (n *network) setZone(lines string) {
	for _, fx := range n.all() {
		lines += "log " + fx.store.Log().CurrentPublication().Key + "\n"
	}
	var err error
	n.trust, err = proof.ParseTrust([]byte(lines + "quorum none"))
	must(n.t, err)
}

// The method open returns an empty store whose root zone has the three countries.
func (n *network) open() *Store {
	s := openMem(n.t, vfs.NewMem())
	n.t.Cleanup(func() { _ = s.Close() })
	s.rootZone = func(c registry.Country) (*proof.Trust, error) {
		if c > "xc" {
			return noZone(c)
		}
		return n.trust, nil
	}
	return s
}

// fork replays a country's Raft log into a new store, checks that the state is the same, and returns the copy.
func (n *network) fork(fx *fixture) *fixture {
	n.t.Helper()
	forked := *fx
	forked.store = n.open()
	forked.log = slices.Clone(fx.log)
	_, err := forked.store.ApplyBatch(fx.log)
	must(n.t, err)

	wantSameDump(n.t, "the state after a crash", dump(n.t, forked.store), dump(n.t, fx.store))
	forked.checkIntegrity()
	return &forked
}

// The method advance moves each country's clock forward, and runs the ticks that are due.
func (n *network) advance(d time.Duration) {
	for _, fx := range n.all() {
		fx.now = fx.now.Add(d)
		fx.sweepAll()
	}
}

// publishBundle publishes the log, and returns a record's bundle with all its pages.
func (fx *fixture) publishBundle(id registry.ID, q proof.Query) (b *proof.Bundle, text []byte) {
	fx.t.Helper()
	fx.publish()
	for more := true; more; q.From, more = b.Next() {
		page, err := fx.bundle(id, q)
		must(fx.t, err)
		text = append(append(text, page.JSON()...), '\n')
		b, err = proof.ParsePages(text)
		must(fx.t, err)
	}
	return b, text
}

// prove publishes the log, and verifies a record's bundle. The bundle includes the private strands whose disclosures are given.
func (n *network) prove(fx *fixture, id registry.ID, known ...registry.Disclosure) *proof.Answer {
	n.t.Helper()
	b, _ := fx.publishBundle(id, proof.Query{Disclosures: known})
	a, err := proof.VerifyAt(func(registry.ID) registry.Country { return fx.country }, b, n.trust, nil, fx.now.Time())
	must(n.t, err)
	return a
}

// submitOnePage proposes one command for a statement with its attached bundle. A large bundle needs several commands.
func (fx *fixture) submitOnePage(t CommandType, raw []byte) (Result, error) {
	o, err := ParseSigned(t, raw)
	if err != nil {
		return Result{}, err
	}
	return fx.submit(fx.store.ValidateAndBuildProposal(o, fx.now))
}

// submitAllPages proposes commands for a statement until its whole bundle is applied, as a leader does.
func (fx *fixture) submitAllPages(t CommandType, raw []byte) (Result, error) {
	for {
		r, err := fx.submitOnePage(t, raw)
		if !r.MorePages {
			return r, err
		}
	}
}

// acceptFrom submits an acceptance by provider o, which is registered in the given home country. If that country is not fx's, the
// provider's bundle is attached.
func (fx *fixture) acceptFrom(home *fixture, o *org, sub registry.ID, d registry.Digest, accepted bool) (Result, error) {
	if home == fx {
		return fx.submitAcceptance(o, sub, d, accepted)
	}
	_, pages := home.publishBundle(o.id, proof.Query{})
	return fx.submitAllPages(ForeignAcceptanceCommand, proof.Attach(string(fx.signAcceptance(o, sub, d, accepted).Bytes()), pages))
}

// wantRefused fails the test unless err has the given kind, and its message contains the given text.
func (n *network) wantRefused(kind registry.Kind, text string, err error) {
	n.t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
		n.t.Errorf("got kind %s (%v), want %s with %q", registry.KindOf(err), err, kind, text)
	}
}
