package registry

import (
	"crypto/sha256"

	"github.com/dcann/dcann/registry/jws"
)

// Memory is a cache of signed objects that have passed verification. It is meant for a client that verifies the same histories
// repeatedly. Each key is a hash of all the inputs of a check, so a Memory never changes a result. It may evict entries at any
// time, and must be safe for concurrent use.
//
// A registry must not use a Memory, because a cache hit would speed up a rejection, and so reveal that the registry has seen the
// acceptance before.
type Memory interface {
	Has(check [sha256.Size]byte) bool
	Add(check [sha256.Size]byte)
}

// checkOf returns the cache key for the check of text's signature against a public key. Pass an empty public key if text itself
// names the signer's key.
func checkOf(key jws.Multikey, text []byte) (check [sha256.Size]byte) {
	h := sha256.New()
	h.Write([]byte(key + "\n")) // the newline is an unambiguous separator, because a valid key contains none
	h.Write(text)
	h.Sum(check[:0])
	return check
}

// ParseRemembering is like Parse, but caches successful checks in checkCache, and skips them the next time. checkCache may be
// nil.
func (r *Replay) ParseRemembering(signedOp []byte, checkCache Memory) (*Operation, error) {
	if checkCache == nil {
		return r.Parse(signedOp)
	}

	check := checkOf("", signedOp)
	if checkCache.Has(check) {
		return ReplayOperation(signedOp)
	}
	op, err := r.Parse(signedOp)
	if err == nil && op.signature == nil {
		checkCache.Add(check)
	}
	return op, err
}

// ParseAcceptanceRemembering is like ParseAcceptance, but the result caches successful signature checks in checkCache, which may
// be nil.
func ParseAcceptanceRemembering(signedAcceptance []byte, checkCache Memory) (*Acceptance, error) {
	a, err := ParseAcceptance(signedAcceptance)
	if err == nil {
		a.memory = checkCache
	}
	return a, err
}

// verifyWith verifies the statement's signature with key, unless s.memory records that it is valid.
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
