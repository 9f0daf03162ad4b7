package desk

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
)

const (
	listLife  = time.Minute // of the registry's list, while the clerk searches and reads
	checkLife = time.Hour   // of the result of a domain check
	checkWait = 10 * time.Second
)

// listing is the registry's list at one time. It is immutable.
type listing struct {
	at           time.Time
	all, waiting []*accreditation.Entry
	index        accreditation.Index
}

// claim is an organisation's claim to a domain.
type claim struct {
	id     registry.ID
	domain string
}

type checked struct {
	accreditation.DomainCheck
	at time.Time
}

// queue keeps the last list and the results of domain checks, so that no list waits for a domain.
type queue struct {
	client  *client.Client
	domains *accreditation.Domains
	now     func() time.Time
	listed  chan struct{} // wakes checkDomains

	mu     sync.Mutex
	last   listing
	checks map[claim]checked
}

func newQueue(c *client.Client, domains *accreditation.Domains, now func() time.Time) *queue {
	return &queue{client: c, domains: domains, now: now, listed: make(chan struct{}, 1), checks: map[claim]checked{}}
}

// list returns a listing that is younger than life.
func (q *queue) list(ctx context.Context, life time.Duration) (listing, error) {
	q.mu.Lock()
	l := q.last
	q.mu.Unlock()
	began := q.now()
	if began.Sub(l.at) < life {
		return l, nil
	}

	all, err := accreditation.List(ctx, q.client)
	if err != nil {
		return l, err
	}
	l = listing{at: began, all: all, index: accreditation.NewIndex(all)}
	l.waiting = l.index.Queue(all)

	q.mu.Lock()
	q.last = l
	q.mu.Unlock()
	select {
	case q.listed <- struct{}{}:
	default:
	}
	return l, nil
}

// result returns the last result of an entry's domain check, and whether that is recent.
func (q *queue) result(e *accreditation.Entry) (_ accreditation.DomainCheck, recent bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if c, ok := q.checks[claim{e.ID, e.Domain}]; ok {
		return c.DomainCheck, q.now().Sub(c.at) < checkLife
	}
	return e.Check, e.Domain == ""
}

func (q *queue) keep(e *accreditation.Entry, c accreditation.DomainCheck) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.checks[claim{e.ID, e.Domain}] = checked{c, q.now()}
}

// check returns the result of a domain check. It asks the domain if there is no recent one, or if again is set.
func (q *queue) check(ctx context.Context, e *accreditation.Entry, again bool) accreditation.DomainCheck {
	c, recent := q.result(e)
	if recent && !again || e.Domain == "" {
		return c
	}
	c = accreditation.DomainCheck{Result: accreditation.Unreachable, Detail: e.Domain + " has not answered in time"}
	waiting, cancel := context.WithTimeout(ctx, checkWait)
	defer cancel()
	q.domains.Check(waiting, []*accreditation.Entry{e}, func(_ *accreditation.Entry, found accreditation.DomainCheck) { c = found })
	if ctx.Err() == nil {
		q.keep(e, c)
	}
	return c
}

// checkDomains checks the domains of each new listing that have no recent result, until ctx ends.
func (q *queue) checkDomains(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-q.listed:
		}

		q.mu.Lock()
		waiting := q.last.waiting
		q.mu.Unlock()
		var due []*accreditation.Entry
		for _, e := range waiting {
			if _, recent := q.result(e); !recent {
				due = append(due, e)
			}
		}
		q.domains.Check(ctx, due, q.keep)
	}
}
