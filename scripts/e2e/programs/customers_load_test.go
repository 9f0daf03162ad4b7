//go:build e2e && linux

package programs

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

// This file generates the load for BenchmarkCustomers.

// These are the request rates, per second. For each revocation, the holder also signs in at the gate. Including those sign-ins,
// the gate receives 50 writes per second.
const (
	readRate            = 50
	gateSignInRate      = 40
	connectorSignInRate = 4
	revocationRate      = 5
)

const requestTimeout = 2 * time.Minute

func requestsIn(length time.Duration, rate int) int { return int(length.Seconds() * float64(rate)) }

// series holds the results for one kind of request.
type series struct {
	took []time.Duration
	errs []error
}

// atRate starts requests at a fixed rate, whether or not earlier ones have finished, and then waits for all of them.
func atRate(ctx context.Context, length time.Duration, rate int, request func(context.Context, int) error) series {
	n := requestsIn(length, rate)
	s := series{make([]time.Duration, n), make([]error, n)}
	began := time.Now()

	var requests sync.WaitGroup
	for i := range n {
		due := began.Add(time.Duration(i) * time.Second / time.Duration(rate))
		time.Sleep(time.Until(due))
		requests.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, requestTimeout)
			defer cancel()
			s.errs[i] = request(ctx, i)
			s.took[i] = time.Since(due)
		})
	}

	requests.Wait()
	return s
}

// p99 returns the 99th percentile latency in milliseconds. With fewer than a hundred requests, that is the maximum.
func (s series) p99() int64 {
	return slices.Sorted(slices.Values(s.took))[len(s.took)*99/100].Milliseconds()
}

type usage struct {
	memory          int64   // peak memory in MiB, excluding memory-mapped files
	written, growth float64 // KiB written, and KiB of growth, per commit of the embedded store
}

// The method watch measures the server's resource usage until ctx is done.
func (s *server) watch(ctx context.Context) (u usage) {
	before := s.fileState()
	for timeutil.Sleep(ctx, 50*time.Millisecond) {
		u.memory = max(u.memory, s.counter("status", "RssAnon")/1024)
	}

	after := s.fileState()
	commits := float64(max(after.commits-before.commits, 1))
	u.written = kib(after.written-before.written) / commits
	u.growth = kib(after.size-before.size) / commits
	return u
}

// The method measure runs a phase, and prints the phase's row of the results table.
func (c *crowd) measure(p phase) {
	ctx := c.T.Context()
	length := time.Duration(p.length) * *phaseTime
	beside, cancel := context.WithTimeout(ctx, length)
	defer cancel()

	var reads, atGate, atConnector, revocations series
	var gate, connector usage
	var all sync.WaitGroup
	all.Go(func() { reads = atRate(ctx, length, readRate, c.readOne) })
	all.Go(func() { atGate = atRate(ctx, length, gateSignInRate, c.signInAtGate) })
	all.Go(func() { atConnector = atRate(ctx, length, connectorSignInRate, c.signInAtConnector) })
	all.Go(func() { revocations = atRate(ctx, length, revocationRate, c.revoke) })
	all.Go(func() { gate = c.gate.watch(beside) })
	all.Go(func() { connector = c.connector.watch(beside) })

	if p.job != nil {
		if err := p.job(c, beside, length); err != nil && beside.Err() == nil {
			c.T.Errorf("%s: %v", p.name, err)
		}
	}
	all.Wait()

	errs := slices.Concat(reads.errs, atGate.errs, atConnector.errs, revocations.errs)
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if len(errs) > 0 {
		c.T.Errorf("%s: %d requests have failed. The first: %v", p.name, len(errs), errs[0])
	}

	commits := "– | –"
	if c.gate.database == "" {
		commits = fmt.Sprintf("%.0f, %.0f | %.0f, %.0f", gate.written, connector.written, gate.growth, connector.growth)
	}
	fmt.Printf("| %s | %d | %d, %d | %d | %d, %d | %s | %d |\n", p.name, reads.p99(), atGate.p99(), atConnector.p99(),
		revocations.p99(), gate.memory, connector.memory, commits, len(errs))
}
