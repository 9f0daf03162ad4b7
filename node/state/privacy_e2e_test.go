//go:build e2e

package state

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
)

// wantSameTiming runs 300 pairs of actions, and fails if either action is the faster one in more than three quarters of the
// pairs. prepare returns the two actions of a pair, which run in random order.
//
// If both actions take equally long, each is faster in half of the pairs, however busy the machine is. The chance that one is
// faster in more than 225 pairs is then below 10^-17. A real difference shows in nearly all pairs on an idle machine, and in nine
// of ten on a busy one.
func wantSameTiming(t *testing.T, what string, prepare func() [2]func()) {
	t.Helper()
	const pairs = 300
	faster := 0
	for range pairs {
		actions := prepare()
		var took [2]time.Duration
		first := rand.IntN(2)
		for _, i := range [2]int{first, 1 - first} {
			begun := time.Now()
			actions[i]()
			took[i] = time.Since(begun)
		}

		if took[0] < took[1] {
			faster++
		}
	}

	t.Logf("%s: the first is faster in %d of %d pairs", what, faster, pairs)
	if faster < pairs/4 || faster > pairs-pairs/4 {
		t.Errorf("%s: the first action is faster in %d of %d pairs, want about half", what, faster, pairs)
	}
}

// A passport's public record hides the digests of private strands among decoys. Rejecting an acceptance must take as long for a
// private strand as for a decoy.
func TestRejectionTimingDoesNotLeakPrivateStrand(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	stranger := fx.createProvider("Stranger")
	p, granted := fx.createPassportWithDecoys(o, registry.Granted)
	digests := p.last.Record.Strands
	decoy := digests[0]
	if decoy == granted.Digest {
		decoy = digests[1]
	}

	// Each case builds an acceptance with which an attacker probes a digest.
	cases := map[string]func(registry.Digest) *registry.Acceptance{
		"signed by another provider": func(d registry.Digest) *registry.Acceptance {
			return fx.signAcceptance(stranger, p.id, d, true)
		},
		"a guess at what the provider has signed": func(d registry.Digest) *registry.Acceptance {
			signed := fx.signAcceptance(o, p.id, d, true)
			if d == granted.Digest {
				fx.mustSucceed(fx.submit(fx.store.ValidateAndBuildProposal(signed, fx.now)))
			}
			return withBadSignature(t, signed)
		},
	}

	for what, acceptance := range cases {
		// The refusal helper signs an acceptance in advance, and returns a function that only checks it. That keeps signing out
		// of the timing.
		refusal := func(d registry.Digest) func() {
			a := acceptance(d)
			return func() {
				if _, known, err := fx.store.ValidateAndBuildProposal(a, fx.now); known != nil || registry.KindOf(err) != registry.NotFound {
					t.Fatalf("%s: Check = %v, %v, want not-found", what, known, err)
				}
			}
		}
		wantSameTiming(t, what, func() [2]func() {
			// Wait an hour, so that the signatures are new and the strand stays within its daily quota.
			fx.now += 3600 * 1000
			return [2]func(){refusal(granted.Digest), refusal(decoy)}
		})
	}
}
