package company_test

import (
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

func TestAccessFollowsSuccessorAfterVaultMove(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	first, location := a.Grant(), a.Locations()[0]
	lister, writer := rogue.Must(s.company.Resume(t.Context(), first)), rogue.Must(s.company.Resume(t.Context(), first))
	poster := rogue.Must(s.company.Resume(t.Context(), first))
	other := s.Vault(nil)
	path := s.addStrand(s.alice, other)
	last := s.replace(s.replace(first, s.vault, s.vault, s.path), s.vault, other, path) // renewed, and then moved

	s.wantReason("", read(a, location))
	if a.Grant().Name != last.Name || s.replaced.Load().Name != last.Name || a.Locations()[0] != other.URL+path+"/" {
		t.Errorf("goes on with %s at %s: expected %s", a.Grant().Name, a.Locations(), last.Name)
	}
	s.wantReason("", errOf(lister.Files(t.Context(), location)))
	s.wantReason(grant.Replaced, errOf(writer.Append(t.Context(), location, upload("socks"))))
	s.wantReason("", errOf(writer.Append(t.Context(), location, upload("socks"))))
	answer := rogue.Must(poster.Client().Post(location, "text/plain", strings.NewReader("shoes")))
	answer.Body.Close()
	if files := rogue.Must(s.alice.At(other).Files(t.Context(), path)); len(files) != 3 ||
		files[0].Size+files[1].Size+files[2].Size != 15 {
		t.Errorf("after %s, the new vault has %+v", answer.Status, files)
	}

	if r := rogue.Must(s.company.GiveUp(t.Context(), first)); r.Grant != last.Name || r.Event != grant.EventRevoked {
		t.Errorf("gave up %+v: expected the successor", r)
	}
	s.wantReason(grant.Revoked, read(a, location))
}

// claimSuccessor lets a gate answer the next requests for a token with a successor, so many times.
func claimSuccessor(v *gatetest.Vault, times int64, provider registry.ID, name grant.Name) {
	var n atomic.Int64
	editResponses(v, vault.PathToken, func(status int, body []byte) (int, []byte) {
		if n.Add(1) > times {
			return status, body
		}
		return http.StatusBadRequest, rogue.Must(json.Marshal(vault.Problem{Error: "invalid_scope", Reason: grant.Replaced,
			Provider: provider, Successor: name}))
	})
}

func TestFalseSuccessorIsRefused(t *testing.T) {
	s := newScene(t)
	old := s.newAccess().Grant()
	s.Pass(time.Second) // for another identifier
	other, mallory := s.Vault(nil), s.Passport()
	hers, malloryPath := s.addStrand(s.alice, other), s.addStrand(mallory, other)
	successor := func(by gatetest.Passport, path string, edit func(*grant.Content)) grant.Name {
		c := old.Successor(s.Now())
		c.Aud, c.Paths = other.ID, []string{path}
		edit(&c)
		return by.Give(other, c).Name
	}
	for what, name := range map[string]grant.Name{
		"of another passport": successor(mallory, malloryPath, func(*grant.Content) {}),
		"replaces nothing":    successor(s.alice, hers, func(c *grant.Content) { c.Replaces = "" }),
		"of another request":  successor(s.alice, hers, func(c *grant.Content) { c.Nonce = "other" }),
		"with a higher price": successor(s.alice, hers, func(c *grant.Content) {
			c.Consideration = &grant.Consideration{Kind: "discount", Percent: 99}
		}),
		"with a name of no form": "../holder",
	} {
		claimSuccessor(s.vault, 1, other.ID, name)
		if _, err := s.company.Resume(t.Context(), old); !errors.Is(err, company.FalseSuccessor) || s.replaced.Load() != nil {
			t.Errorf("%s: %v", what, err)
		}
	}
	claimSuccessor(s.vault, 1000, s.vault.ID, old.Name)
	s.wantReason(company.FalseSuccessor, errOf(s.company.Resume(t.Context(), old)))

	claimSuccessor(s.vault, 1, other.ID, successor(s.alice, hers, func(*grant.Content) {}))
	s.wantReason("", errOf(s.company.Resume(t.Context(), old)))
}

func TestShopFindsTheSuccessorAtAnInactiveProvider(t *testing.T) {
	for what, end := range map[string]func(*gatetest.Vault){
		"suspended": func(v *gatetest.Vault) { v.Accredit(registry.OrgSuspended, 1) },
		"closed":    func(v *gatetest.Vault) { v.Deactivate() },
	} {
		t.Run(what, func(t *testing.T) {
			s := newScene(t)
			old, other := s.newAccess().Grant(), s.Vault(nil)
			path, hers := s.addStrand(s.alice, other), s.alice.At(s.vault)
			end(s.vault)
			s.company = company.New(s.shop.Signer, s.Resolver(), company.Options{})
			defer s.company.Close()
			// The gate has not noticed yet, and still gives tokens.
			s.wantReason(grant.ProviderInactive, errOf(s.company.Resume(t.Context(), old)))

			s.Refresh()
			c := old.Successor(s.Now())
			c.Aud, c.Paths = other.ID, []string{path}
			next := s.alice.Give(other, c)
			rogue.Must(hers.Replace(t.Context(), old.Name, next))
			a, err := s.company.Resume(t.Context(), old)
			s.wantReason("", err)
			s.wantReason("", read(a, a.Locations()[0]))
			if r := rogue.Must(s.company.GiveUp(t.Context(), old)); r.Grant != next.Name {
				t.Errorf("gave up %s: expected the successor", r.Grant)
			}
		})
	}
}
