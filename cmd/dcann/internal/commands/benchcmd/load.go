package benchcmd

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/wire"
)

// sender generates the requests for one connection, and counts the items in the responses. It is used by a single goroutine.
type sender interface {
	// The method next returns the next raw HTTP request, which is valid until the next call. The "ok" result is false when no
	// request is left.
	next() (request []byte, ok bool)
	// count returns the number of successful and of rejected items in a 2xx response. It must not retain body.
	count(body []byte) (delivered, refused int)
}

// loadRun configures a load test against one node.
type loadRun struct {
	target   host
	conns    int
	duration time.Duration // if 0, the run lasts until the workers have no more requests
	rate     float64       // requests per second over all connections; 0 is unlimited
	requests int           // the total number of requests that the workers will send; 0 if unknown
	worker   func(i int) sender
}

// A result holds the measurements of a run. Requests, Items, Bytes and the latencies cover only 2xx responses. Errors counts
// everything else, by kind.
type result struct {
	Seconds    float64        `json:"seconds"`
	Requests   int            `json:"requests"`
	PerSecond  float64        `json:"perSecond"`
	Items      int            `json:"items"` // items delivered; equal to Requests unless the requests are batches
	ItemsPerS  float64        `json:"itemsPerSecond"`
	Bytes      int            `json:"bytes"` // total size of the response bodies
	P50Micros  float64        `json:"p50Micros"`
	P90Micros  float64        `json:"p90Micros"`
	P99Micros  float64        `json:"p99Micros"`
	P999Micros float64        `json:"p999Micros"`
	MaxMicros  float64        `json:"maxMicros"`
	Errors     map[string]int `json:"errors"`

	latency *hdrhistogram.Histogram // in nanoseconds, exact to 1 %
}

// longestLatency is the histogram's upper bound. Longer latencies are clamped to it.
const longestLatency = time.Hour

func newResult() *result {
	return &result{Errors: map[string]int{}, latency: hdrhistogram.New(1, int64(longestLatency), 2)}
}

func (r *result) took(d time.Duration) {
	_ = r.latency.RecordValue(int64(min(max(d, 0), longestLatency))) // cannot fail for a clamped value
}

func (r *result) text(w io.Writer) {
	fmt.Fprintf(w, "%d answered in %.2f s: %.0f a second", r.Requests, r.Seconds, r.PerSecond)
	if r.Items != r.Requests {
		fmt.Fprintf(w, ", %.0f items a second", r.ItemsPerS)
	}
	fmt.Fprintf(w, "\nlatency p50 %.0f µs, p90 %.0f µs, p99 %.0f µs, p99.9 %.0f µs, most %.0f µs\n",
		r.P50Micros, r.P90Micros, r.P99Micros, r.P999Micros, r.MaxMicros)
	for _, kind := range slices.Sorted(maps.Keys(r.Errors)) {
		fmt.Fprintf(w, "%8d errors: %s\n", r.Errors[kind], kind)
	}
}

// The method run puts the load on the node. It returns when the duration is over or the workers have no more requests.
func (l loadRun) run(ctx context.Context) *result {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	parts := make([]*result, l.conns)
	start := time.Now()
	var deadline time.Time
	if l.duration > 0 {
		deadline = start.Add(l.duration)
	}

	var all sync.WaitGroup
	for i := range l.conns {
		worker := l.worker(i)
		all.Go(func() { parts[i] = l.drive(ctx, worker, i, start, deadline) })
	}
	all.Wait()

	seconds := time.Since(start).Seconds()
	for _, p := range parts {
		p.Seconds = seconds
	}
	return sumReports(parts)
}

func (l loadRun) drive(ctx context.Context, worker sender, i int, start, deadline time.Time) *result {
	report := newResult()
	conn := newConnection(l.target)
	defer conn.close()

	length := l.scheduleLength()
	for k := 0; ctx.Err() == nil; k++ {
		turn := i + k*l.conns
		if length > 0 && l.dueAfter(turn) >= length {
			// Wait for the scheduled end, because a run that ended early would report too high a rate.
			timeutil.Sleep(ctx, length-time.Since(start))
			break
		}

		request, ok := worker.next()
		if !ok {
			break
		}

		begin := time.Now()
		if l.rate > 0 {
			begin = l.waitTurn(ctx, begin, start, turn)
		}
		over := !deadline.IsZero() && begin.After(deadline)
		if over || ctx.Err() != nil {
			break
		}

		status, err := conn.do(ctx, request)
		switch {
		case err != nil:
			report.Errors["network: "+err.Error()]++
			time.Sleep(time.Millisecond) // keeps this loop from spinning while the node is down
		case status/100 != 2:
			report.Errors[problemOf(status, conn.body)]++
		default:
			delivered, refused := worker.count(conn.body)
			report.Requests++
			report.Items += delivered
			report.Bytes += len(conn.body)
			report.took(time.Since(begin))
			if refused > 0 {
				report.Errors["refused in a batch"] += refused
			}
		}
	}
	return report
}

// scheduleLength returns how long the run takes at its target rate. It returns 0 if the run has no rate or no duration.
func (l loadRun) scheduleLength() time.Duration {
	if l.rate == 0 {
		return 0
	}
	if l.requests > 0 && float64(l.requests) < l.rate*l.duration.Seconds() {
		return l.dueAfter(l.requests)
	}
	return l.duration
}

// dueAfter returns how long after the start the n-th request is due.
func (l loadRun) dueAfter(n int) time.Duration {
	return time.Duration(float64(n) / l.rate * float64(time.Second))
}

// waitTurn sleeps until the n-th request of the schedule is due, or ctx ends. It returns the time from which to measure that
// request's latency.
//
// If the request is overdue, waitTurn returns the due time, so that time spent queued behind a slow response counts as latency.
// If the request is not overdue, waitTurn returns the time when the sleep ended, because a late timer is not the node's fault.
func (l loadRun) waitTurn(ctx context.Context, now, start time.Time, n int) time.Time {
	due := start.Add(l.dueAfter(n))
	if !now.Before(due) {
		return due
	}

	timeutil.Sleep(ctx, due.Sub(now))
	return time.Now()
}

// problemOf labels a failed response with its status code and, if the body is a problem document, the error kind.
func problemOf(status int, body []byte) string {
	var problem wire.Problem
	if json.Unmarshal(body, &problem) != nil {
		return strconv.Itoa(status)
	}
	return fmt.Sprintf("%d %s", status, strings.TrimPrefix(problem.Type, wire.ProblemBase))
}
