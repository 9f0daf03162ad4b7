package state

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dcann/dcann/registry"
)

// found returns the names of all organisations that match q, from all pages.
func (w *world) found(q OrganisationQuery) (names []string) {
	w.t.Helper()
	for {
		views, next, err := w.s.Organisations(q)
		must(w.t, err)
		if len(views) > q.Limit && q.Limit > 0 {
			w.t.Fatalf("got %d results on a page, want at most %d", len(views), q.Limit)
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

func TestOrganisationSearch(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	orgs := map[string]*org{}
	for _, name := range []string{"Älypankki", "Vault", "vault two", "VAULT THREE", "Other"} {
		orgs[name] = w.provider(name)
	}
	pending := w.organisation("Pending")
	gone := w.provider("Gone")
	w.mustDeactivate(&gone.person)
	w.create()
	sorted := func(names []string) []string { slices.Sort(names); return names }
	for _, c := range []struct {
		what string
		q    OrganisationQuery
		want []string
	}{
		{"all", OrganisationQuery{}, []string{"Other", "Pending", "VAULT THREE", "Vault", "vault two", "Älypankki"}},
		{"pages", OrganisationQuery{Limit: 1}, []string{"Other", "Pending", "VAULT THREE", "Vault", "vault two", "Älypankki"}},
		{"also deactivated", OrganisationQuery{IncludeDeactivated: true, Name: "g"}, []string{"Gone"}},
		{"name", OrganisationQuery{Name: "vaULT", Limit: 2}, []string{"VAULT THREE", "Vault", "vault two"}},
		{"name with accents", OrganisationQuery{Name: "ÄLY"}, []string{"Älypankki"}},
		{"status", OrganisationQuery{Status: registry.OrgPending}, []string{"Pending"}},
		{"role", OrganisationQuery{Role: registry.RoleRecipient}, nil},
		{"domain", OrganisationQuery{Domain: "vault.example", Name: "o"}, []string{"Other"}},
		{"another domain", OrganisationQuery{Domain: "vault.exampl"}, nil},
		{"LEI", OrganisationQuery{LEI: "5493001KJTIIGC8Y1R12"}, nil},
	} {
		if got := sorted(w.found(c.q)); !slices.Equal(got, sorted(c.want)) {
			t.Errorf("%s: %q, want %q", c.what, got, c.want)
		}
	}

	// The index follows changes of name and status.
	w.now += 1000
	pending.name = "Renamed"
	w.mustUpdate(&pending.person, firstKey, pending.orgRecord())
	if got := w.found(OrganisationQuery{Name: "pending"}); len(got) != 0 {
		t.Errorf("search by the old name: got %q, want nothing", got)
	}
	if got := w.found(OrganisationQuery{Name: "ren"}); len(got) != 1 {
		t.Errorf("search by the new name: got %q, want one", got)
	}
	w.ok(w.status(pending.id, pending.head, registry.OrgActive, 1))
	for status, want := range map[registry.OrgStatus]int{registry.OrgPending: 0, registry.OrgActive: 6} {
		if got := w.found(OrganisationQuery{Status: status}); len(got) != want {
			t.Errorf("%s after the last is accredited: %q, want %d", status, got, want)
		}
	}
	if n := w.rows(spaceIndex); n != 7*3 {
		t.Errorf("the index has %d rows, want 3 (list, name and domain) for each of 7 organisations", n)
	}
	if _, _, err := w.s.Organisations(OrganisationQuery{After: "AAAA"}); !errors.Is(err, registry.Invalid) {
		t.Errorf("malformed cursor: got %v, want invalid", err)
	}
	w.verify()
}

// If a filter matches nothing, a query looks at a bounded number of organisations and says where to go on.
func TestOrganisationSearchIsBounded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for range LookedAt + 1 {
		w.organisation("Pending")
	}
	q := OrganisationQuery{Role: registry.RoleAttestor}
	views, next, err := w.s.Organisations(q)
	must(t, err)
	if len(views) != 0 || next == "" {
		t.Fatalf("first page: got %d organisations and cursor %q, want none and a cursor", len(views), next)
	}
	q.After = next
	if _, next, err = w.s.Organisations(q); err != nil || next != "" {
		t.Errorf("second page: got cursor %q, %v, want the end", next, err)
	}
}

// A new policy makes every view out of date: it may change for how long operations can be undone.
func TestNewPolicyInvalidatesViews(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.create()
	v := w.record(p.id)
	next := *w.s.Policy()
	next.Version = 2
	w.ok(w.policy(next, w.acc))
	if w.s.Current(v.Stamp) {
		t.Error("a view from before the policy is current")
	}
	if w.s.Current(Stamp{}) {
		t.Error("Current(zero stamp) = true, want false")
	}
}

// A passport is cached even if its strands are at more providers than a stamp holds inline.
func TestStampOfManyProviders(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var orgs []*org
	var ds []registry.Disclosure
	for i := range 12 {
		orgs = append(orgs, w.provider("Vault"))
		ds = append(ds, w.strand("s"+string(rune('a'+i)), orgs[i].id))
	}
	p := newPerson(t)
	w.do(p, w.op(p, registry.Create, firstKey, noUndo, p.record(registry.PadStrands(digests(ds))...), ds...))
	for _, o := range orgs {
		v := w.record(p.id)
		if !w.s.Current(v.Stamp) {
			t.Fatal("a fresh view is out of date")
		}
		w.now += 1000
		w.ok(w.status(o.id, o.head, registry.OrgSuspended, 1))
		if w.s.Current(v.Stamp) {
			t.Errorf("%s was suspended, and the view is current", o.id)
		}
	}
}

// A search by role looks at all organisations.
func BenchmarkOrganisations(b *testing.B) {
	s, err := Open(filepath.Join(b.TempDir(), "state"), Options{})
	must(b, err)
	defer s.Close()
	w := bareWorld(b, s)
	for i := range 500 {
		w.organisation(fmt.Sprint("Vault ", i))
	}
	defer processor(b)()
	for b.Loop() {
		q := OrganisationQuery{Role: registry.RoleAttestor}
		for {
			_, next, err := s.Organisations(q)
			must(b, err)
			q.After = next
			if next == "" {
				break
			}
		}
	}
}
