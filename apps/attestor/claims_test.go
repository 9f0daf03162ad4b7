package attestor_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/attestor"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// With RequireVerified, a phone number is attested only if the provider marks that same number as verified. The fixture's
// provider calls the claim msisdn, and the attestor calls it phone_number. In the cases below, "our name" means phone_number.
func TestOnlyVerifiedPhoneNumberIsAttested(t *testing.T) {
	type claims = map[string]any
	const (
		number             = "+33612345678" // the default number in the provider's ID token
		otherNumber        = "+33639980123"
		errNothingVerified = "nothing to confirm"
		errProvider        = "could not verify"
	)

	var log strings.Builder // needs no lock: the attestor logs before it responds
	s := newFixture(t, func(c *attestor.Config) {
		c.Provider.RequireVerified = true
		c.Log = slog.New(slog.NewTextHandler(&log, nil))
	})

	verified := claims{"msisdn_verified": true}
	tests := []struct {
		name   string
		token  claims // overrides claims of the ID token
		info   claims // returned by the userinfo endpoint
		status int    // the userinfo endpoint's HTTP status; 0 means 200
		want   string // expected substring of the attested claims or the error
		logged string // expected substring of the server log
	}{
		{name: "verified", token: verified, want: number},
		{name: "verified, as a string under our name", token: claims{"phone_number_verified": "true"}, want: number},
		{name: "verified by userinfo", info: verified, want: number},
		{name: "no flag", want: errNothingVerified, logged: "claims=[phone_number]"},
		{name: "a null flag", token: claims{"msisdn_verified": nil}, want: errNothingVerified, logged: "NAME_verified"},
		{name: "another claim's flag", token: claims{"phone_number": otherNumber, "phone_number_verified": true}, want: errNothingVerified},
		{name: "userinfo has another number", token: verified, info: claims{"msisdn": otherNumber}, want: errNothingVerified},
		{
			name:  "userinfo has another number than the flag under our name",
			token: claims{"phone_number_verified": true},
			info:  claims{"msisdn": otherNumber},
			want:  errNothingVerified,
		},
		{
			name:  "userinfo verifies another number",
			token: verified,
			info:  claims{"msisdn": otherNumber, "msisdn_verified": true},
			want:  otherNumber,
		},
		{name: "userinfo endpoint refuses", token: verified, status: 401, want: number, logged: "only from the ID token"},
		{name: "userinfo forbids", token: verified, status: 403, info: claims{"msisdn": otherNumber}, want: number},
		{
			name:   "userinfo endpoint refuses, and had the number",
			token:  claims{"msisdn": nil},
			status: 401,
			want:   errProvider,
			logged: "status 401",
		},
		{name: "userinfo is down", token: verified, status: 503, want: errProvider, logged: "userinfo: 503"},
		{name: "userinfo of another", token: verified, info: claims{"sub": "other"}, want: errProvider, logged: "a different account"},
		{name: "no auth_time", token: claims{"auth_time": nil}, want: "(auth_time)", logged: `ERROR msg="this OpenID Connect provider cannot be used`},
	}

	for _, c := range tests {
		log.Reset()
		s.provider.mu.Lock()
		s.provider.claims = c.token
		s.provider.info = c.info
		s.provider.infoStatus = c.status
		s.provider.mu.Unlock()
		link, err := s.link(s.alice)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(link.Claims)
		}
		if !strings.Contains(got, c.want) || !strings.Contains(log.String(), c.logged) {
			t.Errorf("%s: got %q and the log %q, want %q and %q", c.name, got, &log, c.want, c.logged)
		}
	}
}

// The fixture's provider has no pushed authorization endpoint. It also accepts only PS256 client assertions, so it does not
// support the ES256 key that newKey returns.
func TestAttestorIsUnreadyIfIdentityProviderIsIncompatible(t *testing.T) {
	s := newFixture(t)
	tests := map[string]func(*attestor.IdentityProvider){
		"no pushed_authorization_request_endpoint":            func(p *attestor.IdentityProvider) { p.Push = true },
		"ES256, but the identity provider accepts only PS256": func(p *attestor.IdentityProvider) { p.Key = newKey() },
	}

	for want, change := range tests {
		c := s.server.Config
		change(&c.Provider)
		a := rogue.Must(attestor.New(c))
		a.RefreshRecordAndMetadata(t.Context())
		if !strings.Contains(fmt.Sprint(a.CheckReady()), want) {
			t.Errorf("CheckReady() = %v, want an error with %q", a.CheckReady(), want)
		}
	}
}
