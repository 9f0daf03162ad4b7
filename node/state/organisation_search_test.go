package state

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
)

// search returns the names of all organisations that match q, from all pages.
func (fx *fixture) search(q OrganisationQuery) (names []string) {
	fx.t.Helper()
	for {
		views, next, err := fx.store.SearchOrganisations(q)
		must(fx.t, err)
		if len(views) > q.Limit && q.Limit > 0 {
			fx.t.Fatalf("got %d results on a page, want at most %d", len(views), q.Limit)
		}

		for _, v := range views {
			names = append(names, v.Organisation.Record.Name)
		}

		if next == "" {
			return names
		}
		q.After = next
	}
}

// A search matches names by case-insensitive prefix, and domains exactly. It omits deactivated organisations. All the fixture's
// organisations are providers with the domain vault.example and no LEI. createProvider also accredits them.
func TestOrganisationIsFoundByNameOrDomain(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	orgs := map[string]*org{}
	for _, name := range []string{"Älypankki", "Vault", "vault two", "VAULT THREE", "Other"} {
		orgs[name] = fx.createProvider(name)
	}

	pending := fx.createOrganisation("Pending")
	gone := fx.createProvider("Gone")
	fx.mustDeactivate(&gone.person)
	fx.createPassport()

	sorted := func(names []string) []string {
		slices.Sort(names)
		return names
	}

	cases := []struct {
		what string
		q    OrganisationQuery
		want []string
	}{
		{"all", OrganisationQuery{}, []string{"Other", "Pending", "VAULT THREE", "Vault", "vault two", "Älypankki"}},
		{"pages", OrganisationQuery{Limit: 1}, []string{"Other", "Pending", "VAULT THREE", "Vault", "vault two", "Älypankki"}},
		{"deactivated", OrganisationQuery{Name: "g"}, nil},
		{"name", OrganisationQuery{Name: "vaULT", Limit: 2}, []string{"VAULT THREE", "Vault", "vault two"}},
		{"name with accents", OrganisationQuery{Name: "ÄLY"}, []string{"Älypankki"}},
		{"status", OrganisationQuery{Status: registry.OrgPending}, []string{"Pending"}},
		{"role", OrganisationQuery{Role: registry.RoleRecipient}, nil},
		{"domain", OrganisationQuery{Domain: "vault.example", Name: "o"}, []string{"Other"}},
		{"another domain", OrganisationQuery{Domain: "vault.exampl"}, nil},
		{"LEI", OrganisationQuery{LEI: "5493001KJTIIGC8Y1R12"}, nil},
	}

	for _, c := range cases {
		if got := sorted(fx.search(c.q)); !slices.Equal(got, sorted(c.want)) {
			t.Errorf("%s: %q, want %q", c.what, got, c.want)
		}
	}

	// The index follows changes of name and status.
	fx.now += 1000
	pending.name = "Renamed"
	fx.mustUpdate(&pending.person, firstKey, pending.orgRecord())
	if got := fx.search(OrganisationQuery{Name: "pending"}); len(got) != 0 {
		t.Errorf("search by the old name: got %q, want nothing", got)
	}
	if got := fx.search(OrganisationQuery{Name: "ren"}); len(got) != 1 {
		t.Errorf("search by the new name: got %q, want one", got)
	}

	// Now the five providers and the renamed organisation are active.
	fx.mustSucceed(fx.submitStatus(pending.id, pending.head, registry.OrgActive, 1))
	for status, want := range map[registry.OrgStatus]int{registry.OrgPending: 0, registry.OrgActive: 6} {
		if got := fx.search(OrganisationQuery{Status: status}); len(got) != want {
			t.Errorf("%s after the last is accredited: %q, want %d", status, got, want)
		}
	}

	if n := fx.countRows(spaceIndex); n != 7*3 {
		t.Errorf("the index has %d rows, want 3 (list, name and domain) for each of 7 organisations", n)
	}
	if _, _, err := fx.store.SearchOrganisations(OrganisationQuery{After: "AAAA"}); !errors.Is(err, registry.Invalid) {
		t.Errorf("malformed cursor: got %v, want invalid", err)
	}
	fx.checkIntegrity()
}

// If a filter matches nothing, a query scans a bounded number of organisations and returns a cursor to continue from.
func TestSearchScansBoundedNumberOfOrganisations(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	for range MaxOrganisationsScanned + 1 {
		fx.createOrganisation("Pending")
	}

	q := OrganisationQuery{Role: registry.RoleAttestor}
	views, next, err := fx.store.SearchOrganisations(q)
	must(t, err)
	if len(views) != 0 || next == "" {
		t.Fatalf("first page: got %d organisations and cursor %q, want none and a cursor", len(views), next)
	}

	q.After = next
	if _, next, err = fx.store.SearchOrganisations(q); err != nil || next != "" {
		t.Errorf("second page: got cursor %q, %v, want the end", next, err)
	}
}

// A new policy invalidates every cached view, because it may change the recovery window.
func TestNewPolicyInvalidatesCachedViews(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := fx.createPassport()
	v := fx.record(p.id)
	next := *fx.store.Policy()
	next.Version = 2
	fx.mustSucceed(fx.submitPolicy(next, fx.accreditationKey))
	if fx.store.IsStampCurrent(v.Stamp) {
		t.Error("a view from before the policy is current")
	}
	if fx.store.IsStampCurrent(view.ChangeStamp{}) {
		t.Error("Current(zero stamp) = true, want false")
	}
}

// A view's stamp tracks the records that the view depends on. This view depends on 12 providers, more than a stamp can hold
// inline. A change to any of them must still invalidate the view.
func TestViewIsInvalidatedWhenAnyProviderChanges(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	var orgs []*org
	var ds []registry.Disclosure
	for i := range 12 {
		orgs = append(orgs, fx.createProvider("Vault"))
		ds = append(ds, fx.newStrand("s"+string(rune('a'+i)), orgs[i].id))
	}

	p := newPerson(t)
	fx.mustApply(p, fx.signOp(p, registry.Create, firstKey, noUndo, p.record(registry.PadStrands(digests(ds))...), ds...))
	for _, o := range orgs {
		v := fx.record(p.id)
		if !fx.store.IsStampCurrent(v.Stamp) {
			t.Fatal("a fresh view is out of date")
		}

		fx.now += 1000
		fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgSuspended, 1))
		if fx.store.IsStampCurrent(v.Stamp) {
			t.Errorf("%s was suspended, and the view is current", o.id)
		}
	}
}

// BenchmarkOrganisations measures a search by role, which scans all organisations.
func BenchmarkOrganisations(b *testing.B) {
	s, err := Open(filepath.Join(b.TempDir(), "state"), Options{})
	must(b, err)
	defer s.Close()
	fx := fixtureOn(b, s)

	for i := range 500 {
		fx.createOrganisation(fmt.Sprint("Vault ", i))
	}
	defer reportCPUTime(b)()

	for b.Loop() {
		q := OrganisationQuery{Role: registry.RoleAttestor}
		for {
			_, next, err := s.SearchOrganisations(q)
			must(b, err)
			q.After = next
			if next == "" {
				break
			}
		}
	}
}
