package resolver

import (
	"sync/atomic"

	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// sharedChecks memoises the checks that do not depend on a record. A bundle (the proof of a record) begins with the log's
// signed checkpoint and the country's policy. Bundles that were prefetched in one request, a group, have the same checkpoint
// and policy. They share one sharedChecks, so each check runs once for the group.
type sharedChecks struct {
	*proof.Verifier
	noFork    memo[struct{}]             // checks that there is no evidence of a fork
	restarted memo[string]               // compares with earlier checkpoints; yields the log that a restore replaced, if any
	removed   memo[rollback.RemovedKeys] // yields the accreditation keys whose removal a restore has lost
}

func (p *provedState) newSharedChecks(b *proof.Bundle, signers *proof.Trust) *sharedChecks {
	return &sharedChecks{Verifier: p.log.verifierOf(b.Sealed(), signers)}
}

// sharedChecksOf returns the checks of b's prefetch group, or new ones if b was fetched alone.
func (l *lookup) sharedChecksOf(b *proof.Bundle) *sharedChecks {
	if b == l.prefetchedBundle {
		return l.prefetchedGroup.shared
	}
	return l.proved.newSharedChecks(b, l.signers)
}

// memo caches the result of a successful check, until this process writes a value of the Cache that the check has read.
type memo[T any] struct{ last atomic.Pointer[success[T]] }

// success is the result of a check that has passed.
type success[T any] struct {
	result T
	stamp  Stamp // the versions of the Cache values that the check has read
}

// run returns the cached result if that is still valid, and otherwise calls do. do must read through l.cache, so that its
// reads are recorded. Errors are not cached.
func (c *memo[T]) run(l *lookup, do func() (T, error)) (_ T, err error) {
	if p := c.last.Load(); p != nil && l.store.unchanged(&p.stamp) {
		return p.result, nil
	}

	p := new(success[T])
	l.cache.stamp = &p.stamp
	p.result, err = do()
	l.cache.stamp = nil

	if err == nil {
		c.last.Store(p)
	}
	return p.result, err
}
