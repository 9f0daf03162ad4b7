package resolver

import (
	"sync/atomic"

	"github.com/dcann/dcann/registry/proof"
)

// common has the checks of a bundle that depend only on its seal and its policy. The bundles of a group share one.
type common struct {
	*proof.Verifier
	honest    check[struct{}]    // there is no evidence against the log
	restarted check[string]      // the checkpoint is of the same log as all before it: see Proof.Restarted
	removed   check[removedKeys] // see keepRemovals
}

func newCommon(b *proof.Bundle, signers *proof.Trust) *common {
	return &common{Verifier: proof.NewVerifier(b.Sealed(), signers)}
}

// commonOf returns the checks that b shares with other bundles, or else new ones.
func (l *lookup) commonOf(b *proof.Bundle) *common {
	if b == l.early {
		return l.earlyGroup.common
	}
	return newCommon(b, l.signers)
}

// check is a check that has been passed, until this process changes a value of the Cache that it has read.
type check[T any] struct{ passed atomic.Pointer[passed[T]] }

type passed[T any] struct {
	result T
	stamp  Stamp
}

// run calls do, unless the check stands as passed. do reads from l.cache. A failure is not remembered.
func (c *check[T]) run(l *lookup, do func() (T, error)) (_ T, err error) {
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
