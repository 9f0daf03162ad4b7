package audit

import (
	"fmt"
	"io"
	"slices"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// Replay judges the leaves of one log, from the first on, by the rules that leaves show. It takes
// 140 bytes of memory for each subject. It is not safe for concurrent use, and of no use after an error.
type Replay struct {
	rules    Checker
	subjects merkle.WholeMap[SubjectState]
}

// NewReplay returns the Replay of an empty log. origin is <host>/<country> or <host>/<country>/<epoch>.
func NewReplay(origin string) *Replay {
	return &Replay{rules: NewChecker(origin, Position{})}
}

// Subjects returns how many subjects the map has.
func (r *Replay) Subjects() int { return r.subjects.Len() }

// Learn tells r what policies say. They need not be trusted: a policy counts only from the leaf on that
// commits to it. Without any, r demands the shortest recovery window that a policy may have.
func (r *Replay) Learn(policies []proof.Entry) { r.rules.Learn(policies) }

// Add judges the next leaves. Any error but ErrUnknownType says which rule the log has broken.
func (r *Replay) Add(leaves ...merkle.Leaf) error {
	for some := range slices.Chunk(leaves, merkle.PrefetchLeaves) {
		r.subjects.Prefetch(some)
		for _, l := range some {
			if err := r.add(l); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Replay) add(l merkle.Leaf) error {
	if l.Type() == merkle.TypeSeal {
		if err := r.rules.CheckRoot(l, r.subjects.Root()); err != nil {
			return err
		}
	}
	return r.rules.Add(l, &r.subjects)
}

// End checks that a checkpoint may end after the last leaf: that is a seal, of the epoch that the origin
// names.
func (r *Replay) End() error { return r.rules.End() }

// ReadLeaves reads n leaves of 82 bytes, and calls each with some thousands of them at a time.
func ReadLeaves(from io.Reader, n int64, each func([]merkle.Leaf) error) error {
	run := min(max(n, 0), 4096)
	raw := make([]byte, run*merkle.LeafSize)
	leaves := make([]merkle.Leaf, run)

	for ; n > 0; n -= run {
		leaves = leaves[:min(n, run)]
		_, err := io.ReadFull(from, raw[:len(leaves)*merkle.LeafSize])
		for i := 0; i < len(leaves) && err == nil; i++ {
			leaves[i], err = merkle.ParseLeaf(raw[i*merkle.LeafSize:][:merkle.LeafSize])
		}
		if err != nil {
			return fmt.Errorf("read leaves: %w", err)
		}

		if err := each(leaves); err != nil {
			return err
		}
	}
	return nil
}
