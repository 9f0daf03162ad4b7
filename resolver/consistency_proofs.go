package resolver

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// This file proves that one checkpoint extends another, and shares the proof among all lookups. Usually the consistency
// proof arrives with a bundle. Otherwise it is computed from tiles, in one round trip. That happens if a proxy strips the
// header, if the checkpoint comes from a witness, or if the stored checkpoint changed during the request.

// consistencyProofsKept is the number of cached consistency proofs. It covers about a minute of a busy log's checkpoints.
const consistencyProofsKept = 64

// proofCache caches recent verification results for a country's log.
//
// A consistency proof depends only on hashes, not on its sender or on the trusted keys, so it is never invalidated. The cached
// proofs do not say which branch of a forked log is accepted. Only the stored checkpoint decides that, and each fetch reads the
// stored checkpoint.
type proofCache struct {
	mu                sync.Mutex
	consistencyProofs []wire.ConsistencyProof // oldest first
	recentTiles       []checkpointTiles       // oldest first
}

// treeHead identifies a state of a log.
type treeHead struct {
	size int64
	root merkle.Hash
}

func headOf(c proof.Checkpoint) treeHead        { return treeHead{c.Size, c.Root} }
func startOf(cp wire.ConsistencyProof) treeHead { return treeHead{cp.From.Size, cp.From.Root} }
func endOf(cp wire.ConsistencyProof) treeHead   { return treeHead{cp.Size, cp.Root} }

// add remembers a proof that has been verified.
func (c *proofCache) add(cp wire.ConsistencyProof) {
	c.mu.Lock()
	defer c.mu.Unlock()

	same := func(known wire.ConsistencyProof) bool {
		return startOf(known) == startOf(cp) && endOf(known) == endOf(cp)
	}
	if slices.ContainsFunc(c.consistencyProofs, same) {
		return
	}
	if len(c.consistencyProofs) == consistencyProofsKept {
		c.consistencyProofs = slices.Delete(c.consistencyProofs, 0, 1)
	}
	c.consistencyProofs = append(c.consistencyProofs, cp)
}

// The method prefix returns the cached consistency proof from the given size to a tree head.
func (c *proofCache) prefix(of treeHead, size int64) (_ proof.Prefix, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, cp := range c.consistencyProofs {
		if endOf(cp) == of && cp.From.Size == size {
			return cp.From, true
		}
	}
	return proof.Prefix{}, false
}

// The method extends reports whether a chain of cached proofs leads from the smaller tree head to the larger.
func (c *proofCache) extends(large, small treeHead) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	reached := []treeHead{small}
	for i := 0; i < len(reached); i++ {
		for _, cp := range c.consistencyProofs {
			if startOf(cp) == reached[i] && !slices.Contains(reached, endOf(cp)) {
				reached = append(reached, endOf(cp))
			}
		}
	}
	return slices.Contains(reached, large)
}

// compareCheckpoints is like audit.Compare, but uses cached proofs first, and fetches the node's tiles only if needed.
// It does not modify l, so one lookup may call it from several goroutines.
func (l *lookup) compareCheckpoints(ctx context.Context, small, large proof.Checkpoint) error {
	if small.Size > large.Size {
		small, large = large, small
	}

	checked := &l.proved.log
	if small.Size == 0 || checked.extends(headOf(large), headOf(small)) || checked.extendsByTiles(headOf(large), headOf(small)) {
		return nil
	}
	if p, ok := checked.prefix(headOf(large), small.Size); ok || small.Size == large.Size {
		return audit.ComparePrefix(small, large, p)
	}

	step := fmt.Sprint("consistency ", small.Size, small.Root, large.Size, large.Root)
	return l.runShared(ctx, step, func(ctx context.Context, l *lookup) error {
		tiles, err := l.sharedTiles(ctx, large, small.Size)
		if err != nil {
			return err
		}

		p, err := large.Prefix(small.Size, tiles)
		if err != nil {
			return err
		}
		checked.add(wire.ConsistencyProof{Size: large.Size, Root: large.Root, From: p})
		checked.addTiles(large, tiles)
		return audit.ComparePrefix(small, large, p)
	})
}

// tileWidth is the number of hashes or leaves in a full tile.
const tileWidth = 256

// withTiles fetches the tiles that the function "compute" needs, in one round trip, and then passes them to that function. To
// learn which tiles are needed, withTiles first runs "compute" on blank tiles.
func withTiles[T any](ctx context.Context, l *lookup, of proof.Checkpoint, compute func(merkle.Tiles) (T, error)) (none T, _ error) {
	tiles, err := l.node.FetchTiles(ctx, of, func(blank merkle.Tiles) { _, _ = compute(blank) })
	if err != nil {
		return none, err
	}
	return compute(tiles)
}
