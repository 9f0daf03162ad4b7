package api

import (
	"bytes"
	"encoding/json/jsontext"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// linesOf returns JSON values as NDJSON.
func linesOf(values ...jsontext.Value) []byte {
	var lines []byte
	for _, v := range values {
		lines = append(append(lines, v...), '\n')
	}
	return lines
}

// A batch lookup returns the same results on both routes: as a JSON array on one, and as NDJSON lines on the other.
func TestJSONBatchMatchesNDJSONBatch(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, vault, _ := b.home.passportWithProvider("https://a.example/")

		// These are a passport, a malformed identifier, an organisation and an unknown identifier.
		some := []registry.ID{alice.id, "no\nbody", vault.id, registry.NewID(country, registry.OpIDOf([32]byte{1}))}
		for server, post := range map[string]func(string, []registry.ID) answer{
			"node": func(path string, ids []registry.ID) answer {
				return b.home.post(path, wire.TypeJSON, rogue.Must(wire.Encode(ids)), "Accept", wire.TypeJSON)
			},
			"resolver": func(path string, ids []registry.ID) answer { return b.askResolver(t, path, ids...) },
		} {
			for _, ids := range [][]registry.ID{{}, some[:1], slices.Repeat(some, 32)} { // the last batch needs several writes
				var elements []jsontext.Value
				decode(t, post(wire.PathResolve+wire.SuffixJSON, ids).want(t, http.StatusOK).body, &elements)
				lines := post(wire.PathResolve, ids).want(t, http.StatusOK)

				if got := lines.Header.Get("Content-Type"); got != wire.TypeNDJSON {
					t.Errorf("%s: got Content-Type %s, want NDJSON", server, got)
				}
				got := serverSpecificFields.ReplaceAll(linesOf(elements...), nil)
				want := serverSpecificFields.ReplaceAll(lines.body, nil)
				if len(elements) != len(ids) || !bytes.Equal(got, want) {
					t.Errorf("%s, %d identifiers: got\n%.2000s\nexpected\n%.2000s", server, len(ids), got, want)
				}
			}
		}
	})
}

// The plain JSON route for bundles returns the first NDJSON line as "policy", and the other lines as "parts".
func TestJSONBundlesMatchNDJSONBundles(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{signer: testkit.Key()})
		alice, vault, _ := f.passportWithProvider("https://a.example/")
		f.writes.awaitPublished(t.Context(), f.store.NextLogPosition())
		for _, ids := range [][]registry.ID{{}, {alice.id, vault.id}} {
			body := rogue.Must(wire.Encode(ids))
			var list struct {
				Policy jsontext.Value   `json:"policy"`
				Parts  []jsontext.Value `json:"parts"`
			}
			decode(t, f.post(wire.PathBundles+wire.SuffixJSON, wire.TypeJSON, body).want(t, http.StatusOK).body, &list)

			got := slices.Concat(linesOf(list.Policy), linesOf(list.Parts...))
			want := f.post(wire.PathBundles, wire.TypeJSON, body).body
			if !bytes.Equal(got, want) {
				t.Errorf("%d identifiers: got\n%s\nexpected\n%s", len(ids), got, want)
			}
		}
	})
}

// The JSON pages of events, concatenated, equal the NDJSON stream. Both requests send an Accept header for a different format,
// which must have no effect.
func TestJSONEventPagesMatchNDJSONStream(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		createPassports(f, 250) // their events exceed eventBytes
		stream := f.get(wire.PathEvents+"?follow=false", "Accept", wire.TypeJSON).want(t, http.StatusOK).body

		// The events fill three pages at the default limit, and one at a limit of 1000.
		for limit, wantPages := range map[string]int{"": 3, "&limit=1000": 1} {
			var got []byte
			pages := 0
			for after := wire.CursorStart; after != ""; pages++ {
				var page struct {
					Events []jsontext.Value `json:"events"`
					Next   string           `json:"next"`
				}
				path := wire.PathEvents + wire.SuffixJSON + "?after=" + after + limit
				decode(t, f.get(path, "Accept", wire.TypeEventStream).want(t, http.StatusOK).body, &page)
				got = append(got, linesOf(page.Events...)...)
				after = page.Next
			}

			if pages != wantPages || !bytes.Equal(got, stream) {
				t.Errorf("%q: %d pages with %d bytes, want %d with %d", limit, pages, len(got), wantPages, len(stream))
			}
		}

		events := ndjson[wire.Event](t, stream)
		last := events[len(events)-1].Cursor.String()
		if a := f.get(wire.PathEvents + wire.SuffixJSON + "?after=" + last); string(a.body) != `{"events":[]}` {
			t.Errorf("after the last event: got %s, want an empty page", a.body)
		}
		f.get(wire.PathEvents+wire.SuffixJSON+"?after=7.1").problem(t, registry.Conflict) // there is no timeline 7
	})
}

// After a restore, the registry's log is served under the path prefix COUNTRY/TIMELINE. A client generated from openapi.yaml
// sends that prefix as one path segment, with the slash percent-encoded.
func TestCheckpointURLCanContainEncodedSlash(t *testing.T) {
	t.Parallel()
	router := echo.New()
	for _, prefix := range logPrefixes {
		router.GET(prefix+wire.PathCheckpoint, func(c *echo.Context) error { return c.String(http.StatusOK, logPrefix(c)) })
	}

	w := httptest.NewRecorder()
	router.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/fr%2F1795"+wire.PathCheckpoint, nil))
	if got := w.Body.String(); got != "/fr/1795" {
		t.Errorf("the prefix is %q, want /fr/1795", got)
	}
}
