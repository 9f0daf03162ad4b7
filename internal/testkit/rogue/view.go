package rogue

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Snapshot is the state of a Registry at one seal, with its signed checkpoint. It is immutable, except that FetchCosignature
// appends to v.Note.
type Snapshot struct {
	proof.Checkpoint
	Leaves []merkle.Leaf

	of       *Registry
	seal     proof.Seal
	log      merkle.Log
	tiles    map[merkle.Tile][]byte // by level and index
	keys     []merkle.Key           // ascending
	subjects merkle.Map
}

// SealAndSnapshot appends a seal to the log, signs the checkpoint, and returns the resulting Snapshot.
func (r *Registry) SealAndSnapshot() Snapshot {
	v := Snapshot{of: r.Fork(), keys: slices.SortedFunc(maps.Keys(r.subjects), compareKeys)}
	v.subjects = Must(merkle.BuildMap(0, &rows{Snapshot: &v}, nil))
	v.seal = proof.Seal{Root: proof.Bytes32(v.subjects.Root()), Epoch: r.TimelineNumber, Time: r.tick()}
	r.leaves = append(r.leaves, Must(merkle.NewSeal(v.subjects.Root(), r.TimelineNumber, int64(r.now))))
	return v.WithReplacedLog(r.leaves)
}

// WithReplacedLog returns a copy of v whose log consists of the given leaves, with a checkpoint signed by the same key.
func (v Snapshot) WithReplacedLog(leaves []merkle.Leaf) Snapshot {
	v.log = merkle.Log{}
	v.tiles = map[merkle.Tile][]byte{}
	return v.WithExtendedLog(leaves)
}

// WithExtendedLog is like WithReplacedLog, for leaves that extend v's log. It hashes only the new leaves.
func (v Snapshot) WithExtendedLog(leaves []merkle.Leaf) Snapshot {
	var pieces []merkle.TileSegment
	v.log, pieces = v.log.Append(leaves[v.log.Size():]...)
	v.Leaves = slices.Clip(leaves)
	v.tiles = maps.Clone(v.tiles)
	for _, p := range pieces {
		tile := merkle.Tile{Level: p.Level, Index: p.Index}
		v.tiles[tile] = slices.Concat(v.tiles[tile], p.Hashes)
	}

	v.Checkpoint = proof.Checkpoint{Origin: v.of.Origin, Size: v.log.Size(), Root: v.log.Root(), Epoch: v.seal.Epoch,
		Time: v.seal.Time.Time()}
	v.Note = v.of.SignNote(v.Text())
	return v
}

// SignNote returns text as a note signed with the log's key.
func (r *Registry) SignNote(text string) string {
	type signer struct {
		note.Verifier
		jws.Signer
	}
	return string(Must(note.Sign(&note.Note{Text: text}, signer{Must(note.NewVerifier(r.VerifierKey())), r.LogKey})))
}

// Tile implements merkle.Tiles.
func (v Snapshot) Tile(t merkle.Tile) ([]byte, error) {
	return v.tiles[merkle.Tile{Level: t.Level, Index: t.Index}], nil
}

// WitnessRequest returns the add-checkpoint request for a witness that last cosigned the log at the given size.
func (v Snapshot) WitnessRequest(cosignedSize int64) wire.AddCheckpoint {
	// Prefix fails if cosignedSize is 0 or exceeds the log's size. In both cases, the request has no proof.
	p, _ := v.Prefix(cosignedSize, v)
	return wire.AddCheckpoint{Old: cosignedSize, ConsistencyProof: p.ConsistencyProof, Checkpoint: v.Note}
}

// FetchCosignature requests a cosignature from the witness at witnessURL, and appends it to the checkpoint's note.
func (v *Snapshot) FetchCosignature(ctx context.Context, witnessURL string) error {
	w := client.Witness{URL: witnessURL, Transport: &http.Transport{DisableKeepAlives: true}}
	line, err := w.Add(ctx, v.WitnessRequest(0))
	if size, ok := errors.AsType[wire.WitnessSize](err); ok {
		line, err = w.Add(ctx, v.WitnessRequest(int64(size)))
	}
	if err == nil {
		v.Note += line
	}
	return err
}

// ProvenSeal returns the seal with its proof.
func (v Snapshot) ProvenSeal() proof.Sealed {
	return proof.Sealed{Log: v.SealProof(Must(v.log.ProveInclusion(v.Size-1, v))), Seal: v.seal}
}

// RecordBundle returns a record's proof, without pagination. If id is empty, it proves only the policy.
func (v Snapshot) RecordBundle(id registry.ID, q proof.Query) *proof.Bundle {
	r := v.of
	b := &proof.Bundle{V: 1, Log: v.ProvenSeal().Log, Seal: v.seal, Policy: v.history(merkle.PolicyKey(string(r.country)), q.PolicyFrom)}
	if id == "" {
		return b
	}

	b.Record = v.history(merkle.RecordKey(string(id)), q.From)
	b.Record.ID = id
	strand, hasStrand := r.strandOf(id)
	switch status := r.subjects[merkle.RecordKey(string(id))].opening.Status; {
	case status == merkle.Erased, status == merkle.Moved:
		b.Record.Entries = nil
	case status == merkle.Active && hasStrand:
		k := merkle.StrandKey(string(id), strand.Text)
		s := r.subjects[k]
		b.Strands = []proof.Placement{{Disclosure: strand.Text, Map: v.prove(k), Chain: new(proof.Bytes32(s.before.Chain)),
			Last: &s.entries[len(s.entries)-1]}}
		if strand.Strand.Provider == r.Vault {
			b.Providers = []proof.History{{ID: r.Vault, Map: v.prove(merkle.RecordKey(string(r.Vault)))}}
		}
	}
	return b
}

// ZoneBundle returns the proof of the root zone that the registry follows.
func (v Snapshot) ZoneBundle() *proof.Bundle {
	k := merkle.ZoneKey()
	b := &proof.Bundle{V: 1, Log: v.ProvenSeal().Log, Seal: v.seal, Subject: &proof.Lookup{Key: proof.Bytes32(k), Map: v.prove(k)}}
	if s := v.of.subjects[k]; len(s.entries) > 0 {
		b.Subject.Chain = new(proof.Bytes32(s.before.Chain))
		b.Subject.Last = &s.entries[len(s.entries)-1]
	}
	return b
}

func (v Snapshot) history(k merkle.Key, from uint64) *proof.History {
	h := &proof.History{Map: v.prove(k)}
	count := uint64(0)
	for _, e := range v.of.subjects[k].entries {
		if count >= from {
			h.From = from
			h.Entries = append(h.Entries, e)
		}
		count++
		if e.OrgStatus != nil {
			count++
		}
	}
	return h
}

func (v Snapshot) prove(k merkle.Key) []byte { return Must(v.subjects.Prove(k, &rows{Snapshot: &v})) }

func compareKeys(a, b merkle.Key) int { return bytes.Compare(a[:], b[:]) }

// rows implements merkle.Rows.
type rows struct {
	*Snapshot
	next int
}

func (r *rows) Seek(k merkle.Key) (merkle.Key, merkle.Row, error) {
	r.next, _ = slices.BinarySearchFunc(r.keys, k, compareKeys)
	return r.Next()
}

func (r *rows) Next() (k merkle.Key, _ merkle.Row, _ error) {
	if r.next == len(r.keys) {
		return k, nil, nil
	}
	k = r.keys[r.next]
	r.next++
	return k, merkle.Row(nil).WithOpening(0, r.of.subjects[k].opening), nil
}
