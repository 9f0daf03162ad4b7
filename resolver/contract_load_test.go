package resolver_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// These scenarios check the availability contract's guarantees about load: a resolver never amplifies load, and does not block
// its callers during an outage.

// startCounted is like startWarm, but suits a scenario that compares the number of requests with the number of lookups. It
// disables log polling and the second country, and resets the traffic counters.
func (r *run) startCounted() {
	r.follow = false
	r.foreignProvider = false
	r.startWarm()
	r.network.takeTraffic()
}

func pausedRegistry(r *run) {
	r.topology = pick(r.random, requestBalancer, requestBalancer, r.topology)
	r.pauseAndRecover(pick(r.random, 1, 2, 2, 3))
}

// When only one node has a long queue, most responses stay fast, so the resolver may mistake the queued requests for lost ones.
func TestLookupsRecoverAfterOneNodePauses(t *testing.T) {
	t.Parallel()
	resolver.InitZstdCoders()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		r := newRun(t, 7)
		r.frontEnd = httpServer
		r.topology = requestBalancer
		r.pauseAndRecover(1)
		r.finish()
	})
}

// One node gets all lookups. The log grows during each lookup, so the lookups must fetch tiles to prove consistency. Despite
// these extra requests, the node must be able to clear its backlog.
func TestLookupsRecoverAfterAllNodesPause(t *testing.T) {
	t.Parallel()
	resolver.InitZstdCoders()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		r := newRun(t, 394)
		r.setup = setup{seed: 394, frontEnd: goPackage, topology: threeAddresses, workload: steady, roundTrip: 2 * time.Millisecond}
		r.pauseAndRecover(3)
		r.finish()
	})
}

func (r *run) pauseAndRecover(nodes int) {
	const (
		throughput = 4 // requests per second at one node
		before     = 2 * time.Second
		pause      = 8 * time.Second
		recovery   = 50 * time.Second
	)
	r.startCounted()

	// Only a per-request load balancer spreads one resolver's lookups evenly. Otherwise one node may get all of them.
	rate := 0.75 * throughput
	if r.topology == requestBalancer {
		rate *= 3
	}
	r.network.setThroughput(throughput)

	paused := []string{"xz0", "xz1", "xz2"}[:nodes]
	time.AfterFunc(before, func() { r.network.pause(pause, paused...) })
	recovered := time.Now().Add(before + pause + recovery)
	calls := r.uncachedLoad(rate, time.Until(recovered)+5*time.Second)

	r.Logf("%d nodes paused; %d lookups, %d failed, %d requests", len(paused), len(calls), len(failed(calls)), r.network.takeTraffic().requests)
	r.wantResults(since(calls, recovered), 3*time.Second)
}

func unevenResponses(r *run) []call {
	r.topology = pick(r.random, oneURL...)
	r.startCounted()
	r.network.setResponseTimes(500*time.Millisecond, 6*time.Second)

	calls := r.uncachedLoad(5, 50*time.Second)
	requests := r.network.takeTraffic().requests
	r.Logf("%d lookups, %d failed, %d requests", len(calls), len(failed(calls)), requests)
	if 100*requests > 115*len(calls) {
		r.Errorf("%d lookups have caused %d requests, want at most 15%% more", len(calls), requests)
	}

	if r.frontEnd == httpServer {
		return calls
	}

	// A single response always arrives within the timeout, but two in a row may not. A lookup needs two responses if the stored
	// checkpoint changes during the lookup.
	for _, c := range failed(calls) {
		timedOut := c.took >= resolver.DefaultTimeout
		neededTiles := strings.Contains(c.err.Error(), "this resolver has a checkpoint")
		if !timedOut || !neededTiles {
			r.Errorf("a lookup has failed, and not for a timeout in its second round trip: %s", c)
		}
	}
	return calls
}

// checkUnevenResults checks that a resolver does not keep the load low by failing its callers. It measures failure rates over all
// seeds together, because one seed may be unlucky. The server's circuit breaker opens after 2 s without a response, and only a
// quarter of the breaker's probes succeed.
func checkUnevenResults(t *testing.T, callsAt map[frontEnd][]call) {
	mayFailPercent := map[frontEnd]int{
		httpServer: 70, // 40 to 45% of the responses arrive within the server's 3 s deadline
		goPackage:  1,
		command:    0, // the command's timeout leaves time for both round trips
	}

	for front, calls := range callsAt {
		missed := failed(calls)
		t.Logf("with uneven responses, %d of %d lookups have failed in %s", len(missed), len(calls), front)
		if 100*len(missed) > mayFailPercent[front]*len(calls) {
			t.Errorf("that is more than %d%%. The first: %s", mayFailPercent[front], missed[0])
		}
	}
}

// slowResponse is longer than a server's idle timeout and its deadline.
const slowResponse = 4 * time.Second

// startSlow starts a resolver server, and then makes the registry's responses slow.
func (r *run) startSlow() {
	r.frontEnd = httpServer
	r.startCounted()
	r.network.setResponseTimes(slowResponse, slowResponse)
}

func quietSlowRegistry(r *run) {
	r.startSlow()
	for range 4 {
		time.Sleep(pick(r.random, 0, 5*time.Second, 70*time.Second))
		r.wantResults([]call{r.lookUpWithRetries(r.take(pick(r.random, 1, 1, 5)), time.Minute)}, time.Minute)
	}
}

func busySlowRegistry(r *run) {
	r.workload = steady
	r.startSlow()
	r.wantResults(r.load(20*time.Second, time.Minute), time.Minute)

	// By now the resolver has learned the registry's response time.
	r.network.takeTraffic()
	calls := r.load(60*time.Second, time.Minute)
	r.wantResults(calls, 15*time.Second)

	got := r.network.takeTraffic()
	r.Logf("%d lookups, %d requests, %d of them abandoned", len(calls), got.requests, got.abandoned)
	if 100*got.abandoned > 15*(got.requests-got.abandoned) {
		r.Errorf("%d of %d requests were needless, want at most 15%% of the others", got.abandoned, got.requests)
	}
}

// The hedging budget limits attempts at other nodes. A period of slow responses uses up that budget, and the later lookups are
// too few to refill it. The resolver must still fail over when a node hangs.
func TestFailoverStillWorksAfterPeriodOfSlowResponses(t *testing.T) {
	t.Parallel()
	resolver.InitZstdCoders()
	for _, hung := range []string{"xz0", "xz1", "xz2"} {
		t.Run(hung, func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				r := newRun(t, 1)
				r.setup = setup{seed: 1, topology: threeURLs, workload: steady, roundTrip: 2 * time.Millisecond, http2: true}
				r.startSlow()
				r.uncachedLoad(1, 30*time.Second)
				r.network.setResponseTimes(0, 0)
				r.uncachedLoad(1, 15*time.Second)

				r.network.schedule(noResponse, hung, forever)
				r.wantResults(r.uncachedLoad(1, 10*time.Second), 3*time.Second)
				r.finish()
			})
		})
	}
}

func TestTimeoutErrorMentionsRelevantSetting(t *testing.T) {
	t.Parallel()
	resolver.InitZstdCoders()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		r := newRun(t, 1)
		r.setup = setup{seed: 1, frontEnd: httpServer, topology: requestBalancer, workload: steady, roundTrip: 2 * time.Millisecond, http2: true}
		r.startCounted()
		r.network.schedule(frozen, "xz", forever)

		// After the first timeout, the idle timeout grows, so the second lookup hits the caller's deadline instead.
		for _, want := range []string{"silent for 2s (this resolver's setting 'node-timeout' is 2s)", "setting 'deadline' is 3s"} {
			if c := r.lookUpWithRetries(r.take(1), 0); c.err == nil || !strings.Contains(c.err.Error(), want) {
				t.Errorf("got the error %v, want one with %q", c.err, want)
			}
		}
		r.finish()
	})
}

func halfQuota(r *run) {
	const (
		rate  = 8
		lasts = 30 * time.Second
	)
	r.startCounted()
	time.Sleep(pick(r.random, 0, 45*time.Second)) // after 45 s, the shared zone check falls due during the rate limit
	r.network.setQuota(rate / 2)

	calls := r.uncachedLoad(rate, lasts)
	time.Sleep(time.Minute) // fetches can outlive their callers
	requests := r.network.takeTraffic().requests
	missed := failed(calls)
	r.Logf("%d lookups, %d failed, %d requests", len(calls), len(missed), requests)

	if requests > 2*len(calls) {
		r.Errorf("%d lookups have caused %d requests, want at most twice as many", len(calls), requests)
	}
	if succeeded, quota := len(calls)-len(missed), len(calls)/2; succeeded < quota*8/10 {
		r.Errorf("%d lookups have succeeded, although the quota allows %d", succeeded, quota)
	}
	for _, c := range missed {
		if !strings.Contains(c.err.Error(), "rate limit") {
			r.Errorf("the error does not name the rate limit: %s", c)
			break
		}
	}
}

// A brief rate limit must not fail a burst of lookups, even though their retries draw on the retry budget.
func TestLookupBurstSurvivesBriefRateLimit(t *testing.T) {
	t.Parallel()
	resolver.InitZstdCoders()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		r := newRun(t, 1)
		r.setup = setup{seed: 1, frontEnd: httpServer, topology: requestBalancer, workload: steady, roundTrip: 300 * time.Millisecond, http2: true}
		r.startCounted()
		r.network.schedule(rateLimit, "xz", time.Second)

		r.wantResults(r.uncachedLoad(500, 200*time.Millisecond), 3*time.Second)
		r.finish()
	})
}

// listThroughRateLimit resolves a batch against a rate-limited registry. The caller does not retry, so the lookups must wait for
// quota inside the resolver.
func listThroughRateLimit(r *run) {
	r.frontEnd = pick(r.random, httpServer, command)
	r.startCounted()
	r.network.setQuota(pick[float64](r.random, 6, 15))

	c := r.lookUpWithRetries(r.take(4*batchSize), 0)
	got := r.network.takeTraffic()
	r.Logf("%s; %d requests, %d beyond the quota", c, got.requests, got.limited)
	if c.err != nil {
		r.Errorf("the list did not get through: %s", c)
	}
	if got.limited == 0 {
		r.Error("the list has not met the rate limit")
	}
}

func hungRegistry(r *run) {
	const rate = 5
	r.frontEnd = httpServer
	r.startWarm()
	lasts := between(r.random, 25*time.Second, time.Minute)
	end := time.Now().Add(lasts)
	r.network.schedule(pick(r.random, noResponse, frozen), "xz", lasts)

	calls := r.uncachedLoad(rate, lasts-3*time.Second) // stop 3 s early: later callers might wait for a successful probe

	// Skip to the first caller that was rejected immediately: from then on, the outage is confirmed.
	for len(calls) > 0 && calls[0].took > 0 {
		calls = calls[1:]
	}
	slow := 0
	for _, c := range calls {
		if c.took > 1500*time.Millisecond {
			slow++
		}
	}

	r.Logf("%d of %d callers have waited over 1.5 s", slow, len(calls))
	if len(calls) == 0 || 100*slow > 5*len(calls) {
		r.Error("want a confirmed outage, in which at most 5% of the callers wait that long")
	}
	r.wantRecovery(end)
}

func longRetryAfter(r *run) {
	r.topology = pick(r.random, threeURLs, threeURLs, r.topology)
	r.refuseBriefly(pick(r.random, 15, 45, 600, 86400))
}

// The resolver must recover soon after the 429 responses stop, even if their Retry-After was long. It cannot rely on a caller's
// deadline to cut that wait short: a server runs the circuit breaker's probe in the background, and the library's caller sets no
// deadline here.
func TestLookupsRecoverSoonAfterRateLimitingEnds(t *testing.T) {
	t.Parallel()
	resolver.InitZstdCoders()
	for _, front := range []frontEnd{httpServer, goPackage} {
		t.Run(string(front), func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				r := newRun(t, 1)
				r.setup = setup{seed: 1, frontEnd: front, topology: threeURLs, workload: steady, roundTrip: 2 * time.Millisecond, http2: true}
				r.refuseBriefly(600)
				r.finish()
			})
		})
	}
}

// refuseBriefly makes a proxy reject all requests for 20 s, with a Retry-After of retryAfter seconds. The callers' cached results
// have expired, so a server can serve them as stale.
func (r *run) refuseBriefly(retryAfter int) {
	const lasts = 20 * time.Second
	r.start()
	cached := r.take(10)
	r.lookUpWithRetries(cached, time.Minute)
	time.Sleep(resolver.DefaultRefresh)

	end := time.Now().Add(lasts)
	r.network.add(fault{kind: rateLimit, servers: "xz", from: time.Now(), until: end, share: 1, retryAfter: retryAfter})

	var callers sync.WaitGroup
	defer callers.Wait()
	for i := 0; time.Now().Before(end); i++ {
		id := cached[i%len(cached)]
		callers.Go(func() {
			if c := r.lookUpWithRetries([]registry.ID{id}, 0); c.took > time.Minute {
				r.Errorf("the Retry-After of %d s has held a caller: %s", retryAfter, c)
			}
		})
		time.Sleep(time.Second)
	}
	r.wantRecovery(end)
}
