package resolver

import (
	"sync/atomic"

	"github.com/dcann/dcann/registry/proof"
)

// sharedChecks memoises the checks that depend only on a bundle's seal and policy. All bundles of a prefetch group have the
// same seal and policy, so they share one sharedChecks.
type sharedChecks struct {
	*proof.Verifier
	honest    memo[struct{}]    // there is no evidence of a fork of the log
	restarted memo[string]      // the checkpoint is consistent with all earlier ones; the result is Proof.Restarted
	removed   memo[removedKeys] // see recordRemovals
}

func newSharedChecks(b *proof.Bundle, signers *proof.Trust) *sharedChecks {
	return &sharedChecks{Verifier: proof.NewVerifier(b.Sealed(), signers)}
}

// sharedChecksOf returns the checks of b's prefetch group, or new ones if b was fetched alone.
func (l *lookup) sharedChecksOf(b *proof.Bundle) *sharedChecks {
	if b == l.prefetchedBundle {
		return l.prefetchedGroup.shared
	}
	return newSharedChecks(b, l.signers)
}

// memo caches the result of a successful check, until this process writes a value of the Cache that the check has read.
type memo[T any] struct{ passed atomic.Pointer[passed[T]] }

type passed[T any] struct {
	result T
	stamp  Stamp
}

// run returns the cached result if that is still valid, and otherwise calls do. do must read through l.cache, so that its
// reads are recorded. Errors are not cached.
func (c *memo[T]) run(l *lookup, do func() (T, error)) (_ T, err error) {
	if p := c.passed.Load(); p != nil && l.store.unchanged(&p.stamp) {
		return p.result, nil
	}

	p := new(passed[T])
	l.cache.stamp = &p.stamp
	p.result, err = do()
	l.cache.stamp = nil

	if err == nil {
		c.passed.Store(p)
	}
	return p.result, err
}
