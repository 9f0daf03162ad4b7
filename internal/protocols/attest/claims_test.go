package attest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/dcann/dcann/internal/protocols/attest"
	"github.com/dcann/dcann/registry/grant"
)

func TestClaimsAreNormalised(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	tests := []struct {
		kind        grant.LinkKind
		known, want string
		wrong       bool
	}{
		{kind: grant.LinkMobile, known: `{"phone_number":" +49 (0)171 123-45.67","name":"A"}`, want: "phone_number=+491711234567"},
		{kind: grant.LinkMobile, known: `{"phone_number":"0033 6 12 34 56 78"}`, want: "phone_number=+33612345678"},
		{kind: grant.LinkMobile, known: `{"phone_number":"06 12 34 56 78"}`, want: "", wrong: true},
		{kind: grant.LinkMobile, known: `{"phone_number":null}`, want: ""},
		{kind: grant.LinkPassport, known: `{"birthdate":"2008-03-01"}`, want: "birthdate=2008-03-01; age_over_18=yes"},
		{kind: grant.LinkPassport, known: `{"birthdate":"2008-03-02"}`, want: "birthdate=2008-03-02; age_over_18=no"},
		{kind: grant.LinkPassport, known: `{"birthdate":"0000-03-02","given_name":"A"}`, want: "given_name=A", wrong: true},
		{kind: grant.LinkPassport, known: `{"birthdate":"1990"}`, want: "", wrong: true},
		{kind: grant.LinkPassport, known: `{"age_over_18":"yes"}`, want: "age_over_18=yes"},
		{
			kind:  grant.LinkBank,
			known: `{"given_name":"A","family_name":"B","iban":"gb82 west 1234 5698 7654 32"}`,
			want:  "name=A B; iban=GB82WEST12345698765432",
		},
		{
			kind:  grant.LinkBroadband,
			known: `{"address":{"street_address":"1 Rue\r\nA","locality":"Lyon","region":"","floor":2}}`,
			want:  "address=1 Rue, A, Lyon",
		},
		{kind: grant.LinkBroadband, known: `{"address":"Lyon","name":"\u001b[2J"}`, want: "address=Lyon", wrong: true},
	}

	for _, c := range tests {
		var known map[string]any
		if err := json.Unmarshal([]byte(c.known), &known); err != nil {
			t.Fatal(err)
		}
		claims, err := attest.Claims(c.kind, known, now)
		if got := attest.InWords(grant.Attested{Kind: c.kind, Claims: claims}); got != c.want || (err != nil) != c.wrong {
			t.Errorf("%s: got %q, %v, want %q, and an error: %t", c.known, got, err, c.want, c.wrong)
		}
	}
}

func TestInvalidClaimErrorsNameTheCause(t *testing.T) {
	tests := []struct {
		kind              grant.LinkKind
		name, value, says string
	}{
		{kind: grant.LinkPassport, name: "birthdate", value: "2085-04-03", says: "in the future"},
		{kind: grant.LinkPassport, name: "birthdate", value: "31.12.1990", says: "such as 1990-12-31"},
		{kind: grant.LinkBank, name: "iban", value: "gb83 west 1234 5698 7654 32", says: "check digits do not match"},
		{kind: grant.LinkBank, name: "iban", value: "12345678", says: "expected two letters"},
	}
	for _, c := range tests {
		claims, err := attest.Claims(c.kind, map[string]any{c.name: c.value}, time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC))
		if len(claims) > 0 || err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %v, %v, want no claims and an error with %q", c.value, claims, err, c.says)
		}
	}
}
