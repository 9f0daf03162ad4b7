package attestor_test

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json/v2"
	"log/slog"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"golang.org/x/oauth2"

	"github.com/dcann/dcann/apps/attestor"
	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
)

const walletURL = "https://wallet.example/"

// provider is a fake OpenID Connect provider that logs the user in without a prompt, and can send invalid responses.
// scripts/interop tests against a real provider.
type provider struct {
	issuer string

	mu             sync.Mutex
	key            *ecdsa.PrivateKey
	claims         map[string]any // overrides claims of a valid ID token
	answer         url.Values     // overrides parameters of a correct redirect
	authorizeQuery url.Values

	infoStatus int            // if not zero, the userinfo endpoint's HTTP status
	info       map[string]any // claims that the userinfo endpoint returns in addition to sub
}

func newKey() *ecdsa.PrivateKey { return rogue.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

// newProvider starts a provider on loopback. It signs in the account customer-1.
func newProvider(t *testing.T, now func() time.Time) *provider {
	p := &provider{key: newKey()}
	mux := http.NewServeMux()
	keys := &oidctest.Server{
		Algorithms: []string{oidc.ES256},
		PublicKeys: []oidctest.PublicKey{{PublicKey: p.key.Public(), KeyID: "k", Algorithm: oidc.ES256}},
	}

	mux.Handle("/", keys)
	mux.HandleFunc("/.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.MarshalWrite(w, map[string]any{
			"issuer":                                p.issuer,
			"authorization_endpoint":                p.issuer + "/auth",
			"token_endpoint":                        p.issuer + "/token",
			"userinfo_endpoint":                     p.issuer + "/userinfo",
			"jwks_uri":                              p.issuer + "/keys",
			"id_token_signing_alg_values_supported": []string{oidc.ES256},
			"token_endpoint_auth_signing_alg_values_supported": []string{"PS256"},
		})
	})

	mux.HandleFunc("/userinfo", func(w http.ResponseWriter, _ *http.Request) {
		p.mu.Lock()
		defer p.mu.Unlock()
		info := map[string]any{"sub": cmp.Or(p.claims["sub"], any("customer-1"))}
		maps.Copy(info, p.info)
		w.WriteHeader(cmp.Or(p.infoStatus, http.StatusOK))
		_ = json.MarshalWrite(w, info)
	})

	mux.HandleFunc("/auth", func(w http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.authorizeQuery = r.URL.Query()
		answer := url.Values{"code": {"c"}, "state": p.authorizeQuery["state"], "iss": {p.issuer}}
		maps.Copy(answer, p.answer)
		http.Redirect(w, r, p.authorizeQuery.Get("redirect_uri")+"?"+answer.Encode(), http.StatusSeeOther)
	})

	mux.HandleFunc("/token", func(w http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) != p.authorizeQuery.Get("code_challenge") {
			t.Error("the attestor has sent a wrong verifier")
		}

		claims := map[string]any{
			"iss":        p.issuer,
			"aud":        "client",
			"sub":        "customer-1",
			"nonce":      p.authorizeQuery.Get("nonce"),
			"exp":        1 << 33,
			"acr":        "strong",
			"msisdn":     "+33 6 12 34 56 78",
			"given_name": "Alice",
			"email":      "a@example.org",
		}

		if p.authorizeQuery.Get("max_age") == "0" && p.authorizeQuery.Get("prompt") == "login" {
			claims["auth_time"] = now().Unix() - 20 // the provider's clock is 20 s behind
		}
		maps.Copy(claims, p.claims)
		w.Header().Set("Content-Type", "application/json")
		_ = json.MarshalWrite(w, map[string]string{
			"access_token": "t",
			"id_token":     oidctest.SignIDToken(p.key, "k", oidc.ES256, string(rogue.Must(json.Marshal(claims)))),
		})
	})

	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	p.issuer = server.URL
	return p
}

// set replaces the overrides for the following logins.
func (p *provider) set(claims map[string]any, answer url.Values) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.claims = claims
	p.answer = answer
}

// fixture holds an attestor of mobile numbers, its identity provider, and the holder alice.
type fixture struct {
	*gatetest.World
	t        *testing.T
	provider *provider
	telecom  gatetest.Organisation
	alice    gatetest.Passport
	server   *attestor.Attestor
	client   *attest.Client
	origin   string
	file     string
	result   atomic.Value // the last result passed to Config.OnLogin
}

// newFixture starts an attestor. The functions in "changes" edit the attestor's Config before the first request to the provider.
func newFixture(t *testing.T, changes ...func(*attestor.Config)) *fixture {
	t.Parallel()
	s := &fixture{World: gatetest.New(t), t: t, file: filepath.Join(t.TempDir(), "accounts.db")}
	s.provider = newProvider(t, s.Now)

	site := httptest.NewUnstartedServer(nil)
	domain := strings.Replace(site.Listener.Addr().String(), "127.0.0.1", "localhost", 1)
	s.telecom = s.NewAttestor(domain)
	s.alice = s.NewPassport()
	s.origin = attest.BaseURLForDomain(domain)

	s.server = rogue.Must(attestor.New(attestor.Config{
		Signer:    s.telecom.Signer,
		Kinds:     []grant.LinkKind{grant.LinkMobile},
		Assurance: grant.AssuranceHigh,
		Life:      30,
		Wallets:   []string{walletURL},
		Accounts:  rogue.Must(attestor.OpenAccountLinkStore(s.file)),
		Provider: attestor.IdentityProvider{
			Issuer:   s.provider.issuer,
			ClientID: "client",
			Client:   &http.Client{Transport: s.Transport},
			Levels:   []string{"strong"},
			Names:    map[string]string{"phone_number": "msisdn"},
		},
		Resolver: s.NewResolver(),
		Log:      slog.New(slog.DiscardHandler),
		Now:      s.Now,
		OnLogin:  func(result string) { s.result.Store(result) },
	}))

	for _, change := range changes {
		change(&s.server.Config)
	}
	t.Cleanup(func() { s.server.Accounts.Close() })
	site.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Date", s.Now().UTC().Format(http.TimeFormat))
		s.server.ServeHTTP(w, r)
	})

	site.Start()
	t.Cleanup(site.Close)

	s.advanceClock(0)
	return s
}

// advanceClock moves the clock forward, refreshes the attestor, and repeats the client's discovery.
func (s *fixture) advanceClock(d time.Duration) {
	s.AdvanceClock(d)
	s.server.RefreshRecordAndMetadata(s.t.Context())
	s.client = rogue.Must(attest.DiscoverAttestor(s.t.Context(), s.telecom.ID, s.telecom.Domain, s.Transport))
}

// browser returns an HTTP client with cookies that follows redirects only to the attestor and its provider.
func (s *fixture) browser() *http.Client {
	return &http.Client{
		Transport: s.Transport,
		Jar:       rogue.Must(cookiejar.New(nil)),
		CheckRedirect: func(r *http.Request, _ []*http.Request) error {
			if at := "http://" + r.URL.Host; at != s.origin && at != s.provider.issuer {
				return http.ErrUseLastResponse
			}
			return nil
		},
	}
}

// finalRedirect opens address in a new browser, and returns the first redirect that leaves the attestor and its provider. It
// returns "" if the browser ends on a page instead.
func (s *fixture) finalRedirect(address string) string {
	answer := rogue.Must(s.browser().Get(address))
	answer.Body.Close()
	return answer.Header.Get("Location")
}

func query(address string) url.Values { return rogue.Must(url.Parse(address)).Query() }

// The method link runs a whole login for a passport, and returns the attestation.
func (s *fixture) link(p gatetest.Passport) (*grant.Attestation, error) {
	l := s.client.BeginLogin(p.ID, grant.LinkMobile, walletURL)
	return l.Finish(s.t.Context(), query(s.finalRedirect(l.URL)), p.Auth)
}
