package auditor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"

	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// tileWidth is the number of hashes in a full tile. A Merkle tree is read in tiles (C2SP tlog-tiles): those of level 0 hold
// the hashes of consecutive leaves, and each hash of a higher level covers one full tile of the level below.
const tileWidth = 256

// replica is the auditor's local copy of one transparency log. It holds the leaves that have been validated, that is,
// replayed against the registry's rules. It grows toward a target, the largest signed checkpoint (size and root hash) seen.
type replica struct {
	dir      witness.Dir
	file     *os.File                  // the leaves; any bytes after the validated ones are left over from a crash
	log      merkle.Log                // the Merkle tree of the validated leaves
	upper    map[merkle.Tile][]byte    // the tiles above level 0, by level and index; level 0 is computed from file
	replay   *audit.Replay             // checks each new leaf against the rules
	target   proof.Checkpoint          // the largest checkpoint seen; log is a prefix of it
	former   storedLog                 // the log before a restore, whose leaves save a download; zero if there is none
	failed   error                     // once set, no more leaves are validated
	progress *atomic.Pointer[Progress] // the Auditor's progress
}

const (
	leavesFile    = "leaves"
	auditedFile   = "audited"
	auditedFormat = "size %d root %s\n" // the file's first line; the signed target checkpoint follows
)

// open opens the files, and replays the leaves that were validated earlier.
func (l *replica) open(ctx context.Context, trust *proof.Trust) (err error) {
	evidenceErr := l.checkEvidence()
	cleanupErr := files.RemoveTemporary(string(l.dir))
	if err := cmp.Or(evidenceErr, cleanupErr); err != nil {
		return err
	}

	text, err := os.ReadFile(l.dir.File(auditedFile))
	neverAudited := errors.Is(err, fs.ErrNotExist)
	if err != nil && !neverAudited {
		return err
	}

	l.upper = map[merkle.Tile][]byte{}
	l.file, err = os.OpenFile(l.dir.File(leavesFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil || neverAudited {
		return err
	}

	err = l.load(ctx, string(text), trust)
	if err == nil {
		return nil
	}
	l.file.Close()
	if ctx.Err() != nil {
		return registry.Errorf(registry.Unavailable, "the auditor is still loading its stored log entries: try again")
	}
	return registry.Errorf(registry.Invalid, "the auditor's files are damaged, from a newer release, "+
		"or for a key that the trust file lacks: %v: to audit from the first log entry again, delete %s",
		err, l.dir.File(auditedFile))
}

// load replays the stored leaves, and checks them against audited, the content of auditedFile.
func (l *replica) load(ctx context.Context, audited string, trust *proof.Trust) (err error) {
	var size int64
	var root string
	if _, err := fmt.Sscanf(audited, auditedFormat, &size, &root); err != nil {
		return err
	}
	_, signed, _ := strings.Cut(audited, "\n")
	if l.target, err = trust.Open(signed); err != nil {
		return err
	}

	err = audit.ReadLeaves(l.section(0, size), size, func(leaves []merkle.Leaf) error {
		if err := l.replay.AddAgain(leaves...); err != nil {
			return err
		}
		l.grow(l.log.Append(leaves...))
		l.publishProgress()
		return ctx.Err()
	})
	if err == nil && l.log.Root().String() != root {
		err = fmt.Errorf("the auditor's file %s is damaged or was replaced: its log entries differ from the audited ones",
			l.file.Name())
	}
	return err
}

// checkEvidence returns an error if an evidence file shows that the log has forked or broken a rule. An auditor also runs
// a witness in the same directory, and that witness may have written the file.
func (l *replica) checkEvidence() error {
	for _, claim := range []audit.Claim{audit.Fork, audit.Rule} {
		if path, kept := l.dir.Evidence(claim); kept && l.failed == nil {
			l.failed = &Finding{Detail: "the log " + l.target.Origin + " was found to lie", Evidence: path, Final: true}
		}
	}
	return l.failed
}

// publishProgress updates the result of Auditor.Progress.
func (l *replica) publishProgress() {
	l.progress.Store(&Progress{
		Origin:   l.target.Origin,
		Audited:  l.log.Size(),
		Size:     l.target.Size,
		Subjects: l.replay.Subjects(),
		Time:     wire.Time(l.replay.Last().Time()),
	})
}

// extend stores and validates the next leaves. p is the size and root that the log must have with these leaves; the caller
// has proved that the target begins with p. policies are the registry's policy entries, which set parameters of the rules.
func (l *replica) extend(leaves []merkle.Leaf, p proof.Prefix, policies []proof.Entry) error {
	log, pieces := l.log.Append(leaves...)
	if log.Root() != p.Root {
		return errNotServed(fmt.Errorf("the log entries from %d to %d do not fit the log's signed checkpoint", l.log.Size(), p.Size))
	}

	// Store the leaves before validating them: the evidence of a broken rule includes them.
	raw := make([]byte, 0, len(leaves)*merkle.LeafSize)
	for _, leaf := range leaves {
		raw = append(raw, leaf.Bytes()...)
	}
	_, writeErr := l.file.WriteAt(raw, l.log.Size()*merkle.LeafSize)
	syncErr := l.file.Sync()
	if err := cmp.Or(writeErr, syncErr); err != nil {
		return err
	}

	l.replay.Learn(policies)
	err := l.replay.Add(leaves...)
	if err == nil && p.Size == l.target.Size {
		err = l.replay.End() // the checks that apply only at the end of a checkpoint
	}
	l.failed = err
	if errors.Is(err, audit.ErrUnknownType) { // this release is too old for the leaf, which is not the log's fault
		return err
	}
	if err != nil {
		policies, _ := l.replay.Policies()
		e := audit.Evidence{Claim: audit.Rule, Checkpoints: []string{l.target.Note}, Prefix: p, Policies: policies}
		return &audit.Lie{Origin: l.target.Origin, Detail: err.Error(), Evidence: e}
	}

	l.grow(log, pieces)
	audited := fmt.Appendf(nil, auditedFormat+"%s", p.Size, p.Root, l.target.Note)
	return files.Replace(l.dir.File(auditedFile), audited, 0o600)
}

// grow replaces the in-memory tree with log, and adds its new hashes to the upper tiles.
func (l *replica) grow(log merkle.Log, pieces []merkle.Piece) {
	l.log = log
	for _, p := range pieces {
		if t := (merkle.Tile{Level: p.Level, Index: p.Index}); t.Level > 0 {
			l.upper[t] = append(l.upper[t], p.Hashes...)
		}
	}
}

// keepEvidence stores the evidence of a misbehaviour, and returns the Finding.
func (l *replica) keepEvidence(lie *audit.Lie) error {
	e := lie.Evidence
	leafCount := int64(0)
	if e.Claim == audit.Rule { // to confirm a broken rule, a third party must replay the leaves
		leafCount = e.Prefix.Size
	}
	path, err := l.dir.Keep(e, l.section(0, leafCount))

	// A wrong clock can be corrected, so only the other findings end the audit of this log for good.
	f := &Finding{Detail: lie.Detail, Evidence: path, Final: e.Claim != audit.Clock}
	if err != nil {
		f.Detail = fmt.Sprintf("%s; the evidence could not be written: %v", lie, err)
		f.Evidence = ""
	}
	if f.Final {
		l.failed = f
	}
	return f
}

// section returns a reader of n stored leaves, starting at the index from.
func (l *replica) section(from, n int64) io.Reader {
	return io.NewSectionReader(l.file, from*merkle.LeafSize, n*merkle.LeafSize)
}

// Tile implements merkle.Tiles from the local copy. So the auditor can prove a fork even if the registry has dropped the
// branch that was audited.
func (l *replica) Tile(t merkle.Tile) (hashes []byte, err error) {
	if t.Level > 0 {
		return l.upper[merkle.Tile{Level: t.Level, Index: t.Index}], nil
	}
	err = audit.ReadLeaves(l.section(tileWidth*t.Index, tileWidth), int64(t.Width), func(leaves []merkle.Leaf) error {
		for _, leaf := range leaves {
			h := leaf.Hash()
			hashes = append(hashes, h[:]...)
		}
		return nil
	})
	return hashes, err
}

// finalSeal returns the seal of the checkpoint c, with its inclusion proof. A seal is the leaf with which the registry ends
// each checkpoint. It records the time, the root hash of the registry's data, and the epoch, which rises whenever the
// registry is restored from a backup.
func (l *replica) finalSeal(c proof.Checkpoint) (s proof.Sealed, err error) {
	log, err := merkle.OpenLog(c.Size, l)
	if err != nil {
		return s, err
	}
	hashes, err := log.ProveLeaf(c.Size-1, l)
	if err != nil {
		return s, err
	}

	err = audit.ReadLeaves(l.section(c.Size-1, 1), 1, func(last []merkle.Leaf) error {
		root, epoch, isSeal := last[0].Seal()
		otherEpoch := c.Epoch != 0 && epoch != c.Epoch
		if !isSeal || otherEpoch {
			return registry.Errorf(registry.Unverifiable, "the checkpoint of the log %s at size %d does not end in a seal "+
				"(closing entry) that belongs to this log",
				c.Origin, c.Size)
		}
		s.Log = c.SealProof(hashes)
		s.Seal = proof.Seal{Root: proof.Bytes32(root), Epoch: epoch, Time: registry.Millis(last[0].Time())}
		return nil
	})
	return s, err
}
