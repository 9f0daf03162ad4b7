package api

import (
	"math"
	"testing"

	"github.com/dcann/dcann/registry/wire"
)

// The cache must return a page only for the same query, and only as long as rendering the page again would give the same result.
func TestEventPageCacheNeverServesOutdatedPage(t *testing.T) {
	t.Parallel()
	var pages eventPages
	version := renderVersion{erasure: 5, timelineNumber: 1}

	// The second argument of pages.get is the log's length, here 10 entries. lastPage reaches the end of the log, and fullPage
	// stops earlier because it is full.
	lastQuery := eventQuery{after: wire.CursorAt(1, 7), limit: math.MaxInt}
	fullQuery := eventQuery{after: wire.CursorAt(1, 3), limit: math.MaxInt}
	lastPage := &eventPage{end: 10}
	fullPage := &eventPage{more: true, end: 10}
	pages.put(version, &lastQuery, lastPage)
	pages.put(version, &fullQuery, fullPage)
	if pages.get(version, 10, &lastQuery) != lastPage || pages.get(version, 10, &fullQuery) != fullPage {
		t.Error("get does not return the pages that were just put")
	}

	// An eleventh entry invalidates only the last page.
	if pages.get(version, 11, &lastQuery) != nil {
		t.Error("the last page is served from the cache although the journal has grown")
	}
	if pages.get(version, 11, &fullQuery) != fullPage {
		t.Error("a full page is lost when the journal grows")
	}

	for name, other := range map[string]eventQuery{
		"another position":   {after: wire.CursorAt(1, 8), limit: math.MaxInt},
		"another timeline":   {after: wire.CursorAt(2, 7), limit: math.MaxInt},
		"server-sent events": {after: lastQuery.after, limit: math.MaxInt, sse: true},
		"seals":              {after: lastQuery.after, limit: math.MaxInt, seals: true},
		"a limit":            {after: lastQuery.after, limit: 1},
	} {
		if pages.get(version, 10, &other) != nil {
			t.Errorf("a query with %s hits the cache, want a miss", name)
		}
	}

	for name, next := range map[string]renderVersion{
		"an erasure": {erasure: 6, timelineNumber: 1},
		"a restore":  {erasure: 5, timelineNumber: 2},
	} {
		if pages.get(next, 10, &fullQuery) != nil {
			t.Errorf("a page outlives %s", name)
		}
	}

	// A page rendered before an erasure must not replace one rendered after it.
	erased := renderVersion{erasure: 6, timelineNumber: 1}
	pages.put(erased, &fullQuery, lastPage)
	pages.put(version, &fullQuery, fullPage) // a slow stream stores its page late
	if pages.get(erased, 10, &fullQuery) != lastPage {
		t.Error("a page from before an erasure replaces a newer one")
	}

	for i := range uint64(3 * maxEventPages) {
		pages.put(erased, &eventQuery{after: wire.CursorAt(1, i), limit: math.MaxInt}, fullPage)
	}
	if len(pages.pages) > maxEventPages {
		t.Errorf("%d pages are kept, want at most %d", len(pages.pages), maxEventPages)
	}
}
