package federation_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// The base zone has three countries and one auditor. Its quorum of two witnesses and one auditor requires every cosigner.
func TestProposalWarnsOfRiskyQuorumAndKeyChanges(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.dir = federation.Dir(t.TempDir())
	fx.must(fx.publish(productionProposal(fx, "de", "ee", "fr"), "anna", "ben"))
	base := fx.published()

	type proposal = *board.Proposal
	ofThreeAuditors := func(quorum int) func(proposal) {
		return func(p proposal) {
			for _, name := range []string{"second.example", "third.example"} {
				p.Countries.Auditors = append(p.Countries.Auditors, newCosigner(name, testkit.Key()))
			}
			p.Countries.Quorum.Auditors = quorum
		}
	}

	// restored returns a change that sets country fr's accreditation keys, and gives fr a new log, as after a restore.
	restored := func(successor jws.Multikey, keys ...jws.Multikey) func(proposal) {
		return func(p proposal) {
			fr := *p.Countries.Find("fr")
			fr.Logs = []federation.Log{{Key: rogue.Must(proof.VerifierKey("fr.example/fr/7", testkit.Key().Public())), Successor: successor}}
			fr.Accreditation = keys
			p.SetCountry(fr, fx.period(""))
		}
	}
	listed := base.Find("fr").Accreditation[0]
	other := testkit.Key().Public().Multikey()

	cases := map[string]struct {
		change func(proposal)
		want   []string // a part of each expected warning
	}{
		"a renewal":        {func(proposal) {}, nil},
		"a fourth country": {func(p proposal) { p.SetCountry(newCountry("it"), fx.period("")) }, nil},
		"a fourth country that is needed at once": {
			func(p proposal) {
				p.SetCountry(newCountry("it"), fx.period(""))
				p.Countries.Quorum.Witnesses = 3
			},
			[]string{"de cannot meet the quorum until a new witness cosigns: it needs 3, and 2", "ee cannot",
				"Start the new witness before you publish: uncached lookups in fr then fail",
				"needs all 3 witnesses of a country, so nothing new is proved while one is down: propose --need-witnesses 2"}},
		"a suspension": {func(p proposal) { fx.must(p.SetCountryStatus("ee", fx.period(federation.Suspended))) },
			[]string{"de cannot meet the quorum of 2 countries, since it has only 1", "fr cannot"}},
		"a country that is left alone": {func(p proposal) {
			fx.must(p.SetCountryStatus("ee", fx.period(federation.Left)))
			fx.must(p.SetCountryStatus("de", fx.period(federation.Left)))
		}, []string{"fr cannot meet the quorum of 2 countries, since no country witnesses it"}},
		"a further accreditation key": {func(p proposal) {
			fr := p.Countries.Find("fr")
			fr.Accreditation = append(slices.Clone(fr.Accreditation), testkit.Key().Public().Multikey())
		}, nil},
		"a replaced accreditation key": {func(p proposal) {
			p.Countries.Find("fr").Accreditation = []jws.Multikey{testkit.Key().Public().Multikey()}
		}, []string{"fr loses the accreditation key " + string(base.Find("fr").Accreditation[0])}},
		"a restore":                     {restored("", listed), nil},
		"a restore that keeps the keys": {restored(""), nil},
		"a restore with a further key":  {restored("", listed, other), []string{"fr gains the accreditation key " + string(other)}},
		"a takeover":                    {restored(other, other), nil},
		"a successor that is listed":    {restored(listed, other), []string{"fr loses the accreditation key", "fr gains"}},
		"a witness's new key": {func(p proposal) { p.Countries.Find("fr").Cosigner = newCosigner("fr.example/witness", testkit.Key()) },
			[]string{"de cannot meet the quorum until a new witness", "ee cannot"}},
		"one auditor of three":  {ofThreeAuditors(1), []string{"propose --need-auditors 2"}},
		"two auditors of three": {ofThreeAuditors(2), []string{"until a new auditor"}},
		"all of three auditors": {ofThreeAuditors(3), []string{"needs all 3 auditors", "until a new auditor"}},
		"another auditor in place of the first": {func(p proposal) {
			p.Countries.Auditors[0] = newCosigner("other.example", testkit.Key())
		},
			[]string{"no country can meet the quorum until a new auditor"}},
	}

	for name, c := range cases {
		p := board.NewProposal(base, fx.now)
		c.change(p)
		fx.must(p.Validate(base, fx.now))
		got := p.Warnings(base)
		if !slices.EqualFunc(got, c.want, strings.Contains) {
			t.Errorf("%s: got warnings %q, want %q", name, got, c.want)
		}
	}
}
