package resolver_test

import (
	"flag"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// These tests check the availability contract of docs/guides/lookups.md in a simulation. DESIGN.md describes it.

var contractSeed = flag.Uint64("contract-seed", 0, "run only this seed of TestContract")

func TestContract(t *testing.T) {
	t.Parallel()
	if *contractSeed != 0 {
		checkContract(t, *contractSeed, 1)
		return
	}
	checkContract(t, 1, scenarioCount)
}

const scenarioCount = 18

// checkContract runs the simulation for consecutive seeds. Any scenarioCount consecutive seeds cover every scenario.
func checkContract(t *testing.T, first, seeds uint64) {
	var besideHungNode []call
	uneven := map[frontEnd][]call{}
	scenarios := [scenarioCount]struct {
		name string
		play func(*run)
	}{
		{"lost request", lostRequest},
		{"lost request at first contact", lostRequestAtFirstContact},
		{"hung node", func(r *run) { besideHungNode = append(besideHungNode, hungNode(r)...) }},
		{"transient faults", transientFaults},
		{"ended outage", endedOutage},
		{"list", listThroughOutage},
		{"new address", newAddress},
		{"slow nodes", slowNodes},
		{"unreachable country", unreachableCountry},
		{"permanent fault", permanentFault},
		{"paused registry", pausedRegistry},
		{"uneven responses", func(r *run) { uneven[r.frontEnd] = append(uneven[r.frontEnd], unevenResponses(r)...) }},
		{"rate limit", halfQuota},
		{"list through rate limit", listThroughRateLimit},
		{"hung registry", hungRegistry},
		{"long Retry-After", longRetryAfter},
		{"quiet slow registry", quietSlowRegistry},
		{"busy slow registry", busySlowRegistry},
	}

	resolver.InitZstdCoders()
	for seed := first; seed < first+seeds; seed++ {
		scenario := scenarios[seed%scenarioCount]
		t.Run(fmt.Sprint(scenario.name, " ", seed), func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				r := newRun(t, seed)
				scenario.play(r)
				r.finish()
			})
		})
	}

	checkUnevenResults(t, uneven)

	missed := late(besideHungNode, 15*time.Second)
	t.Logf("beside a hung node, %d of %d callers took longer than 15 s", len(missed), len(besideHungNode))
	if 100*len(missed) > len(besideHungNode) {
		t.Errorf("that is more than 1%%. The first: %s", missed[0])
	}
}

// loseRequest loses one of the next n requests.
func (r *run) loseRequest(n int) {
	kind := pick(r.random, noResponse, noResponse, bodyStall, reset)
	r.network.add(fault{kind: kind, from: time.Now(), until: time.Now().Add(forever), nth: 1 + r.random.IntN(n)})
}

// wantLoss checks that loseRequest really lost a request. That happens only if enough requests were sent.
func (r *run) wantLoss() {
	r.network.mu.Lock()
	defer r.network.mu.Unlock()
	if r.network.faults[0].struck == "" {
		r.Error("no request was lost")
	}
}

func lostRequest(r *run) {
	r.topology = pick(r.random, oneURL...)
	r.startWarm()
	r.idle()
	time.Sleep(pick(r.random, 0, resolver.DefaultRefresh)) // after DefaultRefresh, the shared zone check is due

	switch {
	case r.workload != afterPause:
		r.loseRequest(pick(r.random, 3, 8))
	case r.zone && !r.follow:
		r.loseRequest(3)
	default:
		r.loseRequest(1)
	}
	r.wantResults(r.load(10*time.Second, time.Minute), 6*time.Second)
	r.wantLoss()
}

// lostRequestAtFirstContact loses a request during the first contact with a country, when most shared steps run. The time limit
// allows for the first contact's own round trips, up to nine per country.
func lostRequestAtFirstContact(r *run) {
	r.topology = pick(r.random, oneURL...)
	r.start()
	if r.workload == afterPause {
		r.loseRequest(2)
	} else {
		r.loseRequest(10)
	}

	firstContact := 9 * r.roundTrip
	if r.foreignProvider {
		firstContact *= 2
	}
	r.wantResults(r.load(10*time.Second, time.Minute), firstContact+6*time.Second)
	r.wantLoss()
}

func hungNode(r *run) []call {
	r.startWarm()
	r.network.schedule(pick(r.random, noResponse, frozen), pick(r.random, "xz0", "xz0", "xz1", "xz2"), forever)
	r.idle()

	calls := r.load(20*time.Second, time.Minute)
	r.wantResults(calls, time.Minute)
	return calls
}

func transientFaults(r *run) {
	const lasts = 20 * time.Second
	r.startWarm()
	time.Sleep(pick(r.random, 0, resolver.DefaultRefresh))

	end := time.Now().Add(lasts)
	for range 2 + r.random.IntN(5) {
		from := time.Now().Add(pick(r.random, 0, between(r.random, 0, lasts)))
		r.network.add(fault{
			kind:    pick(r.random, faultKinds...),
			servers: pick(r.random, "", "xz", "xz", "xz0", "xz1", "xa"),
			from:    from,
			until:   pick(r.random, end, from.Add(between(r.random, 0, end.Sub(from)))),
			share:   pick(r.random, 0.1, 0.5, 1),
		})
	}
	r.load(lasts, 0)
	r.wantRecovery(end)
}

// endedOutage checks the recovery after an outage. The longer outages drive the circuit breaker to its maximum backoff.
func endedOutage(r *run) {
	r.startWarm()
	lasts := between(r.random, 5*time.Second, 2*time.Minute)
	end := time.Now().Add(lasts)
	r.network.schedule(pick(r.random, outageKinds...), "xz", lasts)

	var callers sync.WaitGroup
	defer callers.Wait()
	for time.Now().Before(end) {
		ids := r.take(1)
		callers.Go(func() { r.lookUp(r.Context(), ids) })
		time.Sleep(1500 * time.Millisecond)
	}
	r.wantRecovery(end)
}

// wantRecovery checks that lookups succeed without retries 25 s after the given time, at which the faults stopped.
func (r *run) wantRecovery(end time.Time) {
	r.Helper()
	time.Sleep(time.Until(end.Add(25 * time.Second)))
	r.idle()
	r.wantResults(r.load(5*time.Second, 0), time.Minute)

	// The lookups above may have got stale results while the breaker's probe ran. After a pause, results must be fresh.
	time.Sleep(5 * time.Second)
	if c := r.lookUpWithRetries(r.customers[:2], 0); c.err != nil || c.stale {
		r.Errorf("after the recovery, %s", c)
	}
}

// listThroughOutage resolves a long list while country xz has a brief outage. The list also has passports from country xa, which
// never recovers. If the run's provider is in xa, listThroughProviderOutage runs instead, and the brief outage hits xa.
func listThroughOutage(r *run) {
	const retry = 30 * time.Second
	r.frontEnd = httpServer
	if r.foreignProvider {
		listThroughProviderOutage(r, retry)
		return
	}
	r.startWarm()

	from := time.Now().Add(between(r.random, 0, 2*r.roundTrip))
	until := from.Add(between(r.random, time.Second, retry-time.Second))
	r.network.add(fault{kind: pick(r.random, outageKinds...), servers: "xz", from: from, until: until, share: 1})
	r.network.schedule(pick(r.random, outageKinds...), "xa", forever)

	began := time.Now()
	c := r.newClient(retry)
	for part := range 4 { // a command sends a long list in parts
		ids := r.take(batchSize)
		for i := range 5 {
			ids[6*i] = registry.NewID("xa", registry.OpIDOf([32]byte{byte(part), byte(i)}))
		}
		for i, got := range resolveList(r.Context(), c, ids) {
			if (got.err == nil) != (ids[i].Country() == "xz") {
				r.Errorf("part %d, row %d of country %s: got the error %v", part, i, ids[i].Country(), got.err)
				return
			}
		}
	}

	if took := time.Since(began); took > 2*retry {
		r.Errorf("the list took %s, want it to wait only once for the dead country", took)
	}
}

func listThroughProviderOutage(r *run, retry time.Duration) {
	r.start()
	r.network.schedule(pick(r.random, outageKinds...), "xa", between(r.random, time.Second, retry-time.Second))

	for i, got := range resolveList(r.Context(), r.newClient(retry), r.take(batchSize)) {
		if got.err != nil || got.record.Strands[0].Withheld != "" {
			r.Errorf("row %d has no endpoint: %v", i, got.err)
			return
		}
	}
}

func newAddress(r *run) {
	r.topology = threeAddresses
	r.startWarm()
	r.network.setDNS("xz", "xz2")
	r.network.schedule(proxy404, "xz0", forever)
	r.network.schedule(proxy404, "xz1", forever)
	r.wantResults(r.load(5*time.Second, time.Minute), time.Minute)
}

// slowNodes checks that slow but healthy nodes cause few extra requests. Without a fault, the resolver abandons a request only if
// a hedged request has already succeeded.
func slowNodes(r *run) {
	burst := 15
	if r.foreignProvider {
		burst += 10 // the provider's country has two hedging budgets of its own, each with a burst of 5
	}
	r.workload = pick(r.random, steady, mixed)
	r.startWarm()
	r.network.takeTraffic()

	longest := 3 * time.Second
	if r.frontEnd == httpServer { // slower nodes would time out at first; see quietSlowRegistry
		longest = 1300 * time.Millisecond
	}
	slowness := between(r.random, time.Second, longest)
	r.network.setResponseTimes(slowness, slowness*5/4)
	r.wantResults(r.load(45*time.Second, time.Minute), time.Minute)

	if got := r.network.takeTraffic(); got.abandoned > burst+(got.requests-got.abandoned)/10 {
		r.Errorf("%d of %d requests were needless, want at most a tenth of the others, plus %d", got.abandoned, got.requests, burst)
	}
}

// unreachableCountry checks that only a few probes reach a country that is down. After 40 s of outage, each backoff lasts about
// 10 s or more.
func unreachableCountry(r *run) {
	const (
		probes           = 4
		requestsPerProbe = 3 * 3 * 4 // nodes × (record, policy, zone) × hedges
	)
	r.frontEnd = httpServer
	r.workload = pick(r.random, steady, batches, mixed)
	r.startWarm()
	r.network.schedule(pick(r.random, noResponse, badGateway, proxy404, reset), "xz", forever)
	r.load(40*time.Second, 0)

	r.network.takeTraffic()
	r.load(30*time.Second, 0)
	got := r.network.takeTraffic()
	if len(got.records) == 0 || len(got.records) > probes || got.bulk > 0 {
		r.Errorf("in 30 s: got requests for %d records and %d groups, want 1 to %d probes", len(got.records), got.bulk, probes)
	}
	if !r.follow && got.requests > probes*requestsPerProbe { // a follower's polls continue
		r.Errorf("in 30 s: got %d requests, want at most %d", got.requests, probes*requestsPerProbe)
	}
}

// permanentFault gives one node a fault that never ends, while two nodes stay healthy. It catches a resolver that never leaves
// the faulty node. Such a resolver would pass the scenarios whose faults are temporary.
func permanentFault(r *run) {
	kind := pick(r.random, faultKinds...)
	// A resolver does not reconnect to evade a rate limit. Choose a topology in which it can reach the healthy nodes anyway.
	if kind == rateLimit {
		r.topology = pick(r.random, threeURLs, requestBalancer)
	}

	r.startWarm()
	r.network.schedule(kind, "xz0", forever)
	r.idle()
	r.wantResults(r.load(15*time.Second, 2*time.Minute), 2*time.Minute)
}
