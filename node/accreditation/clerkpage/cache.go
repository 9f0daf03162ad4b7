package clerkpage

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
)

// A scan reads all organisations of the registry, which takes a minute in a large country. Requests therefore share a cached
// list.
const (
	listLife = time.Minute // the minimum time for which a list is cached
	// lifePerScan limits how often a slow scan runs: a list is cached for at least lifePerScan times its scan's duration.
	lifePerScan = 10
	// quickScan is how long a request waits for an expired list to be refreshed. The request does not wait at all if the last
	// scan took at least this long.
	quickScan = 2 * time.Second
)

// listCache caches the registry's list of organisations. Only requests start scans, so an idle page costs the registry nothing.
type listCache struct {
	client *client.Client
	notes  notes
	now    func() time.Time

	requested chan struct{} // wakes the run goroutine
	listed    chan struct{} // signalled after each successful scan

	mu      sync.Mutex
	last    *listing // nil until a scan has succeeded
	failure error    // the error of the last finished scan
	running *scan    // nil if no scan is running
	next    *scan    // the scan that starts after the running one; nil if none is requested
}

type scan struct {
	done chan struct{}
	err  error // set before the done channel is closed

	// This map holds the applications that clerks opened during the scan, because the scan may have read older versions. The map
	// is guarded by listCache.mu.
	opened map[registry.ID]*accreditation.Entry
}

func newListCache(c *client.Client, notes notes, now func() time.Time) *listCache {
	return &listCache{client: c, notes: notes, now: now, requested: make(chan struct{}, 1), listed: make(chan struct{}, 1)}
}

// current returns the cached list, and starts a scan if that list has expired. It waits for a slow scan only if there is no list
// yet.
func (c *listCache) current(ctx context.Context) (*listing, error) {
	c.mu.Lock()
	l := c.last
	if l != nil && c.age(l) < max(listLife, lifePerScan*l.took) {
		c.mu.Unlock()
		return l, nil
	}
	s := c.running
	if s == nil {
		s = c.requestLocked()
	}
	c.mu.Unlock()

	if l == nil {
		return c.await(ctx, s)
	}
	if l.took < quickScan {
		select {
		case <-s.done:
		case <-time.After(quickScan):
		case <-ctx.Done():
		}
	}
	return c.latest(), nil
}

// fresh returns a list whose scan began after the call.
func (c *listCache) fresh(ctx context.Context) (*listing, error) {
	c.mu.Lock()
	s := c.requestLocked()
	c.mu.Unlock()
	return c.await(ctx, s)
}

// requestLocked requests a scan unless one is already queued, and returns the queued scan.
func (c *listCache) requestLocked() *scan {
	if c.next == nil {
		c.next = &scan{done: make(chan struct{}), opened: map[registry.ID]*accreditation.Entry{}}
		c.requested <- struct{}{} // never blocks, because c.run receives each signal before it clears c.next
	}
	return c.next
}

func (c *listCache) await(ctx context.Context, s *scan) (*listing, error) {
	select {
	case <-s.done:
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	if s.err != nil {
		return nil, s.err
	}
	return c.latest(), nil
}

func (c *listCache) latest() *listing {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// The method age returns how old a list is. It uses the wall clock, because the monotonic clock stops while a laptop is
// suspended.
func (c *listCache) age(l *listing) time.Duration { return c.now().Sub(l.began.Round(0)).Abs() }

// The method update puts a newly fetched application into the list, and returns the new list. There must be a list already.
func (c *listCache) update(e *accreditation.Entry) *listing {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.running != nil {
		c.running.opened[e.ID] = e
	}
	c.last = c.last.with(e)
	return c.last
}

// listStatus describes how recent a list is, for display to the clerk.
type listStatus struct {
	Began      time.Time
	Age        time.Duration
	Refreshing bool
	Failure    error // set if a later scan has failed
}

func (c *listCache) status(l *listing) listStatus {
	c.mu.Lock()
	defer c.mu.Unlock()
	return listStatus{Began: l.began, Age: c.age(l), Refreshing: c.running != nil || c.next != nil, Failure: c.failure}
}

// run performs the requested scans, one at a time, until ctx ends. A scan outlives the request that started it.
func (c *listCache) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.requested:
		}

		c.mu.Lock()
		c.running = c.next
		c.next = nil
		c.mu.Unlock()

		c.finish(c.read(ctx))
	}
}

func (c *listCache) read(ctx context.Context) (*listing, error) {
	began := c.now()
	all, err := accreditation.ListOrganisations(ctx, c.client, nil)
	if err != nil {
		return nil, err
	}

	l, err := newListing(all, c.notes)
	if err != nil {
		return nil, err
	}
	l.began = began
	l.took = c.now().Sub(began)
	return l, nil
}

// The method finish ends the running scan. A failed scan leaves the last list in place.
func (c *listCache) finish(l *listing, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	s := c.running
	defer close(s.done)
	c.running = nil
	c.failure = err
	s.err = err
	if err != nil {
		return
	}

	for _, e := range s.opened {
		l = l.with(e)
	}
	c.last = l

	select {
	case c.listed <- struct{}{}:
	default:
	}
}
