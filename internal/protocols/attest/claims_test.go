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
	for _, c := range []struct {
		kind        grant.LinkKind
		known, want string
		wrong       bool
	}{
		{grant.LinkMobile, `{"phone_number":" +49 (0)171 123-45.67","name":"A"}`, "phone_number=+491711234567", false},
		{grant.LinkMobile, `{"phone_number":"0033 6 12 34 56 78"}`, "phone_number=+33612345678", false},
		{grant.LinkMobile, `{"phone_number":"06 12 34 56 78"}`, "", true},
		{grant.LinkMobile, `{"phone_number":null}`, "", false},
		{grant.LinkPassport, `{"birthdate":"2008-03-01"}`, "birthdate=2008-03-01; age_over_18=yes", false},
		{grant.LinkPassport, `{"birthdate":"2008-03-02"}`, "birthdate=2008-03-02; age_over_18=no", false},
		{grant.LinkPassport, `{"birthdate":"0000-03-02","given_name":"A"}`, "given_name=A", true},
		{grant.LinkPassport, `{"birthdate":"1990"}`, "", true},
		{grant.LinkPassport, `{"age_over_18":"yes"}`, "age_over_18=yes", false},
		{grant.LinkBank, `{"given_name":"A","family_name":"B","iban":"gb82 west 1234 5698 7654 32"}`,
			"name=A B; iban=GB82WEST12345698765432", false},
		{grant.LinkBroadband, `{"address":{"street_address":"1 Rue\r\nA","locality":"Lyon","region":"","floor":2}}`,
			"address=1 Rue, A, Lyon", false},
		{grant.LinkBroadband, `{"address":"Lyon","name":"\u001b[2J"}`, "address=Lyon", true},
	} {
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
	for _, c := range []struct {
		kind              grant.LinkKind
		name, value, says string
	}{
		{grant.LinkPassport, "birthdate", "2085-04-03", "in the future"},
		{grant.LinkPassport, "birthdate", "31.12.1990", "such as 1990-12-31"},
		{grant.LinkBank, "iban", "gb83 west 1234 5698 7654 32", "check digits do not match"},
		{grant.LinkBank, "iban", "12345678", "expected two letters"},
	} {
		claims, err := attest.Claims(c.kind, map[string]any{c.name: c.value}, time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC))
		if len(claims) > 0 || err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %v, %v, want no claims and an error with %q", c.value, claims, err, c.says)
		}
	}
}
