package auditor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// catchUp asks one node after the other, until one has served the log of c.
func (a *Auditor) catchUp(ctx context.Context, l *ledger, c proof.Checkpoint) (err error) {
	nodes := a.registry.Load().nodes
	for range nodes {
		node := nodes[a.good%len(nodes)]
		err = source{node}.catchUp(ctx, l, c)
		if !errors.Is(err, registry.Unavailable) || ctx.Err() != nil {
			return err
		}
		err = fmt.Errorf("node %s: %w", outbound.Shown(node.Base()), err)
		a.good++
	}
	return err
}

// source is the node that leaves are fetched from.
type source struct{ node *client.Client }

// stepLeaves is how many leaves are fetched, judged and stored at a time, and fetchers how many requests are
// under way for them.
const (
	stepLeaves = 1 << 16
	fetchers   = 8
)

// catchUp checks that c and the largest checkpoint so far are of one log, and judges all leaves of that log.
func (s source) catchUp(ctx context.Context, l *ledger, c proof.Checkpoint) error {
	err := audit.Compare(c, l.target, func(larger proof.Checkpoint) merkle.Tiles {
		if larger.Size == l.log.Size() {
			return l
		}
		return s.node.Tiles(ctx, larger)
	})
	if err != nil {
		return unserved(err)
	}
	if c.Size > l.target.Size {
		l.target = c
	}

	l.show()
	for l.log.Size() < l.target.Size {
		size := min(l.log.Size()+stepLeaves, l.target.Size)
		p, err := l.target.Prefix(size, s.node.Tiles(ctx, l.target))
		if err != nil {
			return unserved(err)
		}
		leaves, err := s.fetch(ctx, l.target, l.log.Size(), p.Size)
		if err != nil {
			return unserved(err)
		}

		policies := s.policies(ctx, l, leaves)
		if err := l.extend(leaves, p, policies); err != nil {
			return err
		}
		l.show()
	}
	return nil
}

// unserved returns the error for an answer that is missing or wrong. Nobody has signed it, so it is no lie.
func unserved(err error) error {
	if _, lied := errors.AsType[*audit.Lie](err); lied {
		return err
	}
	return registry.Errorf(registry.Unavailable, "the audited server does not serve the log correctly: its answer is missing, "+
		"or does not match what the registry has signed: %v",
		err)
}

// fetch returns the leaves of c from one index up to another, without the latter.
func (s source) fetch(ctx context.Context, c proof.Checkpoint, from, to int64) ([]merkle.Leaf, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	start := from - from%256
	leaves := make([]merkle.Leaf, to-start)
	var work sync.WaitGroup
	for i := range int64(fetchers) {
		work.Go(func() {
			for at := start + 256*i; at < to && ctx.Err() == nil; at += 256 * fetchers {
				tile, err := s.node.Leaves(ctx, c, at/256)
				copy(leaves[at-start:], tile)
				if err != nil {
					fail(err)
				}
			}
		})
	}
	work.Wait()
	return leaves[from-start:], context.Cause(ctx)
}

// policies fetches the history of the policy, unless the ledger knows all that it needs for the next leaves.
// If there is no answer, it is asked for again with the leaves after these.
func (s source) policies(ctx context.Context, l *ledger, next []merkle.Leaf) []proof.Entry {
	_, complete := l.replay.Policies()
	if complete && !slices.ContainsFunc(next, func(l merkle.Leaf) bool { return l.Type() == merkle.TypePolicy }) {
		return nil
	}
	country, _ := proof.SplitOrigin(l.target.Origin)
	// The sender of a checkpoint must not get the shorter window by hanging up.
	b, err := s.node.SubjectBundle(context.WithoutCancel(ctx), merkle.PolicyKey(string(country)), false)
	if err != nil || b.Policy == nil {
		return nil
	}
	return b.Policy.Entries
}
