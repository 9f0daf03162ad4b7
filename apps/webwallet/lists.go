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

// To list its vaults, a registry must examine all its organisations, which can take minutes. Browsers therefore share
// one scan per country. The scan continues after their requests have ended. Until it finishes, browsers get the
// previous list.
const (
	listKept     = 5 * time.Second  // the minimum cache time, however many browsers ask
	keptPerScan  = 10               // a complete list is cached for this multiple of its scan's duration
	listWait     = 4 * time.Second  // how long browsers wait for a scan, counted from the first one that asks
	scanTimeout  = 10 * time.Minute // enough for millions of organisations at a node's default rate limit
	listOutdated = 2 * time.Hour    // an older list is not shown

	// Without visitors, a list is rescanned after idleKept, well before it is outdated. A scan that fails and finds nothing,
	// as when the registry is down, is retried after idleRetry. The backoff then doubles up to idleKept.
	idleKept  = time.Hour
	idleRetry = time.Minute

	gapsTimeout = 30 * time.Second // for verifying the entries that a failed scan missed
	gapsAtOnce  = 8
)

// providerLists caches the list of vault providers, or of attestors, for each country. It is safe for concurrent use.
type providerLists struct {
	// list returns a country's list. On error, it may also return a partial list.
	list func(context.Context, resolverserver.Country) ([]provider, error)
	// prove returns an organisation's current entry, if its verified record qualifies it for the list.
	prove func(context.Context, resolverserver.Country, registry.ID) (provider, bool)
	scans sync.WaitGroup

	mu        sync.Mutex
	closed    bool
	countries map[registry.Country]countryList
}

// countryList is the cached state for one country. Its slices are never modified.
type countryList struct {
	last     scanResult // the result of the last finished scan
	complete []provider // the list from the last successful scan
	running  *scan      // nil if there is none
}

type scan struct {
	began  time.Time
	asked  time.Time // when the first browser requested its result, or zero; guarded by providerLists.mu
	cancel context.CancelFunc
	done   chan struct{}
}

type scanResult struct {
	providers []provider
	ok        bool
	began     time.Time
	took      time.Duration
	asked     bool // a browser requested the list during the scan

	failingSince time.Time // when the first of the consecutive failed scans began; zero if ok
}

// due reports whether a browser's request should start a new scan.
func (r scanResult) due() bool {
	if !r.asked && (!r.ok || r.took < listWait) { // the last scan was a prefetch; if it failed or was fast, rescan so that the visitor gets a fresh list
		return true
	}

	kept := keptPerScan * r.took
	if !r.ok {
		kept = 2 * r.took
	}
	return timeutil.Since(r.began) >= max(kept, listKept)
}

// dueWhileIdle reports whether a new scan is due even though no browser is requesting the list.
func (r scanResult) dueWhileIdle() bool {
	kept := idleKept
	if !r.ok && len(r.providers) == 0 {
		failingFor := r.began.Sub(r.failingSince)
		kept = min(max(keptPerScan*r.took, failingFor, idleRetry), idleKept)
	}
	return timeutil.Since(r.began) >= kept
}

func (r scanResult) outdated() bool { return timeutil.Since(r.began) > listOutdated }

// of returns a country's list, and whether it is complete. It waits at most listWait.
func (p *providerLists) of(c resolverserver.Country) (_ []provider, complete bool) {
	l, asked := p.ask(c)
	worthWaiting := l.last.took < listWait || l.last.outdated() // a slow scan will not finish in time, so waiting would only delay the other countries' lists
	if l.running != nil && worthWaiting {
		select {
		case <-l.running.done:
		case <-time.After(listWait - time.Since(asked)):
		}
	}

	p.mu.Lock()
	last := p.countries[c.Code].last
	p.mu.Unlock()
	if last.outdated() {
		return nil, false
	}
	return last.providers, last.ok
}

// ask starts a scan for a browser's request if one is due. If a scan is running, it also returns when a browser first
// requested its result.
func (p *providerLists) ask(c resolverserver.Country) (_ countryList, asked time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.countries[c.Code].last.due() {
		p.startLocked(c)
	}

	l := p.countries[c.Code]
	if l.running == nil {
		return l, time.Time{}
	}
	if l.running.asked.IsZero() {
		l.running.asked = time.Now()
	}
	return l, l.running.asked
}

// prefetch starts the scans that are due even without a browser's request. It does not wait for them.
func (p *providerLists) prefetch(countries []resolverserver.Country) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range countries {
		if p.countries[c.Code].last.dueWhileIdle() {
			p.startLocked(c)
		}
	}
}

// keepFresh prefetches the lists at once, and again before they are outdated, until ctx ends.
func (p *providerLists) keepFresh(ctx context.Context, countries func(context.Context) []resolverserver.Country) {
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

// startLocked starts a scan, unless one is running.
func (p *providerLists) startLocked(c resolverserver.Country) {
	l := p.countries[c.Code]
	if p.closed || l.running != nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), scanTimeout)
	s := &scan{began: time.Now(), cancel: cancel, done: make(chan struct{})}
	known := l.complete
	p.scans.Go(func() {
		defer close(s.done)
		defer cancel()
		providers, err := p.list(ctx, c)
		if err != nil {
			providers = p.fillGaps(ctx, c, providers, known)
		}
		p.finish(c.Code, scanResult{providers: providers, ok: err == nil, began: s.began, took: time.Since(s.began)})
	})

	if p.countries == nil {
		p.countries = map[registry.Country]countryList{}
	}
	l.running = s
	p.countries[c.Code] = l
}

// fillGaps adds the previously known entries that a failed scan did not find. It verifies each again, because the scan may
// have omitted an organisation that is now suspended.
func (p *providerLists) fillGaps(ctx context.Context, c resolverserver.Country, found, known []provider) []provider {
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

func (p *providerLists) finish(code registry.Country, result scanResult) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.countries[code]
	result.asked = !l.running.asked.IsZero()
	if !result.ok {
		result.failingSince = cmp.Or(l.last.failingSince, result.began)
	}

	l.running = nil
	l.last = result
	if result.ok {
		l.complete = result.providers
	}
	p.countries[code] = l
}

// close ends the scans, and waits for them.
func (p *providerLists) close() {
	p.mu.Lock()
	p.closed = true
	for _, l := range p.countries {
		if l.running != nil {
			l.running.cancel()
		}
	}
	p.mu.Unlock()
	p.scans.Wait()
}
