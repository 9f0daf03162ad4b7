package api

import (
	"encoding/json/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// The JSON-LD context file and the terms page must contain every term that a DID document's context defines. The page must have
// no other terms.
func TestVocabularyPageListsEveryJSONLDTerm(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		page := f.get(wire.PathTerms).want(t, http.StatusOK)
		file := f.get(wire.PathContext).want(t, http.StatusOK)
		p, c := page.Header.Get("Content-Type"), file.Header.Get("Content-Type")
		if p != "text/html; charset=utf-8" || c != wire.TypeJSONLD {
			t.Errorf("got the content types %s for the page and %s for the context, want HTML and JSON-LD", p, c)
		}
		if origin := file.Header.Get("Access-Control-Allow-Origin"); origin != "*" {
			t.Errorf("the context may be read by %q, want any origin", origin)
		}

		f.get(wire.PathContext, "If-None-Match", file.Header.Get("Etag")).want(t, http.StatusNotModified)

		var served struct {
			Context map[string]any `json:"@context"`
		}
		decode(t, file.body, &served)

		// The last item of a document's @context defines DCANN's own terms. The context file must have each of them.
		for name, context := range map[string]string{"application/did": wire.ContextDID, "application/did+ld+json": wire.ContextLD} {
			var items []any
			if err := json.Unmarshal([]byte(context), &items); err != nil {
				t.Fatal(err)
			}
			inline, _ := items[len(items)-1].(map[string]any)
			for term := range inline {
				if served.Context[term] == nil {
					t.Errorf("%s defines %s, %s does not", name, term, wire.PathContext)
				}
			}
		}

		// The page has one heading for each term of the context file.
		for term := range served.Context {
			if !strings.Contains(string(page.body), `<h2 id="`+term+`">`) || !strings.Contains(string(page.body), wire.Namespace+term) {
				t.Errorf("%s does not explain %s", wire.PathTerms, term)
			}
		}

		if n := strings.Count(string(page.body), "<h2"); n != len(served.Context) || n == 0 {
			t.Errorf("%s explains %d terms, want %d", wire.PathTerms, n, len(served.Context))
		}
	})
}
