package api

import (
	"slices"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func TestSearchCanHideOnlySuspendedOrRevokedOrganisations(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{signer: testkit.Key()})
		named := f.organisation("Firm A", "https://a.example/")
		other := f.organisation("Firm B", "https://b.example/")
		other.accredit(registry.OrgSuspended)
		passport, _ := f.passport()

		order := wire.Withholding{ID: named.id, Reference: "case 12/27"}
		f.writes.config.Withhold = []wire.Withholding{
			order,
			{ID: passport.id, Reference: "a passport"},
			{ID: registry.NewID(country, registry.OpIDOf([32]byte{1})), Reference: "unknown"},
			{ID: registry.NewID("fr", registry.OpIDOf([32]byte{1})), Reference: "foreign"},
		}

		expect := func(when string, first *party, published ...wire.Withholding) {
			t.Helper()
			var page wire.OrganisationPage
			decode(t, f.get(wire.OrganisationQuery{Name: "firm", Limit: 1}.Path()).want(t, 200).body, &page)
			if len(page.Organisations) != 1 || page.Organisations[0].ID != first.id {
				t.Errorf("%s: the search finds %+v, want %s", when, page, first.record.Name)
			}

			var described wire.Registry
			decode(t, f.get(wire.PathRegistry).want(t, 200).body, &described)
			if !slices.Equal(described.Withheld, published) {
				t.Errorf("%s: the registry publishes %v, want %v", when, described.Withheld, published)
			}

			for _, suffix := range []string{"", wire.SuffixOperations, wire.SuffixBundle + "?sealed=true"} {
				f.get(wire.RecordPath(named.id)+suffix).want(t, 200)
			}
		}

		expect("pending", named)
		named.accredit(registry.OrgSuspended)
		expect("suspended", other, order)
		named.accredit(registry.OrgActive)
		expect("active", named)
		named.accredit(registry.OrgRevoked)
		expect("revoked", other, order)
		named.deactivate()
		expect("deactivated", other, order)
	})
}
