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

func TestAskReadAppendAndBeRevoked(t *testing.T) {
	s := newScene(t)
	a := s.access()
	location := a.Locations()[0]
	if location != s.vault.URL+s.path+"/" || a.Grant().Iss != s.alice.ID {
		t.Fatalf("%s, %+v", location, a.Grant())
	}
	s.is("", read(a, location))
	receipt, err := a.Append(t.Context(), location, upload("socks"))
	s.is("", err)
	if files := rogue.Must(a.Files(t.Context(), location)); len(files) != 2 ||
		files[0].Name != receipt.File && files[1].Name != receipt.File {
		t.Errorf("files %+v after %+v", files, receipt)
	}
	s.is("", read(rogue.Must(s.company.Resume(t.Context(), rogue.Must(grant.Parse(a.Grant().Text())))), location))

	remove := rogue.Must(http.NewRequest(http.MethodDelete, location+"a.txt", nil))
	if answer := rogue.Must(a.Client().Do(remove)); answer.StatusCode < 400 || vault.Refusal(answer) == nil {
		t.Errorf("a company deletes: %s", answer.Status)
	}
	rogue.Must(s.alice.At(s.vault).Revoke(t.Context(), a.Grant().Name))
	s.is(grant.Revoked, read(a, location))
	s.is(grant.Revoked, second(a.Files(t.Context(), location)))
	s.is(grant.Revoked, second(s.company.Resume(t.Context(), a.Grant())))
}

func TestAFileIsCheckedAsItIsRead(t *testing.T) {
	s := newScene(t)
	a, content := s.access(), strings.Repeat("x", 1<<20) // the gate checks only the size of such a file
	s.is("", s.alice.At(s.vault).Put(t.Context(), s.path, "a%20b", upload(content)))
	get := func() (blob string, _ error) {
		answer := rogue.Must(a.Client().Get(a.Locations()[0] + "a%2520b"))
		defer answer.Body.Close()
		return strings.Trim(answer.Header.Get("Etag"), `"`), second(io.Copy(io.Discard, answer.Body))
	}
	blob, err := get()
	s.is("", err)
	s.is("", s.vault.Config.Blobs.Put(t.Context(), blob, strings.NewReader("y"+content[1:])))
	s.is(vault.Damaged, second(get()))
}

func TestARequestIsCheckedBeforeAnybodySeesIt(t *testing.T) {
	s := newScene(t)
	for kind, edit := range map[error]func(*grant.Ask){
		grant.UseNotAccredited: func(a *grant.Ask) { a.Life = 101 },
		registry.Forbidden:     func(a *grant.Ask) { a.RedirectURI = "https://other.example/" },
		registry.Invalid:       func(a *grant.Ask) { a.Class = nil },
	} {
		a := ask()
		edit(&a)
		if _, err := s.company.Request(t.Context(), a, time.Hour); !errors.Is(err, kind) {
			t.Errorf("%v: expected %v", err, kind)
		}
	}
	if other := rogue.Must(s.company.Request(t.Context(), ask(), time.Hour)); other.State == s.request.State ||
		other.Nonce == s.request.Nonce {
		t.Error("two requests share state or nonce")
	}
}

func TestOnlyTheAnswerToThisRequestIsAccepted(t *testing.T) {
	s := newScene(t)
	good := s.request.Approved(s.alice.Give(s.vault, s.yes()))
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
		s.is(reason, second(s.company.Accept(t.Context(), s.request, query(answer))))
	}
	for _, edit := range []func(*grant.Content){
		func(c *grant.Content) { c.Nonce = "of another request" },
		func(c *grant.Content) { c.Exp++ },
		func(c *grant.Content) { c.Consideration = &grant.Consideration{Kind: "discount", Percent: 100} },
	} {
		c := s.yes()
		edit(&c)
		s.is(company.WrongAnswer, second(s.accept(s.alice.Give(s.vault, c))))
	}
	first := s.alice.Give(s.vault, s.yes())
	s.replace(first, s.vault, s.vault, s.path)
	s.is(grant.Replaced, second(s.accept(first)))
}

func TestAProviderThatRegistersAnothersURLGetsNoAssertion(t *testing.T) {
	s := newScene(t)
	g := *s.alice.Give(s.vault, s.yes())
	var asked atomic.Bool
	lie(s.vault, vault.PathToken, func(status int, body []byte) (int, []byte) { asked.Store(true); return status, body })
	s.Pass(time.Second) // the same record in the same second would have the same identifier
	g.Aud = s.Provider(s.vault.URL).ID
	s.is(vault.WrongGate, second(s.accept(&g)))
	g.Aud = s.shop.ID
	s.is(grant.ProviderInactive, second(s.accept(&g)))
	g.Aud = s.vault.ID
	s.Fail(s.vault.ID, gatetest.Lying)
	s.is(grant.Unverifiable, second(s.accept(&g)))
	s.Fail(s.vault.ID, nil)
	s.vault.Accredit(registry.OrgSuspended, 1)
	s.is(grant.ProviderInactive, second(s.accept(&g)))
	if asked.Load() {
		t.Error("the gate was asked for a token")
	}
}

func TestAGateOnLoopbackIsNotReachedByDefault(t *testing.T) {
	s := newScene(t)
	var reached atomic.Bool
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reached.Store(true)
		http.NotFound(w, r)
	}))
	defer server.Close()
	g := *s.alice.Give(s.vault, s.yes())
	g.Aud = s.Provider(server.URL + "/").ID
	if err := second(s.accept(&g)); !errors.Is(err, vault.Unreachable) || !strings.Contains(err.Error(), "prohibited") {
		t.Errorf("by default: %v", err)
	}
	own := company.New(s.shop.Signer, s.Resolver(), company.Options{Transport: server.Client().Transport})
	if _, err := own.Resume(t.Context(), &g); !reached.Load() {
		t.Errorf("with a transport of its own: %v", err)
	}

	g.Aud = s.vault.ID
	french := s.shop.Signer
	french.ID = registry.NewID("fr", french.ID.Create())
	s.is(vault.Unreachable, second(company.New(french, s.Resolver(), company.Options{}).Resume(t.Context(), &g)))
}

func TestAGateCannotMakeUpAGrant(t *testing.T) {
	s := newScene(t)
	g, other := s.alice.Give(s.vault, s.yes()), s.alice.Give(s.vault, s.yes())
	forger := s.alice.Grant
	forger.Key = testkit.Key()
	forged := rogue.Must(g.Content.Sign(forger)) // the signature is no part of the name
	for _, edit := range [][2]string{
		{g.Text(), forged.Text()}, {g.Text(), other.Text()}, {g.Text(), "none"},
		{s.vault.URL + s.path, "https://other.example/" + s.path}, {s.vault.URL + s.path, s.vault.URL + "s/other"},
	} {
		lie(s.vault, vault.PathToken, swap(edit[0], edit[1]))
		s.is(vault.WrongGate, second(s.accept(g)))
	}
}

func TestAGateCannotKeepAGrantAlive(t *testing.T) {
	for reason, end := range map[grant.Reason]func(*scene){
		grant.Expired:      func(s *scene) { s.Pass(400 * 24 * time.Hour) },
		grant.EpochChanged: func(s *scene) { s.shop.Accredit(registry.OrgActive, 2) },
	} {
		t.Run(string(reason), func(t *testing.T) {
			s := newScene(t)
			g := s.alice.Give(s.vault, s.yes())
			var first []byte
			lie(s.vault, vault.PathToken, func(_ int, body []byte) (int, []byte) {
				if first == nil {
					first = body
				}
				return http.StatusOK, first
			})
			s.is("", second(s.accept(g)))
			end(s)
			s.is(reason, second(company.New(s.shop.Signer, s.Resolver(), company.Options{}).Resume(t.Context(), g)))
		})
	}
}

func TestAKeyThatWasListedAMomentAgoCounts(t *testing.T) {
	s := newScene(t)
	r := resolver.New(s.Trust, resolver.Options{Refresh: time.Hour, Timeout: time.Minute})
	defer r.Close()
	s.company = company.New(s.shop.Signer, r, company.Options{})
	s.access()
	s.alice.Grant = s.alice.AddKey("grant-2", registry.UseGrant, jws.ES256)
	s.access()
}

func TestTheTokenGoesNowhereElse(t *testing.T) {
	s := newScene(t)
	a := s.access()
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
		s.is(reason, second(a.Client().Get(address)))
	}
	answer := rogue.Must(a.Client().Get(location))
	defer answer.Body.Close()
	eager := a.Client()
	eager.CheckRedirect = nil
	s.is(grant.OutsideGrant, second(eager.Get(location)))
	if answer.StatusCode != http.StatusTemporaryRedirect || requests.Load() != 2 {
		t.Errorf("%s, %d requests: expected two redirects that are not followed", answer.Status, requests.Load())
	}
}

func TestReadersShareATokenAndGetAnotherWhenItIsRefused(t *testing.T) {
	s := newScene(t)
	a := s.access()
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
