package attest_test

import (
	"encoding/json/v2"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/registry/grant"
)

func TestClaimsAreNormalised(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	tests := []struct {
		kind        grant.LinkKind
		input, want string
		wantErr     bool
	}{
		{kind: grant.LinkMobile, input: `{"phone_number":" +49 (0)171 123-45.67","name":"A"}`, want: "phone_number=+491711234567"},
		{kind: grant.LinkMobile, input: `{"phone_number":"0033 6 12 34 56 78"}`, want: "phone_number=+33612345678"},
		// The country code is missing.
		{kind: grant.LinkMobile, input: `{"phone_number":"06 12 34 56 78"}`, want: "", wantErr: true},
		{kind: grant.LinkMobile, input: `{"phone_number":null}`, want: ""},
		// The 18th birthday is today in the first row, and tomorrow in the second.
		{kind: grant.LinkPassport, input: `{"birthdate":"2008-03-01"}`, want: "birthdate=2008-03-01; age_over_18=yes"},
		{kind: grant.LinkPassport, input: `{"birthdate":"2008-03-02"}`, want: "birthdate=2008-03-02; age_over_18=no"},
		{kind: grant.LinkPassport, input: `{"birthdate":"0000-03-02","given_name":"A"}`, want: "given_name=A", wantErr: true},
		{kind: grant.LinkPassport, input: `{"birthdate":"1990"}`, want: "", wantErr: true},
		{kind: grant.LinkPassport, input: `{"age_over_18":"yes"}`, want: "age_over_18=yes"},
		{
			kind:  grant.LinkBank,
			input: `{"given_name":"A","family_name":"B","iban":"gb82 west 1234 5698 7654 32"}`,
			want:  "name=A B; iban=GB82WEST12345698765432",
		},
		{
			kind:  grant.LinkBroadband,
			input: `{"address":{"street_address":"1 Rue\r\nA","locality":"Lyon","region":"","floor":2}}`,
			want:  "address=1 Rue, A, Lyon",
		},
		// The name is a terminal escape sequence.
		{kind: grant.LinkBroadband, input: `{"address":"Lyon","name":"\u001b[2J"}`, want: "address=Lyon", wantErr: true},
	}

	for _, c := range tests {
		var input map[string]any
		if err := json.Unmarshal([]byte(c.input), &input); err != nil {
			t.Fatal(err)
		}
		claims, err := attest.NormaliseClaims(c.kind, input, now)
		if got := attest.FormatClaims(grant.Attested{Kind: c.kind, Claims: claims}); got != c.want || (err != nil) != c.wantErr {
			t.Errorf("%s: got %q, %v, want %q, and an error: %t", c.input, got, err, c.want, c.wantErr)
		}
	}
}

func TestInvalidClaimErrorIncludesCause(t *testing.T) {
	tests := []struct {
		kind                  grant.LinkKind
		name, value, wantText string
	}{
		{kind: grant.LinkPassport, name: "birthdate", value: "2085-04-03", wantText: "in the future"},
		{kind: grant.LinkPassport, name: "birthdate", value: "31.12.1990", wantText: "such as 1990-12-31"},
		{kind: grant.LinkBank, name: "iban", value: "gb83 west 1234 5698 7654 32", wantText: "check digits do not match"},
		{kind: grant.LinkBank, name: "iban", value: "12345678", wantText: "expected two letters"},
	}
	for _, c := range tests {
		claims, err := attest.NormaliseClaims(c.kind, map[string]any{c.name: c.value}, time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC))
		if len(claims) > 0 || err == nil || !strings.Contains(err.Error(), c.wantText) {
			t.Errorf("%s: got %v, %v, want no claims and an error with %q", c.value, claims, err, c.wantText)
		}
	}
}
