package state

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/node/state/trees"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file builds proof bundles. A bundle proves a record to a client that does not trust this node. It contains the record's
// signed history, and Merkle proofs that tie the history to the published checkpoint.
//
// Each accepted change is a log entry, and a leaf of the log's Merkle tree. A subject is a record, a strand or the policy. For
// each subject, the Merkle map stores an "opening": the number of the subject's leaves, and a hash chain over them. A seal is a
// leaf that holds the root of the map. A checkpoint is the signed root of a log that ends in a seal. A proof therefore leads from
// the checkpoint to the seal, from the seal to the opening, and from the opening to the history.

// ErrNoPublishedCheckpoint means that no checkpoint has been published, so nothing can be proved. Its kind is Unavailable.
var ErrNoPublishedCheckpoint = registry.Errorf(registry.Unavailable,
	"this registry has published no checkpoint of its log yet: try again; if this persists, "+
		"its operator can find the cause with dcann cluster status")

// BuildBundle returns one page of the proof of a record, or of its absence, as of the published seal. The bundle includes the
// public strands, and the private ones whose clear text the client has sent in q.Disclosures. onStep is called for each entry and
// strand, and can abort the work by returning an error.
//
// The error's kind is:
//   - Unavailable if nothing is published, or if the record was erased after the seal;
//   - Misdirected if the record has never been registered here;
//   - NotFound if the record did not have q.Version at the time of the seal;
//   - Conflict if q asks to skip more entries than the published log has.
func (l Log) BuildBundle(ctx context.Context, id registry.ID, q proof.Query, onStep func() error) (*proof.Bundle, error) {
	return l.prove(ctx, func(p *prover) error {
		p.step = onStep
		return p.record(id, q)
	})
}

// BuildSubjectBundle returns the proof of the published map's entry for any subject. Any error has the kind Unavailable.
//
// Anyone can read subjects from the log and request their bundles. The bundle therefore contains no signed objects, which could
// reveal private data. A provider's statement about a strand, for example, would reveal which passport has the strand. There are
// two exceptions, both public: the policy's bundle includes its history, and the root zone's bundle includes its last entry.
func (l Log) BuildSubjectBundle(ctx context.Context, subject merkle.Key) (*proof.Bundle, error) {
	return l.prove(ctx, func(p *prover) error {
		p.step = ctx.Err
		if subject == merkle.PolicyKey(string(p.country)) {
			return p.policies(0)
		}

		opening, proved, err := p.lookUp(subject)
		p.bundle.Subject = &proof.Lookup{Key: proof.Bytes32(subject), Map: proved}
		if err == nil && subject == merkle.ZoneKey() && opening.Count > 0 {
			return p.zone(opening.Count)
		}
		return err
	})
}

// prover builds one bundle. It reads the current rows, which may be newer than the published seal, so it limits each history to
// the entry count in the published map. It does not use a database snapshot from the time of the seal, because keeping one would
// delay erasure.
type prover struct {
	committed
	country registry.Country
	pub     *Publication // the checkpoint that the proofs lead to
	bundle  *proof.Bundle
	bytes   int // total size of the entries in bundle
	// The step callback runs for each entry and each strand. If it returns an error, the proof is aborted.
	step func() error

	// These fields are used only by Log.ForEachBundle.
	omitPolicy bool                        // the policy is proved in a separate bundle
	providers  map[registry.ID]proof.Bytes // cache of the providers' map proofs
}

// prove builds a bundle for the published checkpoint, and calls the callback to add the content. If a newer checkpoint is
// published meanwhile, prove starts again.
func (l Log) prove(ctx context.Context, fill func(*prover) error) (*proof.Bundle, error) {
	for {
		next := l.NextPublishSignal()
		pub := l.CurrentPublication()
		if pub == nil || pub.subjects == nil {
			return nil, ErrNoPublishedCheckpoint
		}

		if b, err := l.proveUnder(pub, fill); !errors.Is(err, errSuperseded) {
			return b, err
		}

		select {
		case <-next:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// errSuperseded means that the database has a newer checkpoint, so the rows of the older map may be gone.
var errSuperseded = errors.New("a newer checkpoint was published while the proof was being built")

// proveUnder makes one attempt to build the bundle for the checkpoint pub, on a database snapshot.
func (l Log) proveUnder(pub *Publication, fill func(*prover) error) (*proof.Bundle, error) {
	snap := l.s.snapshot()
	defer snap.close()
	p := &prover{
		committed: committed{snap.Snapshot},
		country:   l.s.Policy().Country,
		pub:       pub,
		bundle:    &proof.Bundle{V: 1, Log: pub.sealProof, Seal: pub.seal},
	}

	// Check that the newest checkpoint in the snapshot is still pub. The checkpoint row ends with that checkpoint's signed note.
	var row checkpointRow
	if err := mustRead(p, checkpointKey(pub.Epoch), &row); err != nil {
		return nil, err
	}
	if !bytes.HasSuffix(row.Command, []byte(pub.Note)) {
		return nil, errSuperseded
	}

	if err := fill(p); err != nil {
		return nil, err
	}
	return p.bundle, nil
}

// lookUp returns a subject's opening in the published map, and the proof of that opening.
func (p *prover) lookUp(subject merkle.Key) (merkle.Opening, proof.Bytes, error) {
	return trees.ProveSubject(p, *p.pub.subjects, subject)
}

// readLogRow reads the log entry at position, which must exist.
func (p *prover) readLogRow(position uint64) (row logEntryRow, err error) {
	found, err := p.view(logEntryKey(position), func(v []byte) (err error) {
		row, err = decodeLogEntry(position, v)
		return err
	})
	if err == nil && !found {
		err = fmt.Errorf("the database is inconsistent: log entry %d is missing", position)
	}
	return row, err
}

// The method entry pairs a signed object, in compact JWS form, with the time and the salt of the log entry at the given position.
func (p *prover) entry(position uint64, compact string) (proof.Entry, error) {
	row, err := p.readLogRow(position)
	if err == nil && row.entry.Salt == nil {
		err = fmt.Errorf("log entry %d has no stored salt, which its proof needs", position)
	}
	if err != nil {
		return proof.Entry{}, err
	}
	return proof.Entry{Time: row.entry.Time, Salt: *row.entry.Salt, JWS: compact}, p.step()
}

// The method record extends the bundle with the proof of a record, or of its absence.
func (p *prover) record(id registry.ID, q proof.Query) error {
	opening, proved, err := p.lookUp(merkle.RecordKey(string(id)))
	h := &proof.History{ID: id, Map: proved}
	p.bundle.Record = h
	switch {
	case err != nil:
		return err
	case opening.Count == 0 && q.From == 0: // the map proves the record's absence, but only for an ID that this country issues
		return checkIssuedIn(id, p.country)
	case opening.Count == 0:
		if err := checkIssuedIn(id, p.country); err != nil {
			return err
		}
		return unknownEntries("from", q.From, 0)
	case opening.Status.RecordPart() == merkle.Erased: // the map alone proves the erasure
		return nil
	}

	rec, err := loadRecord(p, id)
	switch {
	case err != nil:
		return err
	case rec == nil:
		return errors.New("the database is inconsistent: a record is in its Merkle map, but is not stored")
	case rec.lineage.Status == registry.Erased:
		return registry.Errorf(registry.Unavailable, "%s was erased after the newest published checkpoint, "+
			"so there is no proof of that yet: try again", id)
	case len(rec.lineage.Moves) > 0:
		return p.movedRecord(rec, opening, q)
	case q.From > opening.Count:
		return unknownEntries("from", q.From, opening.Count)
	}

	if q.From < opening.Count {
		if err := p.policies(q.PolicyFrom); err != nil {
			return err
		}
		if err := p.history(rec, q.From, opening.Count); err != nil || h.More {
			return err
		}
	}
	return p.contents(rec, opening.Count-1, opening, q) // a passport has one leaf per operation, so its last seq is Count-1
}

// The method contents adds the parts of the bundle that follow the history: the requested version and the strands. The seq
// argument is the number of the record's last published operation.
func (p *prover) contents(rec *record, seq uint64, opening merkle.Opening, q proof.Query) (err error) {
	if q.Version != "" {
		seq, err = p.version(rec, q.Version)
		if err != nil {
			return err
		}
	}

	deactivated := opening.Status.RecordPart() == merkle.Deactivated && q.Version == ""
	if rec.lineage.Kind != registry.Passport || deactivated {
		return nil
	}
	return p.strands(rec, seq, q.Disclosures)
}

// unknownEntries returns the error for a query that asks to skip more entries than the history has.
func unknownEntries(parameter string, from, count uint64) error {
	return registry.Errorf(registry.Conflict,
		"the parameter '%s' is %d, but the published log has only %d entries for the requested item: this node may be behind; "+
			"retry with consistency=linearizable, or without %[1]s", parameter, from, count)
}

// The method version makes the bundle show the record as of the operation op, and returns that operation's seq. It returns a
// NotFound error unless op is published.
func (p *prover) version(rec *record, op registry.OpID) (uint64, error) {
	seq, found, err := findOperation(p, rec, op)
	if found && err == nil {
		var row *operationRow
		row, err = operationAt(p, rec, seq)
		found = err == nil && row.Position < uint64(p.pub.Size)
	}

	if err == nil && !found {
		err = registry.Errorf(registry.NotFound, "%s has no operation %s in the published log", rec.id, op)
	}
	p.bundle.Version = op
	return seq, err
}

// The method policies adds the history of the policy to the bundle. The argument is the number of entries to skip.
func (p *prover) policies(from uint64) error {
	if p.omitPolicy {
		return nil
	}

	opening, proved, err := p.lookUp(merkle.PolicyKey(string(p.country)))
	if err == nil && from > opening.Count {
		err = unknownEntries("policy_from", from, opening.Count)
	}
	if err != nil {
		return err
	}

	h := &proof.History{Map: proved}
	p.bundle.Policy = h
	for n := from; n < opening.Count; n++ {
		var row statementRow
		if err := mustRead(p, policyEntryKey(n), &row); err != nil {
			return err
		}
		e, err := p.entry(row.Position, row.Message.message().Compact())
		if err != nil {
			return err
		}
		h.From = from
		h.Entries = append(h.Entries, e)
		p.bytes += len(e.JWS)
	}
	return nil
}

// pageBytes is the total size of signed objects at which a page ends. It leaves room for the strands and their proofs.
const pageBytes = proof.MaxBundle / 4

// The method history adds one page of a record's history to the bundle. The argument "from" is the number of leaves to skip, and
// "count" is the record's total number of published leaves.
func (p *prover) history(rec *record, from, count uint64) error {
	w, err := p.seek(rec, from)
	if err != nil {
		return err
	}

	p.bundle.Record.From = from
	for w.leaves() < count && !p.pageEnds() {
		e, err := w.next(p, rec)
		if err != nil {
			return err
		}
		p.add(e)
	}
	return nil
}

// pageEnds reports whether the page is full. If it is, pageEnds marks the bundle as having more pages.
func (p *prover) pageEnds() bool {
	h := p.bundle.Record
	h.More = len(h.Entries) == proof.MaxEntries || len(h.Entries) > 0 && p.bytes >= pageBytes
	return h.More
}

// add appends an entry to the record's history in the bundle.
func (p *prover) add(e proof.Entry) {
	p.bundle.Record.Entries = append(p.bundle.Record.Entries, e)
	p.bytes += len(e.JWS)
}

// The method strands adds the strands of record version seq to the bundle, with their providers. It includes the public strands,
// and the strands whose disclosures the client has sent in the argument "known".
func (p *prover) strands(rec *record, seq uint64, known []registry.Disclosure) error {
	// Fast path: seq is the current version, no disclosures of older versions are stored (rec.Kept), and the client has sent no
	// disclosures. The record's row then holds all strands, in the right order.
	if seq == rec.lineage.RecordSeq && rec.Kept == 0 && len(known) == 0 {
		for i := range rec.Strands {
			if s := &rec.Strands[i]; s.public() {
				if err := p.strand(rec, s.disclosure()); err != nil {
					return err
				}
			}
		}
		return nil
	}

	row, err := operationAt(p, rec, seq)
	if err != nil || row.recordJSON() == nil {
		return err
	}
	op, err := row.operation()
	if err != nil {
		return err
	}
	held, err := publicStrands(p.committed, rec)
	if err != nil {
		return err
	}

	for _, digest := range op.Record.Strands {
		i := slices.IndexFunc(known, func(d registry.Disclosure) bool { return d.Digest == digest })
		if s := held[digest]; s != nil {
			err = p.strand(rec, s.disclosure())
		} else if i >= 0 {
			err = p.strand(rec, known[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// The method strand adds one strand to the bundle, with its provider's last published statement. It also adds the provider's
// proof if the provider is registered here.
func (p *prover) strand(rec *record, d registry.Disclosure) error {
	if err := p.step(); err != nil {
		return err
	}

	subject := merkle.StrandKey(string(rec.id), d.Text)
	opening, proved, err := p.lookUp(subject)
	if err != nil {
		return err
	}

	placed := proof.Placement{Disclosure: d.Text, Map: proved}
	if opening.Count > 0 {
		var row statementRow
		found, err := p.view(rec.ref.acceptance(d.Digest.Bytes(), opening.Count-1), func(v []byte) error { return decodeRow(v, &row) })
		switch n := rec.arrivals(); {
		case err != nil:
			return err
		case n > 0 && (!found || row.Time < rec.lineage.Moves[n-1].Arrived):
			// The statement dates from before the passport moved abroad and came back. It is invalid, so omit it.
		case !found || row.Position >= uint64(p.pub.Size):
			// Cluster version 1 could reset a strand's statement count. A verifier would reject the leaf numbers of such a
			// strand, so omit the strand.
			return nil
		default:
			last, err := p.entry(row.Position, row.Message.message().Compact())
			if err != nil {
				return err
			}
			chain, err := trees.StrandChainHash(p, subject, opening.Count-1)
			if err != nil {
				return err
			}
			placed.Last = &last
			placed.Chain = (*proof.Bytes32)(&chain)
		}
	}

	b := p.bundle
	provider := d.Strand.Provider
	b.Strands = append(b.Strands, placed)

	listed := provider == rec.id || slices.ContainsFunc(b.Providers, func(h proof.History) bool { return h.ID == provider })
	if listed || provider.Country() != p.country {
		return nil
	}

	proved, err = p.provider(provider)
	b.Providers = append(b.Providers, proof.History{ID: provider, Map: proved})
	return err
}
