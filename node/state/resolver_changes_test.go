package state

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// A company caches records in a table, using two resolvers and the algorithm of docs/recipes/customers.py. The test injects
// outages and lost responses. Each row has an asOf time, at which the row was known to be up to date. If the company would use a
// row, the row must match what the registries had published at asOf or later. The SEED environment variable selects the random
// history.
func TestChangeFeedKeepsCompanyCacheUpToDate(t *testing.T) {
	useCompressorOutsideBubble(t)
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		c := &company{rows: map[registry.ID]*customerRow{}, truth: map[registry.ID][]truth{}, asOf: map[registry.Country]wire.Time{}}
		c.followedHistory = newFollowedHistory(t, func(*followedHistory) {})
		defer c.turn.Unlock()
		c.observe = func(*followedHistory) { c.work() }

		c.runSteps()
		c.calm = true
		c.check()
		if c.used < c.checked/4 || c.resolved > c.checked {
			t.Errorf("of %d checked rows, %d were usable, after %d lookups", c.checked, c.used, c.resolved)
		}
	})
}

type company struct {
	*followedHistory
	second *resolver.Resolver
	calm   bool // turns fault injection off

	cursor resolver.Cursor
	asOf   map[registry.Country]wire.Time
	rows   map[registry.ID]*customerRow

	truth                   map[registry.ID][]truth // each record's expected values over time, oldest first
	checked, used, resolved int
}

type customerRow struct {
	record string
	watch  []string // nil if the record must be resolved again
}

// A truth holds the expected value of a record: what the registries had published at a given time.
type truth struct {
	at     wire.Time
	record string
	whole  bool // the record is active, and no restore has lost any part of it
}

// The method work runs a few rounds of the company's loop, at random moments between the resolvers' polls.
func (c *company) work() {
	if c.second == nil {
		c.second = resolver.New(c, resolver.Options{Now: c.clock, Follow: followedCountries})
		c.t.Cleanup(c.second.Close)
	}

	// If a restore loses a change to a strand, a resolver that had verified the change withholds the strand. A new resolver has
	// never seen the change, so it returns the registry's actual state.
	fresh := resolver.New(c, resolver.Options{Now: c.clock})
	defer fresh.Close()
	for _, id := range c.ids {
		record, _ := c.lookUp(fresh, id, nil)
		remembered, _ := c.lookUp(c.reference, id, nil)
		whole := strings.Contains(record, `"status":"active"`) && remembered == record
		c.truth[id] = append(c.truth[id], truth{wire.Time(registry.MillisOf(c.clock())), record, whole})
		if c.rows[id] == nil {
			c.rows[id] = new(customerRow)
		}
	}

	if !c.calm && c.random.IntN(6) == 0 {
		c.setFailure(followedCountries[c.random.IntN(2)], resolver.Unreachable)
		defer c.clearFailures()
	}
	for range 6 {
		time.Sleep(time.Duration(c.random.IntN(1000)) * time.Millisecond)
		if c.calm {
			time.Sleep(2 * time.Second)
		}
		synctest.Wait()
		c.readChanges()
		c.checkRows()
		c.resolveDirtyRows()
		c.checkRows()
	}

	if c.calm && c.allExpire {
		c.t.Error("a change that may affect all rows has caused no recheck")
	}
	for _, id := range c.ids {
		if _, usable := c.usable(id); c.calm && !usable && c.truth[id][len(c.truth[id])-1].whole {
			c.t.Errorf("without faults, the row of %s is not usable: %+v", id, c.rows[id])
		}
	}
}

func (c *company) anyResolver() *resolver.Resolver {
	return []*resolver.Resolver{c.following, c.second}[c.random.IntN(2)]
}

func (c *company) responseIsLost() bool { return !c.calm && c.random.IntN(4) == 0 }

func (c *company) readChanges() {
	atOnce, cancel := context.WithCancel(c.t.Context())
	cancel()
	changes, _ := c.anyResolver().Changes(atOnce, c.cursor)
	if c.responseIsLost() {
		return
	}

	for _, row := range c.rows {
		if slices.ContainsFunc(row.watch, func(token string) bool {
			return slices.Contains(changes.Changed, token) || slices.Contains(changes.Recheck, countryOfToken(token))
		}) {
			row.watch = nil
		}
	}
	if slices.Contains(changes.Recheck, followedCountries[0]) {
		c.allExpire = false
	}
	for country, at := range changes.AsOf {
		c.asOf[country] = at
	}

	var err error
	c.cursor, err = resolver.ParseCursor(changes.Cursor)
	must(c.t, err)
}

func countryOfToken(token string) registry.Country { return registry.Country(token[:2]) }

func (c *company) resolveDirtyRows() {
	r := c.anyResolver()
	for _, id := range c.ids {
		if row := c.rows[id]; row.watch == nil && !c.responseIsLost() {
			row.record, row.watch = c.lookUp(r, id, &c.cursor)
			c.resolved++
		}
	}
}

// lookUp returns a record as JSON, without the fields that change merely because time passes.
func (c *company) lookUp(r *resolver.Resolver, id registry.ID, after *resolver.Cursor) (record string, watch []string) {
	found, err := r.Find(c.t.Context(), string(id), resolver.Query{After: after})
	if e, failed := errors.AsType[*resolver.Error](err); failed {
		found = e.Result
		if e.Kind != resolver.Gone {
			return string(e.Kind), nil
		}
	}

	found.Proof = resolver.Proof{}
	found.FinalAt = 0
	return c.text(found), found.Watch
}

// usable reports whether docs/recipes/customers.py would use the row for id. It also returns the time at which the row was known
// to be up to date.
func (c *company) usable(id registry.ID) (asOf wire.Time, _ bool) {
	now := wire.Time(registry.MillisOf(c.clock()))
	asOf = now
	for _, token := range c.rows[id].watch {
		asOf = min(asOf, c.asOf[countryOfToken(token)])
	}
	return asOf, c.rows[id].watch != nil && now-asOf < 90_000
}

func (c *company) checkRows() {
	for _, id := range c.ids {
		c.checked++
		asOf, usable := c.usable(id)
		if !usable {
			continue
		}

		// The row may match any state that was current at or after asOf. A state is current until the next one is published.
		c.used++
		all := c.truth[id]
		for len(all) > 1 && all[1].at <= asOf {
			all = all[1:]
		}
		if !slices.ContainsFunc(all, func(t truth) bool { return t.record == c.rows[id].record }) {
			c.t.Fatalf("as of %s, the table has\n%s\nand the registries had\n%+v", asOf, c.rows[id].record, all)
		}
	}
}
