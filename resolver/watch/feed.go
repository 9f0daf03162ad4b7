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

// This file follows the logs of the countries in which that is cheaper than rounds, and decides from their changes which rows
// need a lookup. resolver.Resolver.Changes states the contract.

const (
	// followFrom is how many rows must depend on a country before its log is followed, if rounds are shortestRest apart.
	followFrom = 100

	// longestLag is how long a follower may fail before its country's rows return to the rounds. These report an outage, and
	// also work where only the log cannot be read.
	longestLag = 15 * time.Second
)

type feed struct {
	followed []registry.Country
	pages    chan page // nil until a country is followed
	cursor   *resolver.Cursor
	asOf     map[registry.Country]wire.Time // only the countries whose changes are all applied, and whose follower works
}

// page is what one call of Resolver.Changes returns.
type page struct {
	wire.Changes
	next resolver.Cursor
}

// followCountries begins to follow each country on which enough rows depend. It never stops following one.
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

	enough := int(followFrom * max(w.env.Every.Seconds()/shortestRest.Seconds(), 1))
	for _, country := range slices.Sorted(maps.Keys(rows)) {
		if rows[country] >= enough && !slices.Contains(w.feed.followed, country) {
			w.env.Say("following the log of country %s", country)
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

// applyPage marks the rows that a page concerns. The other tracked rows are then current as of that page.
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

// covers returns the time up to which the feed vouches for a row, or 0 if the row is left to its own lookups.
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

// markChanged requests a lookup of each row that has one of these tokens or countries.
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
		if len(matched) == 1 { // otherwise the token is a provider's
			matched[0].want(urgent)
		}
	}
}

func (r *row) want(p priority) {
	r.wanted = max(r.wanted, p)
	r.tracked = false
}

// track notes what a new result depends on, and how long it lasts. Its lookup has begun at began.
func (r *row) track(found Answer, began time.Time) {
	r.tracked = found.Tokens != nil && r.wanted == inRound
	if found.Tokens != nil { // otherwise the old ones still reveal a removed key, as while a provider's country is down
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

	// No leaf of the log shows that a node hides a strand, or that finalAt has passed. The daily lookups are spread out.
	r.due = wire.Time(registry.MillisOf(r.asOf.Millis().Time().Add(18*time.Hour + rand.N(6*time.Hour))))
	if record.FinalAt != 0 {
		r.due = min(r.due, record.FinalAt)
	}
}
