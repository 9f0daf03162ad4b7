package resolver

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/internal/follow"
)

// Package state has a test that keeps a company's table through random histories of real registries.

// changes waits as the HTTP route does. The cursor passes through its text.
func (d *distant) changes(after Cursor) (wire.Changes, Cursor) {
	ctx, cancel := context.WithTimeout(d.Context(), wire.MaxWait)
	defer cancel()
	changes, _ := d.resolver.Changes(ctx, after)
	return changes, rogue.Must(ParseCursor(changes.Cursor))
}

func (d *distant) watchOfAlice(after Cursor) []string {
	return rogue.Must(d.resolver.Find(d.Context(), string(d.Alice), Query{After: &after})).Watch
}

func tokenOfRecord(id registry.ID) string {
	return tokenOf(rogue.Country, follow.Shorten(merkle.RecordKey(string(id))))
}

func TestChangesWaitForNewsAndNameWhatResultsWatch(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		first, cursor := d.changes(Cursor{})
		watch := d.watchOfAlice(cursor)
		if !slices.Equal(first.Recheck, []registry.Country{rogue.Country}) || len(watch) != 3 {
			d.Fatalf("without a cursor: got %+v and the tokens %q, want a recheck and three tokens", first, watch)
		}

		var idle wire.Changes
		if took := d.measure(func() { idle, _ = d.changes(cursor) }).took; took != wire.MaxWait || idle.AsOf[rogue.Country] == 0 {
			d.Errorf("without news: got %+v after %s, want the last time after the whole wait", idle, took)
		}

		for name, change := range map[string]func(){
			"the record": d.Update, "its strand": func() { d.Accept(false) }, "its provider": func() { d.MoveVault("https://new.example/") },
		} {
			change()
			v := d.publish()
			var got wire.Changes
			took := d.measure(func() { got, cursor = d.changes(cursor) }).took
			if took > onePoll || len(got.Changed) != 1 || !slices.Contains(watch, got.Changed[0]) || got.Recheck != nil ||
				got.AsOf[rogue.Country].Millis() != v.Sealed().Seal.Time {
				d.Errorf("%s: got %+v after %s, want one of %q within a poll", name, got, took, watch)
			}
		}
	})
}

func TestChangesAfterRestartComeInPagesWithoutRecheck(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		_, cursor := d.changes(Cursor{})
		d.resolver.Close()
		d.Update()
		d.Grow(wire.MaxChanged)
		d.publish()
		d.restart()

		page, cursor := d.changes(cursor)
		if !page.More || len(page.AsOf) > 0 || page.Recheck != nil || !slices.Contains(page.Changed, tokenOfRecord(d.Alice)) {
			d.Errorf("first page: got more %t, the times %v and the recheck %v, want Alice and no time", page.More, page.AsOf, page.Recheck)
		}
		if page, _ = d.changes(cursor); page.More || len(page.AsOf) != 1 {
			d.Errorf("last page: got %+v, want a time", page)
		}
	})
}

// Otherwise a key that is removed in the same moment would wait until the caller has rechecked all its results.
func TestRecheckStillNamesKnownChanges(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		_, cursor := d.changes(Cursor{})
		first := registry.RoleVersion{Version: 1, SHA256: strings.Repeat("0", 64)}
		d.Update()
		d.Follow(registry.ZoneVersion{Root: first, Targets: first})
		d.publish()

		if got, _ := d.changes(cursor); len(got.Recheck) != 1 || !slices.Equal(got.Changed, []string{tokenOfRecord(d.Alice)}) {
			d.Errorf("got %+v, want a recheck, and the token of Alice", got)
		}
	})
}

func TestLaggingResolverWaitsForCursor(t *testing.T) {
	for name, change := range map[string]func(*distant){
		"an update": func(d *distant) { d.Update() },
		"new keys":  func(d *distant) { d.trustFile += "log " + rogue.NewIn("xa").Key() + "\n" },
	} {
		t.Run(name, func(t *testing.T) {
			whileFollowing(t, func(d *distant) {
				d.serve("frozen", d.skip(0))
				d.nodes = []string{"http://frozen"}
				lagging := d.newResolver(Options{Follow: d.options.Follow, Now: d.options.Now, Transport: d})
				rogue.Must(lagging.Resolve(d.Context(), string(d.Alice)))

				change(d)
				d.nodes = []string{"http://node"}
				d.restart()
				d.skip(time.Second)
				_, ahead := d.changes(Cursor{})

				d.resolver = lagging
				if got, _ := d.changes(ahead); got.Cursor != ahead.String() || len(got.AsOf) > 0 || got.Recheck != nil {
					d.Errorf("got %+v, want the same cursor and nothing else", got)
				}
				if watch := d.watchOfAlice(ahead); watch != nil {
					d.Errorf("a result from before the cursor has the tokens %q", watch)
				}
			})
		})
	}
}

// The resolvers behind one load balancer may have their own copies of a trust file, each with its nearest node.
func TestCursorDependsOnlyOnKeysOfTrustFile(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		_, cursor := d.changes(Cursor{})
		d.trustFile = "# the second site\nquorum  none\n\nlog " + d.Key() + " http://node\n"
		d.restart()
		d.skip(time.Second)
		if got, _ := d.changes(cursor); got.Recheck != nil || len(got.AsOf) != 1 || d.watchOfAlice(cursor) == nil {
			d.Errorf("with the same keys: got %+v, want a time, tokens and no recheck", got)
		}

		same := d.trustFile
		for _, line := range []string{"log " + rogue.NewIn("xa").Key(), proof.SuccessorLine(d.Origin+"/2", d.Accreditation()[0])} {
			d.trustFile = same + line
			d.restart()
			if got, _ := d.changes(cursor); len(got.Recheck) != 1 {
				d.Errorf("with the line %q: got %+v, want a recheck", line, got)
			}
		}
	})
}

func TestOmittedLeafNeverAdvancesChanges(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		before, cursor := d.changes(Cursor{})
		d.Accept(false)
		v := d.Seal()
		isEntries := func(r *http.Request) bool { return strings.Contains(r.URL.Path, "/entries/") }
		d.serve("node", routeIf(isEntries, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			const entry = 2 + merkle.LeafSize
			honest := httptest.NewRecorder()
			v.ServeHTTP(honest, r)
			tile := honest.Body.Bytes()
			copy(tile[len(tile)-2*entry:], tile[len(tile)-entry:]) // the seal takes the place of the withdrawal
			respondWith(wire.TypeTile, string(tile))(w, r)
		}), v))

		if got, _ := d.changes(cursor); got.Cursor != before.Cursor || got.AsOf[rogue.Country] != before.AsOf[rogue.Country] {
			d.Errorf("got %+v, want the time and cursor of %+v", got, before)
		}
	})
}

func TestDamagedCursorIsRefused(t *testing.T) {
	whole := Cursor{map[registry.Country]logMark{"de": {Size: 7}, "fr": {Size: 9}}}.String()
	if c, err := ParseCursor(whole); err != nil || c.marks["fr"].Size != 9 {
		t.Errorf("got %+v, %v", c, err)
	}

	for i := range whole {
		changed := whole[:i] + string(whole[i]^1) + whole[i+1:]
		for _, text := range []string{whole[:i], changed, "17.4"} {
			if _, err := ParseCursor(text); !errors.Is(err, Invalid) {
				t.Fatalf("ParseCursor(%q): got %v, want Invalid", text, err)
			}
		}
	}
}

func TestListedCountriesAreFollowedWhileListed(t *testing.T) {
	atDistance(t, func(d *distant) {
		var listed atomic.Value
		listed.Store([]registry.Country{})
		d.options.FollowListed = func() []registry.Country { return listed.Load().([]registry.Country) }
		d.restart()
		_, cursor := d.changes(Cursor{})
		if watch := d.watchOfAlice(cursor); watch != nil {
			d.Errorf("a result from a country that is not followed has the tokens %q", watch)
		}

		listed.Store([]registry.Country{rogue.Country})
		if got, _ := d.changes(cursor); len(got.Recheck) != 1 {
			d.Errorf("got %+v, want a recheck of the new country", got)
		}

		listed.Store([]registry.Country{})
		time.Sleep(onePoll)
		if got := d.measure(func() { time.Sleep(time.Minute) }); len(got.requests) > 0 || len(d.resolver.FollowLag()) > 0 {
			d.Errorf("a country that has left the list got the requests %q", got.requests)
		}
	})
}
