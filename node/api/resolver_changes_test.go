package api

import (
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func followingTwoCountries(t *testing.T) *twoCountries {
	const backoff = false
	b := startTwoCountries(t, noMissLimit, backoff, country, "xb")
	time.Sleep(3 * time.Second) // let the resolver poll each country
	return b
}

func (b *twoCountries) changes(t *testing.T, query string) (changes wire.Changes) {
	t.Helper()
	if err := wire.Decode(b.askResolver(t, wire.PathChangeFeed+query).want(t, http.StatusOK).body, &changes); err != nil {
		t.Fatal(err)
	}
	return changes
}

func TestChangeFeedReportsUpdateOfWatchedRecord(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := followingTwoCountries(t)
		alice, _ := b.home.passport()
		first := b.changes(t, "")
		if !slices.Equal(first.Recheck, []registry.Country{"xb", country}) {
			t.Errorf("without a cursor: got %+v, want both countries to recheck", first)
		}

		var line wire.ResolveLine
		// The first three requests fill the response cache.
		for _, query := range []string{"", "", "", "?after=" + first.Cursor} {
			if err := wire.Decode(b.askResolver(t, wire.PathResolve+query, alice.id).body, &line); err != nil {
				t.Fatal(err)
			}
			if (line.Watch != nil) != (query != "") {
				t.Fatalf("with the query %q: got the tokens %q", query, line.Watch)
			}
		}

		time.Sleep(3 * time.Second)
		cursor := b.changes(t, "?wait=false&after="+first.Cursor).Cursor
		alice.update(nil)
		began := time.Now()
		if got := b.changes(t, "?after="+cursor); !slices.Equal(got.Changed, line.Watch) || time.Since(began) > 5*time.Second {
			t.Errorf("got %+v after %s, want the token %q", got, time.Since(began), line.Watch)
		}
	})
}

func TestChangeFeedErrorsIncludeAdvice(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := followingTwoCountries(t)
		cursor := b.changes(t, "").Cursor
		alice, _ := b.home.passport()
		id := alice.id
		atNode := b.home.post(wire.PathResolve+"?after="+cursor, wire.TypeJSON, []byte(`["`+id+`"]`))

		for advice, a := range map[string]answer{
			"start again without one":    b.askResolver(t, wire.PathChangeFeed+"?after="+cursor[1:]).want(t, http.StatusBadRequest),
			"send the last one":          b.askResolver(t, wire.PathResolve+"?after=17.4", id).want(t, http.StatusBadRequest),
			"--follow all":               newTwoCountries(t, noMissLimit).askResolver(t, wire.PathChangeFeed).want(t, http.StatusNotFound),
			"the resolver that gave you": atNode.want(t, http.StatusBadRequest),
			"dcann resolver --follow":    b.home.get(wire.PathChangeFeed).want(t, http.StatusNotFound),
		} {
			if !strings.Contains(string(a.body), advice) {
				t.Errorf("got %s, want the advice %q", a.body, advice)
			}
		}
	})
}

func TestLongPollsAreLimitedAndEndAtShutdown(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := followingTwoCountries(t)
		query := "?after=" + b.changes(t, "").Cursor
		began := time.Now()

		var waiting sync.WaitGroup
		for range wire.MaxStreamsPerAddress {
			waiting.Go(func() { b.changes(t, query) })
		}
		synctest.Wait()
		b.askResolver(t, wire.PathChangeFeed+query).want(t, http.StatusTooManyRequests)

		b.resolver.Close()
		waiting.Wait()
		if took := time.Since(began); took > time.Second {
			t.Errorf("the waits ended after %s", took)
		}
	})
}
