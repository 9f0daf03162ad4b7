package resolver

import (
	"sync"
	"sync/atomic"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// sharedChecks memoises the checks that do not depend on a record. A bundle (the proof of a record) begins with the log's signed
// checkpoint and the country's policy. Bundles that were prefetched in one request have the same checkpoint and policy, so they
// share one sharedChecks, and each check runs once for all of them. With Options.ExclusiveCache, all bundles with the same seal
// share one sharedChecks.
type sharedChecks struct {
	*proof.Verifier
	noFork memo[struct{}] // checks that there is no evidence of a fork
	// The field "restarted" caches the comparison with earlier checkpoints. Its value names the log that a restore replaced, if
	// any.
	restarted memo[string]
	// The field "removed" caches the accreditation keys that were removed from the policy, but that a restore has brought back.
	removed memo[rollback.RemovedKeys]
}

// sealCache caches the sharedChecks of a country's latest seal, so that the log's and witnesses' signatures are verified only
// once.
type sealCache struct {
	passed registry.Memory

	mu      sync.Mutex
	sealed  proof.Sealed
	signers *proof.Trust
	checks  *sharedChecks
}

// checksOf returns the sharedChecks for b's seal. Without Options.ExclusiveCache, another process may write to the Cache, which a
// memo cannot detect. Each call then returns empty memos, and shares only the Verifier.
func (c *sealCache) checksOf(b *proof.Bundle, signers *proof.Trust, s *store) *sharedChecks {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.sealed != b.Sealed() || c.signers != signers {
		c.sealed = b.Sealed()
		c.signers = signers
		c.checks = &sharedChecks{Verifier: proof.NewVerifier(c.sealed, signers).Remembering(c.passed)}
	}
	if s.exclusive {
		return c.checks
	}
	return &sharedChecks{Verifier: c.checks.Verifier}
}

// sharedChecksOf returns the checks of b's prefetch group, or those of its seal if b was fetched alone.
func (l *lookup) sharedChecksOf(b *proof.Bundle) *sharedChecks {
	if b == l.prefetchedBundle {
		return l.prefetchedGroup.shared
	}
	return l.proved.seal.checksOf(b, l.signers, l.store)
}

// A memo caches the result of a successful check. The result becomes invalid when this process overwrites a Cache value that the
// check read.
type memo[T any] struct{ last atomic.Pointer[success[T]] }

// success is the result of a check that has passed.
type success[T any] struct {
	result T
	stamp  Stamp // the versions of the Cache values that the check has read
}

// run returns the cached result if it is still valid, and otherwise calls do(). That function must read through the given cache,
// so that its reads are recorded. Errors are not cached.
func (c *memo[T]) run(cache *countryStore, do func() (T, error)) (_ T, err error) {
	if p := c.last.Load(); p != nil && cache.of.unchanged(&p.stamp) {
		return p.result, nil
	}

	p := new(success[T])
	cache.stamp = &p.stamp
	p.result, err = do()
	cache.stamp = nil

	if err == nil {
		c.last.Store(p)
	}
	return p.result, err
}
