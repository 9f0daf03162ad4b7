package auditor

// This file builds Merkle proofs from the local copy of a log.

import (
	"errors"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// tileWidth is the number of hashes in a full tile. A Merkle tree is read in tiles (C2SP tlog-tiles). A tile of level 0 holds the
// hashes of consecutive leaves. At each higher level, one hash covers one full tile of the level below.
const tileWidth = 256

// Tile implements merkle.Tiles. It reads from the local copy, so that the auditor can prove a fork even if the registry has
// dropped the audited branch.
func (m *mirror) Tile(t merkle.Tile) (hashes []byte, err error) {
	if t.Level > 0 {
		return m.state.Tile(t)
	}

	leaves, err := readTile(m.file, t.Index, t.Width)
	if errors.Is(err, errBadLeaves) {
		return nil, m.errDamagedLeaves(t.Index*tileWidth + int64(t.Width))
	}
	for _, leaf := range leaves {
		h := leaf.Hash()
		hashes = append(hashes, h[:]...)
	}
	return hashes, err
}

// compareLocally checks that the local copy, which must have reached its target, begins with the checkpoint c.
func (m *mirror) compareLocally(c proof.Checkpoint) error {
	err := audit.Compare(c, m.target, func(proof.Checkpoint) merkle.Tiles { return m })
	if _, misbehaved := errors.AsType[*audit.MisbehaviourError](err); !misbehaved && errors.Is(err, registry.Unverifiable) {
		return m.errDamagedLeaves(c.Size)
	}
	return err
}

// errDamagedLeaves returns the error for stored leaves that fail to produce a valid proof. This error does not end the audit,
// because the state is intact and RecheckStoredLeaves repairs the leaves.
func (m *mirror) errDamagedLeaves(near int64) error {
	return cause.FileDamaged.Errorf("the auditor's file %s is damaged near log entry %d: check the disk",
		m.dir.FilePath(leavesFile), near)
}

// finalSeal returns the seal of the checkpoint c, with its inclusion proof. A seal is the last leaf of each checkpoint. It
// records the time, the root hash of the registry's map, and the timeline number, which rises whenever the registry is restored
// from a backup.
func (m *mirror) finalSeal(c proof.Checkpoint) (s proof.Sealed, err error) {
	log, err := merkle.OpenLog(c.Size, m)
	if err != nil {
		return s, err
	}
	if log.Root() != c.Root {
		return s, m.errDamagedLeaves(c.Size)
	}
	hashes, err := log.ProveInclusion(c.Size-1, m)
	if err != nil {
		return s, err
	}

	err = readLeaves(m.file, c.Size-1, c.Size, func(last []merkle.Leaf) error {
		root, timeline, isSeal := last[0].AsSeal()
		otherTimeline := c.Epoch != 0 && timeline != c.Epoch
		if !isSeal || otherTimeline {
			return registry.Errorf(registry.Unverifiable, "the checkpoint of the log %s at size %d does not end in a seal "+
				"(closing entry) that belongs to this log",
				c.Origin, c.Size)
		}
		s.Log = c.SealProof(hashes)
		s.Seal = proof.Seal{Root: proof.Bytes32(root), Epoch: timeline, Time: registry.Millis(last[0].Time())}
		return nil
	})
	return s, err
}
