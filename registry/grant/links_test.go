package grant_test

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// These tests cover identity links: attestations (SD-JWTs) in which, for example, a bank confirms a holder's IBAN.

var bank = grant.Signer{ID: idOf("bank"), KeyID: "sign-1", Key: seededKey(11)}

const iban = "DE89370400440532013000"

// bankClaims returns the bank's claims about Alice, valid for 90 days.
func bankClaims() grant.Attested {
	return grant.Attested{
		Iss:       bank.ID,
		Sub:       alice.ID,
		Kind:      grant.LinkBank,
		Assurance: grant.AssuranceSubstantial,
		Iat:       now.Unix(),
		Exp:       now.Unix() + 90*86400,
		Claims:    map[string]any{"name": "Zoë <b>", "iban": iban},
	}
}

// bankParty returns the bank's registry data.
func bankParty() grant.Party {
	return grant.Party{
		Record:    &registry.Record{Roles: []registry.Role{registry.RoleAttestor}},
		OrgStatus: registry.OrgActive,
		Keyring:   registry.Keyring{{ID: "sign-1", Key: bank.Key.Public().Multikey()}},
	}
}

// An attestation is a JWS followed by its disclosures. Each part ends in "~". Attestation.Show keeps only the disclosures of the
// named claims. Each case maps a malformed attestation to a substring of the expected error.
func TestParseAttestationRejectsMalformedInput(t *testing.T) {
	a := must(bankClaims().Sign(bank))
	other := must(bankClaims().Sign(bank))
	if again := must(grant.ParseAttestation(a.Text())); !reflect.DeepEqual(again.Attested, bankClaims()) {
		t.Fatalf("after a round trip: got %+v, want %+v", again.Attested, bankClaims())
	}

	// The variable "bare" is the attestation without disclosures, "own" is its IBAN disclosure, and "foreign" is the IBAN
	// disclosure of another attestation.
	bare := a.Show()
	own := strings.TrimPrefix(a.Show("iban"), bare)
	foreign := strings.TrimPrefix(other.Show("iban"), other.Show())
	plain := string(must(jws.DecodeBase64(strings.TrimSuffix(own, "~"))))
	altered := jws.EncodeBase64([]byte(strings.Replace(plain, iban, "GB82WEST12345698765432", 1)))

	// resign makes one replacement in the attestation's payload, and signs the payload again with the given typ header.
	resign := func(typ, old, by string) string {
		payload := strings.Replace(string(must(jws.DecodeBase64(strings.Split(bare, ".")[1]))), old, by, 1)
		return must(jws.Sign(bank.Key, string(bank.ID)+"#sign-1", typ, []byte(payload))).Compact() + "~"
	}

	cases := map[string]string{
		bare + altered + "~":             "altered",
		bare + own + own:                 "twice",
		bare + foreign:                   "another attestation",
		bare + "~":                       "altered",
		bare + own + "a.b.c":             "key binding",
		strings.TrimSuffix(bare, "~"):    "does not end",
		bare + strings.Repeat("~", 4096): "at most 4096",

		resign(grant.TypGrant, "", ""):                                      "header.typ",
		resign(grant.TypAttestation, "1802776000", "1802776001"):            "at most 90 days", // moves exp a second later
		resign(grant.TypAttestation, "urn:dcann:link:bank", "bank"):         "vct",
		resign(grant.TypAttestation, "link:bank", "link:mobile") + own:      "has no claim",
		resign(grant.TypAttestation, "substantial", "total"):                "assurance",
		resign(grant.TypAttestation, "sha-256", "md5"):                      "_sd_alg",
		resign(grant.TypAttestation, `"_sd":[`, `"iban":"x","_sd":[`):       "iban",
		resign(grant.TypAttestation, `"iss":"did:dcann:xz`, `"iss":"did:x`): "iss",
	}

	for text, want := range cases {
		if _, err := grant.ParseAttestation(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// Each claim has a fixed format. Sign accepts the good value, and refuses each bad one.
func TestAttestationValidatesClaimValues(t *testing.T) {
	cases := []struct {
		kind  grant.LinkKind
		claim string
		good  any
		bad   []any
	}{
		{
			kind:  grant.LinkMobile,
			claim: "phone_number",
			good:  "+33612345678",
			bad:   []any{"0612345678", "+33 6 12", "+33612345678\n", 33612345678.0},
		},
		// The first bad IBAN has wrong check digits.
		{kind: grant.LinkBank, claim: "iban", good: iban, bad: []any{"DE88370400440532013000", strings.ToLower(iban)}},
		{kind: grant.LinkPassport, claim: "birthdate", good: "2000-02-29", bad: []any{"2001-02-29", "2000-2-9", "2000"}},
		{kind: grant.LinkPassport, claim: "age_over_18", good: false, bad: []any{"true", nil}},
		{
			kind:  grant.LinkPassport,
			claim: "given_name",
			good:  "李",
			bad:   []any{"", "a\x1b[2J", "\u202eb", strings.Repeat("x", 201), "\xff"},
		},
		{
			kind:  grant.LinkBroadband,
			claim: "address",
			good:  map[string]any{"locality": "Lyon"},
			bad:   []any{"Lyon", map[string]any{}, map[string]any{"town": "Lyon"}, map[string]any{"postal_code": 69001.0}},
		},
	}
	for _, c := range cases {
		a := bankClaims()
		a.Kind = c.kind
		for i, value := range append([]any{c.good}, c.bad...) {
			a.Claims = map[string]any{c.claim: value}
			if _, err := a.Sign(bank); (err == nil) != (i == 0) {
				t.Errorf("claim %s = %q: got error %v, want valid: %t", c.claim, value, err, i == 0)
			}
		}
	}
}

// An attestation is valid for 90 days if an active attestor signed it with a key that was valid at the time. The attestation
// stays valid if the key is retired later, but not if the key is declared stolen. An empty "want" field means that verification
// must succeed.
func TestExpiredOrUntrustedAttestationIsRejected(t *testing.T) {
	a := must(bankClaims().Sign(bank))
	hour := registry.MillisOf(now.Add(time.Hour))
	cases := map[string]struct {
		edit  func(*grant.Party)
		after time.Duration
		want  grant.Reason
	}{
		"at its end":       {after: 90*24*time.Hour - time.Second},
		"after its end":    {after: 90 * 24 * time.Hour, want: grant.LinkExpired},
		"before it begins": {after: -61 * time.Second, want: grant.LinkExpired},
		"suspended":        {edit: func(p *grant.Party) { p.OrgStatus = registry.OrgSuspended }, want: grant.AttestorInactive},
		"no such role":     {edit: func(p *grant.Party) { p.Record = shopParty().Record }, want: grant.AttestorInactive},
		"no proof": {
			edit: func(p *grant.Party) { p.Unproved = grant.Errorf(grant.Unverifiable, "") },
			want: grant.Unverifiable,
		},
		"another key":     {edit: func(p *grant.Party) { p.Keyring[0].Key = shop.Key.Public().Multikey() }, want: grant.FalseLink},
		"retired later":   {edit: func(p *grant.Party) { p.Keyring[0].Until = hour }},
		"retired earlier": {edit: func(p *grant.Party) { p.Keyring[0].Until = hour.Add(-2 * time.Hour) }, want: grant.KeyGone},
		"stolen later": {
			edit: func(p *grant.Party) { p.Keyring[0].Until, p.Keyring[0].Stolen = hour, true },
			want: grant.KeyGone,
		},
	}

	for name, c := range cases {
		p := bankParty()
		if c.edit != nil {
			c.edit(&p)
		}
		if err := a.Verify(p, alice.ID, now.Add(c.after)); grant.ReasonOf(err) != c.want || (err == nil) != (c.want == "") {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}

	if err := a.Verify(bankParty(), idOf("bob"), now); !errors.Is(err, grant.NotYours) {
		t.Errorf("for another passport: got %v, want %v", err, grant.NotYours)
	}
}

// linkOnlyAsk returns terms that request only a bank identity link, and no vault data.
func linkOnlyAsk() grant.Ask {
	a := exampleAsk()
	a.Permission = grant.Permission{Purpose: purpose}
	a.Links = []grant.LinkAsk{{
		Kind:      grant.LinkBank,
		Claims:    []string{"iban"},
		Optional:  []string{"name"},
		Assurance: "substantial",
	}}
	return a
}

// A request for identity links has the same terms after it is signed and parsed. The request must be well-formed, and the company
// must be accredited for the requested claims.
func TestRequestForIdentityLinksIsValidated(t *testing.T) {
	r := must(linkOnlyAsk().Sign(shop, now, time.Minute))
	accredited := shopParty()
	switch {
	case !reflect.DeepEqual(r.Ask, linkOnlyAsk()):
		t.Errorf("signed request: Ask = %v, want %v", r.Ask, linkOnlyAsk())
	case !strings.Contains(r.Words().Enforced[0], "only: IBAN; if you agree, also: name"):
		t.Errorf("signed request: Words().Enforced[0] = %q, want it to contain %q",
			r.Words().Enforced[0], "only: IBAN; if you agree, also: name")
	}

	// The company must be accredited for the data classes of both claims, including the optional one.
	accredited.Uses[0].Max.Frequency = registry.Frequency{N: 1, Per: 30}
	for i, class := range []string{"BankAccount", "Name"} {
		accredited.Uses[0].Class = append(accredited.Uses[0].Class, "https://w3id.org/dpv/pd#"+class)
		var want error
		if i == 0 {
			want = grant.UseNotAccredited
		}
		if err := r.Check(accredited, now); !errors.Is(err, want) {
			t.Errorf("after adding the class %s: got %v, want %v", class, err, want)
		}
	}

	// Each edit makes the request malformed. Its map key is a substring of the expected error.
	cases := map[string]func(*grant.Ask){
		"kind bank is asked for twice": func(a *grant.Ask) { a.Links = append(a.Links, a.Links[0]) },
		"iban is asked for twice":      func(a *grant.Ask) { a.Links[0].Optional = []string{"iban"} },
		"has no claim":                 func(a *grant.Ask) { a.Links[0].Claims = []string{"phone_number"} },
		"vct":                          func(a *grant.Ask) { a.Links[0].Kind = "email" },
		"assurance":                    func(a *grant.Ask) { a.Links[0].Assurance = "total" },
		"'actions', 'class'":           func(a *grant.Ask) { a.Class = []string{purchases} },
		"'actions' is empty":           func(a *grant.Ask) { a.Links = nil },
	}

	for want, edit := range cases {
		a := linkOnlyAsk()
		edit(&a)
		if _, err := a.Sign(shop, now, time.Minute); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// The request asks for one bank link with the assurance level "substantial". The IBAN is required, and the name is optional.
// Attestation.Text discloses all claims, whereas Attestation.Show discloses only the named ones. "<nil>" means no error.
func TestGrantMustCarryExactlyTheRequestedIdentityLinks(t *testing.T) {
	signed := func(edit func(*grant.Attested)) string {
		a := bankClaims()
		edit(&a)
		return must(a.Sign(bank)).Text()
	}

	a := must(bankClaims().Sign(bank))
	r := must(linkOnlyAsk().Sign(shop, now, time.Minute))
	mobile := signed(func(a *grant.Attested) {
		a.Kind = grant.LinkMobile
		a.Claims = map[string]any{"phone_number": "+33612345678"}
	})

	cases := []struct {
		want  string
		links []string
	}{
		{"<nil>", []string{a.Show("iban")}},
		{"<nil>", []string{a.Text()}},
		{"lacks the claim iban", []string{a.Show("name")}},
		{"no identity link of the kind bank", []string{mobile}},
		{"link that was not asked for", []string{a.Text(), mobile}},
		{"at most one", []string{a.Text(), a.Text()}},
		{"at least substantial", []string{signed(func(a *grant.Attested) { a.Assurance = grant.AssuranceLow })}},
		{"expected an attestation of", []string{signed(func(a *grant.Attested) { a.Sub = idOf("bob") })}},
		{"paths has 0", nil}, // a grant with neither links nor paths
	}

	for _, c := range cases {
		content := r.Approve(vault.ID, nil, shopEpoch, 0, now)
		content.Links = c.links
		g, err := content.Sign(alice)
		if err == nil {
			err = r.AnsweredBy(&g.Content, shop.ID)
		}
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}

	if err := (&grant.Content{Links: []string{a.Text()}}).Answers([]grant.LinkAsk{{Kind: grant.LinkBank}}); err == nil {
		t.Error("Answers accepted a claim that was not requested, want an error")
	}
}

func FuzzAttestation(f *testing.F) {
	seed := must(bankClaims().Sign(bank))
	tail := strings.TrimPrefix(seed.Text(), seed.Show())
	fuzzParts(f, seed.Show(), func(t *testing.T, text string) {
		a, err := grant.ParseAttestation(text + tail)
		if err != nil {
			return
		}
		if err := a.Verify(bankParty(), alice.ID, now); (err == nil) != (text == seed.Show()) || a.Text() != text+tail {
			t.Errorf("%s: Verify = %v, want an unchanged text and success only for the seed", a.Text(), err)
		}
	})
}
