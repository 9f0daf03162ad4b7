package registry

import (
	"crypto/sha256"

	"github.com/dcann/dcann/registry/jws"
)

// Memory remembers which signed texts have passed their checks, for a reader who verifies the same histories again and again.
// Each check depends only on the bytes that its hash covers, so a Memory changes no result. It may forget at any time, and must
// be safe for concurrent use.
//
// A registry must use none: how long it takes to refuse an acceptance must not depend on what it has seen before.
type Memory interface {
	Has(check [sha256.Size]byte) bool
	Add(check [sha256.Size]byte)
}

// checkOf names the check of a signed text. key is empty if the text names its own.
func checkOf(key jws.Multikey, text []byte) (check [sha256.Size]byte) {
	h := sha256.New()
	h.Write([]byte(key + "\n")) // a valid key has no line end
	h.Write(text)
	h.Sum(check[:0])
	return check
}

// ParseRemembering is Parse. It does not repeat the checks of an operation that has passed them all. m may be nil.
func (r *Replay) ParseRemembering(raw []byte, m Memory) (*Operation, error) {
	if m == nil {
		return r.Parse(raw)
	}

	check := checkOf("", raw)
	if m.Has(check) {
		return ReplayOperation(raw)
	}
	op, err := r.Parse(raw)
	if err == nil && op.signature == nil {
		m.Add(check)
	}
	return op, err
}

// ParseAcceptanceRemembering is ParseAcceptance. The result does not verify a signature again that m knows. m may be nil.
func ParseAcceptanceRemembering(raw []byte, m Memory) (*Acceptance, error) {
	a, err := ParseAcceptance(raw)
	if err == nil {
		a.memory = m
	}
	return a, err
}

// verifyWith checks the signature of a statement, unless its memory knows that it is good.
func (s *Statement) verifyWith(key jws.PublicKey) error {
	if s.memory == nil {
		return s.message.Verify(key)
	}

	check := checkOf(key.Multikey(), s.Bytes())
	if s.memory.Has(check) {
		return nil
	}
	err := s.message.Verify(key)
	if err == nil {
		s.memory.Add(check)
	}
	return err
}
