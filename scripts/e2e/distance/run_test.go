//go:build e2e && linux

package distance

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"
)

// These are the periods for which a failing request may be retried.
const (
	noRetries    = 0
	briefRetries = 5 * time.Second // at first contact, and after a change of the root zone
)

// A load is the steady traffic at a resolver.
type load struct {
	lookups  int // per second and country
	duration time.Duration
	spare    int // extra passports per country, for the scenarios without load
}

var (
	wholeLoad = load{lookups: 20, duration: 15 * time.Second, spare: 200}
	lightLoad = load{lookups: 5, duration: 8 * time.Second, spare: 10}
	noLoad    = load{}
)

// A job is a kind of request that a user sends repeatedly.
type job struct {
	name      string
	perSecond int // requests per second under load; 0 sends them one after another

	// The "next" function creates the job's next request. A retry reuses the request, and does not call the function again.
	next func() request
}

type request func() error

// run is one test's world, with its users.
type run struct {
	*World
	t      *testing.T
	load   load
	people [][]*Person // by country

	resolver *Server
	follower *Server // nil if the test has none

	usersMu     sync.Mutex
	jobs        []job
	userServers []*Server
}

// newRun creates the passports. The passports of country xb use a vault in xa, so that their lookups involve two countries.
func newRun(t *testing.T, w *World, load load) *run {
	count := load.lookups*int(load.duration.Seconds()) + load.spare
	providers := []*Provider{w.Countries[0].Vault, w.Countries[0].Vault, w.Countries[2].Vault}

	r := &run{World: w, t: t, load: load, people: make([][]*Person, len(w.Countries))}
	w.RunInParallel(len(w.Countries), func(i int) { r.people[i] = w.Countries[i].NewPeople(count, providers[i]) })
	return r
}

func (r *run) setUp(users ...func()) { r.RunInParallel(len(users), func(i int) { users[i]() }) }

func (r *run) addServer(s *Server) {
	s.awaitReady()
	r.usersMu.Lock()
	defer r.usersMu.Unlock()
	r.userServers = append(r.userServers, s)
}

func (r *run) addJob(j job) {
	r.usersMu.Lock()
	defer r.usersMu.Unlock()
	r.jobs = append(r.jobs, j)
}

// addRepeated adds a job that always sends the same request.
func (r *run) addRepeated(name string, same request) {
	r.addJob(job{name: name, next: func() request { return same }})
}

// addForStrangers adds an uncached job for each country: each request is about a different passport, so none hits a cache.
func (r *run) addForStrangers(name string, perSecond int, do func(*Person) error) {
	for i, c := range r.Countries {
		strangers := make(chan *Person, len(r.people[i]))
		for _, p := range r.people[i] {
			strangers <- p
		}
		close(strangers)

		r.addJob(job{name: fmt.Sprintf("%s (%s)", name, c.Code), perSecond: perSecond, next: func() request {
			p, ok := <-strangers
			if !ok {
				r.Must(fmt.Errorf("%s has too few people for the job %q", c.Code, name))
			}
			return func() error { return do(p) }
		}})
	}
}

// The method scene runs all jobs concurrently, and reports their results. The callback decides when each job sends its requests.
func (r *run) scene(name string, retries time.Duration, pace func(j job, send func())) {
	results := make([]result, len(r.jobs))
	r.RunInParallel(len(r.jobs), func(i int) {
		pace(r.jobs[i], func() { results[i].send(r.World, r.jobs[i].next(), retries) })
	})

	for i, j := range r.jobs {
		results[i].report(r.t, name+": "+j.name)
	}
}

// result holds the outcomes of one job's requests in one scenario.
type result struct {
	mu       sync.Mutex
	times    []time.Duration
	retries  int
	failures []error
}

// The method send repeats a request until it succeeds. Once the retry period has passed, the method makes one final attempt.
func (r *result) send(w *World, try request, retries time.Duration) {
	const pause = 250 * time.Millisecond
	first := time.Now()
	repeated := 0

	err := try()
	for began := first; err != nil && began.Sub(first) < retries; repeated++ {
		w.Sleep(pause)
		began = time.Now()
		err = try()
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.times = append(r.times, time.Since(first).Round(10*time.Millisecond))
	r.retries += repeated
	if err != nil {
		r.failures = append(r.failures, err)
	}
}

func (r *result) report(t *testing.T, what string) {
	if len(r.failures) > 0 {
		t.Errorf("%s: %d of %d requests FAILED. The first: %v", what, len(r.failures), len(r.times), r.failures[0])
		return
	}
	slices.Sort(r.times)
	t.Logf("%s: %d requests, %d retries, median %v, longest %v", what, len(r.times), r.retries, r.times[len(r.times)/2],
		slices.Max(r.times))
}
