package company_test

import (
	"errors"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/company"
)

// askToSignIn replaces the scene's request with a sign-in request based on the given Ask.
func (s *scene) askToSignIn(a grant.Ask) {
	a.SignIn = true
	a.RedirectURI = defaultAsk().RedirectURI
	s.request = rogue.Must(s.company.Request(s.Context(), a, time.Hour))
}

// signIn calls Company.SignIn with a response signed by the given signer. g is the accompanying grant, or nil.
func (s *scene) signIn(by grant.Signer, g *grant.Grant) (*company.SignIn, error) {
	return s.company.SignIn(s.Context(), s.request, query(rogue.Must(s.request.SignedIn(by, g, time.Now()))))
}

// A sign-in proves control of a passport. It must be current, and must name this shop and this request. Its signer must be an
// active grant key, such as s.alice.Grant. An empty Ask requests no data.
func TestSignInProvesControlOfPassport(t *testing.T) {
	s := newScene(t)
	g := s.alice.GiveGrant(s.vault, s.approval())
	s.askToSignIn(grant.Ask{})
	in := rogue.Must(s.signIn(s.alice.Grant, nil))
	if in.Passport != s.alice.ID || in.Key != s.alice.Grant.Key.Public().Multikey() {
		t.Errorf("got the passport %s, key %s; want %s with its grant key", in.Passport, in.Key, s.alice.ID)
	}
	if in.Nonce != s.request.Nonce {
		t.Errorf("nonce: got %q, want %q", in.Nonce, s.request.Nonce)
	}
	if in.Access != nil {
		t.Errorf("access: got %+v, want none", in.Access)
	}

	// SignIn rejects a statement with the wrong audience, nonce or time, and reports a denial.
	take := func(answer url.Values) error { return errOf(s.company.SignIn(t.Context(), s.request, answer)) }
	changed := func(change func(*grant.SignInContent)) url.Values {
		c := grant.SignInContent{Aud: s.shop.ID, Nonce: s.request.Nonce, Iat: time.Now().Unix(), Exp: time.Now().Unix() + 300}
		change(&c)
		return url.Values{"state": {s.request.State}, "signin": {rogue.Must(c.Sign(s.alice.Grant)).Text()}}
	}

	s.noError(take(changed(func(*grant.SignInContent) {})))
	s.wantReason(company.WrongAnswer, take(changed(func(c *grant.SignInContent) { c.Aud = s.vault.ID })))
	s.wantReason(company.WrongAnswer, take(changed(func(c *grant.SignInContent) { c.Nonce = "other" })))
	s.wantReason(company.WrongAnswer, take(changed(func(c *grant.SignInContent) {
		c.Iat = c.Iat + 3600
		c.Exp = c.Exp + 3600
	})))

	s.wantReason(grant.Expired, take(changed(func(c *grant.SignInContent) {
		c.Iat = c.Iat - 360
		c.Exp = c.Exp - 360
	})))
	s.wantReason(company.Denied, take(query(s.request.Denied())))

	// SignIn rejects a grant that was not requested, and a statement signed with the wrong key.
	s.wantReason(company.WrongAnswer, errOf(s.signIn(s.alice.Grant, g)))
	s.wantReason(grant.KeyGone, errOf(s.signIn(s.alice.Auth, nil)))
	s.wantReason(grant.PassportInactive, errOf(s.signIn(s.shop.Signer, nil)))
	forged := s.alice.Grant
	forged.Key = testkit.Key()
	s.wantReason(company.WrongAnswer, errOf(s.signIn(forged, nil)))

	// No time passes from here on, so the cached records would still allow each of the following sign-ins. SignIn must therefore
	// bypass the cache.
	//
	// Alice adds a second grant key. She retires the first key, and then removes it.
	next := s.alice.AddKey("grant-2", registry.UseGrant, jws.Ed25519)
	s.alice.Keys[0].Retired = new(time.Now().Unix())
	s.alice.PublishChanges()
	s.wantReason(grant.KeyGone, errOf(s.signIn(s.alice.Grant, nil)))
	s.alice.Keys = s.alice.Keys[1:]
	s.alice.PublishChanges()
	s.wantReason(grant.KeyGone, errOf(s.signIn(s.alice.Grant, nil)))

	s.noError(errOf(s.signIn(next, nil)))

	// The shop is suspended, and then Alice's registry goes down.
	s.shop.PublishAccreditation(registry.OrgSuspended, 1)
	s.wantReason(grant.GranteeInactive, errOf(s.signIn(next, nil)))
	s.SetLookupFault(s.alice.ID, gatetest.RespondUnavailable)
	s.wantReason(grant.CountryUnreachable, errOf(s.signIn(next, nil)))
}

// If the request also asks for data, the sign-in must name a valid grant. That grant must belong to the same passport and cover
// the request, but may come from an earlier request.
func TestSignInNeedsGrantIfDataIsRequested(t *testing.T) {
	s := newScene(t)
	earlier := s.alice.GiveGrant(s.vault, s.approval())
	bob := s.NewPassport()
	s.askToSignIn(defaultAsk())
	in := rogue.Must(s.signIn(s.alice.Grant, earlier))
	s.noError(read(in.Access, in.Access.Locations()[0]))

	// The grant is missing, or belongs to another passport.
	s.wantReason(company.WrongAnswer, errOf(s.signIn(s.alice.Grant, nil)))
	s.wantReason(company.WrongAnswer, errOf(s.signIn(bob.Grant, earlier)))

	// The sign-in is missing.
	fresh := s.alice.GiveGrant(s.vault, s.approval())
	s.wantReason(company.WrongAnswer, errOf(s.company.SignIn(t.Context(), s.request, query(s.request.Approved(fresh)))))
	if _, err := s.accept(fresh); !errors.Is(err, registry.Invalid) {
		t.Errorf("Accept of a grant without its sign-in: got %v, want %v", err, registry.Invalid)
	}

	// The grant is not the one that the sign-in names.
	swapped := query(rogue.Must(s.request.SignedIn(s.alice.Grant, earlier, time.Now())))
	swapped.Set("grant", string(fresh.Name))
	s.wantReason(company.WrongAnswer, errOf(s.company.SignIn(t.Context(), s.request, swapped)))

	// The grant allows too little, or is revoked.
	less := s.approval()
	less.Actions = less.Actions[:1]
	s.wantReason(company.WrongAnswer, errOf(s.signIn(s.alice.Grant, s.alice.GiveGrant(s.vault, less))))
	rogue.Must(s.alice.SessionAt(s.vault).Revoke(t.Context(), earlier.Name))
	s.wantReason(grant.Revoked, errOf(s.signIn(s.alice.Grant, earlier)))

	// The request also asks for an attested mobile number.
	telecom := s.NewAttestor("telecom.example")
	asked := defaultAsk()
	asked.Links = []grant.LinkAsk{{Kind: grant.LinkMobile}}
	s.askToSignIn(asked)
	s.wantReason(company.WrongAnswer, errOf(s.signIn(s.alice.Grant, fresh)))

	showing := func(by gatetest.Organisation) *grant.Grant {
		c := s.approval()
		c.Links = []string{by.AttestMobileNumber(s.alice).Show()}
		return s.alice.GiveGrant(s.vault, c)
	}

	s.wantReason(grant.AttestorInactive, errOf(s.signIn(s.alice.Grant, showing(s.shop))))
	linked := showing(telecom)
	if l := rogue.Must(s.signIn(s.alice.Grant, linked)).Access.Link(grant.LinkMobile); l == nil || l.Iss != telecom.ID {
		t.Errorf("mobile link: got %+v, want one of %s", l, telecom.ID)
	}

	// The shop has a new owner.
	s.shop.PublishAccreditation(registry.OrgActive, 2)
	s.wantReason(grant.EpochChanged, errOf(s.signIn(s.alice.Grant, linked)))
}

// A node can prove a change only after its next checkpoint, and a witness can delay that checkpoint. SignIn must reject a removed
// key even before the node can prove the removal.
func TestSignInRejectsRecentlyRemovedKey(t *testing.T) {
	s := newScene(t)
	s.askToSignIn(grant.Ask{})
	neverPublishes := func() http.HandlerFunc {
		published := s.LaggingNodeFault(false)
		return func(w http.ResponseWriter, r *http.Request) {
			if r.FormValue(wire.ParamSealed) == "true" {
				gatetest.RespondUnavailable(w, r)
				return
			}
			published(w, r)
		}
	}

	s.SetLookupFault(s.shop.ID, neverPublishes())
	s.noError(errOf(s.signIn(s.alice.Grant, nil)))

	late, heldBack := s.LaggingNodeFault(true), neverPublishes()
	s.alice.Keys = s.alice.Keys[1:]
	s.alice.PublishChanges()
	s.SetLookupFault(s.shop.ID, nil)
	s.SetLookupFault(s.alice.ID, heldBack)
	s.wantReason(grant.CountryUnreachable, errOf(s.signIn(s.alice.Grant, nil)))
	s.SetLookupFault(s.alice.ID, late)
	s.wantReason(grant.KeyGone, errOf(s.signIn(s.alice.Grant, nil)))
}
