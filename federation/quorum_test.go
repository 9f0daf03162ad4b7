package federation_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/testkit"
)

// The base zone has three countries and needs two witnesses and one auditor, so it has none to spare.
func TestMembersAreWarnedOfAQuorumThatCannotBeMet(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.dir = federation.Dir(t.TempDir())
	w.must(w.publish(public(w, "de", "ee", "fr"), "anna", "ben"))
	base := w.published()
	type P = *board.Proposal
	for name, c := range map[string]struct {
		change func(P)
		want   []string // a part of each expected warning
	}{
		"a renewal":        {func(P) {}, nil},
		"a fourth country": {func(p P) { p.SetCountry(country("it"), w.period("")) }, nil},
		"a fourth country that is needed at once": {
			func(p P) { p.SetCountry(country("it"), w.period("")); p.Countries.Quorum.Witnesses = 3 },
			[]string{"de cannot meet the quorum until a new witness cosigns: it needs 3, and 2", "ee cannot", "fr cannot"}},
		"a suspension": {func(p P) { w.must(p.SetStatus("ee", w.period(federation.Suspended))) },
			[]string{"de cannot meet the quorum of 2 countries, since it has only 1", "fr cannot"}},
		"a country that is left alone": {func(p P) {
			w.must(p.SetStatus("ee", w.period(federation.Left)))
			w.must(p.SetStatus("de", w.period(federation.Left)))
		}, []string{"fr cannot meet the quorum of 2 countries, since no country witnesses it"}},
		"a witness's new key": {func(p P) { p.Countries.Find("fr").Cosigner = cosigner("fr.example/witness", testkit.Key()) },
			[]string{"de cannot meet the quorum until a new witness", "ee cannot"}},
		"another auditor in place of the first": {func(p P) { p.Countries.Auditors[0] = cosigner("other.example", testkit.Key()) },
			[]string{"no country can meet the quorum until a new auditor"}},
	} {
		p := board.Propose(base, w.now)
		c.change(p)
		w.must(p.Check(base, w.now))
		got := slices.DeleteFunc(p.Changes(base), func(line string) bool { return !strings.HasPrefix(line, "WARNING: ") })
		if !slices.EqualFunc(got, c.want, strings.Contains) {
			t.Errorf("%s: got warnings %q, want %q", name, got, c.want)
		}
	}
}
