package resolver_test

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/resolver"
	resolverserver "github.com/dcann/dcann/resolver/server"
)

// This file sets up one run of the simulation. contract_test.go has the scenarios.

// frontEnd is the interface through which callers use the resolver. Each front end runs with its default settings.
type frontEnd string

const (
	httpServer frontEnd = "dcann resolver"
	goPackage  frontEnd = "the Go package"
	command    frontEnd = "the Go package with the options of dcann resolve --keep-going"
)

// setup holds the parameters that a seed selects at random, apart from the faults.
type setup struct {
	seed      uint64
	frontEnd  frontEnd
	topology  topology
	workload  workload
	roundTrip time.Duration

	http2, zone, witness, follow, foreignProvider bool
}

func pick[T any](random *rand.Rand, all ...T) T { return all[random.IntN(len(all))] }

func between(random *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(random.Int64N(int64(most-least)+1)).Truncate(time.Millisecond)
}

// A run is one execution of a scenario with one seed. A scenario may change the setup before it calls r.start.
type run struct {
	*testing.T
	setup
	random *rand.Rand // only the scenario's own goroutine may use it

	network   *network
	home      *busyRegistry
	customers []registry.ID
	next      int // index of the next customer
	resolver  *resolver.Resolver
	url       string // the HTTP server's URL
	client    *client.Client
}

func newRun(t *testing.T, seed uint64) *run {
	random := rand.New(rand.NewPCG(seed, 0))
	return &run{T: t, random: random, setup: setup{
		seed:            seed,
		frontEnd:        pick(random, httpServer, httpServer, goPackage, command),
		topology:        pick(random, threeURLs, threeAddresses, requestBalancer, connectionBalancer),
		workload:        pick(random, steady, afterPause, batches, mixed, cancelling),
		roundTrip:       pick[time.Duration](random, 2, 80, 300, 300) * time.Millisecond,
		http2:           pick(random, true, true, false),
		zone:            pick(random, true, false),
		witness:         pick(random, true, false),
		follow:          pick(random, true, false, false, false),
		foreignProvider: pick(random, true, false, false),
	}}
}

// The method start launches the registries and a resolver with an empty cache.
func (r *run) start() {
	p := initialPopulation()
	r.customers = slices.Clone(p.local)
	if r.foreignProvider {
		for i, id := range p.foreign {
			r.customers[3*i] = id
		}
	}

	r.home = newBusyRegistry(p.home, r.customers, r.seed)
	abroad := newBusyRegistry(p.abroad, []registry.ID{p.abroad.Alice}, r.seed)
	r.network = newNetwork(r.T, r.setup, map[string]*busyRegistry{"xz": r.home, "xa": abroad})
	r.resolver = resolver.New(r.trust(), r.options())
	r.Cleanup(r.resolver.Close)
	if r.frontEnd != httpServer {
		return
	}

	config := resolverserver.APIConfig{Resolver: r.resolver, NodeTimeout: settingtag.WithDefaults(resolverserver.Config{}).NodeTimeout}
	server := rogue.Must(resolverserver.NewAPI(lookup.Config{}, config, slog.New(slog.DiscardHandler)))
	r.Cleanup(server.Close)
	r.url = memnet.Serve(r.T, server.Handler()).URL
	r.client = r.newClient(0)
}

// startWarm calls r.start, and then warms up the resolver with a first lookup in each country.
func (r *run) startWarm() {
	r.start()
	r.lookUpWithRetries(r.take(2), time.Minute)
}

func (r *run) newClient(retry time.Duration) *client.Client {
	return rogue.Must(client.New(r.url, client.Options{Transport: memnet.Transport(), Retry: retry}))
}

func (r *run) trust() resolver.Trust {
	p := initialPopulation()
	file := fmt.Sprintf("log %s %s\nlog %s %s\n", p.home.VerifierKey(), r.network.urlsOf("xz"), p.abroad.VerifierKey(), r.network.urlsOf("xa"))
	if r.witness {
		file += fmt.Sprintf("witness one %s https://witness\nquorum one\n", p.witness.Key())
	} else {
		file += "quorum none\n"
	}

	trust := rogue.Must(resolver.Pinned([]byte(file)))
	if r.zone {
		return resolver.InZone(trust)
	}
	return trust
}

func (r *run) options() (o resolver.Options) {
	switch r.frontEnd {
	case httpServer:
		o = resolver.Options{Backoff: true, MaxStale: resolver.LongestStale,
			Silence: settingtag.WithDefaults(resolverserver.Config{}).NodeTimeout, Timeout: resolver.GenerousTimeout}
	case command:
		o = resolver.Options{Backoff: true, Refresh: -1, Timeout: client.DefaultTimeout}
	}

	if r.follow && r.frontEnd != command {
		o.Follow = []registry.Country{"xz"}
	}
	o.Transport = r.network.transport()
	return o
}

// take returns the next n passports. They are not in the resolver's cache, unless the list has wrapped around.
func (r *run) take(n int) (ids []registry.ID) {
	for range n {
		ids = append(ids, r.customers[r.next%len(r.customers)])
		r.next++
	}
	return ids
}

// The method finish waits for the resolver's background work to end, and fails the test if that takes too long. If the test has
// failed, finish logs the setup, the faults and the seed. Package synctest catches any goroutine that outlives Close.
func (r *run) finish() {
	for end := time.Now().Add(2 * resolver.GenerousTimeout); r.resolver.LeakedResources() != nil; time.Sleep(time.Second) {
		if time.Now().After(end) {
			r.Errorf("still in use a minute after the last caller: %q", r.resolver.LeakedResources())
			break
		}
	}
	if !r.Failed() {
		return
	}

	r.network.mu.Lock()
	defer r.network.mu.Unlock()
	r.Logf("setup: %+v", r.setup)
	for _, f := range r.network.faults {
		r.Logf("fault: %s", f)
	}
	r.Logf("to repeat it: go test ./resolver -run 'TestContract$' -contract-seed %d", r.seed)
}
