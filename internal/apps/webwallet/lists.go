package webwallet

import (
	"context"
	"slices"
	"sync"
	"time"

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
	listOutdated = 2 * time.Hour    // an older list does not count as complete, and fills no gaps of a failed scan
)

// providerLists has the providers, or the attestors, of each country. It is safe for concurrent use.
type providerLists struct {
	// list returns a country's list. With an error, it may return a part.
	list  func(context.Context, resolving.Country) ([]provider, error)
	scans sync.WaitGroup

	mu        sync.Mutex
	closed    bool
	countries map[registry.Country]countryList
}

// countryList is what is known of one country. Its slices are never modified.
type countryList struct {
	last     scanResult // of the latest scan that has ended
	complete scanResult // of the latest scan that has succeeded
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

// of returns the list of a country within listWait, and whether that list is complete.
func (p *providerLists) of(c resolving.Country) (_ []provider, complete bool) {
	l := p.refresh(c)
	if l.running != nil && l.last.took < listWait { // a slow country would only hold up the others
		select {
		case <-l.running.done:
		case <-time.After(listWait - time.Since(l.running.began)):
		}
	}

	p.mu.Lock()
	l = p.countries[c.Code]
	p.mu.Unlock()
	return l.current()
}

// current returns the result of the last scan. If that has failed, the last complete list fills its gaps.
func (l countryList) current() (_ []provider, complete bool) {
	if time.Since(l.complete.began) > listOutdated {
		return l.last.providers, false
	}
	if l.last.ok {
		return l.last.providers, true
	}

	found := map[registry.ID]bool{}
	for _, p := range l.last.providers {
		found[p.ID] = true
	}
	missed := slices.DeleteFunc(slices.Clone(l.complete.providers), func(p provider) bool { return found[p.ID] })
	return slices.Concat(l.last.providers, missed), false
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
	p.scans.Go(func() {
		defer close(s.done)
		defer cancel()
		providers, err := p.list(ctx, c)
		p.finish(c.Code, scanResult{providers: providers, ok: err == nil, began: s.began, took: time.Since(s.began)})
	})

	if p.countries == nil {
		p.countries = map[registry.Country]countryList{}
	}
	l.running = s
	p.countries[c.Code] = l
	return l
}

func (p *providerLists) finish(code registry.Country, result scanResult) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.countries[code]
	l.running = nil
	l.last = result
	if result.ok {
		l.complete = result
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
