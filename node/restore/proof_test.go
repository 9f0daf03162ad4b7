package restore

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

func TestRecoveryPointIsLastCheckpoint(t *testing.T) {
	c := newChronicle(t, state.MaxClusterVersion)
	c.add(c.operation(nil))
	sealed := c.publish()
	c.add(c.operation(c.passports[0]))

	done, err := c.restoreWith(c.logKey).Run(t.Context())
	if err != nil || !done.Proved || registry.Millis(done.RecoveryPoint) != sealed || registry.Millis(done.LastWrite) != c.now ||
		done.State.StateHash != c.hashes[c.end()] {
		t.Errorf("got %+v, %v; want all writes, and the recovery point %d", done, err, sealed)
	}
}

func TestRestoreRejectsUnknownCheckpointKey(t *testing.T) {
	c := newChronicle(t, state.MaxClusterVersion)
	f := c.restoreWith(testkit.Key())
	expectRefusal(t, f, "does not know", "--trust", "--unverified")

	otherCountry := strings.Replace(verifierOf(t, c.logKey), "/xz+", "/xa+", 1)
	laterTimeline := strings.Replace(verifierOf(t, c.logKey), "/xz+", "/xz/1795000000000+", 1)
	for name, test := range map[string]struct {
		trust          TrustConfig
		passes, proved bool
	}{
		"another country's log":         {TrustConfig{Keys: []TrustedKeySource{KeySourceFromLogKeys([]string{otherCountry})}, HasKey: true}, false, false},
		"the key under another epoch":   {TrustConfig{Keys: []TrustedKeySource{KeySourceFromLogKeys([]string{laterTimeline})}, HasKey: true}, true, true},
		"no key":                        {TrustConfig{}, false, false},
		"--unverified":                  {TrustConfig{Unverified: true}, true, false},
		"a test restore without a key":  {TrustConfig{IsTestRestore: true}, true, false},
		"a test restore with other key": {TrustConfig{Keys: f.Trust.Keys, HasKey: true, IsTestRestore: true}, false, false},
	} {
		f.Trust = test.trust
		if done, err := f.Run(t.Context()); (err == nil) != test.passes || done.Proved != test.proved {
			t.Errorf("%s: got proved: %t, %v; want %+v", name, done.Proved, err, test)
		}
	}
}

func TestRestoreWithoutCheckpointRequiresUnverifiedFlag(t *testing.T) {
	h := newHistory(t)
	f := h.newRestore(t, "0-3 3-6")
	f.Trust.HasKey = true
	expectRefusal(t, f, "no signed checkpoint", "--unverified")

	f.Trust.Unverified = true
	h.expectState(t, f, 6)
}

// A checkpoint key in a restored policy is trusted only if a chain of signatures links that policy to the operator's own policy
// file.
func TestPolicyKeysAreTrustedOnlyThroughSignatureChain(t *testing.T) {
	clerk := testkit.Key()
	for name, trusted := range map[string]bool{"the operator": true, "a restricted key": false, "another operator": false} {
		c := newChronicle(t, state.MaxClusterVersion)
		first := c.store.Policy()
		c.add(c.policy(c.accreditation, func(p *registry.Policy) {
			p.Accreditation = append(slices.Clone(p.Accreditation), clerk.Public().Multikey())
			p.Service = []jws.Multikey{clerk.Public().Multikey()}
		}))

		c.logKey = testkit.Key()
		signer := map[string]jws.PrivateKey{"the operator": c.accreditation, "a restricted key": clerk, "another operator": testkit.Key()}[name]
		rotation := c.policy(signer, func(p *registry.Policy) {
			p.Checkpoint = []string{verifierOf(t, c.logKey)}
			if name == "another operator" {
				p.Accreditation = []jws.Multikey{signer.Public().Multikey()}
			}
		})
		if name == "another operator" {
			rotation.Type = state.SuccessionCommand
		}
		c.add(rotation)
		c.publish()

		f := c.restoreWith(testkit.Key())
		f.Trust.Keys = []TrustedKeySource{KeySourceFromPolicy(first)}
		if _, err := f.Run(t.Context()); (err == nil) != trusted || c.store.Policy().Version != 3 {
			t.Errorf("signed by %s: got %v at policy %d, want trusted: %t", name, err, c.store.Policy().Version, trusted)
		}
	}
}

func TestRestoreRejectsForgedEntryAfterLastTrustedSeal(t *testing.T) {
	for name, forge := range map[string]func(c *chronicle){
		"after the checkpoint": func(c *chronicle) {
			c.add(c.checkpoint(c.logKey))
			c.add(withBadSignature(c.operation(c.passports[0])))
		},
		"before the checkpoint": func(c *chronicle) {
			c.add(withBadSignature(c.operation(c.passports[0])))
			c.add(c.checkpoint(c.logKey))
		},
		"backdated": func(c *chronicle) {
			c.add(c.checkpoint(c.logKey))
			c.now -= 2000
			c.add(withBadSignature(c.operation(c.passports[0])))
		},
		"in the future": func(c *chronicle) {
			c.add(c.checkpoint(c.logKey))
			c.now = registry.MillisOf(timeOf(70))
			c.add(state.TickProposal().Command())
		},
		"under the forger's checkpoint": func(c *chronicle) {
			c.add(c.checkpoint(c.logKey))
			c.add(withBadSignature(c.operation(c.passports[0])))
			c.add(seal())
			c.add(c.checkpoint(testkit.Key()))
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChronicle(t, 7) // cluster version 7 does not reject bad signatures
			c.add(c.operation(nil))
			c.add(seal())
			forge(c)

			f := c.restoreWith(c.logKey)
			f.Trust.Unverified = true
			if name != "in the future" {
				expectRefusal(t, f, "invalid signature")
			}

			f.Trust.Unverified = false
			err := expectRefusal(t, f, "Nothing was restored", "--until")
			for tries := 0; tries < 2 && f.followUntil(t, err); tries++ {
				_, err = f.Run(t.Context())
			}
			check(t, err)
			if view, err := f.store.Record(c.passports[0].last.ID); err != nil || view.Seq != 0 {
				t.Errorf("got %+v, %v; want the passport as it was created", view, err)
			}
		})
	}
}

// Before cluster version 8, even an honest registry could store a bad signature. The restore accepts such a signature if a
// trusted checkpoint proves that the files were not tampered with.
func TestRestoreAcceptsBadSignatureIfCheckpointCoversIt(t *testing.T) {
	c := newChronicle(t, 7)
	c.add(withBadSignature(c.operation(nil)))
	c.publish()
	c.expectState(t, c.restoreWith(c.logKey), c.end())
}

func TestRestoreSuggestsEarlierTimeIfChangeFileIsBad(t *testing.T) {
	c := newChronicle(t, state.MaxClusterVersion)
	good := c.add(c.operation(nil))
	c.now -= 5000
	c.add(c.operation(nil)) // valid, and backdated
	c.now += 10_000
	c.add(c.operation(nil))

	f := c.newRestore(t, fmt.Sprintf("0-4 4-%d %[1]d-%d:wrong-hash", good, c.end()))
	f.Trust.Keys = []TrustedKeySource{keySource(c.logKey)}
	f.followUntil(t, expectRefusal(t, f, "does not continue this backup", "--until"))
	c.expectState(t, f, good)
}
