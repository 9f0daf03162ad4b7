package company_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

func TestAccessReadsAndAppendsUntilRevoked(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	location := a.Locations()[0]
	if location != s.vault.URL+s.path+"/" || a.Grant().Iss != s.alice.ID {
		t.Fatalf("%s, %+v", location, a.Grant())
	}
	s.wantReason("", read(a, location))
	receipt, err := a.Append(t.Context(), location, upload("socks"))
	s.wantReason("", err)
	if files := rogue.Must(a.Files(t.Context(), location)); len(files) != 2 ||
		files[0].Name != receipt.File && files[1].Name != receipt.File {
		t.Errorf("files %+v after %+v", files, receipt)
	}
	s.wantReason("", read(rogue.Must(s.company.Resume(t.Context(), rogue.Must(grant.Parse(a.Grant().Text())))), location))

	remove := rogue.Must(http.NewRequest(http.MethodDelete, location+"a.txt", nil))
	if answer := rogue.Must(a.Client().Do(remove)); answer.StatusCode < 400 || vault.Refusal(answer) == nil {
		t.Errorf("a company deletes: %s", answer.Status)
	}
	rogue.Must(s.alice.At(s.vault).Revoke(t.Context(), a.Grant().Name))
	s.wantReason(grant.Revoked, read(a, location))
	s.wantReason(grant.Revoked, errOf(a.Files(t.Context(), location)))
	s.wantReason(grant.Revoked, errOf(s.company.Resume(t.Context(), a.Grant())))
}

func TestDownloadVerifiesDigest(t *testing.T) {
	s := newScene(t)
	a, content := s.newAccess(), strings.Repeat("x", 1<<20) // the gate checks only the size of such a file
	s.wantReason("", s.alice.At(s.vault).Put(t.Context(), s.path, "a%20b", upload(content)))
	get := func() (blob string, _ error) {
		answer := rogue.Must(a.Client().Get(a.Locations()[0] + "a%2520b"))
		defer answer.Body.Close()
		return strings.Trim(answer.Header.Get("Etag"), `"`), errOf(io.Copy(io.Discard, answer.Body))
	}
	blob, err := get()
	s.wantReason("", err)
	s.wantReason("", s.vault.Config.Blobs.Put(t.Context(), blob, strings.NewReader("y"+content[1:])))
	s.wantReason(vault.Damaged, errOf(get()))
}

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
			t.Errorf("%v: expected %v", err, kind)
		}
	}
	if other := rogue.Must(s.company.Request(t.Context(), defaultAsk(), time.Hour)); other.State == s.request.State ||
		other.Nonce == s.request.Nonce {
		t.Error("two requests share state or nonce")
	}
}

func TestOnlyTheAnswerToThisRequestIsAccepted(t *testing.T) {
	s := newScene(t)
	good := s.request.Approved(s.alice.Give(s.vault, s.approval()))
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
	for _, edit := range []func(*grant.Content){
		func(c *grant.Content) { c.Nonce = "of another request" },
		func(c *grant.Content) { c.Exp++ },
		func(c *grant.Content) { c.Consideration = &grant.Consideration{Kind: "discount", Percent: 100} },
	} {
		c := s.approval()
		edit(&c)
		s.wantReason(company.WrongAnswer, errOf(s.accept(s.alice.Give(s.vault, c))))
	}
	first := s.alice.Give(s.vault, s.approval())
	s.replace(first, s.vault, s.vault, s.path)
	s.wantReason(grant.Replaced, errOf(s.accept(first)))
}

func TestNoTokenRequestGoesToUnverifiedProvider(t *testing.T) {
	s := newScene(t)
	g := *s.alice.Give(s.vault, s.approval())
	var asked atomic.Bool
	editResponses(s.vault, vault.PathToken, func(status int, body []byte) (int, []byte) { asked.Store(true); return status, body })
	s.Pass(time.Second) // the same record in the same second would have the same identifier
	g.Aud = s.Provider(s.vault.URL).ID
	s.wantReason(vault.WrongGate, errOf(s.accept(&g)))
	g.Aud = s.shop.ID
	s.wantReason(grant.ProviderInactive, errOf(s.accept(&g)))
	g.Aud = s.vault.ID
	s.Fail(s.vault.ID, gatetest.Lying)
	s.wantReason(grant.Unverifiable, errOf(s.accept(&g)))
	s.Fail(s.vault.ID, nil)
	s.vault.Accredit(registry.OrgSuspended, 1)
	s.wantReason(grant.ProviderInactive, errOf(s.accept(&g)))
	if asked.Load() {
		t.Error("the gate was asked for a token")
	}
}

func TestGateOnLoopbackIsNotReachedByDefault(t *testing.T) {
	s := newScene(t)
	var reached atomic.Bool
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reached.Store(true)
		http.NotFound(w, r)
	}))
	defer server.Close()
	g := *s.alice.Give(s.vault, s.approval())
	g.Aud = s.Provider(server.URL + "/").ID
	if err := errOf(s.accept(&g)); !errors.Is(err, vault.Unreachable) || !strings.Contains(err.Error(), "prohibited") {
		t.Errorf("by default: %v", err)
	}
	own := company.New(s.shop.Signer, s.Resolver(), company.Options{Transport: server.Client().Transport})
	if _, err := own.Resume(t.Context(), &g); !reached.Load() {
		t.Errorf("with a transport of its own: %v", err)
	}

	g.Aud = s.vault.ID
	french := s.shop.Signer
	french.ID = registry.NewID("fr", french.ID.Create())
	s.wantReason(vault.Unreachable, errOf(company.New(french, s.Resolver(), company.Options{}).Resume(t.Context(), &g)))
}

func TestForgedTokenResponseIsRejected(t *testing.T) {
	s := newScene(t)
	g, other := s.alice.Give(s.vault, s.approval()), s.alice.Give(s.vault, s.approval())
	forger := s.alice.Grant
	forger.Key = testkit.Key()
	forged := rogue.Must(g.Content.Sign(forger)) // the signature is no part of the name
	for _, edit := range [][2]string{
		{g.Text(), forged.Text()}, {g.Text(), other.Text()}, {g.Text(), "none"},
		{s.vault.URL + s.path, "https://other.example/" + s.path}, {s.vault.URL + s.path, s.vault.URL + "s/other"},
	} {
		editResponses(s.vault, vault.PathToken, replaceText(edit[0], edit[1]))
		s.wantReason(vault.WrongGate, errOf(s.accept(g)))
	}
}

func TestEndedGrantIsRejectedDespiteGateToken(t *testing.T) {
	for reason, end := range map[grant.Reason]func(*scene){
		grant.Expired:      func(s *scene) { s.Pass(400 * 24 * time.Hour) },
		grant.EpochChanged: func(s *scene) { s.shop.Accredit(registry.OrgActive, 2) },
	} {
		t.Run(string(reason), func(t *testing.T) {
			s := newScene(t)
			g := s.alice.Give(s.vault, s.approval())
			var first []byte
			editResponses(s.vault, vault.PathToken, func(_ int, body []byte) (int, []byte) {
				if first == nil {
					first = body
				}
				return http.StatusOK, first
			})
			s.wantReason("", errOf(s.accept(g)))
			end(s)
			s.wantReason(reason, errOf(company.New(s.shop.Signer, s.Resolver(), company.Options{}).Resume(t.Context(), g)))
		})
	}
}

func TestNewGrantKeyIsAcceptedDespiteCachedRecord(t *testing.T) {
	s := newScene(t)
	r := resolver.New(s.Trust, resolver.Options{Refresh: time.Hour, Timeout: time.Minute})
	defer r.Close()
	s.company = company.New(s.shop.Signer, r, company.Options{})
	s.newAccess()
	s.alice.Grant = s.alice.AddKey("grant-2", registry.UseGrant, jws.ES256)
	s.newAccess()
}

func TestTokenIsSentOnlyToGrantedLocations(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	location := a.Locations()[0]
	var requests atomic.Int64
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	defer elsewhere.Close()
	other := strings.Replace(elsewhere.URL, "127.0.0.1", "localhost", 1) + "/" + s.path + "/"
	s.vault.Serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		w.Header().Set(vault.HeaderGate, "1")
		http.Redirect(w, r, other, http.StatusTemporaryRedirect)
	}))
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
	answer := rogue.Must(a.Client().Get(location))
	defer answer.Body.Close()
	eager := a.Client()
	eager.CheckRedirect = nil
	s.wantReason(grant.OutsideGrant, errOf(eager.Get(location)))
	if answer.StatusCode != http.StatusTemporaryRedirect || requests.Load() != 2 {
		t.Errorf("%s, %d requests: expected two redirects that are not followed", answer.Status, requests.Load())
	}
}

func TestReadersShareATokenAndGetAnotherWhenItIsRefused(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	first := rogue.Must(a.TokenSource(t.Context()).Token())
	var tokens atomic.Int64
	s.vault.Serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, vault.PathToken) {
			tokens.Add(1)
		}
		if strings.HasSuffix(r.Header.Get("Authorization"), first.AccessToken) {
			r.Header.Set("Authorization", "Bearer forgotten")
		}
		s.vault.Gate.ServeHTTP(w, r)
	}))
	s.Pass(2 * time.Second) // tokens of the same second are equal
	var readers sync.WaitGroup
	for range 16 {
		readers.Go(func() {
			if err := read(a, a.Locations()[0]); err != nil {
				t.Error(err)
			}
		})
	}
	readers.Wait()
	if tokens.Load() != 1 || !first.Valid() {
		t.Errorf("%d new tokens after %+v: expected 1", tokens.Load(), first.Expiry)
	}
}
