package webhooks

import (
	"container/list"
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// First attempts and retries have separate workers, so that failing customers do not delay the others.
const (
	// workers is the number of workers for first attempts, and also the number of workers for retries.
	workers = 32
	// minRetries is the lowest limit on concurrent retries. The limit doubles after a success and halves after a failure.
	minRetries = 4

	// maxWait is the longest backoff between two retries of an event. The shortest backoff is one second.
	maxWait = 5 * time.Minute
	// retryPause is how long a worker pauses after a failed retry. The pause avoids flooding an application that is down.
	retryPause = 250 * time.Millisecond
	minOutage  = time.Minute // how long all attempts must fail to count as an outage
)

// queue orders the pending events of one application. Each customer's backlog is always in exactly one state: held by a worker,
// in a ready list, or waiting for its retry timer.
type queue struct {
	deliver func(ctx context.Context, id string) (taken bool, wait time.Duration)

	mu           sync.Mutex
	backlogs     map[registry.ID]*customerBacklog
	first, retry ready
	down         time.Time // the time of the first failure since the last success, or zero
}

// customerBacklog holds the pending events of one customer, in order.
type customerBacklog struct {
	customer   registry.ID
	ids        []string
	revocation string    // the ID of the last revocation in ids, if any
	failures   int       // failed attempts for the first event
	failed     time.Time // when delivery of the first event began to fail
	timer      *time.Timer
	deferred   bool          // true if the timer's delay came from a Retry-After header
	element    *list.Element // this backlog's element in a ready list, or nil
}

// The method urgent reports whether the backlog contains a revocation.
func (l *customerBacklog) urgent() bool { return l.ids[0] <= l.revocation }

// The type ready holds the customer backlogs that are waiting for a worker. Urgent backlogs go first, and each list is first in,
// first out.
type ready struct {
	urgent, others list.List
	busy, width    int // the current and the maximum number of busy workers
	changed        *sync.Cond
}

func (r *ready) push(l *customerBacklog) {
	if l.urgent() {
		l.element = r.urgent.PushBack(l)
	} else {
		l.element = r.others.PushBack(l)
	}
	r.changed.Signal()
}

// promote moves a backlog that has just become urgent to the urgent list.
func (r *ready) promote(l *customerBacklog) {
	r.others.Remove(l.element)
	r.push(l)
}

func newQueue(deliver func(context.Context, string) (bool, time.Duration)) *queue {
	q := &queue{deliver: deliver, backlogs: map[registry.ID]*customerBacklog{}}
	q.first = ready{width: workers, changed: sync.NewCond(&q.mu)}
	q.retry = ready{width: minRetries, changed: sync.NewCond(&q.mu)}
	return q
}

func (q *queue) add(events []customers.PendingEvent) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, e := range events {
		l := q.backlogs[e.Customer]
		if l == nil {
			l = &customerBacklog{customer: e.Customer, ids: []string{e.ID}}
			q.backlogs[e.Customer] = l
			q.first.push(l)
		} else {
			l.ids = append(l.ids, e.ID)
		}

		if e.Type != customers.EventRevoked {
			continue
		}
		wasUrgent := l.urgent()
		l.revocation = e.ID
		switch {
		case l.element == nil:
			q.wake(l)
		case wasUrgent:
		case l.failures == 0:
			q.first.promote(l)
		default:
			q.retry.promote(l)
		}
	}
}

// wake cancels a backlog's backoff, unless the application requested the wait with Retry-After.
func (q *queue) wake(l *customerBacklog) {
	if l.timer != nil && !l.deferred && l.timer.Stop() {
		q.retry.push(l)
	}
}

// noteOutcome records whether a delivery succeeded. The first success after an outage cancels the backoff of all backlogs. An
// outage must have lasted at least minOutage. Otherwise every success would cancel the backoff of customers whose webhooks keep
// failing.
func (q *queue) noteOutcome(taken bool) {
	if q.down.IsZero() {
		q.down = time.Now()
	}
	if !taken {
		return
	}

	if time.Since(q.down) >= minOutage {
		for _, l := range q.backlogs {
			q.wake(l)
		}
	}
	q.down = time.Time{}
}

func (q *queue) run(ctx context.Context) {
	var running sync.WaitGroup
	for range workers {
		running.Go(func() { q.work(ctx, &q.first, 0) })
		running.Go(func() { q.work(ctx, &q.retry, retryPause) })
	}

	<-ctx.Done()
	q.mu.Lock()
	q.first.changed.Broadcast()
	q.retry.changed.Broadcast()
	q.mu.Unlock()
	running.Wait()

	q.mu.Lock()
	defer q.mu.Unlock()
	for _, l := range q.backlogs {
		if l.timer != nil {
			l.timer.Stop()
		}
	}
}

func (q *queue) work(ctx context.Context, from *ready, pause time.Duration) {
	for {
		l, id := q.next(ctx, from)
		if l == nil {
			return
		}

		taken, wait := q.deliver(ctx, id)
		q.settle(l, taken, wait)
		if !taken {
			timeutil.Sleep(ctx, pause)
		}

		q.mu.Lock()
		from.busy--
		q.mu.Unlock()
	}
}

// The method next waits for a ready backlog, and returns it with the ID of its first event. It returns nil once ctx has ended.
func (q *queue) next(ctx context.Context, from *ready) (*customerBacklog, string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for (from.urgent.Len()+from.others.Len() == 0 || from.busy >= from.width) && ctx.Err() == nil {
		from.changed.Wait()
	}
	if ctx.Err() != nil {
		return nil, ""
	}

	from.busy++
	waiting := &from.urgent
	if waiting.Len() == 0 {
		waiting = &from.others
	}
	l := waiting.Remove(waiting.Front()).(*customerBacklog)
	l.element = nil
	return l, l.ids[0]
}

func (q *queue) settle(l *customerBacklog, taken bool, wait time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.noteOutcome(taken)
	switch {
	case l.failures == 0: // a first attempt
	case !taken:
		q.retry.width = max(q.retry.width/2, minRetries)
	case q.retry.width < workers:
		q.retry.width = min(q.retry.width*2, workers)
		q.retry.changed.Broadcast()
	}

	switch {
	case !taken:
		if l.failures == 0 {
			l.failed = time.Now()
		}
		backoff := min(time.Second<<min(l.failures, 10), maxWait)
		l.deferred = wait > 0
		l.timer = time.AfterFunc(max(wait, backoff), func() {
			q.mu.Lock()
			defer q.mu.Unlock()
			q.retry.push(l)
		})
		l.failures++
	case len(l.ids) == 1:
		delete(q.backlogs, l.customer)
	default:
		l.ids = l.ids[1:]
		l.failures = 0
		q.first.push(l)
	}
}

// backlog returns the number of pending events, and the oldest pending event. It also reports whether any event has kept failing
// for at least failingAfter.
func (q *queue) backlog() (n int, oldest customers.PendingEvent, failing bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, l := range q.backlogs {
		failing = failing || l.failures > 0 && time.Since(l.failed) >= failingAfter
		n += len(l.ids)
		if oldest.ID == "" || l.ids[0] < oldest.ID {
			oldest = customers.PendingEvent{ID: l.ids[0], Customer: l.customer}
		}
	}
	return n, oldest, failing
}
