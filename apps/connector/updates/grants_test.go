package updates_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

const day = 24 * time.Hour

// The fixture's grants last 90 days, and let the company keep data for 30 days after a grant ends. Each call of expectEvents
// lists all of a customer's events so far, and returns the data of the last event.
func TestRevocationEndsAccessAndSetsDeletionDeadline(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)
		s.expectReadable(h)

		s.revoke(h)
		s.notify(s.vault.ID)
		got := s.expectEvents(h, "granted", "revoked")
		if got.Permission != h.permission || got.DeleteBy.Sub(s.Now().Add(30*day)).Abs() > time.Hour {
			t.Errorf("got %+v, want the permission %s, and deletion in 30 days", got, h.permission)
		}
		if _, err := s.access(h); !errors.Is(err, grant.Revoked) { // fails even though the grant's token is cached
			t.Errorf("Access after the revocation: got %v, want Revoked", err)
		}

		_, err := s.store.AddCustomer(s.Context(), customers.AddCustomerParams{Application: "shop", Passport: h.ID, Grant: h.grant})
		if !errors.Is(err, grant.Revoked) {
			t.Errorf("Admit after the revocation: got %v, want Revoked", err)
		}
	})
}

func TestGateNotificationsAreTurnedIntoEvents(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newStoppedFixture(t)
		s.shop = s.NewCompanyWithDomain("shop.home.arpa", nil) // gates do not send notices to .example domains
		s.ServeDomain(s.shop.Domain, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.public.Load().ServeHTTP(w, r) }))
		s.start()
		h := s.newCustomer(s.vault, subscribe)
		rogue.Must(0, h.SessionAt(s.vault).Put(s.Context(), h.strand.Strand.Path, "b.txt",
			vault.Upload{Body: strings.NewReader("new"), Size: 3}))
		s.expectEvents(h, "granted", "changed")
		s.revoke(h)
		s.expectEvents(h, "granted", "changed", "revoked")
	})
}

// The connector learns of a grant twice: from the login (s.admit), and from the vault's receipt (s.drain). Either order must
// raise exactly one "granted" event. A receipt alone creates no customer.
func TestLoginAndReceiptsMayArriveInAnyOrder(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		loginFirst := s.admit("shop", s.newHolder(s.vault))
		receiptFirst := s.newHolder(s.vault)
		revoked := s.newHolder(s.vault)
		unasked := s.newHolder(s.vault)
		s.revoke(revoked)
		s.drain(s.vault)

		s.admit("shop", receiptFirst)
		s.admit("shop", loginFirst) // a second login, on another device
		s.admit("shop", revoked)    // this login verified the grant just before the grant was revoked
		s.drain(s.vault)

		s.expectEvents(receiptFirst, "granted")
		s.expectEvents(loginFirst, "granted")
		s.expectEvents(revoked, "granted", "revoked")
		if strings.Contains(s.dump(), string(unasked.ID)) {
			t.Error("the store has the holder of a grant that nobody asked for")
		}
	})
}

// When a holder moves a grant to another vault (s.replace), the application's permission keeps its ID.
func TestSuccessorGrantKeepsPermissionID(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		second, third := s.NewVault(nil), s.NewVault(nil)
		h := s.replace(s.newCustomer(s.vault), second)
		s.notify(s.vault.ID)
		s.notify(second.ID)
		if got := s.expectEvents(h, "granted", "replaced"); got.Permission != h.permission {
			t.Errorf("the permission %s became %s, want it unchanged", h.permission, got.Permission)
		}
		s.expectReadable(h)

		s.stop()
		h = s.replace(h, third)
		s.revoke(h) // revoke the successor before the connector has seen it
		s.start()
		s.notify(second.ID)
		s.expectEvents(h, "granted", "replaced", "revoked")
	})
}

// The old vault is down and cannot report the successor grants, so the connector itself must match each successor to its old
// grant. The connector must reject a successor that allows more than the old grant, or that replaces a revoked grant.
func TestSuccessorGrantIsValidatedWithoutOldVault(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		dead, unknown := s.NewVault(nil), s.NewVault(nil)
		plain := s.newCustomer(dead)
		revoked := s.newCustomer(dead)
		widened := s.newCustomer(dead)
		copied := s.newCustomer(s.vault)
		s.replace(copied, dead) // the later move will start from a grant that is already replaced
		s.revoke(revoked)
		s.drain(s.vault)
		s.drain(dead)

		takeDown(dead)
		widened.grant = &grant.Grant{Name: widened.grant.Name, Content: widened.grant.Content}
		widened.grant.Retention = 300
		s.move(widened, unknown)
		s.move(revoked, unknown)
		plain = s.move(plain, unknown)
		copied = s.move(copied, unknown)

		s.notify(unknown.ID)
		s.expectEvents(plain, "granted", "replaced")
		s.expectEvents(copied, "granted", "replaced", "replaced")
		s.expectReadable(plain)
		s.expectReadable(copied)

		s.drain(unknown)
		s.expectEvents(revoked, "granted", "revoked")
		s.expectEvents(widened, "granted")
	})
}

func TestRevokingUnfetchedSuccessorRevokesOriginalGrant(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		dead, next := s.NewVault(nil), s.NewVault(nil)
		plain := s.newCustomer(dead)
		renewed := s.newCustomer(dead)
		copied := s.newCustomer(s.vault)
		stays := s.newCustomer(s.vault)
		other := s.newCustomer(dead)
		s.replace(copied, dead) // the later move will start from a grant that is already replaced
		s.drain(s.vault)

		// While the connector is stopped, holders move their grants and revoke the successors.
		s.stop()
		takeDown(dead)
		s.revoke(s.move(plain, next))
		s.revoke(s.move(copied, next))
		s.revoke(s.move(stays, next)) // the move is abandoned, so the old vault still honours the grant
		moved := s.move(renewed, next)
		renewal := moved.GiveGrant(next, moved.grant.Successor(s.Now()))
		rogue.Must(moved.SessionAt(next).Replace(s.Context(), moved.grant.Name, renewal))
		rogue.Must(moved.SessionAt(next).Revoke(s.Context(), renewal.Name))
		s.revoke(s.newHolder(next, func(c *grant.Content) { c.Replaces = other.grant.Name })) // a successor signed by another holder
		revoked := s.Now()

		s.AdvanceClock(2 * time.Hour)
		s.start()
		s.notify(next.ID)
		if got := s.expectEvents(plain, "granted", "revoked"); got.DeleteBy.Sub(revoked.Add(30*day)).Abs() > time.Hour {
			t.Errorf("delete by %s, want 30 days after %s", got.DeleteBy, revoked)
		}

		s.expectEvents(renewed, "granted", "revoked")
		s.expectEvents(copied, "granted", "replaced", "revoked")
		s.drain(next)
		s.expectEvents(stays, "granted")
		s.expectEvents(other, "granted")
	})
}

func TestSuccessorOfRevokedGrantGetsNewPermissionID(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		old := s.newCustomer(s.vault)
		s.revoke(old)
		s.drain(s.vault)
		h := s.admit("shop", s.move(old, s.NewVault(nil)))
		s.expectEvents(h, "granted", "revoked", "granted")
		if h.permission == old.permission {
			t.Error("the revoked permission lives again")
		}
		s.expectReadable(h)
	})
}

func TestAcceptedOfferIsIgnoredIfTermsWereAltered(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		alteredTerms := s.acceptOffer(s.vault, func(c *grant.Content) { c.Consideration = &grant.Consideration{Kind: "discount", Percent: 100} })
		h := s.acceptOffer(s.vault)
		answer := s.serve("GET", "/id/accepted/coffee?provider="+string(s.vault.ID)+"&grant="+string(h.grant.Name), "")
		if to := answer.Header().Get("Location"); answer.Code != http.StatusSeeOther || to != coffee.RedirectURI {
			t.Errorf("got status %d and the redirect %q, want 303 and %q", answer.Code, to, coffee.RedirectURI)
		}

		got := s.expectEvents(h, "granted")
		h.permission = got.Permission
		s.expectReadable(h)
		if c := rogue.Must(s.store.Customer(s.Context(), "shop", h.ID)); got.Offer != "coffee" || len(c.SignIns) > 0 {
			t.Errorf("got the offer %q and the sign-ins %v, want coffee and none", got.Offer, c.SignIns)
		}

		s.drain(s.vault)

		// No event is raised for the holder who changed the terms.
		s.expectEvents(alteredTerms)
	})
}

// The "expiring" event is raised some days before a grant ends, but only in the second half of the grant's lifetime. The holder
// "h" has a grant for 90 days, and the holder "short" has one for 2 days. The clock advances to about day 1, 84, 91 and 151.
func TestEventIsSentBeforeAndAfterGrantExpires(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)
		short := s.newCustomer(s.vault, func(c *grant.Content) { c.Exp = c.Iat + 2*86400 })
		s.expectEvents(short, "granted")
		s.AdvanceClock(25 * time.Hour)
		s.expectEvents(short, "granted", "expiring")
		s.passAtGates(83 * day)
		s.expectEvents(h, "granted", "expiring")
		s.passAtGates(7 * day)
		if got := s.expectEvents(h, "granted", "expiring", "expired"); got.DeleteBy.Unix() != h.grant.Exp+30*86400 {
			t.Errorf("got DeleteBy %s, want 30 days after the expiry", got.DeleteBy)
		}

		s.AdvanceClock(60 * day)
		testkit.Eventually(t, "only the customers are left", func() bool {
			rogue.Must(0, s.store.PruneEvents(s.Context()))
			rows := s.dump()
			return !strings.Contains(rows, h.permission) && !strings.Contains(rows, "about/") && !strings.Contains(rows, "job/")
		})
	})
}

func TestGrantIsSuspendedWhileStrandIsRemoved(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)

		// The holder removes the strand from the passport. The connector checks with the vault 90 seconds after the registry
		// event.
		h.ReplaceStrand(h.strand.Digest, "")
		s.announce(h.ID)
		s.AdvanceClock(91 * time.Second)
		if got := s.expectEvents(h, "granted", "suspended"); got.Reason != grant.StrandGone {
			t.Errorf("got the reason %q, want %q", got.Reason, grant.StrandGone)
		}

		// The holder adds the strand again.
		h.ReplaceStrand("", h.strand.Digest)
		s.stop()
		s.AdvanceClock(61 * time.Minute) // the periodic recheck runs without a registry event
		s.start()
		s.expectEvents(h, "granted", "suspended", "resumed")
		s.expectReadable(h)
	})
}

func TestGrantsAreRevokedOrSuspendedWhenAccreditationChanges(t *testing.T) {
	for name, c := range map[string]struct {
		status    registry.OrgStatus
		epoch     uint64
		vaultDown bool
		event     string
		reason    grant.Reason
	}{
		"sold":                 {registry.OrgActive, 2, false, "revoked", grant.EpochChanged},
		"sold, vault is down":  {registry.OrgActive, 2, true, "revoked", grant.EpochChanged},
		"revoked":              {registry.OrgRevoked, 1, false, "revoked", grant.GranteeInactive},
		"suspended, and stays": {registry.OrgSuspended, 1, false, "suspended", grant.GranteeInactive},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := newStoppedFixture(t)
				s.poll = 50 * time.Millisecond
				s.start()
				h := s.newCustomer(s.vault)
				testkit.Eventually(t, "the standing is stored", func() bool { return strings.Contains(s.dump(), `"standing"`) })
				if c.vaultDown {
					s.vault.SetHandler(http.NotFoundHandler())
				}

				// The connector checks the grants 90 seconds after it has seen the change.
				s.shop.PublishAccreditation(c.status, c.epoch)
				testkit.Eventually(t, "a check is planned", func() bool { return strings.Contains(s.dump(), string(customers.CheckVault)) })
				s.AdvanceClock(91 * time.Second)
				got := s.expectEvents(h, "granted", c.event)
				if got.Reason != c.reason || got.DeleteBy.IsZero() == (c.event == "revoked") {
					t.Errorf("got %+v, want the reason %q, and DeleteBy only with a revocation", got, c.reason)
				}
			})
		})
	}
}

func TestUnprovenEpochChangeDoesNotRevokeGrant(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)
		s.stop()
		s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.HasSuffix(r.URL.Path, vault.PathToken) {
				s.vault.Gate.ServeHTTP(w, r)
				return
			}
			w.Header().Set(vault.HeaderGate, "1")
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"error":"invalid_scope","reason":"epoch-changed"}`)
		}))
		time.Sleep(time.Hour) // the cached token expires
		s.AdvanceClock(0)

		if _, err := s.store.VaultAccess(s.Context(), "shop", h.ID, h.permission); !errors.Is(err, grant.EpochChanged) {
			t.Errorf("got the error %v, want epoch-changed", err)
		}
		s.start()
		if got := s.expectEvents(h, "granted", "suspended"); !got.DeleteBy.IsZero() {
			t.Errorf("got the event %+v, want no DeleteBy", got)
		}
	})
}

// The applications shop and club share one grant. It is revoked at the vault only when neither application uses it.
func TestSharedGrantIsRevokedWhenLastApplicationReleasesIt(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.admit("club", s.newCustomer(s.vault))
		rogue.Must(0, s.store.EndPermission(s.Context(), "shop", h.ID, h.permission))
		if got := s.expectEvents(h, "granted", "revoked"); got.Reason != customers.ReasonEndedByApplication {
			t.Errorf("got the reason %q, want %q", got.Reason, customers.ReasonEndedByApplication)
		}

		rogue.Must(s.store.VaultAccess(s.Context(), "club", h.ID, h.permission))
		s.expectReadable(s.admit("shop", h))
		rogue.Must(0, s.store.RemoveCustomer(s.Context(), "club", h.ID))
		s.expectReadable(h)
		rogue.Must(0, s.store.EndPermission(s.Context(), "shop", h.ID, h.permission))
		if err := s.token(h); !errors.Is(err, grant.Revoked) {
			t.Errorf("token request after the last application gave up: got %v, want Revoked", err)
		}

		s.drain(s.vault)
		s.expectEvents(h, "granted", "revoked", "granted", "revoked")
	})
}

// The method token asks the holder's vault for an access token, and returns only the error.
func (s *fixture) token(h *holder) error {
	_, err := h.vault.Client().Token(s.Context(), s.shop.Signer, vault.ScopeOf(h.grant.Name))
	return err
}

func TestCustomerCanBeRemovedWhileVaultIsDown(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)
		s.expectEvents(h, "granted")

		takeDown(s.vault)
		rogue.Must(0, s.store.RemoveCustomer(s.Context(), "shop", h.ID))
		if rows := s.dump(); strings.Contains(rows, string(h.ID)) || strings.Contains(rows, h.permission) {
			t.Errorf("the store still has the customer:\n%s", rows)
		}
		s.vault.SetHandler(s.vault.Gate)
		s.AdvanceClock(11 * time.Second)
		testkit.Eventually(t, "the grant is given up", func() bool { return errors.Is(s.token(h), grant.Revoked) })
	})
}

func TestStoreAndLogContainNoPersonalData(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newStoppedFixture(t)
		s.shop.Uses[0].Class = append(s.shop.Uses[0].Class, strings.Replace(gatetest.Interest, "Interest", "TelephoneNumber", 1))
		s.shop.PublishChanges()
		s.shop.PublishAccreditation(registry.OrgActive, 1)
		s.start()

		h := s.newHolder(s.vault)
		link := s.NewAttestor("telecom.example").AttestMobileNumber(h.Passport)
		c := h.grant.Content
		c.Jti = ""
		c.Links = []string{link.Text()}
		h.grant = h.GiveGrant(s.vault, c)
		s.admit("shop", h)
		h = s.replace(h, s.NewVault(nil))
		s.notify(s.vault.ID)
		s.expectEvents(h, "granted", "replaced")
		if shown := rogue.Must(s.access(h)).Grant().Shown(); shown[0].Claims["phone_number"] != "+33612345678" {
			t.Errorf("the access shows %v, want the phone number", shown[0].Claims)
		}
		// The connector follows a country's event stream only after it has verified a record from that country.
		s.awaitJobs()

		// Make jobs fail, so that the log has errors about this customer.
		s.World.SetLookupFault(h.ID, gatetest.RespondUnavailable)
		s.announce(h.ID)
		testkit.Eventually(t, "a job fails", func() bool { return s.updater.Stats().JobFailures > 1 })
		s.stop()

		storeAndLog := s.dump() + s.log.String()
		for _, secret := range []string{"33612345678", strings.Split(link.Text(), "~")[1], strings.Split(h.grant.Text(), ".")[1]} {
			if strings.Contains(storeAndLog, secret) {
				t.Errorf("the store or the log has %.40s", secret)
			}
		}

		if strings.Contains(s.log.String(), string(h.ID)) {
			t.Errorf("the log contains the passport:\n%s", &s.log)
		}
	})
}
