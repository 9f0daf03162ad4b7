package federation_test

import (
	"bytes"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

// productionProposal returns the initial proposal for a production zone with the given countries and one auditor.
func productionProposal(fx *fixture, codes ...registry.Country) *board.Proposal {
	p := fx.foundingProposal()
	p.Countries.Auditors = []federation.Cosigner{newCosigner("auditor.example", testkit.Key())}
	p.Countries.Quorum = federation.Quorum{Witnesses: 2, Auditors: 1}
	for _, code := range codes {
		p.SetCountry(newCountry(code), fx.period(""))
	}
	return p
}

func TestInvalidProposalIsRejected(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	type proposal = *board.Proposal
	type country = *federation.Country
	shared := testkit.Key()

	// Each case breaks a valid proposal in one way. The map key is a substring of the expected error.
	cases := map[string]func(p proposal, de, fr country){
		"the accreditation of country de already": func(_ proposal, de, fr country) { fr.Accreditation = de.Accreditation },
		"the cosigner of country de already": func(_ proposal, de, fr country) {
			de.Cosigner = newCosigner("a", shared)
			fr.Cosigner = newCosigner("b", shared)
		},
		"the cosigner of auditor 1 already": func(p proposal, de, _ country) {
			p.Countries.Auditors[0] = newCosigner("a", shared)
			de.Cosigner = newCosigner("b", shared)
		},
		"the log of country de already": func(_ proposal, de, fr country) {
			de.Logs[0].Key = rogue.Must(proof.VerifierKey("a/de", shared.Public()))
			fr.Accreditation[0] = shared.Public().Multikey()
		},
		"host de.example belongs to":       func(_ proposal, _, fr country) { fr.Cosigner = newCosigner("de.example/other", shared) },
		`log "fr.example/fr": decision ""`: func(_ proposal, _, fr country) { fr.Logs[0].Decision = "" },
		"origin is HOST/fr":                func(_ proposal, de, fr country) { fr.Logs = de.Logs },
		`address "http://fr.example"`:      func(_ proposal, _, fr country) { fr.Endpoints[0] = "http://fr.example" },
		`address "https://a/ b"`:           func(_ proposal, _, fr country) { fr.Cosigner.URL = "https://a/ b" },
		"expected NAME+HASH+KEY":           func(_ proposal, _, fr country) { fr.Cosigner.Key += "\n" },
		"0 endpoints":                      func(_ proposal, _, fr country) { fr.Endpoints = nil },
		"expected a line":                  func(_ proposal, _, fr country) { fr.Operator = "\x1b[2K" },
		`status "gone"`:                    func(_ proposal, _, fr country) { fr.Status.Status = "gone" },
		"each country once":                func(_ proposal, de, fr country) { fr.Code = de.Code },
		`'witnessedBy' lists "fr"`:         func(_ proposal, _, fr country) { fr.WitnessedBy = []registry.Country{"fr"} },
		"at least the quorum":              func(_ proposal, _, fr country) { fr.WitnessedBy = []registry.Country{"de", "de"} },
		"must not be in the future":        func(_ proposal, _, fr country) { fr.Status.Since = fx.now.AddDate(9, 0, 0) },
		"user-assigned":                    func(p proposal, _, _ country) { p.SetCountry(newCountry("aa"), fx.period("")) },
		"1 of the country's 3 witnesses":   func(p proposal, _, _ country) { p.Countries.Quorum.Witnesses = 1 },
		"at least one of each":             func(p proposal, _, _ country) { p.Countries.Quorum.Auditors = 0 },
		"1 of 3 members":                   func(p proposal, _, _ country) { p.Board.Threshold = 1 },
		"3 of 3 members":                   func(p proposal, _, _ country) { p.Board.Threshold = 3 },
		"the online key have the same key": func(p proposal, _, _ country) { p.Board.Online = p.Board.Members["ben"] },
	}

	for want, change := range cases {
		p := productionProposal(fx, "fr", "de", "ee", "it")
		fx.must(p.Validate(nil, fx.now))
		change(p, p.Countries.Find("de"), p.Countries.Find("fr"))
		fx.wantError(p.Validate(nil, fx.now), registry.Invalid, want)
	}

	// A country cannot be deleted from a published zone.
	p := fx.propose()
	p.Countries.Countries = nil
	fx.wantError(p.Validate(fx.published(), fx.now), registry.Invalid, "xz is missing")
}

// The quorum for country fr is two witnesses and the auditor. Neither fr itself nor the suspended country pl counts as a witness.
func TestQuorumExcludesOwnAndSuspendedWitnesses(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := productionProposal(fx, "fr", "de", "ee", "it", "pl")
	fx.must(p.SetCountryStatus("pl", fx.period(federation.Suspended)))
	fx.must(p.Validate(nil, fx.now))
	trust := rogue.Must(proof.ParseTrust(p.Countries.TrustFile(p.Countries.Find("fr"))))

	// Each case lists the cosigners that have signed, and whether they make a quorum.
	cases := map[string]bool{
		"de it auditor:auditor.example": true,
		"de ee it":                      false,
		"de fr auditor:auditor.example": false,
		"de pl auditor:auditor.example": false,
	}

	for names, want := range cases {
		signed := map[string]bool{}
		for name := range strings.FieldsSeq(names) {
			signed[name] = true
		}
		if trust.IsQuorum(signed) != want {
			t.Errorf("IsQuorum(%s) = %t, want %t", names, !want, want)
		}
	}
}

// The test changes the last character of each value in a signed proposal. If the result is still a valid proposal, two things
// must hold: the summary for the board shows the change, and the old signatures do not count.
func TestTamperingWithSignedProposalIsDetected(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := productionProposal(fx, "fr", "de")
	fx.must(p.Sign(nil, fx.keys["anna"], fx.now))
	fx.must(p.Sign(nil, fx.keys["ben"], fx.now))

	text := rogue.Must(p.JSON())
	valid := 0
	body := text[:bytes.Index(text, []byte(`"signatures"`))]
	valueEnds := regexp.MustCompile(`\w"?,?\n`).FindAllIndex(body, -1)

	for _, end := range valueEnds {
		changed := bytes.Clone(text)
		changed[end[0]]++
		if q, err := board.ParseProposal(changed); err == nil && q.Validate(nil, fx.now) == nil {
			stillSigned := q.MissingSignatures(nil) == nil
			q.Signatures = nil
			valid++
			excerpt := changed[end[0]-30 : end[1]]
			if stillSigned {
				t.Errorf("the signatures still count after the edit …%s", excerpt)
			}
			if slices.Equal(q.DescribeChanges(nil), p.DescribeChanges(nil)) {
				t.Errorf("Changes does not show the edit …%s", excerpt)
			}
		}
	}

	if valid < 15 {
		t.Errorf("%d edits gave a valid proposal, want at least 15", valid)
	}
	if err := p.MissingSignatures(nil); err != nil {
		t.Errorf("the unedited proposal lacks signatures: %v", err)
	}
}

// A production zone lists an endpoint whose host name resolves to loopback. The resolver must not connect to it.
func TestResolverRefusesPrivateEndpointInProductionZone(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := productionProposal(fx, "fr")
	p.Countries.Find("fr").Endpoints = []string{strings.Replace(fx.node.URL, "http://127.0.0.1", "https://localhost", 1)}
	fx.dir = federation.Dir(t.TempDir())
	fx.must(fx.publish(p, "anna", "ben"))
	fx.root = fx.read("1.root.json")

	f := fx.newFollower(t.TempDir())
	fx.must(f.Refresh(t.Context()))
	_, _, err := resolver.New(f, resolver.Options{Timeout: time.Minute}).Inspect(t.Context(), "fr")
	fx.wantError(err, resolver.Unreachable, "prohibited IP")

	if _, err := (&http.Client{Transport: f.Transport()}).Get(fx.node.URL); err == nil ||
		!strings.Contains(err.Error(), "must begin with https") {
		t.Errorf("GET over plain http: got %v, want an error that asks for https", err)
	}
}

// BenchmarkVerify verifies a zone of up to 250 countries from its files, without any cached state.
func BenchmarkVerify(b *testing.B) {
	fx := newFixture(b)
	var codes []registry.Country
	for i := 0; i < 26*26 && len(codes) < 250; i++ {
		if c, err := registry.ParseCountry(string([]byte{'a' + byte(i/26), 'a' + byte(i%26)})); err == nil && !c.UserAssigned() {
			codes = append(codes, c)
		}
	}

	p := productionProposal(fx, codes...)
	for i := range codes {
		// Each country's witnesses are the next three countries in the list.
		p.Countries.Countries[i].WitnessedBy = slices.Concat(codes, codes)[i+1:][:3]
	}

	fx.dir = federation.Dir(b.TempDir())
	fx.must(fx.publish(p, "anna", "ben"))
	for b.Loop() {
		rogue.Must(federation.Verify(b.Context(), fx.read("1.root.json"), fx.dir, fx.now))
	}
	b.ReportMetric(float64(len(codes)), "countries")
}
