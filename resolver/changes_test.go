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

// Package node/state also tests the change feed, by keeping a company's table in sync through random histories of real
// registries.

// The method changes calls Resolver.Changes with the HTTP route's timeout. It round-trips the returned cursor through its text
// form.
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
	return tokenOf(rogue.DefaultCountry, follow.ShortKeyOf(merkle.RecordKey(string(id))))
}

func TestChangeFeedWaitsForWatchedChanges(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		first, cursor := d.changes(Cursor{})
		watch := d.watchOfAlice(cursor)
		if !slices.Equal(first.Recheck, []registry.Country{rogue.DefaultCountry}) || len(watch) != 3 {
			d.Fatalf("without a cursor: got %+v and the tokens %q, want a recheck and three tokens", first, watch)
		}

		var idle wire.Changes
		if took := d.measure(func() { idle, _ = d.changes(cursor) }).took; took != wire.MaxWait || idle.AsOf[rogue.DefaultCountry] == 0 {
			d.Errorf("without news: got %+v after %s, want the last time after the whole wait", idle, took)
		}

		for name, change := range map[string]func(){
			"the record": d.UpdateAlice, "its strand": func() { d.SetStrandAccepted(false) }, "its provider": func() { d.SetVaultEndpoint("https://new.example/") },
		} {
			change()
			v := d.publish()
			var got wire.Changes
			took := d.measure(func() { got, cursor = d.changes(cursor) }).took
			if took > onePoll || len(got.Changed) != 1 || !slices.Contains(watch, got.Changed[0]) || got.Recheck != nil ||
				got.AsOf[rogue.DefaultCountry].Millis() != v.ProvenSeal().Seal.Time {
				d.Errorf("%s: got %+v after %s, want one of %q within a poll", name, got, took, watch)
			}
		}
	})
}

func TestLongChangeFeedIsPaginatedAfterRestart(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		_, cursor := d.changes(Cursor{})
		d.resolver.Close()
		d.UpdateAlice()
		d.AppendFillerLeaves(wire.MaxChanged)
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

// A response that tells the caller to recheck all its results still lists the known changes. Suppose that a key is removed just
// as a recheck becomes necessary. Without the list, the caller would notice the removal only after the whole recheck.
func TestChangeFeedListsChangesAlongsideCountryRecheck(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		_, cursor := d.changes(Cursor{})
		first := registry.RoleVersion{Version: 1, SHA256: strings.Repeat("0", 64)}
		d.UpdateAlice()
		d.AppendZoneVersion(registry.ZoneVersion{Root: first, Targets: first})
		d.publish()

		if got, _ := d.changes(cursor); len(got.Recheck) != 1 || !slices.Equal(got.Changed, []string{tokenOfRecord(d.Alice)}) {
			d.Errorf("got %+v, want a recheck, and the token of Alice", got)
		}
	})
}

func TestLaggingResolverReturnsNewerCursorUnchanged(t *testing.T) {
	for name, change := range map[string]func(*distant){
		"an update": func(d *distant) { d.UpdateAlice() },
		"new keys":  func(d *distant) { d.trustFile += "log " + rogue.NewForCountry("xa").VerifierKey() + "\n" },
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
func TestCursorIgnoresTrustFileCommentsAndURLs(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		_, cursor := d.changes(Cursor{})
		d.trustFile = "# the second site\nquorum  none\n\nlog " + d.VerifierKey() + " http://node\n"
		d.restart()
		d.skip(time.Second)
		if got, _ := d.changes(cursor); got.Recheck != nil || len(got.AsOf) != 1 || d.watchOfAlice(cursor) == nil {
			d.Errorf("with the same keys: got %+v, want a time, tokens and no recheck", got)
		}

		same := d.trustFile
		for _, line := range []string{"log " + rogue.NewForCountry("xa").VerifierKey(), proof.SuccessorLine(d.Origin+"/2", d.AccreditationKeys()[0])} {
			d.trustFile = same + line
			d.restart()
			if got, _ := d.changes(cursor); len(got.Recheck) != 1 {
				d.Errorf("with the line %q: got %+v, want a recheck", line, got)
			}
		}
	})
}

func TestChangeFeedDoesNotAdvanceIfNodeOmitsLeaf(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		before, cursor := d.changes(Cursor{})
		d.SetStrandAccepted(false)
		v := d.SealAndSnapshot()
		isEntries := func(r *http.Request) bool { return strings.Contains(r.URL.Path, "/entries/") }
		d.serve("node", routeIf(isEntries, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			const entry = 2 + merkle.LeafSize
			honest := httptest.NewRecorder()
			v.ServeHTTP(honest, r)
			tile := honest.Body.Bytes()
			copy(tile[len(tile)-2*entry:], tile[len(tile)-entry:]) // overwrite the withdrawal with the seal
			respondWith(wire.TypeTile, string(tile))(w, r)
		}), v))

		if got, _ := d.changes(cursor); got.Cursor != before.Cursor || got.AsOf[rogue.DefaultCountry] != before.AsOf[rogue.DefaultCountry] {
			d.Errorf("got %+v, want the time and cursor of %+v", got, before)
		}
	})
}

func TestDamagedCursorIsRefused(t *testing.T) {
	whole := Cursor{map[registry.Country]logPosition{"de": {Size: 7}, "fr": {Size: 9}}}.String()
	if c, err := ParseCursor(whole); err != nil || c.positions["fr"].Size != 9 {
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

func TestOnlyListedCountriesAreFollowed(t *testing.T) {
	atDistance(t, func(d *distant) {
		var listed atomic.Value
		listed.Store([]registry.Country{})
		d.options.FollowListed = func() []registry.Country { return listed.Load().([]registry.Country) }
		d.restart()
		_, cursor := d.changes(Cursor{})
		if watch := d.watchOfAlice(cursor); watch != nil {
			d.Errorf("a result from a country that is not followed has the tokens %q", watch)
		}

		listed.Store([]registry.Country{rogue.DefaultCountry})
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

// rollBack replaces the registry with the given branch, and restarts the resolver with an empty cache.
func (d *distant) rollBack(branch *rogue.Registry) {
	d.Registry = branch
	d.publish()
	d.options.Cache = NewMemory(1000)
	d.restart()
}

func TestCursorFromRolledBackLogTriggersRecheck(t *testing.T) {
	const lost = 50
	for name, row := range map[string]struct {
		grown int // leaves appended after the rollback
		later time.Duration
	}{
		"the log is still shorter":         {0, time.Minute},
		"the same size at the same time":   {lost - 1, 0},
		"the log is longer":                {2 * lost, time.Minute},
		"the cursor lies before the table": {3 * tileWidth, time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			whileFollowing(t, func(d *distant) {
				image := d.Fork()
				d.AppendFillerLeaves(lost)
				d.publish()
				image.Skew += row.later
				image.UpdateAlice()
				image.AppendFillerLeaves(row.grown)
				sealed := image.SealAndSnapshot()
				time.Sleep(onePoll)
				_, cursor := d.changes(Cursor{})

				d.advance(row.later)
				d.serve("node", withConsistencyProof(sealed))
				d.options.Cache = NewMemory(1000)
				d.restart()
				got, next := d.changes(cursor)
				if len(got.Recheck) != 1 {
					d.Fatalf("got %+v, want a recheck", got)
				}
				if d.watchOfAlice(cursor) != nil || d.watchOfAlice(next) == nil {
					d.Error("want tokens only for the new cursor")
				}
				if got, _ := d.changes(next); got.Recheck != nil {
					d.Errorf("with the new cursor: got %+v, want no second recheck", got)
				}
			})
		})
	}
}

// A resolver has verified a branch of the log, and a rollback then discards that branch. The resolver is now stuck, because it
// cannot follow the new branch. A stuck resolver must wait when it receives a cursor from the new branch. If the resolver
// demanded a recheck instead, a caller that alternates between resolvers would recheck forever.
func TestStuckResolverReturnsCursorUnchanged(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		image := d.Fork()
		d.AppendFillerLeaves(50)
		d.skip(0)
		stuck := d.resolver

		d.resolver = nil
		d.rollBack(image)
		_, cursor := d.changes(Cursor{})
		d.resolver = stuck
		if got, _ := d.changes(cursor); got.Cursor != cursor.String() || len(got.AsOf) > 0 || got.Recheck != nil {
			d.Errorf("got %+v, want the same cursor and nothing else", got)
		}
	})
}

// Each resolver has its own cache, and has seen different checkpoints. The first page of changes ends between two seals.
func TestResolversAcceptEachOthersCursors(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		_, cursor := d.changes(Cursor{})
		d.AppendFillerLeaves(wire.MaxChanged + 10)
		d.UpdateAlice()
		listed := 0
		for range 3 {
			d.rollBack(d.Registry)
			got, next := d.changes(cursor)
			if got.Recheck != nil || got.Cursor == cursor.String() {
				d.Fatalf("got the recheck %v and the cursor %s, want only a new cursor", got.Recheck, got.Cursor)
			}
			cursor = next
			listed += len(got.Changed)
		}
		if want := wire.MaxChanged + 11; listed != want {
			d.Errorf("got %d changes, want %d", listed, want)
		}
	})
}

// Companies have stored cursors without a fingerprint, and a 0.21.0 resolver still issues them during a rolling upgrade.
func TestCursorWithoutFingerprintStillWorks(t *testing.T) {
	const stored = "AXh5o87GTwzo-mQAAAAAAAAADAAAAaL1AN66eHop8tg74kpCnwAAAAAAAAAVAAABovUA9z2bt2xR"
	old := rogue.Must(ParseCursor(stored)).positions["xz"]
	if signed := time.Date(2027, 1, 8, 11, 13, 30, 0, time.UTC); old.Size != 21 || old.Content.LastLeafUnixSeconds() != signed.Unix() {
		t.Errorf("got %+v, want the size 21 at %s", old, signed)
	}

	whileFollowing(t, func(d *distant) {
		if got, _ := d.changes(Cursor{map[registry.Country]logPosition{rogue.DefaultCountry: old}}); got.Recheck != nil {
			d.Errorf("a cursor from the future: got %+v, want no recheck", got)
		}

		first, cursor := d.changes(Cursor{})
		d.UpdateAlice()
		d.skip(0)
		// A cursor without a fingerprint holds a proof's time instead. That time may be up to a second early, because witnesses'
		// timestamps are in whole seconds. A much earlier time means that a rollback has discarded the cursor's branch of the
		// log.
		for earlier, rechecks := range map[time.Duration]int{0: 0, 999 * time.Millisecond: 0, time.Minute: 1} {
			pos := cursor.positions[rogue.DefaultCountry]
			pos.Content = follow.LogFingerprint(first.AsOf[rogue.DefaultCountry].Millis().Time().Add(-earlier).UnixMilli())
			got, next := d.changes(Cursor{map[registry.Country]logPosition{rogue.DefaultCountry: pos}})
			if len(got.Recheck) != rechecks || !slices.Equal(got.Changed, []string{tokenOfRecord(d.Alice)}) {
				d.Errorf("%s earlier: got %+v, want Alice and %d rechecks", earlier, got, rechecks)
			}
			if got, _ = d.changes(next); got.Recheck != nil {
				d.Errorf("%s earlier: the next cursor gets %+v", earlier, got)
			}
		}
	})
}

func TestCursorFor200CountriesFitsInHTTPHeader(t *testing.T) {
	c := Cursor{map[registry.Country]logPosition{}}
	for i := range byte(200) {
		c.positions[registry.Country([]byte{'a' + i/26, 'a' + i%26})] = logPosition{Size: 1 << 40, Content: -1}
	}
	if got := len(c.String()); got > 7<<10 {
		t.Errorf("the cursor has %d characters: want 1 KiB of an 8 KiB header left for the rest of the request", got)
	}
}

func TestChangeFeedCatchesUpOnSlowLink(t *testing.T) {
	for name, row := range map[string]struct {
		bytesPerSecond int
		restart        bool // after a restart, the follower backfills the older leaves
		within         time.Duration
	}{
		"after a restart, at 1 Mbit/s":   {125_000, true, 30 * time.Second},
		"after a restart, at 64 kbit/s":  {8_000, true, 10 * time.Minute},
		"after an outage, at 100 kbit/s": {12_500, false, 3 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			whileFollowing(t, func(d *distant) {
				d.useSlowLink(row.bytesPerSecond, 1000)
				_, cursor := d.changes(Cursor{})
				d.UpdateAlice()
				d.AppendFillerLeaves(9000)
				d.publish()
				if row.restart {
					d.restart()
				}

				var got wire.Changes
				for began := time.Now(); got.Changed == nil; got, _ = d.changes(cursor) {
					if time.Since(began) > row.within {
						d.Fatalf("got %+v after %s, want the changes", got, row.within)
					}
					d.publish()
				}
				if got.Recheck != nil || !slices.Contains(got.Changed, tokenOfRecord(d.Alice)) {
					d.Errorf("got %d changes and the recheck %v, want Alice and no recheck", len(got.Changed), got.Recheck)
				}
			})
		})
	}
}

func TestFailedBackfillIsReportedUntilItRecovers(t *testing.T) {
	whileFollowing(t, func(d *distant) {
		_, cursor := d.changes(Cursor{})
		d.AppendFillerLeaves(3 * tileWidth)
		v := d.SealAndSnapshot()
		isOldTile := func(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "/entries/001") }
		refuse := func(w http.ResponseWriter, _ *http.Request) { rogue.WriteProblem(w, registry.Unavailable) }
		d.serve("node", routeIf(isOldTile, http.HandlerFunc(refuse), v))

		var last atomic.Pointer[Error]
		d.options.OnFetch = func(_ registry.Country, failure *Error) { last.Store(failure) }
		d.restart()
		d.changes(cursor)
		if e := last.Load(); e == nil || !strings.Contains(e.Detail, "older log entries") {
			d.Errorf("the last report is %v, want the failure to read older entries", e)
		}

		d.skip(0)
		time.Sleep(backfillPause)
		if got, _ := d.changes(cursor); len(got.Changed) != 3*tileWidth || last.Load() != nil {
			d.Errorf("got %d changes and the report %v, want all changes and a recovery", len(got.Changed), last.Load())
		}
	})
}

// A new server may be late to start following a country, because it has no root zone yet. The server may cache results shortly
// before it starts following. Those results must still get Watch tokens.
func TestCachedAnswerGetsWatchTokensOnceCountryIsFollowed(t *testing.T) {
	atDistance(t, func(d *distant) {
		var listed atomic.Value
		listed.Store([]registry.Country{})
		d.options.FollowListed = func() []registry.Country { return listed.Load().([]registry.Country) }
		d.restart()
		d.mustResolve(d.Alice)

		listed.Store([]registry.Country{rogue.DefaultCountry})
		time.Sleep(pollEvery / 10)
		if len(d.resolver.FollowLag()) != 1 {
			d.Error("the first listed country is not followed at once")
		}

		_, cursor := d.changes(Cursor{})
		if d.watchOfAlice(cursor) == nil {
			d.Error("a result that was cached before has no tokens")
		}
		if took := d.measure(func() { d.watchOfAlice(cursor) }).took; took > 0 {
			d.Errorf("the next lookup took %s, want a cached result", took)
		}
	})
}
