package proof

import (
	"bytes"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// Flipping a bit anywhere in a bundle must invalidate it. This test tries every 16th byte.
func TestVerifyRefusesFlippedBits(t *testing.T) {
	t.Parallel()
	flipBits(t, 1)
}

// flipBits flips one bit at a time in the JSON of two bundles, and expects each result to be rejected. The "parts" argument is
// the number of bytes to try in each group of 16. A value of 16 tries every byte.
func flipBits(t *testing.T, parts int) {
	s := newScene(t)

	// The bytes before the seal include the cosignatures. A flipped bit there is only detected if the quorum requires every
	// cosignature.
	fullQuorum := trustOf(t, strings.Replace(trustText, "witnesses any", "witnesses all", 1))
	noQuorum := trustOf(t, strings.Replace(trustText, "quorum both", "quorum none", 1)) // faster to verify

	// The verifier has seen both records before. Then the passport changes.
	vault := s.verify(s.bundle(s.vault, 0), nil)
	alice := s.verify(s.bundle(s.alice, 0), nil)

	known := func(k merkle.Key) *Subject {
		if found := vault.Subject(k); found != nil {
			return found
		}
		return alice.Subject(k)
	}

	s.mustApply("safe", s.draft(registry.Update, s.alice, passport([]string{"safe"}, s.strand)))
	s.publish()

	// The passport's bundle leaves out the 4 entries that the verifier has seen. The organisation's bundle is complete.
	for name, b := range map[string]*Bundle{"passport": s.bundle(s.alice, 4, s.strand), "organisation": s.bundle(s.vault, 0)} {
		text := b.JSON()
		s.verify(b, known) // without a flipped bit, the bundle is valid
		seal := bytes.Index(text, []byte(`"seal"`))
		for part := range parts {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				text := bytes.Clone(text)
				for i := part; i < len(text); i += 16 {
					bit := byte(1) << (i / 16 % 5) // one of the low five bits, so that most letters stay letters
					text[i] ^= bit
					trust := noQuorum
					if i < seal {
						trust = fullQuorum
					}
					if parsed, err := ParseBundle(text); err == nil {
						if _, err = Verify(parsed, trust, known, s.clock()); err == nil {
							t.Errorf("Verify accepted a flipped bit in byte %d, near %s",
								i, text[max(0, i-40):min(len(text), i+10)])
						}
					}

					text[i] ^= bit
				}
			})
		}
	}
}
