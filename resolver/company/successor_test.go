package company_test

import (
	"encoding/json/v2"
	"errors"
	"net/http"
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

// A successor is a grant that replaces another. An Access follows the chain of successors by itself, even to another
// vault.
func TestSuccessorGrantIsUsedAfterVaultMove(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	first := a.Grant()
	location := a.Locations()[0]

	// Use a separate Access for each kind of call, so that each call has to discover the move itself.
	lister, writer := rogue.Must(s.company.Resume(t.Context(), first)), rogue.Must(s.company.Resume(t.Context(), first))
	poster := rogue.Must(s.company.Resume(t.Context(), first))

	// Alice renews the grant, and then moves it to another vault.
	other := s.NewVault(nil)
	path := s.addStrand(s.alice, other)
	renewed := s.replace(first, s.vault, s.vault, s.path)
	last := s.replace(renewed, s.vault, other, path)

	s.noError(read(a, location))
	if got := a.Grant().Name; got != last.Name {
		t.Errorf("grant in use: got %s, want %s", got, last.Name)
	}
	if got := s.replaced.Load().Name; got != last.Name {
		t.Errorf("grant passed to OnReplaced: got %s, want %s", got, last.Name)
	}
	if got, want := a.Locations()[0], other.URL+path+"/"; got != want {
		t.Errorf("location: got %s, want %s", got, want)
	}
	s.noError(errOf(lister.Files(t.Context(), location)))

	// Append cannot rewind its body, so the caller must retry. The HTTP client rewinds the body and retries by itself.
	s.wantReason(grant.Replaced, errOf(writer.Append(t.Context(), location, upload("socks"))))
	s.noError(errOf(writer.Append(t.Context(), location, upload("socks"))))
	answer := rogue.Must(poster.Client().Post(location, "text/plain", strings.NewReader("shoes")))
	answer.Body.Close()

	// The folder starts with a.txt ("hello"). With "socks" and "shoes", that makes three files of five bytes.
	if files := rogue.Must(s.alice.SessionAt(other).Files(t.Context(), path)); len(files) != 3 ||
		files[0].Size+files[1].Size+files[2].Size != 15 {
		t.Errorf("new vault after POST (%s): got %+v, want 3 files of 15 bytes in all", answer.Status, files)
	}

	if r := rogue.Must(s.company.GiveUp(t.Context(), first)); r.Grant != last.Name || r.Event != grant.EventRevoked {
		t.Errorf("gave up %+v, want the successor", r)
	}
	s.wantReason(grant.Revoked, read(a, location))
}

// claimSuccessor makes a gate reject the given number of token requests. Each rejection claims that the named grant has replaced
// the requested one.
func claimSuccessor(v *gatetest.Vault, times int64, provider registry.ID, name grant.Name) {
	var n atomic.Int64
	editResponses(v, vault.PathToken, func(status int, body []byte) (int, []byte) {
		if n.Add(1) > times {
			return status, body
		}
		return http.StatusBadRequest, rogue.Must(json.Marshal(vault.Problem{
			Error:     "invalid_scope",
			Reason:    grant.Replaced,
			Provider:  provider,
			Successor: name,
		}))
	})
}

// The company verifies the successor that a gate names. The successor must be signed by the same holder, name the old grant, and
// have the same nonce and price.
func TestInvalidSuccessorGrantIsRejected(t *testing.T) {
	s := newScene(t)
	old := s.newAccess().Grant()
	s.AdvanceClock(time.Second) // so that the second passport and vault get different IDs
	other := s.NewVault(nil)
	mallory := s.NewPassport()
	alicePath := s.addStrand(s.alice, other)
	malloryPath := s.addStrand(mallory, other)

	successor := func(by gatetest.Passport, path string, edit func(*grant.Content)) grant.Name {
		c := old.Successor(s.Now())
		c.Aud = other.ID
		c.Paths = []string{path}
		edit(&c)
		return by.GiveGrant(other, c).Name
	}

	for what, name := range map[string]grant.Name{
		"of another passport": successor(mallory, malloryPath, func(*grant.Content) {}),
		"replaces nothing":    successor(s.alice, alicePath, func(c *grant.Content) { c.Replaces = "" }),
		"of another request":  successor(s.alice, alicePath, func(c *grant.Content) { c.Nonce = "other" }),
		"with a higher price": successor(s.alice, alicePath, func(c *grant.Content) {
			c.Consideration = &grant.Consideration{Kind: "discount", Percent: 99}
		}),
		"with a malformed name": "../holder",
	} {
		claimSuccessor(s.vault, 1, other.ID, name)
		if _, err := s.company.Resume(t.Context(), old); !errors.Is(err, company.FalseSuccessor) || s.replaced.Load() != nil {
			t.Errorf("successor %s: got %v, reported %v; want FalseSuccessor, none reported", what, err, s.replaced.Load())
		}
	}

	// The gate names the grant as its own successor.
	claimSuccessor(s.vault, 1000, s.vault.ID, old.Name)
	s.wantReason(company.FalseSuccessor, errOf(s.company.Resume(t.Context(), old)))

	// A valid successor is accepted.
	claimSuccessor(s.vault, 1, other.ID, successor(s.alice, alicePath, func(*grant.Content) {}))
	s.noError(errOf(s.company.Resume(t.Context(), old)))
}

// An inactive provider is not trusted with data, but may still tell the company where a grant has moved.
func TestInactiveProviderCanStillPointToSuccessorGrant(t *testing.T) {
	for what, end := range map[string]func(*gatetest.Vault){
		"suspended": func(v *gatetest.Vault) { v.PublishAccreditation(registry.OrgSuspended, 1) },
		"closed":    func(v *gatetest.Vault) { v.Deactivate() },
	} {
		t.Run(what, func(t *testing.T) {
			s := newScene(t)
			old := s.newAccess().Grant()
			other := s.NewVault(nil)
			path := s.addStrand(s.alice, other)
			atOldVault := s.alice.SessionAt(s.vault)
			end(s.vault)
			s.company = company.New(s.shop.Signer, s.NewResolver(), company.Options{})
			defer s.company.Close()

			// The gate has not noticed that its provider is inactive, and still issues tokens.
			s.wantReason(grant.ProviderInactive, errOf(s.company.Resume(t.Context(), old)))

			// Alice moves the grant to the other vault.
			s.ExpireCaches()
			c := old.Successor(s.Now())
			c.Aud = other.ID
			c.Paths = []string{path}
			next := s.alice.GiveGrant(other, c)
			rogue.Must(atOldVault.Replace(t.Context(), old.Name, next))
			a, err := s.company.Resume(t.Context(), old)
			s.noError(err)
			s.noError(read(a, a.Locations()[0]))
			if r := rogue.Must(s.company.GiveUp(t.Context(), old)); r.Grant != next.Name {
				t.Errorf("gave up %s, want the successor", r.Grant)
			}
		})
	}
}
