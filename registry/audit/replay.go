package audit

import (
	"fmt"
	"io"
	"slices"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// Replay checks all leaves of one log, starting at the first, against those rules that can be verified from leaves alone. It uses
// 140 bytes of memory per subject. It is not safe for concurrent use, and must not be used after an error.
type Replay struct {
	rules    Checker
	subjects merkle.InMemoryMap[SubjectState]
}

// NewReplay returns a Replay at the start of a log. origin is <host>/<country> or <host>/<country>/<timeline number>.
func NewReplay(origin string) *Replay {
	return &Replay{rules: NewChecker(origin, Position{})}
}

// Subjects returns the number of subjects in the map.
func (r *Replay) Subjects() int { return r.subjects.Len() }

// Learn gives r the contents of the log's policies. The policies may come from an untrusted source, because each takes effect
// only at the leaf that commits to it. Without any policy, r enforces the shortest recovery window that a policy may set.
func (r *Replay) Learn(policyEntries []proof.Entry) { r.rules.Learn(policyEntries) }

// Add checks the next leaves. Any error other than ErrUnknownType describes the rule that the log has broken.
func (r *Replay) Add(leaves ...merkle.Leaf) error {
	for some := range slices.Chunk(leaves, merkle.MaxPrefetchLeaves) {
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

// End checks that a checkpoint may end at the last leaf added. That leaf must be a seal. If the log's origin contains a timeline
// number, the seal must have the same number.
func (r *Replay) End() error { return r.rules.End() }

// ReadLeaves reads leafCount leaves of 82 bytes, and passes them to the callback in batches of a few thousand.
func ReadLeaves(source io.Reader, leafCount int64, onBatch func([]merkle.Leaf) error) error {
	run := min(max(leafCount, 0), 4096)
	raw := make([]byte, run*merkle.LeafSize)
	leaves := make([]merkle.Leaf, run)

	for ; leafCount > 0; leafCount -= run {
		leaves = leaves[:min(leafCount, run)]
		_, err := io.ReadFull(source, raw[:len(leaves)*merkle.LeafSize])
		for i := 0; i < len(leaves) && err == nil; i++ {
			leaves[i], err = merkle.ParseLeaf(raw[i*merkle.LeafSize:][:merkle.LeafSize])
		}
		if err != nil {
			return fmt.Errorf("read leaves: %w", err)
		}

		if err := onBatch(leaves); err != nil {
			return err
		}
	}
	return nil
}
