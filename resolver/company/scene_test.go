package company_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// scene is the test fixture: a real gate that stores Alice's purchases, and a shop that has requested them.
type scene struct {
	*testing.T
	*gatetest.World
	vault    *gatetest.Vault
	shop     gatetest.Organisation
	alice    gatetest.Passport
	path     string
	company  *company.Company
	request  *grant.Request
	replaced atomic.Pointer[grant.Grant] // the last successor passed to OnReplaced
}

// defaultAsk asks to read and append purchases for 90 days.
func defaultAsk() grant.Ask {
	return grant.Ask{
		Life:        90,
		RedirectURI: "https://shop.example/back",
		Permission: grant.Permission{
			Actions: []grant.Action{grant.Read, grant.Append},
			Class:   []string{gatetest.Purchases},
			Purpose: gatetest.Purpose,
		},
	}
}

// sceneIn registers the vault, the shop and Alice. The shop is accredited for grants of at most 100 days.
func sceneIn(w *gatetest.World) *scene {
	s := &scene{World: w, vault: w.NewVault(nil), shop: w.NewCompany(&registry.Bounds{Life: 100}), alice: w.NewPassport()}
	s.path = s.addStrand(s.alice, s.vault)
	return s
}

// newScene marks the test as parallel, and returns a scene with the shop's Company and a pending request.
func newScene(t *testing.T) *scene {
	t.Parallel()
	s := sceneIn(gatetest.New(t))
	s.T = t
	s.company = company.New(s.shop.Signer, s.NewResolver(),
		company.Options{OnReplaced: func(_, g *grant.Grant) { s.replaced.Store(g) }})
	t.Cleanup(s.company.Close)
	s.request = rogue.Must(s.company.Request(t.Context(), defaultAsk(), time.Hour))
	return s
}

// addStrand creates a purchases strand for a passport at a vault, and returns the strand's path.
func (s *scene) addStrand(p gatetest.Passport, v *gatetest.Vault) string {
	return p.AddStrand(v, "purchases", registry.Granted, gatetest.Purchases).Strand.Path
}

// approval returns the unsigned grant that the request asks for.
func (s *scene) approval() grant.Content {
	return s.request.Approve(s.vault.ID, []string{s.path}, 1, 0, s.Now())
}

func query(address string) url.Values { return rogue.Must(url.Parse(address)).Query() }

// accept calls Company.Accept with the redirect that a wallet would send to deliver the grant g.
func (s *scene) accept(g *grant.Grant) (*company.Access, error) {
	return s.company.Accept(s.Context(), s.request, query(s.request.Approved(g)))
}

// newAccess lets Alice approve the request, and returns the company's access.
func (s *scene) newAccess() *company.Access {
	return rogue.Must(s.accept(s.alice.GiveGrant(s.vault, s.approval())))
}

// replace creates and returns a successor of the given grant. The parameter "to" is the vault that stores the successor, and
// "from" is the vault that marks the given grant as replaced.
func (s *scene) replace(old *grant.Grant, from, to *gatetest.Vault, path string) *grant.Grant {
	c := old.Successor(s.Now())
	c.Aud = to.ID
	c.Paths = []string{path}
	next := s.alice.GiveGrant(to, c)
	rogue.Must(s.alice.SessionAt(from).Replace(s.Context(), old.Name, next))
	return next
}

func (s *scene) noError(err error) {
	s.Helper()
	if err != nil {
		s.Fatalf("got the error %q (%v), want none", grant.ReasonOf(err), err)
	}
}

// wantReason expects an error with this reason, or no error if reason is empty.
func (s *scene) wantReason(reason grant.Reason, err error) {
	s.Helper()
	if reason == "" {
		s.noError(err)
	} else if !errors.Is(err, reason) {
		s.Fatalf("got the error %q (%v), want %q", grant.ReasonOf(err), err, reason)
	}
}

func errOf[T any](_ T, err error) error { return err }

// read fetches a.txt, the initial file of every test strand, and checks its content.
func read(a *company.Access, location string) error {
	answer, err := a.Client().Get(location + "a.txt")
	if err != nil {
		return err
	}
	if answer.StatusCode != http.StatusOK {
		return vault.Refusal(answer)
	}
	defer answer.Body.Close()
	if text, _ := io.ReadAll(answer.Body); string(text) != "hello" {
		return fmt.Errorf("a.txt: got %q, want hello", text)
	}
	return nil
}

// editResponses applies an edit function to the gate's responses on one route.
func editResponses(v *gatetest.Vault, route string, edit func(status int, body []byte) (int, []byte)) {
	v.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.URL.Path, route) {
			v.Gate.ServeHTTP(w, r)
			return
		}
		honest := httptest.NewRecorder()
		v.Gate.ServeHTTP(honest, r)
		status, body := edit(honest.Code, honest.Body.Bytes())
		w.Header().Set(vault.HeaderGate, "1")
		w.WriteHeader(status)
		_, _ = w.Write(body)
	}))
}

// replaceText returns an edit function for editResponses that replaces a string in the response body.
func replaceText(old, by string) func(int, []byte) (int, []byte) {
	return func(status int, body []byte) (int, []byte) {
		return status, bytes.ReplaceAll(body, []byte(old), []byte(by))
	}
}

func upload(text string) vault.Upload {
	return vault.Upload{Body: strings.NewReader(text), Size: int64(len(text))}
}
