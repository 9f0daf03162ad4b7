package state

import (
	"errors"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// strandScenario is a passport in country xa with one strand. The strand's provider is registered in the "home" registry.
type strandScenario struct {
	*network
	home   *fixture
	vault  *org
	alice  *person
	digest registry.Digest
}

func newStrandScenario(n *network, home *fixture) *strandScenario {
	vault := home.createProvider("Vault")
	d := n.xa.newStrand("purchases", vault.id)
	return &strandScenario{network: n, home: home, vault: vault, alice: n.xa.createPassport(d), digest: d.Digest}
}

// send submits a new acceptance or withdrawal, with a bundle attached if the provider is foreign.
func (s *strandScenario) send(accepted bool) (Result, error) {
	s.advance(time.Second)
	return s.xa.acceptFrom(s.home, s.vault, s.alice.id, s.digest, accepted)
}

// sendBare sends a new acceptance without a bundle.
func (s *strandScenario) sendBare(by *org) (Result, error) {
	s.advance(time.Second)
	return s.xa.submitAcceptance(by, s.alice.id, s.digest, true)
}

func withLocalAndForeignProvider(t *testing.T, test func(*testing.T, *strandScenario)) {
	t.Run("local provider", func(t *testing.T) {
		n := newNetwork(t)
		test(t, newStrandScenario(n, n.xa))
	})
	t.Run("foreign provider", func(t *testing.T) {
		n := newNetwork(t)
		test(t, newStrandScenario(n, n.xb))
	})
}

func TestAcceptancesAreRateLimitedPerStrand(t *testing.T) {
	withLocalAndForeignProvider(t, func(t *testing.T, s *strandScenario) {
		for range strandStatements {
			s.xa.mustSucceed(s.send(true))
		}
		s.wantRefused(registry.Quota, "30 acceptances and withdrawals a day", errorOf(s.sendBare(s.vault)))

		stranger := *s.vault
		stranger.signKey = testkit.Key()
		if _, err := s.sendBare(&stranger); err == nil || errors.Is(err, registry.Quota) {
			t.Errorf("a statement with a wrong key: got %v, want a refusal that does not reveal the limit", err)
		}

		// At the limit, the provider may still withdraw once. If a key change invalidates its last statement, it may also send
		// one replacement.
		s.xa.mustSucceed(s.send(false))
		s.wantRefused(registry.Quota, "", errorOf(s.send(false)))
		s.wantRefused(registry.Quota, "", errorOf(s.send(true)))
		s.home.replaceKey(s.vault)
		s.xa.mustSucceed(s.send(true))

		refusal, _ := errors.AsType[*registry.Error](errorOf(s.send(true)))
		if refusal == nil || refusal.CauseCode() != "strand-limit" || refusal.Head != s.alice.head {
			t.Fatalf("got %#v, want a quota error with the passport's head", refusal)
		}
		s.advance(refusal.RetryAfter - time.Minute)
		s.wantRefused(registry.Quota, "", errorOf(s.send(true)))
		s.advance(time.Minute)
		s.xa.mustSucceed(s.send(true))
	})
}

func TestRevokedProviderCanOnlyWithdrawAcceptances(t *testing.T) {
	withLocalAndForeignProvider(t, func(_ *testing.T, s *strandScenario) {
		s.home.mustSucceed(s.home.submitStatus(s.vault.id, s.vault.head, registry.OrgSuspended, 1))
		s.xa.mustSucceed(s.send(true))

		s.home.mustSucceed(s.home.submitStatus(s.vault.id, s.vault.head, registry.OrgRevoked, 1))
		s.wantRefused(registry.Forbidden, "is revoked", errorOf(s.send(true)))
		s.wantRefused(registry.Forbidden, "is revoked", errorOf(s.sendBare(s.vault)))
		s.xa.mustSucceed(s.send(false))
	})
}

// A leader of an earlier release may propose acceptances that this release would reject. Once they are committed, every node must
// apply them.
func TestCommittedAcceptancesAreAppliedDespiteRateLimit(t *testing.T) {
	n := newNetwork(t)
	s := newStrandScenario(n, n.xa)
	n.xa.mustSucceed(n.xa.submitStatus(s.vault.id, s.vault.head, registry.OrgRevoked, 1))

	for range strandStatements + 1 {
		n.advance(time.Second)
		statement := n.xa.signAcceptance(s.vault, s.alice.id, s.digest, true)
		pins := []HeadPrecondition{{ID: s.vault.id, Head: s.vault.head}}
		must(t, n.xa.propose(Command{Type: AcceptanceCommand, Bytes: statement.Bytes(), Pins: pins})[0].Err)
	}
}
