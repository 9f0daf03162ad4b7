package gate_test

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// suspendable is a root zone that can suspend all countries.
type suspendable struct {
	resolver.Trust
	suspended atomic.Bool
}

func (z *suspendable) Registry(ctx context.Context, c registry.Country) (resolver.Registry, error) {
	if z.suspended.Load() {
		return resolver.Registry{}, &resolver.Error{Kind: resolver.Suspended, Detail: "suspended by the board"}
	}
	return z.Trust.Registry(ctx, c)
}

// outcomes holds the rejection reason for each action. An empty reason means success.
type outcomes struct {
	token, read, add  grant.Reason // the company gets a token, reads and appends
	deposit, folder   grant.Reason // the holder deposits a grant, and creates a folder
	own, list, revoke grant.Reason // the holder reads a file, lists the grants, and revokes one
}

// grantRefused returns the outcomes in which every action that needs a grant fails with r.
func grantRefused(r grant.Reason) outcomes { return outcomes{token: r, read: r, add: r, deposit: r} }

// The "and" method returns a copy of o, overridden by the non-empty fields of its argument.
func (o outcomes) and(more outcomes) outcomes {
	return outcomes{cmp.Or(more.token, o.token), cmp.Or(more.read, o.read), cmp.Or(more.add, o.add), cmp.Or(more.deposit, o.deposit),
		cmp.Or(more.folder, o.folder), cmp.Or(more.own, o.own), cmp.Or(more.list, o.list), cmp.Or(more.revoke, o.revoke)}
}

// allButRevoking returns the outcomes in which every action fails with r, except listing and revoking grants.
func allButRevoking(r grant.Reason) outcomes { return grantRefused(r).and(outcomes{folder: r, own: r}) }

// lockedOut returns the outcomes in which all the holder's actions fail with r.
func lockedOut(r grant.Reason) outcomes {
	return outcomes{deposit: r, folder: r, own: r, list: r, revoke: r}
}

// editStrand changes Alice's strand, at the gate and in her passport.
func (s *scene) editStrand(change func(*registry.Strand)) {
	strand := s.strand.Strand
	change(&strand)
	d := must(registry.NewDisclosure(strand))
	must(s.holder().Disclose(s.Context(), strand.ID, d.Text))
	s.alice.ReplaceStrand(s.strand.Digest, d.Digest)
	s.strand = d
}

// The method retire marks r.Keys[key] as retired. The argument "ago" is the time since the retirement. Alice signs grants with
// key 0, and authenticates with key 1.
func (s *scene) retire(r *gatetest.Record, key int, ago time.Duration) {
	r.Keys[key].Retired = new(s.Now().Add(-ago).Unix())
	r.PublishChanges()
}

// The function down returns a step that makes registry lookups of the given ID fail, and then advances the clock.
func down(id func(*scene) registry.ID, lasting time.Duration) func(*scene) {
	return func(s *scene) {
		s.World.SetLookupFault(id(s), gatetest.RespondUnavailable)
		s.AdvanceClock(lasting)
	}
}

func alice(s *scene) registry.ID    { return s.alice.ID }
func shop(s *scene) registry.ID     { return s.shop.ID }
func provider(s *scene) registry.ID { return s.vault.ID }

const (
	unreachable  = grant.CountryUnreachable
	unauthorised = vault.Unauthorised
)

// The table "states" describes the possible states of the passport, keys, strand, provider, company and country, each with the
// expected outcomes. A passport that is moving between countries is tested in package grant.
var states = []struct {
	name  string
	enter func(*scene)
	want  outcomes
}{
	{"all is well", func(*scene) {}, outcomes{}},
	{"passport deactivated", func(s *scene) { s.alice.Deactivate() }, grantRefused(grant.PassportInactive).and(lockedOut(unauthorised))},

	{"grant key removed", func(s *scene) {
		s.alice.Keys = s.alice.Keys[1:]
		s.alice.PublishChanges()
	}, grantRefused(grant.KeyGone)},
	{"another key under its id", func(s *scene) {
		s.alice.Keys = s.alice.Keys[1:]
		s.alice.Grant = s.alice.AddKey("grant-1", registry.UseGrant, jws.Ed25519)
	}, outcomes{token: grant.KeyGone, read: grant.KeyGone, add: grant.KeyGone}},
	{"grant key under another id", func(s *scene) {
		s.alice.Keys[0].ID, s.alice.Grant.KeyID = "new", "new"
		s.alice.PublishChanges()
	}, outcomes{}},
	{"grant key retired before the deposit", func(s *scene) { s.retire(s.alice.Record, 0, time.Hour) }, grantRefused(grant.KeyGone)},
	{"grant key retired after the deposit", func(s *scene) { s.retire(s.alice.Record, 0, 0) }, outcomes{deposit: grant.KeyGone}},
	{"auth key retired", func(s *scene) { s.retire(s.alice.Record, 1, 0) }, lockedOut(unauthorised)},
	{"grantee's key retired", func(s *scene) { s.retire(s.shop.Record, 0, 0) },
		outcomes{token: unauthorised, read: grant.KeyGone, add: grant.KeyGone}},

	// ReplaceStrand replaces one strand of the passport by another, or by none if the second digest is empty.
	{"strand removed", func(s *scene) { s.alice.ReplaceStrand(s.strand.Digest, "") },
		grantRefused(grant.StrandGone).and(outcomes{deposit: grant.NotYours})},
	{"strand with a new tag", func(s *scene) { s.editStrand(func(d *registry.Strand) { d.Tags = []string{"new"} }) }, outcomes{}},
	{"strand with one more class", func(s *scene) {
		s.editStrand(func(d *registry.Strand) { d.Class = []string{gatetest.Purchases, gatetest.Health} })
	}, grantRefused(grant.ClassChanged)},
	{"edit undone", func(s *scene) {
		before := s.strand
		s.editStrand(func(d *registry.Strand) { d.Class = nil })
		s.alice.ReplaceStrand(s.strand.Digest, before.Digest)
	}, outcomes{}},
	{"customer blocked", func(s *scene) { s.noError(s.vault.Gate.SetCustomerBlocked(s.Context(), s.alice.ID, true)) },
		grantRefused(grant.StrandGone).and(outcomes{deposit: vault.Blocked, folder: vault.Blocked})},

	{"provider suspended", func(s *scene) { s.vault.PublishAccreditation(registry.OrgSuspended, 1) },
		grantRefused(grant.ProviderInactive).and(outcomes{folder: grant.ProviderInactive})},
	{"provider revoked", func(s *scene) { s.vault.PublishAccreditation(registry.OrgRevoked, 1) },
		grantRefused(grant.ProviderInactive).and(outcomes{folder: grant.ProviderInactive})},
	{"provider deactivated", func(s *scene) { s.vault.Deactivate() },
		grantRefused(grant.ProviderInactive).and(outcomes{folder: grant.ProviderInactive})},
	{"provider's key retired", func(s *scene) { s.retire(s.vault.Record, 0, 0) },
		grantRefused(grant.ProviderInactive).and(outcomes{folder: grant.ProviderInactive})},

	{"grantee suspended", func(s *scene) { s.shop.PublishAccreditation(registry.OrgSuspended, 1) }, grantRefused(grant.GranteeInactive)},
	{"grantee revoked", func(s *scene) { s.shop.PublishAccreditation(registry.OrgRevoked, 1) }, grantRefused(grant.GranteeInactive)},
	{"grantee deactivated", func(s *scene) { s.shop.Deactivate() }, grantRefused(grant.GranteeInactive).and(outcomes{token: unauthorised})},
	// A new epoch of accreditation (2 instead of 1) means that the company has a new owner.
	{"grantee sold", func(s *scene) { s.shop.PublishAccreditation(registry.OrgActive, 2) }, grantRefused(grant.EpochChanged)},
	{"grantee has changed its use", func(s *scene) {
		s.shop.Uses[0].Class = append(s.shop.Uses[0].Class, gatetest.Health)
		s.shop.PublishChanges()
	}, grantRefused(grant.UseNotAccredited)},
	{"grantee has added a use", func(s *scene) {
		s.shop.Uses = append(s.shop.Uses, registry.Purpose{Purpose: []string{gatetest.Purpose}, Class: []string{gatetest.Health}})
		s.shop.PublishChanges()
	}, outcomes{}},

	// The maximum age of a registry proof is 5 minutes for writes and for the holder's own reads, an hour for reads under a
	// grant, and a day for revocations.
	{"holder's country away for 2 minutes", down(alice, time.Minute), outcomes{}},
	{"holder's country away for 10 minutes", down(alice, 10*time.Minute),
		outcomes{add: unreachable, deposit: unreachable, folder: unreachable, own: unreachable}},
	{"holder's country away for 2 hours", down(alice, 2*time.Hour), allButRevoking(unreachable)},
	{"holder's country away for 25 hours", down(alice, 25*time.Hour), grantRefused(unreachable).and(lockedOut(unreachable))},
	{"grantee's country away for 10 minutes", down(shop, 10*time.Minute), outcomes{add: unreachable, deposit: unreachable}},
	{"grantee's country away for 2 hours", down(shop, 2*time.Hour), grantRefused(unreachable)},
	{"provider's country away for 10 minutes", down(provider, 10*time.Minute),
		outcomes{add: unreachable, deposit: unreachable, folder: unreachable}},
	{"provider's country away for 2 hours", down(provider, 2*time.Hour), grantRefused(unreachable).and(outcomes{folder: unreachable})},
	{"holder's country lies", func(s *scene) { s.World.SetLookupFault(s.alice.ID, gatetest.RespondNotFoundWithoutProof) }, allButRevoking(grant.Unverifiable)},
	{"country suspended", func(s *scene) { s.vault.Config.Trust.(*suspendable).suspended.Store(true) },
		allButRevoking(grant.CountrySuspended)},
	{"a restart while all countries are away", func(s *scene) {
		for _, id := range []registry.ID{s.alice.ID, s.shop.ID, s.vault.ID} {
			s.World.SetLookupFault(id, gatetest.RespondUnavailable)
		}
		s.vault.SetHandler(s.vault.StartAnotherGate())
	}, allButRevoking(unreachable)},
}

// Alice has given a shop a grant to read and append. In each state, all eight actions must have the listed outcomes.
func TestAccessDependsOnPassportCompanyAndProviderState(t *testing.T) {
	t.Parallel()
	for _, state := range states {
		t.Run(state.name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := newScene(t, func(c *gate.Config) { c.Trust = &suspendable{Trust: c.Trust} })
				ctx := t.Context()
				g := s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Append} })
				shop := s.shopSession(g)
				began := s.Now()
				must(shop.Token(ctx))

				state.enter(s)
				s.ExpireCaches()
				// Get a new token only if the token from before the state change has expired.
				if s.Now().Sub(began) > gate.TokenLife {
					shop = s.shopSession(g)
				}

				reason := func(err error) grant.Reason {
					if err != nil && grant.ReasonOf(err) == "" {
						t.Fatalf("got the error %v, want one with a reason", err)
					}
					return grant.ReasonOf(err)
				}

				got := outcomes{
					token:   reason(errOf(s.shopSession(g).Token(ctx))),
					read:    reason(s.read(shop)),
					add:     reason(errOf(shop.Append(ctx, s.path, textUpload("more")))),
					deposit: reason(errOf(s.holder().Deposit(ctx, must(s.draft().Sign(s.alice.Grant))))),
					folder:  reason(errOf(s.holder().Place(ctx, "new", ""))),
					own:     reason(s.read(s.holder())),
					list:    reason(errOf(s.holder().Holder(ctx))),
					revoke:  reason(errOf(s.holder().Revoke(ctx, g.Name))),
				}

				if got != state.want {
					t.Errorf("\ngot      %+v\nexpected %+v", got, state.want)
				}
			})
		})
	}
}

// A thief with the holder's phone replaces the passport's keys, and deletes the files. After the holder recovers the passport,
// the grants work again, and the files can be undeleted from the gate's trash.
func TestGrantsAndFilesAreRecoverableAfterDeviceTheft(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		g := s.giveGrant(nil)
		ownKeys := slices.Clone(s.alice.Keys)
		health := s.alice.AddStrand(s.vault, "health", registry.Granted, gatetest.Health).Strand.Path
		s.noError(s.put("b.txt", "hers"))

		s.alice.Keys = nil
		stolen := s.alice.AddKey("auth-1", registry.UseAuth, jws.Ed25519)
		thief := s.vault.Client().As(stolen, vault.ScopeHolder)
		s.noError(thief.Delete(ctx, s.path, "a.txt"))
		s.noError(thief.Put(ctx, s.path, "b.txt", textUpload("ruined")))
		s.noError(thief.DeletePlace(ctx, "health", health))
		s.wantReason(grant.KeyGone, s.read(s.shopSession(g)))

		// Three days later, the thief begins an upload.
		s.AdvanceClock(3 * day)
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		thief = s.vault.Client().As(stolen, vault.ScopeHolder)
		content, sender := io.Pipe()
		late := make(chan error)
		must(thief.Holder(ctx))
		go func() { late <- thief.Put(ctx, s.path, "b.txt", vault.Upload{Body: content, Size: -1}) }()
		must(sender.Write(make([]byte, 1000)))
		synctest.Wait() // wait until the gate is reading the upload

		// The holder recovers the passport, and undeletes everything.
		s.alice.Keys = ownKeys
		s.alice.PublishChanges()
		holder := s.holder()
		for _, d := range must(holder.Deleted(ctx)) {
			s.noError(holder.Undelete(ctx, d.ID))
		}
		s.wantReason(grant.KeyGone, errOf(thief.Holder(ctx))) // rejected at once, because the holder's sign-in refreshed the cached record

		sender.Close()
		if err := <-late; !errors.Is(err, grant.KeyGone) && !errors.Is(err, vault.Unreachable) {
			t.Fatalf("the thief's unfinished upload: got %v, want KeyGone or Unreachable", err)
		}
		s.noError(s.read(s.shopSession(g)))
		s.equal("content of b.txt", must(s.get(holder, "b.txt")), "hers")
		s.equal("name", must(holder.Files(ctx, health))[0].Name, "a.txt")
	})
}

// A client assertion can be exchanged for a token only once. Even a second gate on the same store rejects a replay.
func TestClientAssertionCannotBeReplayed(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		form := tokenForm(vault.ScopeOf(s.giveGrant(nil).Name), must(grant.Assert(s.shop.Signer, s.vault.URL, s.Now())))
		status := func() int {
			answer, _ := s.post(form)
			return answer.StatusCode
		}

		s.equal("status of the first use", status(), http.StatusOK)
		s.equal("status of the replay", status(), http.StatusUnauthorized)
		sibling := s.vault.StartAnotherGate()
		s.vault.SetHandler(sibling)

		for range 4 { // repeat until well after the assertion has expired
			s.noError(sibling.RunMaintenance(t.Context()))
			s.equal("status of a replay at the second gate", status(), http.StatusUnauthorized)
			s.AdvanceClock(55 * time.Second)
		}
	})
}

func TestExpiredAccessTokenIsRejected(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		shop := s.shopSession(s.giveGrant(nil))
		must(shop.Token(t.Context()))
		s.AdvanceClock(gate.TokenLife)
		answer, _ := s.send(shop, "GET", s.path+"/a.txt", "")
		s.equal("HTTP status", answer.StatusCode, http.StatusUnauthorized)
		s.equal("WWW-Authenticate", answer.Header.Get("WWW-Authenticate"), `Bearer realm="dcann", error="invalid_token"`)
	})
}

func TestTokenRequestForUnknownGrantSkipsRegistryLookup(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		g := s.giveGrant(nil)
		stranger := s.NewCompany(nil)

		// The response is the same for another company's grant as for a grant that does not exist.
		var answers []string
		for _, name := range []grant.Name{g.Name, grant.Name(jws.NameOf(nil))} {
			_, body := s.post(tokenForm(vault.ScopeOf(name), must(grant.Assert(stranger.Signer, s.vault.URL, s.Now()))))
			answers = append(answers, body)
		}

		s.equal("response", answers[0], answers[1])
		s.equal("registry lookups", s.LookupCount(stranger.ID), 0)
	})
}

func TestRateLimitAppliesPerClientAddress(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		g := s.giveGrant(nil)

		// Limit the client's address to a single registry lookup.
		s.vault.Config.LimitLoopback = true
		s.vault.Config.Limits.LookupsPerSecond = 1e-6
		s.vault.SetHandler(s.vault.StartAnotherGate())
		must(s.NewPassport().SessionAt(s.vault).Token(ctx))
		stranger := s.NewPassport()
		s.wantReason(vault.RateLimited, errOf(stranger.SessionAt(s.vault).Token(ctx)))
		s.equal("registry lookups", s.LookupCount(stranger.ID), 0)

		holder := s.holder()
		s.noError(s.read(holder)) // an existing customer's record is cached, so it needs no lookup
		forged := grant.Signer{ID: s.alice.ID, KeyID: "auth-1", Key: stranger.Auth.Key}
		// A forged request for a customer gets the same error as the stranger did, so the error does not reveal who is a customer.
		s.wantReason(vault.RateLimited, errOf(s.vault.Client().Token(ctx, forged, vault.ScopeHolder)))

		// Limit the client's address to a single request. Revocations are exempt from the limit.
		s.vault.Config.Limits.RequestsPerSecond = 1e-6
		s.vault.SetHandler(s.vault.StartAnotherGate())
		s.noError(s.read(holder))
		s.wantReason(vault.RateLimited, s.read(holder))
		s.noError(errOf(holder.Revoke(ctx, g.Name)))
	})
}

func TestDiscoverRejectsGateOfAnotherProvider(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		impostor := s.NewProvider(s.vault.URL)
		s.wantReason(vault.WrongGate, errOf(vault.Discover(t.Context(), impostor.ID, &impostor.Record.Record, s.Transport)))
	})
}

// When the provider registers a new URL, the running gate serves under it without a restart.
func TestGateAdoptsNewEndpointURLWithoutRestart(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		g := s.giveGrant(nil)
		s.vault.URL += "people/data/"
		s.vault.Endpoints[0].URL = s.vault.URL
		s.vault.PublishChanges()
		s.ExpireCaches()
		s.noError(s.read(s.shopSession(g)))
		s.equal("issuer", s.vault.Gate.IssuerURL(), s.vault.URL)
	})
}
