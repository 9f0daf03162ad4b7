package company_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// In the test setup, a shop has requested Alice's purchases. Her folder at the gate (the server in front of her data) initially
// holds the file a.txt. The read helper fetches that file.
func TestCompanyCanReadAndAppendUntilRevoked(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	location := a.Locations()[0]
	if want := s.vault.URL + s.path + "/"; location != want {
		t.Fatalf("location: got %s, want %s", location, want)
	}
	if got := a.Grant().Iss; got != s.alice.ID {
		t.Fatalf("the grant's issuer: got %s, want %s", got, s.alice.ID)
	}

	s.noError(read(a, location))
	receipt, err := a.Append(t.Context(), location, upload("socks"))
	s.noError(err)
	files := rogue.Must(a.Files(t.Context(), location))
	listed := slices.ContainsFunc(files, func(f vault.Item) bool { return f.Name == receipt.File })
	if len(files) != 2 || !listed {
		t.Errorf("files after Append: got %+v, want a.txt and %s", files, receipt.File)
	}

	// The company can resume access from the stored grant text.
	stored := rogue.Must(grant.Parse(a.Grant().Text()))
	resumed := rogue.Must(s.company.Resume(t.Context(), stored))
	s.noError(read(resumed, location))

	remove := rogue.Must(http.NewRequest(http.MethodDelete, location+"a.txt", nil))
	if answer := rogue.Must(a.Client().Do(remove)); answer.StatusCode < 400 || vault.Refusal(answer) == nil {
		t.Errorf("DELETE by the company: got %s, want a refusal", answer.Status)
	}

	rogue.Must(s.alice.SessionAt(s.vault).Revoke(t.Context(), a.Grant().Name))
	s.wantReason(grant.Revoked, read(a, location))
	s.wantReason(grant.Revoked, errOf(a.Files(t.Context(), location)))
	s.wantReason(grant.Revoked, errOf(s.company.Resume(t.Context(), a.Grant())))
}

func TestDownloadVerifiesDigest(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	content := strings.Repeat("x", 1<<20) // large enough that the gate checks only the size
	s.noError(s.alice.SessionAt(s.vault).Put(t.Context(), s.path, "a%20b", upload(content)))

	get := func() (blob string, _ error) {
		answer := rogue.Must(a.Client().Get(a.Locations()[0] + "a%2520b"))
		defer answer.Body.Close()
		return strings.Trim(answer.Header.Get("Etag"), `"`), errOf(io.Copy(io.Discard, answer.Body))
	}

	blob, err := get()
	s.noError(err)

	// Change one byte in the gate's storage.
	s.noError(s.vault.Config.Blobs.Put(t.Context(), blob, strings.NewReader("y"+content[1:])))
	s.wantReason(vault.Damaged, errOf(get()))
}

// The shop is accredited for grants of at most 100 days, and its domain is shop.example. Request rejects a longer lifetime, a
// redirect to another domain, and a request without a data class.
func TestRequestIsValidatedBeforeSigning(t *testing.T) {
	s := newScene(t)
	for kind, edit := range map[error]func(*grant.Ask){
		grant.UseNotAccredited: func(a *grant.Ask) { a.Life = 101 },
		registry.Forbidden:     func(a *grant.Ask) { a.RedirectURI = "https://other.example/" },
		registry.Invalid:       func(a *grant.Ask) { a.Class = nil },
	} {
		a := defaultAsk()
		edit(&a)
		if _, err := s.company.Request(t.Context(), a, time.Hour); !errors.Is(err, kind) {
			t.Errorf("Request: got %v, want %v", err, kind)
		}
	}

	if other := rogue.Must(s.company.Request(t.Context(), defaultAsk(), time.Hour)); other.State == s.request.State ||
		other.Nonce == s.request.Nonce {
		t.Error("two requests share state or nonce")
	}
}

func TestMismatchedWalletResponseIsRejected(t *testing.T) {
	s := newScene(t)
	good := s.request.Approved(s.alice.GiveGrant(s.vault, s.approval()))

	// The wallet's redirect denies the request, or has a wrong parameter.
	for answer, reason := range map[string]grant.Reason{
		s.request.Denied(): company.Denied,
		strings.Replace(s.request.Denied(), "state=", "state=x", 1): company.WrongAnswer,
		strings.Replace(good, "state=", "state=x", 1):               company.WrongAnswer,
		strings.Replace(good, "state=", "other=", 1):                company.WrongAnswer,
		strings.Replace(good, "grant=b", "grant=", 1):               company.WrongAnswer,
		strings.Replace(good, "provider=did", "provider=https", 1):  company.WrongAnswer,
		good + "&error=server_error":                                company.WrongAnswer,
		good + "&grant=b":                                           company.WrongAnswer,
	} {
		s.wantReason(reason, errOf(s.company.Accept(t.Context(), s.request, query(answer))))
	}

	// The grant differs from the request.
	for _, edit := range []func(*grant.Content){
		func(c *grant.Content) { c.Nonce = "of another request" },
		func(c *grant.Content) { c.Exp++ },
		func(c *grant.Content) { c.Consideration = &grant.Consideration{Kind: "discount", Percent: 100} },
	} {
		c := s.approval()
		edit(&c)
		s.wantReason(company.WrongAnswer, errOf(s.accept(s.alice.GiveGrant(s.vault, c))))
	}

	// The grant has already been replaced.
	first := s.alice.GiveGrant(s.vault, s.approval())
	s.replace(first, s.vault, s.vault, s.path)
	s.wantReason(grant.Replaced, errOf(s.accept(first)))
}

func TestTokenIsNotRequestedFromUnverifiedProvider(t *testing.T) {
	s := newScene(t)
	g := *s.alice.GiveGrant(s.vault, s.approval())
	var asked atomic.Bool
	editResponses(s.vault, vault.PathToken, func(status int, body []byte) (int, []byte) {
		asked.Store(true)
		return status, body
	})

	// Another provider has registered this gate's URL.
	s.AdvanceClock(time.Second) // two identical records from the same second would get the same identifier
	g.Aud = s.NewProvider(s.vault.URL).ID
	s.wantReason(vault.WrongGate, errOf(s.accept(&g)))

	// The grant names an organisation that is not a provider.
	g.Aud = s.shop.ID
	s.wantReason(grant.ProviderInactive, errOf(s.accept(&g)))

	// The provider's record cannot be verified.
	g.Aud = s.vault.ID
	s.SetLookupFault(s.vault.ID, gatetest.RespondNotFoundWithoutProof)
	s.wantReason(grant.Unverifiable, errOf(s.accept(&g)))

	// The provider is suspended.
	s.SetLookupFault(s.vault.ID, nil)
	s.vault.PublishAccreditation(registry.OrgSuspended, 1)
	s.wantReason(grant.ProviderInactive, errOf(s.accept(&g)))
	if asked.Load() {
		t.Error("the gate was asked for a token")
	}
}

// A provider chooses its own URL, so the default transport refuses to connect to a loopback address.
func TestDefaultTransportRejectsLoopbackGate(t *testing.T) {
	s := newScene(t)
	var reached atomic.Bool
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reached.Store(true)
		http.NotFound(w, r)
	}))
	defer server.Close()
	g := *s.alice.GiveGrant(s.vault, s.approval())
	g.Aud = s.NewProvider(server.URL + "/").ID
	if err := errOf(s.accept(&g)); !errors.Is(err, vault.Unreachable) || !strings.Contains(err.Error(), "prohibited") {
		t.Errorf("default transport: got %v, want a prohibited address", err)
	}

	own := company.New(s.shop.Signer, s.NewResolver(), company.Options{Transport: server.Client().Transport})
	if _, err := own.Resume(t.Context(), &g); !reached.Load() {
		t.Errorf("custom transport: got %v, want the server to be reached", err)
	}

	// Only a company in a test country may connect to a gate on localhost.
	g.Aud = s.vault.ID
	french := s.shop.Signer
	french.ID = registry.NewID("fr", french.ID.Create())
	s.wantReason(vault.Unreachable, errOf(company.New(french, s.NewResolver(), company.Options{}).Resume(t.Context(), &g)))
}

func TestForgedTokenResponseIsRejected(t *testing.T) {
	s := newScene(t)
	g, other := s.alice.GiveGrant(s.vault, s.approval()), s.alice.GiveGrant(s.vault, s.approval())
	forger := s.alice.Grant
	forger.Key = testkit.Key()
	forged := rogue.Must(g.Content.Sign(forger)) // the grant ID does not depend on the signature

	// Replace the grant or the location in the gate's response.
	for _, edit := range []struct{ honest, forged string }{
		{g.Text(), forged.Text()},
		{g.Text(), other.Text()},
		{g.Text(), "none"},
		{s.vault.URL + s.path, "https://other.example/" + s.path},
		{s.vault.URL + s.path, s.vault.URL + "s/other"},
	} {
		editResponses(s.vault, vault.PathToken, replaceText(edit.honest, edit.forged))
		s.wantReason(vault.WrongGate, errOf(s.accept(g)))
	}
}

// The company checks a grant's validity itself, and does not rely on the gate to refuse it.
func TestInvalidGrantIsRejectedEvenIfGateIssuesToken(t *testing.T) {
	for reason, end := range map[grant.Reason]func(*scene){
		grant.Expired: func(s *scene) { s.AdvanceClock(400 * 24 * time.Hour) },
		// A new epoch of accreditation (2 instead of 1) means that the shop has a new owner.
		grant.EpochChanged: func(s *scene) { s.shop.PublishAccreditation(registry.OrgActive, 2) },
	} {
		t.Run(string(reason), func(t *testing.T) {
			s := newScene(t)
			g := s.alice.GiveGrant(s.vault, s.approval())

			// The gate repeats its first, successful response forever.
			var first []byte
			editResponses(s.vault, vault.PathToken, func(_ int, body []byte) (int, []byte) {
				if first == nil {
					first = body
				}
				return http.StatusOK, first
			})

			s.noError(errOf(s.accept(g)))
			end(s)
			s.wantReason(reason, errOf(company.New(s.shop.Signer, s.NewResolver(), company.Options{}).Resume(t.Context(), g)))
		})
	}
}

// If a grant's signing key is missing from the cached record, the company fetches the record again. The test has no explicit
// assertion, because newAccess panics if the grant is rejected.
func TestNewGrantKeyIsAcceptedDespiteCachedRecord(t *testing.T) {
	s := newScene(t)
	r := resolver.New(s.Trust, resolver.Options{Refresh: time.Hour, Timeout: time.Minute})
	defer r.Close()
	s.company = company.New(s.shop.Signer, r, company.Options{})
	s.newAccess()

	// Alice adds a grant key, which her cached record does not list.
	s.alice.Grant = s.alice.AddKey("grant-2", registry.UseGrant, jws.ES256)
	s.newAccess()
}

func TestTokenIsSentOnlyToGrantedLocations(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	location := a.Locations()[0]

	// The gate redirects every request to another server.
	var requests atomic.Int64
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	defer elsewhere.Close()
	other := strings.Replace(elsewhere.URL, "127.0.0.1", "localhost", 1) + "/" + s.path + "/"

	s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		w.Header().Set(vault.HeaderGate, "1")
		http.Redirect(w, r, other, http.StatusTemporaryRedirect)
	}))

	// Addresses outside the grant are refused before any request.
	for address, reason := range map[string]grant.Reason{
		other:                                  grant.OutsideGrant,
		s.vault.URL + vault.PathHolder:         grant.OutsideGrant,
		location[:len(location)-1] + "x/":      grant.OutsideGrant,
		location + "../../" + vault.PathHolder: vault.Invalid,
		location + "%2e%2e/x":                  vault.Invalid,
		location + "%252e%252e/x":              vault.Invalid,
	} {
		s.wantReason(reason, errOf(a.Client().Get(address)))
	}

	// The redirect is not followed, even by a client that is set to follow redirects.
	answer := rogue.Must(a.Client().Get(location))
	defer answer.Body.Close()
	eager := a.Client()
	eager.CheckRedirect = nil
	s.wantReason(grant.OutsideGrant, errOf(eager.Get(location)))
	if answer.StatusCode != http.StatusTemporaryRedirect || requests.Load() != 2 {
		t.Errorf("%s, %d requests, want two redirects that are not followed", answer.Status, requests.Load())
	}
}

func TestConcurrentReadersRenewRejectedTokenOnce(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	first := rogue.Must(a.TokenSource(t.Context()).Token())

	// Make the gate count token requests and reject the first token.
	var tokens atomic.Int64
	s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, vault.PathToken) {
			tokens.Add(1)
		}
		if strings.HasSuffix(r.Header.Get("Authorization"), first.AccessToken) {
			r.Header.Set("Authorization", "Bearer forgotten")
		}
		s.vault.Gate.ServeHTTP(w, r)
	}))

	s.AdvanceClock(2 * time.Second) // tokens issued in the same second are identical
	var readers sync.WaitGroup
	for range 16 {
		readers.Go(func() {
			if err := read(a, a.Locations()[0]); err != nil {
				t.Errorf("concurrent read: %v", err)
			}
		})
	}
	readers.Wait()
	if got := tokens.Load(); got != 1 {
		t.Errorf("got %d token requests, want 1", got)
	}
	if !first.Valid() {
		t.Errorf("the first token expired at %v, want it still valid", first.Expiry)
	}
}
