package state

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/node/state/trees"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file stores the published checkpoint, which is the signed size and root of the log's Merkle tree. The file also gives
// signers and readers access to that tree.
//
// The tree has one leaf for each log entry. A checkpoint always ends in a seal, which is a leaf that holds the root of the Merkle
// map. The map summarises the entries of each record. A restore from a backup begins a new timeline. Each timeline has its own
// log name (origin), under which its checkpoints are signed.

// Publication is the newest signed checkpoint of one timeline. It must not be modified.
type Publication struct {
	proof.Checkpoint        // the checkpoint's Quorum field is not set
	Key              string // the key that verifies the registry's signature, in signed note format

	// The checkpoint's seal and its inclusion proof, which are the same in every bundle for this checkpoint.
	seal      proof.Seal
	sealProof string
	// The field subjects holds the Merkle map as of the checkpoint's seal. It is nil if the map was not rebuilt at startup,
	// because more than maxRewind log entries followed that seal.
	subjects *merkle.Map
}

// maxRewind limits how many log entries a node reads at startup to rebuild the Merkle map as of the published checkpoint. The
// checkpoint falls further behind than this only if the registry has stopped publishing.
const maxRewind = 1 << 16

// checkpointRow holds the bytes of the last CheckpointCommand of a timeline.
type checkpointRow struct {
	_       struct{} `cbor:",toarray"`
	Command []byte
}

// CheckpointProposal returns a proposal to publish a signed checkpoint. verifierKey is the key that verifies the checkpoint's
// signature, in the signed note format. The command must be the only one in its Raft entry.
func CheckpointProposal(verifierKey, signedCheckpoint string) (Proposal, error) {
	c := Command{Type: CheckpointCommand, Bytes: []byte(verifierKey + "\n" + signedCheckpoint)}
	_, err := parsePublication(c.Bytes)
	return Proposal{c}, err
}

// parsePublication parses the content of a CheckpointCommand, and verifies the checkpoint's signature.
func parsePublication(command []byte) (*Publication, error) {
	key, signed, _ := strings.Cut(string(command), "\n")
	checkpoint, err := openCheckpoint(key, signed)
	if err != nil {
		return nil, fmt.Errorf("signed checkpoint: %v", err) // with %w, the error would look like a rejected command
	}
	return &Publication{Checkpoint: checkpoint, Key: key}, nil
}

// openCheckpoint verifies a signed checkpoint with a note verifier key, and parses it.
func openCheckpoint(key, signed string) (proof.Checkpoint, error) {
	verifier, err := note.NewVerifier(key)
	if err != nil {
		return proof.Checkpoint{}, err
	}
	if _, err := note.Open([]byte(signed), note.VerifierList(verifier)); err != nil {
		return proof.Checkpoint{}, err
	}
	return proof.ParseCheckpoint(signed)
}

// applyCheckpoint publishes the checkpoint of the newest seal. If this node's log has a different root, the node stops.
func (a *applier) applyCheckpoint(c *Command) (Result, error) {
	p, err := parsePublication(c.Bytes)
	if err != nil {
		return Result{}, c.unreadable(err)
	}

	// A checkpoint must not share its Raft entry with a seal. A seal that has many leaves to add commits some of them to Pebble
	// before the rest of its Raft entry. A node that crashed in between would replay the entry with a tree that is larger than
	// the checkpoint. It would then reject a checkpoint that the other nodes accepted.
	if len(a.batch.Commands) != 1 {
		return Result{}, registry.Errorf(registry.Invalid, "internal error: a checkpoint must be the only command in its Raft entry")
	}

	t := *a.pending.trees
	if !a.pending.sealed() || p.Size != t.Log.Size() {
		return Result{}, registry.Errorf(registry.Conflict,
			"the checkpoint of size %d was not published: it does not end in the log's newest seal entry",
			p.Size)
	}
	if p.Root != t.Log.Root() {
		return Result{}, fmt.Errorf("the log of this node has the root hash %s at size %d, but a majority of the voters has %s: %s",
			t.Log.Root(), p.Size, p.Root, RootMismatchAdvice)
	}

	if err := a.addSealProof(p); err != nil {
		return Result{}, err
	}
	// Proofs use the map as it was at this log size, so later seals must preserve that version of the map.
	t.PublishedSize = p.Size
	p.subjects = &t.Map
	a.pending.trees = &t
	a.pending.publication = p
	a.w.published = true
	return Result{}, a.w.setRow(checkpointKey(p.Epoch), &checkpointRow{Command: c.Bytes})
}

// RootMismatchAdvice tells the operator what to do with a node whose log root differs from the majority's.
const RootMismatchAdvice = "keep a copy of its data directory to find out why, empty it, and start the node again: " +
	"it gets the state of the others"

// addSealProof fills in the checkpoint's seal and the proof that the seal is the log's last leaf.
func (s *Store) addSealProof(p *Publication) error {
	seal, hashes, err := s.Log().proveSeal(p.Size, p.Root)
	if err != nil {
		return err
	}

	root, timeline, _ := seal.AsSeal()
	p.seal = proof.Seal{Root: proof.Bytes32(root), Epoch: timeline, Time: registry.Millis(seal.Time())}
	p.Epoch = timeline
	p.Time = p.seal.Time.Time()
	p.sealProof = p.SealProof(hashes)
	return nil
}

// loadPublications reads the last checkpoint of each timeline, and rebuilds the map as of the published seal.
func (s *Store) loadPublications(into *visibleState) error {
	for _, i := range into.timelines {
		var row checkpointRow
		found, err := committed{s.db}.view(checkpointKey(i.Number), func(v []byte) error { return decodeRow(v, &row) })
		// If the previous timeline had a checkpoint, move it to the list of earlier timelines' checkpoints.
		into.endPublication()
		if found && err == nil {
			into.publication, err = parsePublication(row.Command)
		}
		if err != nil {
			return fmt.Errorf("cannot read the published checkpoint: %w", err)
		}
	}

	p := into.publication
	t := into.trees
	if p == nil {
		return nil
	}
	if err := s.addSealProof(p); err != nil {
		return err
	}
	if t.Log.Size()-p.Size > maxRewind {
		return nil
	}

	since, err := readLeaves(s.db, uint64(p.Size), uint64(t.Log.Size()))
	if err != nil {
		return err
	}
	t.PublishedSize = p.Size
	m, err := t.PublishedMap(s.db, since)
	if err == nil && m.Root() != merkle.Hash(p.seal.Root) {
		err = errors.New("the Merkle map's stored rows do not match the root hash recorded in the log")
	}
	if err != nil {
		return fmt.Errorf("cannot read the published Merkle map: %w", err)
	}
	p.subjects = &m
	return nil
}

// endPublication retires the published checkpoint when its timeline ends. A retired checkpoint is not used for proofs, because
// clients may have seen later checkpoints that the registry has lost.
func (cur *visibleState) endPublication() {
	if cur.publication != nil {
		cur.former = append(slices.Clip(cur.former), cur.publication.Note)
	}
	cur.publication = nil
}

// The method sealed reports whether the log's Merkle tree ends in a seal of the current timeline.
func (cur *visibleState) sealed() bool {
	_, timeline, ok := cur.lastLeaf.AsSeal()
	return ok && timeline == cur.timelines.Current().Number
}

// Log gives signers and readers access to the log's Merkle tree, checkpoints and proofs. It is safe for concurrent use.
type Log struct{ s *Store }

// Log returns a handle to the log's Merkle tree, checkpoints and proofs.
func (s *Store) Log() Log { return Log{s} }

// SizeAndRoot returns the current size and root of the log's Merkle tree, which may be ahead of the published checkpoint.
func (l Log) SizeAndRoot() (size int64, root merkle.Hash) {
	log := l.s.visible.Load().trees.Log
	return log.Size(), log.Root()
}

// CurrentPublication returns the newest checkpoint, or nil if none was published in the current timeline.
func (l Log) CurrentPublication() *Publication { return l.s.visible.Load().publication }

// LatestPublicationOfAnyTimeline returns the newest checkpoint of any timeline, or nil if there is none.
func (l Log) LatestPublicationOfAnyTimeline() (*Publication, error) {
	if p := l.CurrentPublication(); p != nil {
		return p, nil
	}

	for _, i := range slices.Backward(l.s.Timelines()) {
		var row checkpointRow
		found, err := committed{l.s.db}.view(checkpointKey(i.Number), func(v []byte) error { return decodeRow(v, &row) })
		if err != nil {
			return nil, err
		}
		if !found {
			continue
		}

		p, err := parsePublication(row.Command)
		if err != nil {
			return nil, err
		}
		return p, l.s.addSealProof(p)
	}
	return nil, nil
}

// NextPublishSignal returns a channel that is closed when the next checkpoint is published. To miss none, get the channel before
// calling CurrentPublication.
func (l Log) NextPublishSignal() <-chan struct{} {
	l.s.notifier.mu.Lock()
	defer l.s.notifier.mu.Unlock()
	return l.s.notifier.published
}

// EarlierTimelineCheckpoints returns the last stored checkpoint of each earlier timeline, as signed notes, oldest first. The
// caller must not modify the list.
func (l Log) EarlierTimelineCheckpoints() []string { return l.s.visible.Load().former }

// UnpublishedCheckpoint returns the checkpoint to sign next, with the time of its seal. originHost is the operator's part of the
// origin. ok is false if the newest seal is published already, or belongs to an earlier timeline.
func (l Log) UnpublishedCheckpoint(originHost string) (c proof.Checkpoint, ok bool) {
	cur := l.s.visible.Load()
	log := cur.trees.Log
	present := cur.timelines.Current()
	if !cur.sealed() || cur.publication != nil && cur.publication.Size == log.Size() {
		return c, false
	}

	// The origin ends in the timeline number. The number is omitted only if the registry has certainly never been restored: it
	// has a single timeline, which began with an empty log. If the log had entries before the first timeline, they were written
	// at cluster version 1, which does not record restores.
	suffix := present.Number
	if len(cur.timelines) == 1 && present.Position == 0 {
		suffix = 0
	}
	return proof.Checkpoint{
		Origin: proof.Origin(originHost, cur.policy.Country, suffix), Size: log.Size(), Root: log.Root(),
		Epoch: present.Number, Time: registry.Millis(cur.lastLeaf.Time()).Time(),
	}, true
}

// CheckRoot checks that the stored log had the given root at the given size, and that its last leaf at that size is a seal.
//
// The error wraps proof.ErrOtherRoot only if the stored log provably had a different root. A failed read or a damaged tile never
// causes that error.
func (l Log) CheckRoot(size int64, root merkle.Hash) error {
	_, _, err := l.proveSeal(size, root)
	if err == nil {
		return nil
	}

	var head proof.Checkpoint
	head.Size, head.Root = l.SizeAndRoot()
	if size > 0 && size <= head.Size {
		prefix, prefixErr := head.Prefix(size, trees.TileReader{Reader: l.s.db})
		if prefixErr == nil && prefix.Root != root {
			return fmt.Errorf("%w: %w", proof.ErrOtherRoot, err)
		}
	}
	return err
}

// ProveConsistency returns the consistency proof from the log at oldSize to the checkpoint c. oldSize must be at least 1.
func (l Log) ProveConsistency(oldSize int64, c proof.Checkpoint) ([]merkle.Hash, error) {
	p, err := l.ProvePrefix(oldSize, c)
	return p.ConsistencyProof, err
}

// ProvePrefix returns the log's root at oldSize, and the consistency proof from there to the checkpoint c.
func (l Log) ProvePrefix(oldSize int64, c proof.Checkpoint) (proof.Prefix, error) {
	return c.Prefix(oldSize, trees.TileReader{Reader: l.s.db})
}

// proveSeal returns the last leaf of the log at this size, and its inclusion proof. It fails unless the leaf is a seal
// and the proof leads to root.
func (l Log) proveSeal(size int64, root merkle.Hash) (seal merkle.Leaf, hashes []merkle.Hash, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("cannot use the stored log at size %d: %w", size, err)
		}
	}()

	tiles := trees.TileReader{Reader: l.s.db}
	log, err := merkle.OpenLog(size, tiles)
	if err != nil {
		return seal, nil, err
	}
	hashes, err = log.ProveInclusion(size-1, tiles)
	if err != nil {
		return seal, nil, err
	}
	seal, err = readLeaf(l.s.db, size-1)
	if err != nil {
		return seal, nil, err
	}

	if seal.Type() != merkle.TypeSeal || merkle.CheckInclusion(hashes, size, root, size-1, seal) != nil {
		return seal, nil, fmt.Errorf("the log has the root hash %s: either that is not the expected hash %s, "+
			"or the log's last entry is not a valid seal (the entry that holds the Merkle map's root)", log.Root(), root)
	}
	return seal, hashes, nil
}

// Tile returns a tile (a block of up to 256 hashes or entries) in the format of C2SP tlog-tiles. A tile takes at most 21 KiB. The
// error's kind is NotFound if the published log does not have the whole tile.
func (l Log) Tile(t merkle.Tile) ([]byte, error) {
	if p := l.CurrentPublication(); p == nil || !t.ExistsAtSize(p.Size) {
		return nil, registry.Errorf(registry.NotFound, "%s is beyond the published log: /checkpoint gives the log's current size",
			t.Path())
	}
	return l.TileIncludingUnpublished(t)
}

// TileIncludingUnpublished is like Tile, but serves the log up to its newest seal, even if that is not published yet. An auditor needs these
// leaves before it cosigns them.
func (l Log) TileIncludingUnpublished(t merkle.Tile) ([]byte, error) {
	if cur := l.s.visible.Load(); !cur.sealed() || !t.ExistsAtSize(cur.trees.Log.Size()) {
		return nil, registry.Errorf(registry.NotFound, "%s is not available yet: "+
			"that part of the log is not covered by a checkpoint",
			t.Path())
	}

	if t.Level == merkle.EntriesLevel {
		from := uint64(t.Index) * 256
		leaves, err := readLeaves(l.s.db, from, from+uint64(t.Width))
		entries := make([]byte, 0, len(leaves)*(2+merkle.LeafSize))
		for _, leaf := range leaves {
			entries = merkle.AppendToEntryBundle(entries, leaf)
		}
		return entries, err
	}

	hashes, err := trees.TileReader{Reader: l.s.db}.Tile(t)
	size := t.Width * len(merkle.Hash{})
	if err == nil && len(hashes) < size {
		err = fmt.Errorf("read %s: the stored value has the wrong length, %d bytes", t.Path(), len(hashes))
	}
	if err != nil {
		return nil, err
	}
	return hashes[:size], nil
}
