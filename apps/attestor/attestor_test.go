package attestor_test

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
	"golang.org/x/oauth2"

	"github.com/dcann/dcann/apps/attestor"
	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// The fixture's attestor issues identity links that have high assurance and last 30 days. Its identity provider reports the
// number +33 6 12 34 56 78.
func TestLocalBrowserLoginReturnsValidAttestation(t *testing.T) {
	s := newFixture(t)
	a, err := s.client.LogInWithLocalBrowser(t.Context(), s.alice.Auth, grant.LinkMobile, func(address string) {
		back := s.finalRedirect(address)
		s.finalRedirect(strings.Replace(back, "state=", "state=x", 1)) // a callback with the wrong state must not end the login
		s.finalRedirect(back)
	})
	if err != nil {
		t.Fatal(err)
	}

	telecom := resolver.Party(s.NewResolver().Find(t.Context(), string(s.telecom.ID), resolver.Query{RecordOnly: true}))
	want := grant.Attested{
		Iss:       s.telecom.ID,
		Sub:       s.alice.ID,
		Kind:      grant.LinkMobile,
		Assurance: grant.AssuranceHigh,
		Iat:       a.Iat,
		Exp:       a.Iat + 30*86400,
		Claims:    map[string]any{"phone_number": "+33612345678"},
	}

	if err := a.Verify(telecom, s.alice.ID, s.Now()); err != nil {
		t.Errorf("the attestation does not verify: %v", err)
	}
	if !reflect.DeepEqual(a.Attested, want) {
		t.Errorf("got the attestation %+v, want %+v", a.Attested, want)
	}

	// The wallet rejects a response with the wrong issuer or state.
	l := s.client.BeginLogin(s.alice.ID, grant.LinkMobile, walletURL)
	for _, name := range []string{"iss", "state"} {
		answer := query(s.finalRedirect(l.URL))
		answer.Set(name, "https://other.example/")
		if _, err := l.Finish(t.Context(), answer, s.alice.Auth); !errors.Is(err, registry.Forbidden) {
			t.Errorf("Finish with another %s: got %v, want Forbidden", name, err)
		}
	}

	if _, err := attest.DiscoverAttestor(t.Context(), s.alice.ID, s.telecom.Domain, s.Transport); !errors.Is(err, registry.NotFound) {
		t.Errorf("Discover with another identifier at the attestor's domain: got %v, want NotFound", err)
	}

	// A suspended attestor starts no login.
	s.telecom.PublishAccreditation(registry.OrgSuspended, 1)
	s.server.RefreshRecordAndMetadata(t.Context())
	if back := s.finalRedirect(l.URL); back != "" || s.server.CheckReady() == nil {
		t.Errorf("suspended attestor: got the redirect %q and CheckReady() = %v, want no redirect and an error", back, s.server.CheckReady())
	}
}

func TestAuthorizeValidatesWalletRequest(t *testing.T) {
	s := newFixture(t)

	// Each key is a query string that overrides parameters of a valid request. The value is the expected prefix of the redirect,
	// or "" if there must be no redirect.
	tests := map[string]string{
		"redirect_uri=https://evil.example/":                              "",
		"redirect_uri=https://wallet.example/x":                           "",
		"redirect_uri=https://wallet.example.evil.example/":               "",
		"redirect_uri=http://localhost.evil.example/":                     "",
		"redirect_uri=http://localhost@evil.example/":                     "",
		"redirect_uri=http://evil.example%5C.localhost/":                  "",
		"redirect_uri=http://127.0.0.1:1/%23x":                            "",
		"redirect_uri=" + walletURL + "&redirect_uri=http://127.0.0.1:1/": "",
		"state=":                                   "",
		"state=%0A":                                "",
		"redirect_uri=http://w.localhost:1/?a=b":   "http://w.localhost:1/?a=b&code=",
		"response_mode=fragment":                   walletURL + "#code=",
		"response_mode=form_post":                  walletURL + "?error=invalid_request",
		"response_type=token":                      walletURL + "?error=unsupported_response_type",
		"code_challenge=":                          walletURL + "?error=invalid_request",
		"code_challenge_method=plain":              walletURL + "?error=invalid_request",
		"client_id=alice":                          walletURL + "?error=invalid_request",
		"scope=urn:dcann:link:bank":                walletURL + "?error=invalid_scope",
		"scope=urn:dcann:link:mobile&scope=openid": walletURL + "?error=invalid_request",
	}

	for change, want := range tests {
		q := query(s.client.BeginLogin(s.alice.ID, grant.LinkMobile, walletURL).URL)
		maps.Copy(q, rogue.Must(url.ParseQuery(change)))
		got := s.finalRedirect(s.origin + attest.PathAuthorize + "?" + q.Encode())
		if !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%s: got the redirect %q, want %q", change, got, want)
		}
	}
}

// Each case overrides a claim of the provider's ID token, or a parameter of its redirect. The wallet must get no code. The
// fixture reads the phone number from the claim msisdn, and requires the level (acr) "strong".
func TestCallbackRejectsBadProviderResponses(t *testing.T) {
	s := newFixture(t)
	begin := func() string { return s.client.BeginLogin(s.alice.ID, grant.LinkMobile, walletURL).URL }
	tests := []struct {
		claims map[string]any
		answer url.Values
		want   string // the OAuth error code, or "" for an error page without a redirect
	}{
		{answer: url.Values{"state": {"other"}}},
		{answer: url.Values{"iss": {"https://other.example"}}, want: "server_error"},
		{answer: url.Values{"error": {"access_denied"}}, want: "access_denied"},
		{claims: map[string]any{"nonce": "other"}, want: "server_error"},
		{claims: map[string]any{"iss": "https://other.example"}, want: "server_error"},
		{claims: map[string]any{"aud": "other"}, want: "server_error"},
		{claims: map[string]any{"exp": 1}, want: "server_error"},
		{claims: map[string]any{"sub": ""}, want: "server_error"},
		{claims: map[string]any{"auth_time": nil}, want: "server_error"},
		{claims: map[string]any{"auth_time": s.Now().Unix() - 120}, want: "server_error"},
		{claims: map[string]any{"msisdn_verified": false}, want: "invalid_scope"},
		{claims: map[string]any{"phone_number_verified": "false"}, want: "invalid_scope"},
		{claims: map[string]any{"acr": "weak"}, want: "access_denied"},
		{claims: map[string]any{"msisdn": "none"}, want: "invalid_scope"},
	}

	for _, c := range tests {
		s.provider.set(c.claims, c.answer)
		if got := query(s.finalRedirect(begin())); got.Get("error") != c.want || got.Has("code") {
			t.Errorf("claims %v, redirect parameters %v: the wallet got %v, want no code and the error %q", c.claims, c.answer, got, c.want)
		}
	}

	s.provider.set(map[string]any{"phone_number": "+33639980123", "phone_number_verified": false}, nil)
	if got := query(s.finalRedirect(begin())); !got.Has("code") {
		t.Errorf("with an unverified number in another claim: the wallet got %v, want a code", got)
	}
	s.provider.set(nil, nil)

	// The callback works neither in another browser nor after the login has expired.
	originalBrowser := s.browser()
	originalBrowser.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if strings.HasPrefix(r.URL.String(), s.provider.issuer) {
			return nil
		}
		return http.ErrUseLastResponse
	}

	redirectOf := func(address string) string {
		answer := rogue.Must(originalBrowser.Get(address))
		answer.Body.Close()
		return answer.Header.Get("Location")
	}

	callback := redirectOf(begin())
	if got := s.finalRedirect(callback); got != "" || !strings.Contains(callback, attest.PathCallback) {
		t.Errorf("%s sends another browser to %s, want no redirect", callback, got)
	}

	s.advanceClock(16 * time.Minute)
	if got := redirectOf(callback); got != "" {
		t.Errorf("expired login: got the redirect %q, want none", got)
	}

	// The provider signs with a key that it has not published.
	s.provider.mu.Lock()
	s.provider.key = newKey()
	s.provider.mu.Unlock()
	if got := query(s.finalRedirect(begin())); got.Get("error") != "server_error" {
		t.Errorf("after an ID token of another key, the wallet gets %v, want server_error", got)
	}
}

func TestTokenEndpointRejectsBadRequests(t *testing.T) {
	s := newFixture(t)
	bob := s.NewPassport()
	verifier := oauth2.GenerateVerifier()
	issuer := s.origin + attest.PathIssuer
	assertion := func(by grant.Signer, aud string) string { return rogue.Must(grant.Assert(by, aud, s.Now())) }

	// login returns a valid token request with a new code.
	login := func() url.Values {
		q := query(s.client.BeginLogin(s.alice.ID, grant.LinkMobile, walletURL).URL)
		q.Set("code_challenge", oauth2.S256ChallengeFromVerifier(verifier))
		return url.Values{
			"code":                  query(s.finalRedirect(s.origin + attest.PathAuthorize + "?" + q.Encode()))["code"],
			"grant_type":            {"authorization_code"},
			"redirect_uri":          {walletURL},
			"code_verifier":         {verifier},
			"client_assertion_type": {vault.AssertionType},
			"client_assertion":      {assertion(s.alice.Auth, issuer)},
		}
	}

	expect := func(form url.Values, want string) {
		t.Helper()
		answer := rogue.Must(s.browser().PostForm(s.origin+attest.PathToken, form))
		defer answer.Body.Close()
		got := fmt.Sprint(answer.StatusCode, " ", string(rogue.Must(io.ReadAll(answer.Body))))
		if !strings.Contains(got, want) || answer.Header.Get("Access-Control-Allow-Origin") != "*" {
			t.Errorf("token response: got %s with the headers %v, want %s and CORS for any origin", got, answer.Header, want)
		}
	}

	const used = "the code is unknown, used or too old"
	first := login()
	expect(first, `200 {"attestation":"ey`)
	expect(first, used)

	// A request with one wrong parameter fails, and uses up the code.
	forged := s.alice.Auth
	forged.Key = bob.Auth.Key
	tests := []struct{ parameter, value, want string }{
		{"code_verifier", oauth2.GenerateVerifier(), "code_verifier is not"},
		{"code_verifier", "", "code_verifier is not"},
		{"redirect_uri", "http://127.0.0.1:1/", "redirect_uri is not"},
		{"client_assertion", assertion(bob.Auth, issuer), "another passport"},
		{"client_assertion", assertion(forged, issuer), `401 {"error":"invalid_client"`},
		{"client_assertion", assertion(s.alice.Grant, issuer), "lists no auth key"},
		{"client_assertion", assertion(s.alice.Auth, "https://vault.example/"), "expected the issuer"},
		{"client_assertion", first.Get("client_assertion"), "used before"},
	}

	for _, c := range tests {
		form := login()
		wrong := maps.Clone(form)
		wrong.Set(c.parameter, c.value)
		expect(wrong, c.want)
		expect(form, used)
	}

	expect(url.Values{"code": {strings.Repeat("x", 20_000)}}, "at most 16 KiB")
	expect(url.Values{"code": {"x"}}, `400 {"error":"invalid_request"`)

	// A newer login invalidates the earlier code, and a code expires.
	earlier, late := login(), login()
	expect(earlier, used)
	s.advanceClock(6 * time.Minute)
	expect(late, used)
}

// A token request that fails because the registry is down does not use up the code. However, only one request at a time can use
// the code, and only one request can succeed.
func TestAuthorizationCodeSurvivesRegistryOutage(t *testing.T) {
	s := newFixture(t)
	l := s.client.BeginLogin(s.alice.ID, grant.LinkMobile, walletURL)
	answer := query(s.finalRedirect(l.URL))
	expect := func(when string, want error) {
		if _, err := l.Finish(t.Context(), answer, s.alice.Auth); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", when, err, want)
		}
	}

	var once sync.Once
	s.SetLookupFault(s.alice.ID, func(w http.ResponseWriter, r *http.Request) {
		once.Do(func() { expect("during another call", registry.Forbidden) })
		gatetest.RespondUnavailable(w, r)
	})

	expect("in the outage", registry.Unavailable)
	s.SetLookupFault(s.alice.ID, nil)
	expect("after the outage", nil)
	expect("after its use", registry.Forbidden)
}

// An account at the identity provider is linked to one passport at a time. Logins use the account customer-1, unless the test
// overrides the "sub" claim.
func TestAccountIsLinkedToOnlyOneActivePassport(t *testing.T) {
	s := newFixture(t)
	expect := func(p gatetest.Passport, want error) {
		t.Helper()
		if a, err := s.link(p); !errors.Is(err, want) || (a == nil) == (want == nil) {
			t.Fatalf("linking %s: got the error %v, want %v", p.ID, err, want)
		}
	}

	second, third := s.NewPassport(), s.NewPassport()
	expect(s.alice, nil)
	expect(s.alice, nil)
	expect(second, attest.ReasonAccountAlreadyLinked)
	s.provider.set(map[string]any{"sub": "customer-2"}, nil)
	expect(second, nil)
	s.provider.set(nil, nil)

	// The account link survives a restart. It ends only when the registry proves that the passport is deactivated, and the
	// deactivation is final.
	s.server.Accounts.Close()
	s.server.Accounts = rogue.Must(attestor.OpenAccountLinkStore(s.file))
	s.SetLookupFault(s.alice.ID, gatetest.RespondNotFoundWithoutProof) // the registry claims, without proof, that the passport is gone
	expect(second, attest.ReasonAccountAlreadyLinked)
	s.SetLookupFault(s.alice.ID, nil)
	// Add a key that outranks the key that Deactivate signs with. The new key could undo the deactivation, so the deactivation is
	// not final until the recovery window has passed.
	s.alice.Rotation = slices.Insert(s.alice.Rotation, 0, testkit.Key().Public().Multikey())
	s.alice.PublishChanges()
	s.alice.Deactivate()
	s.advanceClock(registry.DefaultRecoveryWindow - time.Hour)
	if _, err := s.link(second); !errors.Is(err, attest.ReasonAccountAlreadyLinked) || !strings.Contains(err.Error(), "Log in again after") {
		t.Fatalf("link within the recovery window: got %v, want AccountLinked with the time to retry", err)
	}

	s.advanceClock(2 * time.Hour)
	expect(second, nil)

	// The operator can release a link by account or by passport.
	expect(third, attest.ReasonAccountAlreadyLinked)
	for who, want := range map[string]int{"customer-3": 0, "customer-1": 1} {
		if links := rogue.Must(s.server.Accounts.Unlink(who)); len(links) != want {
			t.Errorf("Release(%s) = %v, want %d links", who, links, want)
		}
	}

	expect(third, nil)
	if links := rogue.Must(s.server.Accounts.Unlink(string(second.ID))); len(links) != 1 {
		t.Errorf("Release by passport = %v, want 1 link", links)
	}

	// A link expires after 30 days.
	s.advanceClock(29 * 24 * time.Hour)
	expect(second, attest.ReasonAccountAlreadyLinked)
	s.advanceClock(25 * time.Hour)
	expect(second, nil)
	second.Deactivate() // the strongest rotation key signs, so the deactivation is final immediately
	expect(third, nil)
}

func TestAccountStoreRejectsNewerFormat(t *testing.T) {
	path := t.TempDir() + "/accounts.db"
	rogue.Must(attestor.OpenAccountLinkStore(path)).Close()
	db := rogue.Must(bolt.Open(path, 0o600, nil))
	err := db.Update(func(tx *bolt.Tx) error { return tx.Bucket([]byte("meta")).Put([]byte("format"), []byte("2")) })
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := attestor.OpenAccountLinkStore(path); !strings.Contains(fmt.Sprint(err), "newer release") {
		t.Errorf("OpenAccounts of format 2: got %v, want an error about a newer release", err)
	}
}

func TestStoreFailureIsReportedAsServerError(t *testing.T) {
	s := newFixture(t)
	s.server.Accounts.Close()
	if _, err := s.link(s.alice); err == nil || s.result.Load() != "server_error" {
		t.Errorf("%v, counted as %v, want an error that counts as server_error", err, s.result.Load())
	}
}

func TestLoginRejectsRecentlyRemovedKey(t *testing.T) {
	s := newFixture(t)
	l := s.client.BeginLogin(s.alice.ID, grant.LinkMobile, walletURL)
	answer := query(s.finalRedirect(l.URL))

	late := s.LaggingNodeFault(true)
	s.alice.Keys = slices.DeleteFunc(s.alice.Keys, func(k registry.Key) bool { return slices.Contains(k.Use, registry.UseAuth) })
	s.alice.PublishChanges()
	s.SetLookupFault(s.alice.ID, late)
	if _, err := l.Finish(t.Context(), answer, s.alice.Auth); err == nil || !strings.Contains(err.Error(), "lists no auth key") {
		t.Errorf("got %v, want a refusal of the key", err)
	}
}
