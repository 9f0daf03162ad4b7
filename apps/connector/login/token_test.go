package login_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

func (s *fixture) expectJSON(got map[string]any, want string) {
	s.Helper()
	var wanted map[string]any
	if err := json.Unmarshal([]byte(want), &wanted); err != nil || !reflect.DeepEqual(got, wanted) {
		s.Errorf("got %v, want %s (%v)", got, want, err)
	}
}

// idToken verifies the ID token with go-oidc, an independent library, and returns the claims about the holder.
func (s *fixture) idToken(tokens map[string]any) (claims map[string]any) {
	s.Helper()
	ctx := oidc.ClientContext(s.Context(), &http.Client{Transport: s})
	verifier := rogue.Must(oidc.NewProvider(ctx, issuer)).VerifierContext(ctx, &oidc.Config{ClientID: "shop"})
	id, err := verifier.Verify(ctx, fmt.Sprint(tokens["id_token"]))
	if err != nil {
		s.Fatalf("the ID token of %v does not verify: %v", tokens, err)
	}
	if id.Nonce != "the nonce" {
		s.Fatalf("got the nonce %q, want %q", id.Nonce, "the nonce")
	}
	if err := id.VerifyAccessToken(tokens["access_token"].(string)); err != nil {
		s.Fatalf("the access token does not match the ID token: %v", err)
	}
	if err := id.Claims(&claims); err != nil {
		s.Fatalf("decode the claims: %v", err)
	}

	for _, name := range []string{"iss", "aud", "exp", "iat", "auth_time", "nonce", "at_hash"} {
		delete(claims, name)
	}
	return claims
}

func TestClaimsAreReadFromVaultAndNotStored(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	request := b.begin("openid profile email address offline_access")

	// The records also have members that must not become claims, such as a forged sub and email_verified.
	g := s.storeAndGrant(s.alice, request, `{"id":"a","address":{"locality":"Bonn","floor":"second"}}`,
		`{"id":"e","email":"ada@example.org","email_verified":true,"EMAIL":"x@y","name":"Eve"}`,
		`{"id":"n","name":"Ada Byron","sub":"eve"}`)
	code := b.code(approvalURL(s.alice, request, g))

	// The code survives an outage of the vault.
	s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	s.expectResponse(s.redeem(code), 503, "temporarily_unavailable")
	s.vault.SetHandler(s.vault.Gate)
	tokens := s.redeem(code).json()

	customer := rogue.Must(s.config.Store.Customer(t.Context(), "shop", s.alice.ID))
	identity := fmt.Sprintf(`{"sub":%q,"dcann_permission":%q`, s.alice.ID, customer.Permissions[0].ID)
	const email = `,"email":"ada@example.org","email_verified":false`
	s.expectJSON(s.idToken(tokens), identity+email+`,"name":"Ada Byron","address":{"locality":"Bonn"}}`)

	// Userinfo reads the current records.
	s.put(s.alice, g.Paths[0], "address", `{"id":"a","address":{"locality":"Leipzig"}}`)
	s.expectJSON(s.userinfo(tokens["access_token"]).json(), identity+email+`,"name":"Ada Byron","address":{"locality":"Leipzig"}}`)

	// A later login gets only the claims that it asks for, although the grant covers more.
	b = s.browser()
	emailCode := b.code(approvalURL(s.alice, b.begin("openid email"), g))
	s.expectJSON(s.idToken(s.redeem(emailCode).json()), identity+email+"}")
	s.expectJSON(s.idToken(s.redeem(s.signIn()).json()), fmt.Sprintf(`{"sub":%q}`, s.alice.ID))

	// After a revocation, userinfo returns only the IDs, and the connector has kept no personal data.
	rogue.Must(s.alice.SessionAt(s.vault).Revoke(t.Context(), g.Name))
	s.expectJSON(s.userinfo(tokens["access_token"]).json(), identity+"}")
	storeAndLog := strings.Join(s.rows(""), "\n") + s.log.String()
	for _, personal := range []string{"Ada Byron", "ada@example.org", `"Bonn"`, "Leipzig"} {
		if strings.Contains(storeAndLog, personal) {
			t.Errorf("the store or the log has %s", personal)
		}
	}

	if own := strings.Join(s.rows("login/"), "\n") + s.log.String(); strings.Contains(own, string(s.alice.ID)) {
		t.Error("the rows of logins or the log contain the passport")
	}

	// Removing the customer invalidates the access token.
	if err := s.config.Store.RemoveCustomer(t.Context(), "shop", s.alice.ID); err != nil {
		t.Fatal(err)
	}
	s.expectResponse(s.userinfo(tokens["access_token"]), 401, "invalid_token")
}

func TestCodeIsSingleUseAndBoundToApplication(t *testing.T) {
	s := newFixture(t)
	code := s.signIn()
	s.expectResponse(s.redeem(code, "client_id", "forum", "client_secret", "another"), 400, "not issued to this application")
	s.expectResponse(s.redeem(code[:len(code)-2]), 400, "invalid_grant")
	s.expectResponse(s.redeem(code, "client_secret", "another"), 401, "invalid_client")
	s.expectResponse(s.redeem(code, "client_secret", ""), 401, "invalid_client")
	s.expectResponse(s.redeem(code, "client_id", "nobody", "client_secret", ""), 401, "invalid_client")

	// A second use of the code fails, and revokes the access token from the first use.
	first := s.redeem(code)
	tokens := first.json()
	s.expectResponse(s.userinfo(tokens["access_token"]), 200, string(s.alice.ID))
	s.expectResponse(s.userinfo(tokens["id_token"]), 401, "invalid_token")
	s.restart()
	s.expectResponse(s.redeem(code), 400, "used before")
	ended := s.userinfo(tokens["access_token"])
	s.expectResponse(ended, 401, "invalid_token")
	if got := first.Header.Get("Cache-Control"); got != "no-store" {
		t.Errorf("token response: got Cache-Control %q, want no-store", got)
	}
	if got := ended.Header.Get("WWW-Authenticate"); !strings.HasPrefix(got, "Bearer") {
		t.Errorf("revoked token: got WWW-Authenticate %q, want Bearer", got)
	}

	// A failed attempt uses up the code.
	for _, wrong := range [][]string{{"code_verifier", verifier + "x"}, {"code_verifier", ""}, {"redirect_uri", callback + "x"}} {
		code := s.signIn()
		s.expectResponse(s.redeem(code, wrong...), 400, wrong[0])
		s.expectResponse(s.redeem(code), 400, "used before")
	}

	// Basic authentication accepts the secret with and without URL encoding.
	for _, sent := range []string{secret, url.QueryEscape(secret)} {
		app := s.browser()
		(&http.Request{Header: app.header}).SetBasicAuth("shop", sent)
		s.expectResponse(app.send(issuer+"/token", url.Values{
			"grant_type":    {"authorization_code"},
			"code":          {s.signIn()},
			"redirect_uri":  {callback},
			"code_verifier": {verifier},
		}), 200, "id_token")
	}

	// Of concurrent attempts, only one succeeds.
	code = s.signIn()
	var wg sync.WaitGroup
	var redeemed atomic.Int32
	for range 8 {
		wg.Go(func() {
			if s.redeem(code).StatusCode == 200 {
				redeemed.Add(1)
			}
		})
	}
	wg.Wait()
	if redeemed.Load() != 1 {
		t.Errorf("one code gave tokens %d times, want once", redeemed.Load())
	}

	// A code lasts a minute, and an access token an hour.
	code = s.signIn()
	tokens = s.redeem(s.signIn()).json()
	s.advanceClock(62 * time.Second)
	s.expectResponse(s.redeem(code), 400, "expired")
	s.expectResponse(s.userinfo(tokens["access_token"]), 200, "sub")
	s.advanceClock(time.Hour)
	s.expectResponse(s.userinfo(tokens["access_token"]), 401, "invalid_token")
}

func TestOnlyTheCodeFlowIsOffered(t *testing.T) {
	s := newFixture(t)
	found := s.browser().send(issuer+"/.well-known/openid-configuration", nil).json()
	maps.DeleteFunc(found, func(name string, _ any) bool { return name == "claims_supported" })
	s.expectJSON(found, strings.ReplaceAll(`{"issuer":"@","authorization_endpoint":"@/authorize","token_endpoint":"@/token",
		"userinfo_endpoint":"@/userinfo","jwks_uri":"@/keys",
		"scopes_supported":["address","email","kept","openid","profile","viewing"],
		"response_types_supported":["code"],"response_modes_supported":["query","form_post"],
		"grant_types_supported":["authorization_code"],
		"code_challenge_methods_supported":["S256"],"subject_types_supported":["public"],"request_uri_parameter_supported":false,
		"id_token_signing_alg_values_supported":["RS256"],"authorization_response_iss_parameter_supported":true,
		"token_endpoint_auth_methods_supported":["client_secret_basic","client_secret_post"]}`, "@", issuer))

	const urn = "urn:ietf:params:oauth:grant-type:"
	wantErrors := map[string]string{
		"refresh_token":        "unauthorized_client",
		"client_credentials":   "unauthorized_client",
		"password":             "unsupported_grant_type",
		urn + "device_code":    "unauthorized_client",
		urn + "token-exchange": "unauthorized_client",
		urn + "jwt-bearer":     "unsupported_grant_type",
	}

	for grantType, want := range wantErrors {
		response := s.redeem("x", "grant_type", grantType, "assertion", "x")
		s.expectResponse(response, 400, grantType)
		if got := response.json()["error"]; got != want {
			t.Errorf("%s: got the error %v, want %s", grantType, got, want)
		}
	}
}

// Signing keys are kept in the store, and rotate every keyPeriod. The /keys endpoint lists the current key, the next key, and the
// previous key if there is one.
func TestSigningKeysRotateAndSurviveRestart(t *testing.T) {
	s := newFixtureWithoutKeys(t)
	published := func() (ids []string) {
		set := s.browser().send(issuer+"/keys", nil).json()
		for _, key := range set["keys"].([]any) {
			if key.(map[string]any)["d"] != nil {
				t.Fatal("a private key is published")
			}
			ids = append(ids, key.(map[string]any)["kid"].(string))
		}
		return ids
	}

	// Begin 20 minutes before a rotation.
	s.advanceClock(keyPeriod - time.Duration(s.began.UnixNano())%keyPeriod - 20*time.Minute)
	first := published()
	b := s.browser()
	old := s.redeem(s.signIn()).json()
	request := b.begin("openid")

	s.advanceClock(30 * time.Minute)
	second := published()
	if len(first) != 2 || len(second) != 3 || second[0] != first[1] || second[2] != first[0] {
		t.Fatalf("the keys were %v, and are %v, want the announced one to sign, and the old one to stay", first, second)
	}

	s.restart()
	if got := published(); !slices.Equal(got, second) {
		t.Errorf("after a restart: got the keys %v, want %v", got, second)
	}

	// Tokens and logins from before the rotation still work.
	s.idToken(old)
	s.expectResponse(s.userinfo(old["access_token"]), 200, "sub")
	s.idToken(s.redeem(b.code(approvalURL(s.alice, request, nil))).json())

	s.advanceClock(keyPeriod)
	if slices.Contains(published(), first[0]) || len(s.rows("login/key/")) != 3 {
		t.Error("the oldest key is still there")
	}
}

func TestKeyRotationInvalidatesOldKeysOnAllConnectors(t *testing.T) {
	s := newFixture(t)
	other := rogue.Must(login.New(s.config))
	oldKey := s.browser().send(issuer+"/keys", nil).json()["keys"].([]any)[0].(map[string]any)["kid"].(string)
	oldTokens := s.redeem(s.signIn()).json()
	oldCode := s.signIn()

	if err := other.RotateKeys(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.advanceClock(time.Second) // RotateKeys waited this long for key caches to expire

	if published := s.browser().send(issuer+"/keys", nil).body; strings.Contains(published, oldKey) {
		t.Errorf("the old key %s is still published: %s", oldKey, published)
	}
	s.expectResponse(s.userinfo(oldTokens["access_token"]), 401, "invalid_token")
	s.expectResponse(s.redeem(oldCode), 400, "invalid_grant")
	s.idToken(s.redeem(s.signIn()).json())
}
