package api

import (
	"net/http"
	"reflect"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// A use is accredited only if the organisation's record listed it at the last accreditation. The organisation must also still
// have the name that was accredited.
func TestNodeAndResolverAgreeOnAccreditedUses(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, 0)
		shop := b.home.organisation("Shop", "http://localhost:8080/")
		old := registry.Purpose{Purpose: []string{"https://w3id.org/dpv#Marketing"}, Class: []string{dpvClass},
			Max: &registry.Bounds{Life: 90, Frequency: registry.Frequency{N: 4, Per: 30}}}

		added := registry.Purpose{Purpose: old.Purpose, Class: old.Class}
		expectUses := func(want ...registry.Purpose) {
			t.Helper()
			path := wire.RecordPath(shop.id)
			for server, a := range map[string]answer{
				"node":             b.home.get(path),
				"resolver":         b.askResolver(t, path+"?consistency=linearizable"),
				"resolver's cache": b.askResolver(t, path),
			} {
				var r wire.Record
				decode(t, a.want(t, http.StatusOK).body, &r)
				if !reflect.DeepEqual(r.AccreditedUses, want) {
					t.Errorf("the %s says %s, want the accredited uses %+v", server, a.body, want)
				}
			}
		}

		// A new use is not accredited until the next accreditation. expectUses without arguments expects none.
		shop.update(func(r *registry.Record) {
			r.Roles = append(r.Roles, registry.RoleRecipient)
			r.Uses = []registry.Purpose{old}
		})
		expectUses()

		shop.accredit(registry.OrgActive)
		expectUses(old)

		// A use that is added later needs another accreditation.
		shop.update(func(r *registry.Record) { r.Uses = []registry.Purpose{added, old} })
		expectUses(old)

		shop.accredit(registry.OrgActive)
		expectUses(added, old)

		// After a name change no use is accredited, until the old name is restored.
		shop.update(func(r *registry.Record) { r.Name = "Bank" })
		expectUses()

		shop.update(func(r *registry.Record) { r.Name = "Shop" })
		expectUses(added, old)
		shop.deactivate()
		expectUses()
	})
}

// An endpoint on localhost may use plain HTTP. The fixture's strand is strand-1, at the path s/a.
func TestLocalhostEndpointIsDereferenced(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		alice, _, _ := f.passportWithProvider("http://localhost:8080/")
		a := f.get(wire.PathIdentifiers+string(alice.id)+"?service=strand-1&relativeRef=2026.json", "Accept", "text/uri-list")
		if got := a.Header.Get("Location"); got != "http://localhost:8080/s/a/2026.json" {
			t.Errorf("got %s to %q with %s, want a redirect to the file on localhost", a.Status, got, a.body)
		}
	})
}
