package clerkpage

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
)

const (
	checkLife = time.Hour // how long the result of a domain check is cached
	checkWait = 10 * time.Second
)

// claim is an organisation's claim to a domain.
type claim struct {
	id     registry.ID
	domain string
}

type checked struct {
	accreditation.DomainCheck
	at time.Time
}

// domainChecks caches the results of domain checks, so that the list page never waits for a domain.
type domainChecks struct {
	domains *accreditation.DomainChecker
	now     func() time.Time

	mu      sync.Mutex
	results map[claim]checked
}

func newDomainChecks(domains *accreditation.DomainChecker, now func() time.Time) *domainChecks {
	return &domainChecks{domains: domains, now: now, results: map[claim]checked{}}
}

// result returns the cached result of an entry's domain check, and whether it is still recent.
func (d *domainChecks) result(e *accreditation.Entry) (_ accreditation.DomainCheck, recent bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if c, ok := d.results[claim{e.ID, e.Domain}]; ok {
		return c.DomainCheck, timeutil.ElapsedBetween(c.at, d.now()) < checkLife
	}
	return e.Check, e.Domain == ""
}

func (d *domainChecks) keep(e *accreditation.Entry, c accreditation.DomainCheck) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.results[claim{e.ID, e.Domain}] = checked{c, d.now()}
}

// check returns the result of an entry's domain check. It queries the domain if no recent result is cached, or if "again" is
// true.
func (d *domainChecks) check(ctx context.Context, e *accreditation.Entry, again bool) accreditation.DomainCheck {
	c, recent := d.result(e)
	if recent && !again || e.Domain == "" {
		return c
	}
	c = accreditation.DomainCheck{Result: accreditation.DomainUnreachable, Detail: e.Domain + " has not answered in time"}
	waiting, cancel := context.WithTimeout(ctx, checkWait)
	defer cancel()
	d.domains.Check(waiting, []*accreditation.Entry{e}, func(_ *accreditation.Entry, found accreditation.DomainCheck) { c = found })
	if ctx.Err() == nil {
		d.keep(e, c)
	}
	return c
}

// run waits for each scan, and then checks the applicants' domains that have no recent result. It returns when ctx ends.
func (d *domainChecks) run(ctx context.Context, cache *listCache) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-cache.listed:
		}

		var due []*accreditation.Entry
		for _, e := range cache.latest().open {
			if _, recent := d.result(e); e.Waits != "" && !recent {
				due = append(due, e)
			}
		}
		d.domains.Check(ctx, due, d.keep)
	}
}
