package auditor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file fetches the leaves of a registry's transparency log from the registry's nodes, and passes them to the auditor's
// mirror for validation. The nodes are not trusted, so every batch of leaves must match a checkpoint. A checkpoint is a size and
// root hash that the registry has signed. The mirror's target is the largest such checkpoint.

// catchUp extends the local copy m to the checkpoint c. It tries the registry's nodes in turn, until one serves the log. The
// rewind after a restore uses the "long" context, and all other work uses ctx.
func (a *Auditor) catchUp(ctx, long context.Context, m *mirror, c proof.Checkpoint) error {
	return a.fromAnyNode(ctx, func(s source) error {
		if err := s.adopt(ctx, m, c); err != nil {
			return err
		}
		if m.audited.Size == 0 && m.former.size > 0 {
			if err := a.rewindFormer(long, s, m); err != nil {
				return err
			}
		}
		return s.extend(ctx, m)
	})
}

// fromAnyNode runs the callback with one node after another, and stops at the first result that is not an Unavailable error.
func (a *Auditor) fromAnyNode(ctx context.Context, try func(source) error) (err error) {
	nodes := a.registry.Load().nodes
	for range nodes {
		node := nodes[a.preferred%len(nodes)]
		err = try(source{node})
		if !errors.Is(err, registry.Unavailable) || ctx.Err() != nil {
			return err
		}
		err = fmt.Errorf("node %s: %w", outbound.RedactURL(node.Base()), err)
		a.preferred++
	}
	return err
}

// A source is the node that leaves are fetched from.
type source struct{ node *client.Client }

// adopt checks that c is consistent with the largest checkpoint so far, and makes the larger one the target.
func (s source) adopt(ctx context.Context, m *mirror, c proof.Checkpoint) error {
	err := s.compare(ctx, m, c)
	if _, misbehaved := errors.AsType[*audit.MisbehaviourError](err); misbehaved && m.unverified {
		return registry.Errorf(registry.Invalid, "the log %s contradicts the checkpoint in the auditor's file %s, whose key the trust "+
			"file lacks: the log has forked, or that file is damaged or from another registry. "+
			"Keep the file, and add the former key to the trust file to find out which", c.Origin, auditedFile)
	}
	if err != nil {
		return err
	}

	if c.Size >= m.target.Size {
		m.target = c
		m.unverified = false
	}
	m.publishProgress()
	return nil
}

// compare returns an *audit.MisbehaviourError if c and the target contradict each other.
func (s source) compare(ctx context.Context, m *mirror, c proof.Checkpoint) error {
	// The consistency proof is built from the tiles of the larger checkpoint's tree. Use the local copy if it holds that tree,
	// because a node that has forked may have dropped those tiles.
	if max(c.Size, m.target.Size) == m.log.Size() {
		return m.compareLocally(c)
	}

	err := audit.Compare(c, m.target, func(larger proof.Checkpoint) merkle.Tiles { return s.node.Tiles(ctx, larger) })
	if err != nil {
		return errNotServed(err)
	}
	return nil
}

// extend fetches and validates the leaves between the end of m's local copy and its target.
func (s source) extend(ctx context.Context, m *mirror) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	d := download{node: s.node, target: m.target, former: m.former}
	from := m.log.Size()
	batches := make(chan batch)
	var downloading errgroup.Group
	downloading.Go(func() error {
		defer close(batches)
		return d.run(ctx, from, batches)
	})

	for b := range batches {
		policies := s.policies(ctx, m, b.leaves)
		if err := m.extend(ctx, b.leaves, b.end, policies); err != nil {
			cancel()
			_ = downloading.Wait() // the prefetched batch is not needed
			return err
		}
	}

	if err := downloading.Wait(); err != nil {
		return errNotServed(err)
	}
	return nil
}

// errNotServed wraps the error for a node's missing or incorrect response. Such a response is not signed, so it is not evidence
// against the registry, and the error's kind is Unavailable. An *audit.MisbehaviourError is returned unchanged.
func errNotServed(err error) error {
	if _, misbehaved := errors.AsType[*audit.MisbehaviourError](err); misbehaved {
		return err
	}
	return registry.Errorf(registry.Unavailable, "the audited server does not serve the log correctly: its answer is missing, "+
		"or does not match what the registry has signed: %v",
		err)
}

// The method policies fetches all versions of the registry's policy, because some rules depend on its settings and a leaf holds
// only its hash. It returns nil without a request if all versions are known and the batch adds none. It also returns nil if the
// request fails, and the next batch then tries again.
func (s source) policies(ctx context.Context, m *mirror, batch []merkle.Leaf) []proof.Entry {
	_, complete := m.rules.Policies()
	isPolicy := func(leaf merkle.Leaf) bool { return leaf.Type() == merkle.TypePolicy }
	if complete && !slices.ContainsFunc(batch, isPolicy) {
		return nil
	}

	country, _ := proof.SplitOrigin(m.target.Origin)
	// The policy sets the recovery window, which must pass before a passport is erased or marked as moved. Without the policy,
	// the replay assumes the shortest allowed window, and so checks less strictly. Ignore the cancellation of ctx, so that the
	// sender of a checkpoint cannot weaken the check by disconnecting.
	b, err := s.node.SubjectBundle(context.WithoutCancel(ctx), merkle.PolicyKey(string(country)), false)
	if err != nil || b.Policy == nil {
		return nil
	}
	return b.Policy.Entries
}
