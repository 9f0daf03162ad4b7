package webwallet

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	resolverserver "github.com/dcann/dcann/resolver/server"
)

// To list the vaults in a country, the registry must examine all its organisations, which can take minutes. All browsers
// therefore share one scan per country, and the scan outlives the requests that triggered it. Until the scan finishes, browsers
// get the previous list.
const (
	listKept     = 5 * time.Second  // the minimum time that a list is cached, regardless of the request rate
	keptPerScan  = 10               // a complete list is cached for this many times as long as its scan took
	listWait     = 4 * time.Second  // how long requests wait for a scan, measured from the first request
	scanTimeout  = 10 * time.Minute // enough to scan millions of organisations at a node's default rate limit
	listOutdated = 2 * time.Hour    // a list older than this is not served

	// Without visitors, a country is rescanned every idleKept, which is much shorter than listOutdated. A scan that fails without
	// finding anything (the registry may be down) is retried after idleRetry. The delay then grows exponentially, up to idleKept.
	idleKept  = time.Hour
	idleRetry = time.Minute

	gapsTimeout = 30 * time.Second // the time limit for verifying the entries that a failed scan missed
	gapsAtOnce  = 8
)

// providerLists caches the list of vault providers, or of attestors, for each country. It is safe for concurrent use.
type providerLists struct {
	// The "list" callback fetches a country's providers. It may return a partial list together with an error.
	list func(context.Context, resolverserver.ServedCountry) ([]provider, error)
	// prove looks up one organisation, and returns its current list entry. It returns false if the verified record does not
	// qualify for the list.
	prove func(context.Context, resolverserver.ServedCountry, registry.ID) (provider, bool)
	scans sync.WaitGroup

	mu        sync.Mutex
	closed    bool
	countries map[registry.Country]*countryList
}

// countryList is the state for one country. providerLists.mu guards it, and its slices are never modified.
type countryList struct {
	// The result of the last finished scan.
	providers []provider
	ok        bool
	began     time.Time
	took      time.Duration

	complete []provider    // the list from the last successful scan
	kept     time.Duration // a browser's request triggers a new scan once the list is this old
	keptIdle time.Duration // prefetch triggers a new scan once the list is this old
	backoff  time.Duration // the current retry delay; zero unless the last scan failed and found nothing

	// The state of the running scan.
	done   chan struct{} // nil if no scan is running
	cancel context.CancelFunc
	asked  time.Time // when a browser first waited for this scan, or zero
}

func (l *countryList) age() time.Duration { return timeutil.Since(l.began) }

// The method "of" returns a country's list, and whether the list is complete. It waits for a scan for at most listWait.
func (p *providerLists) of(c resolverserver.ServedCountry) (_ []provider, complete bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	l := p.listOf(c.Code)
	if l.age() >= l.kept {
		p.start(c, l)
	}

	if done := l.done; done != nil {
		l.asked = cmp.Or(l.asked, time.Now())
		wait := listWait - time.Since(l.asked)
		// If the last scan was slow, serve the cached list at once. Waiting would also delay the lists of the other countries.
		if l.took >= listWait && l.age() <= listOutdated {
			wait = 0
		}

		p.mu.Unlock()
		select {
		case <-done:
		case <-time.After(wait):
		}
		p.mu.Lock()
	}

	if l.age() > listOutdated {
		return nil, false
	}
	return l.providers, l.ok
}

// prefetch starts a background scan for each country whose list is older than its keptIdle. It does not wait for the scans.
func (p *providerLists) prefetch(countries []resolverserver.ServedCountry) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range countries {
		if l := p.listOf(c.Code); l.age() >= l.keptIdle {
			p.start(c, l)
		}
	}
}

// keepFresh prefetches the lists immediately, and refreshes them before they become outdated, until ctx ends.
func (p *providerLists) keepFresh(ctx context.Context, countries func(context.Context) []resolverserver.ServedCountry) {
	for {
		all := countries(ctx)
		p.prefetch(all)

		pause := idleRetry
		if len(all) == 0 { // the root zone has not arrived yet
			pause = time.Second
		}
		if !timeutil.Sleep(ctx, pause) {
			return
		}
	}
}

// listOf returns the state for a country. The caller holds mu.
func (p *providerLists) listOf(code registry.Country) *countryList {
	if p.countries == nil {
		p.countries = map[registry.Country]*countryList{}
	}
	if p.countries[code] == nil {
		p.countries[code] = new(countryList)
	}
	return p.countries[code]
}

// The start method begins a scan, unless one is running. The caller holds mu.
func (p *providerLists) start(c resolverserver.ServedCountry, l *countryList) {
	if p.closed || l.done != nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), scanTimeout)
	l.done = make(chan struct{})
	l.cancel = cancel
	known := l.complete
	p.scans.Go(func() {
		defer cancel()
		began := time.Now()
		providers, err := p.list(ctx, c)
		if err != nil {
			providers = p.fillGaps(ctx, c, providers, known)
		}

		p.mu.Lock()
		defer p.mu.Unlock()
		l.finish(providers, err == nil, began)
	})
}

// The finish method stores the result of a scan, and decides when the next scan is due.
func (l *countryList) finish(providers []provider, ok bool, began time.Time) {
	took := time.Since(began)
	next := countryList{providers: providers, ok: ok, began: began, took: took, complete: providers,
		kept: max(keptPerScan*took, listKept), keptIdle: idleKept}
	if !ok {
		next.complete = l.complete
		next.kept = max(2*took, listKept)
	}
	if !ok && len(providers) == 0 {
		next.backoff = min(max(keptPerScan*took, 2*l.backoff, idleRetry), idleKept)
		next.keptIdle = next.backoff
	}
	if l.asked.IsZero() && (!ok || took < listWait) { // if a prefetch failed or was fast, the first visitor triggers a new scan
		next.kept = 0
	}

	close(l.done)
	*l = next
}

// fillGaps adds the previously known entries that a failed scan did not find. It verifies each entry again, because the scan may
// have omitted an organisation on purpose, such as one that was suspended.
func (p *providerLists) fillGaps(ctx context.Context, c resolverserver.ServedCountry, found, known []provider) []provider {
	ctx, cancel := context.WithTimeout(ctx, gapsTimeout)
	defer cancel()

	listed := map[registry.ID]bool{}
	for _, entry := range found {
		listed[entry.ID] = true
	}

	proved := make([]provider, len(known))
	var work errgroup.Group
	work.SetLimit(gapsAtOnce)
	for i, old := range known {
		if listed[old.ID] || ctx.Err() != nil {
			continue
		}
		work.Go(func() error {
			if entry, ok := p.prove(ctx, c, old.ID); ok {
				proved[i] = entry
			}
			return nil
		})
	}
	_ = work.Wait() // no task returns an error

	proved = slices.DeleteFunc(proved, func(entry provider) bool { return entry.ID == "" })
	return slices.Concat(found, proved)
}

// close cancels the running scans, and waits for them to return.
func (p *providerLists) close() {
	p.mu.Lock()
	p.closed = true
	for _, l := range p.countries {
		if l.cancel != nil {
			l.cancel()
		}
	}
	p.mu.Unlock()
	p.scans.Wait()
}
