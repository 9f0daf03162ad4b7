package webwallet

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/node/resolving"
	"github.com/dcann/dcann/registry"
)

// To list its vaults, a registry must examine all its organisations, which can take minutes. So browsers share one scan for each
// country, the scan outlives their requests, and they get the previous list meanwhile.
const (
	listKept     = 5 * time.Second  // at least, however many browsers ask
	keptPerScan  = 10               // a complete list is kept for this many times the duration of its scan
	listWait     = 4 * time.Second  // how long after the start of a scan browsers wait for it
	scanTimeout  = 10 * time.Minute // enough for millions of organisations at a node's default rate limit
	listOutdated = 2 * time.Hour    // an older list is not shown

	gapsTimeout = 30 * time.Second // for proving the entries that a failed scan has missed
	gapsAtOnce  = 8
)

// providerLists has the providers, or the attestors, of each country. It is safe for concurrent use.
type providerLists struct {
	// list returns a country's list. With an error, it may return a part.
	list func(context.Context, resolving.Country) ([]provider, error)
	// prove returns the present entry of one organisation, if it is proved to belong on the list.
	prove func(context.Context, resolving.Country, registry.ID) (provider, bool)
	scans sync.WaitGroup

	mu        sync.Mutex
	closed    bool
	countries map[registry.Country]countryList
}

// countryList is what is known of one country. Its slices are never modified.
type countryList struct {
	last     scanResult // of the latest scan that has ended
	complete []provider // of the latest scan that has succeeded
	running  *scan      // nil if there is none
}

type scan struct {
	began  time.Time
	cancel context.CancelFunc
	done   chan struct{}
}

type scanResult struct {
	providers []provider
	ok        bool
	began     time.Time
	took      time.Duration
}

// due reports whether it is time for the next scan.
func (r scanResult) due() bool {
	kept := keptPerScan * r.took
	if !r.ok {
		kept = 2 * r.took
	}
	return time.Since(r.began) >= max(kept, listKept)
}

func (r scanResult) outdated() bool { return time.Since(r.began) > listOutdated }

// of returns the list of a country within listWait, and whether that list is complete.
func (p *providerLists) of(c resolving.Country) (_ []provider, complete bool) {
	l := p.refresh(c)
	worthWaiting := l.last.took < listWait || l.last.outdated() // a slow country would only hold up the others
	if l.running != nil && worthWaiting {
		select {
		case <-l.running.done:
		case <-time.After(listWait - time.Since(l.running.began)):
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

// refresh starts a scan if one is due.
func (p *providerLists) refresh(c resolving.Country) countryList {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.countries[c.Code]
	if p.closed || l.running != nil || !l.last.due() {
		return l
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
	return l
}

// fillGaps adds the known entries that a failed scan has not found. It proves each again, because the scan may have left one out
// for its suspension.
func (p *providerLists) fillGaps(ctx context.Context, c resolving.Country, found, known []provider) []provider {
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
