//go:build e2e

package api

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// This is TestAPIMatchesOpenAPIForRandomRequests with at least 4000 requests.
func TestAPIMatchesOpenAPIForManyRandomRequests(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) { requestAtRandom(t, 4000) })
}

// A search that finds no match must end its page after examining maxExamined organisations, and return a cursor for the next
// page.
func TestOrganisationScanIsBoundedPerPage(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		key := testkit.Key()
		var body []byte
		for i := range maxExamined + 1 {
			op, err := registry.Content{Act: registry.Create, Country: country, Iat: time.Now().Unix(), Record: &registry.Record{
				Kind: registry.Organisation, Name: fmt.Sprintf("Organisation %d", i), Jurisdiction: country,
				Roles: []registry.Role{registry.RoleAttestor}, Rotation: []jws.Multikey{key.Public().Multikey()},
			}}.Sign(key)
			if err != nil {
				t.Fatal(err)
			}
			body = fmt.Appendf(body, "%q\n", op.Bytes())
		}

		for _, line := range ndjson[wire.BatchLine](f, f.post(wire.PathBatch, wire.TypeNDJSON, body).want(f, http.StatusOK).body) {
			if line.Status != http.StatusCreated {
				t.Fatalf("creating the organisations: got %+v, want status 201", line)
			}
		}

		// All organisations are attestors, so none matches. There are maxExamined+1 of them, so the search takes two pages.
		q := wire.OrganisationQuery{Role: registry.RoleRecipient}
		for pages := 1; ; pages++ {
			var page wire.OrganisationPage
			decode(t, f.get(q.Path()).want(t, http.StatusOK).body, &page)
			if len(page.Organisations) > 0 {
				t.Fatalf("%d organisations fit, want none", len(page.Organisations))
			}
			q.After = page.Next
			if q.After == "" {
				if pages != 2 {
					t.Errorf("%d pages, want 2", pages)
				}
				return
			}
		}
	})
}
