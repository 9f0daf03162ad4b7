package state

import (
	"fmt"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

func TestForeignProviderProofIsCachedUntilInvalidated(t *testing.T) {
	endings := map[string]func(*strandScenario){
		"the proof expires": func(s *strandScenario) { s.advance(proof.MaxAge) },
		"the trust changes": func(s *strandScenario) {
			s.setZone("# the next zone\n")
		},
		"another key signs":  func(s *strandScenario) { s.xb.replaceKey(s.vault) },
		"another node leads": func(s *strandScenario) { s.xa = s.fork(s.xa) },
	}
	for name, end := range endings {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t)
			s := newStrandScenario(n, n.xb)
			unknown := errorOf(s.sendBare(s.vault))
			n.xa.mustSucceed(s.send(false))
			n.xa.mustSucceed(s.sendBare(s.vault))
			n.wantAccepted(true, n.xa, s.alice, n.xb, s.vault)

			end(s)
			n.wantRefused(registry.NotFound, unknown.Error(), errorOf(s.sendBare(s.vault)))
			n.xa.mustSucceed(s.send(true))
			n.xa.mustSucceed(s.sendBare(s.vault))
		})
	}
}

func TestStaleForeignBundleCannotReinstateReplacedKey(t *testing.T) {
	n := newNetwork(t)
	s := newStrandScenario(n, n.xb)
	former := *s.vault
	_, older := n.xb.publishBundle(s.vault.id, proof.Query{})
	n.xb.replaceKey(s.vault)
	n.xa.mustSucceed(s.send(true))

	withdrawal := n.xa.signAcceptance(&former, s.alice.id, s.digest, false)
	_, err := n.xa.submitAllPages(ForeignAcceptanceCommand, proof.Attach(string(withdrawal.Bytes()), older))
	n.wantRefused(registry.BadSignature, "", err)
	n.wantRefused(registry.NotFound, "must attach", errorOf(s.sendBare(&former)))
}

func TestCacheOfForeignProvidersIsBounded(t *testing.T) {
	var cache provedProviders
	provider := &provedProvider{ring: make(registry.Keyring, 100)}
	room := provedProvidersBytes / provider.bytes()
	for i := range 4 * room {
		cache.keepNewest(registry.ID(fmt.Sprint(i/2)), 0, provider)
	}
	if len(cache.byID) != room {
		t.Errorf("the cache has %d providers, want %d", len(cache.byID), room)
	}
}
