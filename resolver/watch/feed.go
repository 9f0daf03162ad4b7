package watch

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// This file follows a country's change feed if that is cheaper than polling in rounds. The feed's changes determine which rows
// need a lookup. The feed's guarantees are documented at resolver.Resolver.Changes.

const (
	// The Watch follows a country's log once followFrom rows depend on that country. If Env.RoundInterval is n times
	// shortestRest, with n > 1, polling is cheaper, and the threshold is n times as high.
	followFrom = 100

	// longestLag is how long a country's log may be unavailable before the Watch returns to polling that country's rows in
	// rounds. If the whole country is down, polling reports the outage. If only the log is unreadable, polling still works.
	longestLag = 15 * time.Second
)

type feed struct {
	followed []registry.Country
	pages    chan page // nil until a country is followed
	cursor   *resolver.Cursor
	// asOf holds the time up to which each country's changes are known. A country has no entry while its log cannot be followed,
	// or while pages of the feed are pending.
	asOf map[registry.Country]wire.Time
}

// page is the result of one Resolver.Changes call.
type page struct {
	wire.Changes
	next resolver.Cursor
}

// followCountries starts following the log of each country on which enough rows depend. It never stops following a log.
func (w *Watch) followCountries(ctx context.Context) {
	if w.env.Feed == nil {
		return
	}

	rows := map[registry.Country]int{}
	for _, r := range w.list.rows {
		for _, country := range r.countries {
			rows[country]++
		}
	}

	enough := int(followFrom * max(w.env.RoundInterval.Seconds()/shortestRest.Seconds(), 1))
	for _, country := range slices.Sorted(maps.Keys(rows)) {
		if rows[country] >= enough && !slices.Contains(w.feed.followed, country) {
			w.env.Logf("following the log of country %s", country)
			w.feed.followed = append(w.feed.followed, country)
			w.env.Feed.Follow(w.feed.followed)
		}
	}

	if w.feed.followed != nil && w.feed.pages == nil {
		pages := make(chan page)
		w.feed.pages = pages
		w.workers.Go(func() { readPages(ctx, w.env.Feed, pages) })
	}
}

// readPages sends a page for each change, and at least every few seconds, until ctx ends.
func readPages(ctx context.Context, from *resolver.Resolver, pages chan<- page) {
	var p page
	for {
		wait, cancel := context.WithTimeout(ctx, shortestRest)
		p.Changes, p.next = from.Changes(wait, p.next)
		cancel()

		select {
		case pages <- p:
		case <-ctx.Done():
			return
		}
	}
}

// applyPage schedules lookups for the rows that a change feed page affects. The other tracked rows are then current as of that
// page.
func (w *Watch) applyPage(p page) {
	changed := map[string]bool{}
	for _, token := range p.Changed {
		changed[token] = true
	}
	for _, country := range p.Recheck {
		changed[string(country)] = true
	}
	markChanged(w.list.rows, changed)
	for _, j := range w.jobs {
		maps.Copy(j.changed, changed)
	}

	lags := w.env.Feed.FollowLag()
	maps.DeleteFunc(p.AsOf, func(country registry.Country, _ wire.Time) bool { return lags[country] > longestLag })
	w.feed.asOf = p.AsOf
	w.feed.cursor = &p.next

	for _, r := range w.list.rows {
		asOf := w.feed.covers(r)
		if asOf == 0 {
			continue
		}

		r.asOf = max(r.asOf, asOf)
		r.failure = nil
		if r.asOf > r.due {
			r.want(soon)
		}
	}
}

// The method "covers" returns the time up to which the change feed proves that a row is current. It returns 0 if the row must be
// polled.
func (f *feed) covers(r *row) wire.Time {
	if !r.tracked {
		return 0
	}

	oldest := f.asOf[r.countries[0]]
	for _, country := range r.countries[1:] {
		oldest = min(oldest, f.asOf[country])
	}
	return oldest
}

// markChanged schedules a lookup for each row that depends on one of the changed tokens or countries.
func markChanged(rows []*row, changed map[string]bool) {
	if len(changed) == 0 {
		return
	}

	byToken := map[string][]*row{}
	for _, r := range rows {
		for _, token := range r.tokens {
			if changed[token] {
				byToken[token] = append(byToken[token], r)
				r.want(soon)
			}
		}
		for _, country := range r.countries {
			if changed[string(country)] {
				r.want(soon)
			}
		}
	}

	for _, matched := range byToken {
		if len(matched) == 1 { // a token that several rows share is a provider's, and is not urgent
			matched[0].want(urgent)
		}
	}
}

func (r *row) want(p priority) {
	r.wanted = max(r.wanted, p)
	r.tracked = false
}

// The method track records which change feed tokens and countries a row's new result depends on, and when the row needs its next
// lookup. The parameter "began" is the time at which the lookup started.
func (r *row) track(found LookupResult, began time.Time) {
	r.tracked = found.Tokens != nil && r.wanted == inRound
	// Tokens can be nil, for example if a provider's country is down. Keep the old tokens then, so that the feed can still
	// trigger a lookup when a key is removed.
	if found.Tokens != nil {
		r.tokens = found.Tokens
	}

	r.asOf = wire.Time(registry.MillisOf(began))
	r.countries = nil
	if found.Record == nil || found.Record.Proof == nil {
		return
	}

	record := found.Record
	r.asOf = record.Proof.AsOf
	home, _ := proof.SplitOrigin(record.Proof.Origin)
	r.countries = append(r.countries, home)
	for _, strand := range record.Strands {
		if country := strand.Provider.Country(); !slices.Contains(r.countries, country) {
			r.countries = append(r.countries, country)
		}
	}

	// Look each row up daily, because the log does not show when a node hides a strand. Jitter spreads out these lookups. Also
	// look the row up at record.FinalAt, because the log does not show when a change becomes final.
	r.due = wire.Time(registry.MillisOf(r.asOf.Millis().Time().Add(18*time.Hour + rand.N(6*time.Hour))))
	if record.FinalAt != 0 {
		r.due = min(r.due, record.FinalAt)
	}
}
