package api

import (
	"math"
	"testing"

	"github.com/dcann/dcann/registry/wire"
)

// TestEventPages checks when a rendered page may be told again.
func TestEventPages(t *testing.T) {
	t.Parallel()
	var pages eventPages
	now := journalState{erasure: 5, incarnation: 1}
	want := eventQuery{after: wire.CursorAt(1, 7), limit: math.MaxInt}
	full := eventQuery{after: wire.CursorAt(1, 3), limit: math.MaxInt}
	last, first := &eventPage{end: 10}, &eventPage{more: true, end: 10}
	pages.put(now, &want, last)
	pages.put(now, &full, first)
	if pages.get(now, 10, &want) != last || pages.get(now, 10, &full) != first {
		t.Error("the pages are not kept")
	}
	if pages.get(now, 11, &want) != nil {
		t.Error("the last page is told although the journal has grown")
	}
	if pages.get(now, 11, &full) != first {
		t.Error("a full page is lost when the journal grows")
	}
	for name, other := range map[string]eventQuery{
		"another place":       {after: wire.CursorAt(1, 8), limit: math.MaxInt},
		"another incarnation": {after: wire.CursorAt(2, 7), limit: math.MaxInt},
		"server-sent events":  {after: want.after, limit: math.MaxInt, sse: true},
		"seals":               {after: want.after, limit: math.MaxInt, seals: true},
		"a limit":             {after: want.after, limit: 1},
	} {
		if pages.get(now, 10, &other) != nil {
			t.Errorf("%s: gets the same page", name)
		}
	}
	for name, next := range map[string]journalState{"an erasure": {6, 1}, "a restore": {5, 2}} {
		if pages.get(next, 10, &full) != nil {
			t.Errorf("a page outlives %s", name)
		}
	}
	erased := journalState{erasure: 6, incarnation: 1}
	pages.put(erased, &full, last)
	pages.put(now, &full, first) // by a stream that was slow
	if pages.get(erased, 10, &full) != last {
		t.Error("a page from before an erasure replaces a newer one")
	}
	for i := range uint64(3 * maxEventPages) {
		pages.put(erased, &eventQuery{after: wire.CursorAt(1, i), limit: math.MaxInt}, first)
	}
	if len(pages.pages) > maxEventPages {
		t.Errorf("%d pages are kept: expected at most %d", len(pages.pages), maxEventPages)
	}
}
