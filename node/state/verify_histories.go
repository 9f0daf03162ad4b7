package state

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// This file verifies stored histories with the same verifier that clients use. Stored histories can contain bad signatures: below
// versionWithSignatures a node applies badly signed commands, and a restore trusts the stored signatures. The check is separate
// from VerifyContent, whose errors mean that the disk is damaged.

const (
	recordsPerRead = 128

	// maxVerifiedBytes bounds the memory for one history.
	maxVerifiedBytes = 8 << 20
)

// errUnchecked means that this node cannot tell whether a record verifies.
var errUnchecked = errors.New("the record cannot be checked")

// VerifyHistories verifies the signed histories of all records with an ID greater than afterID. afterID may be empty.
// VerifyHistories calls shouldContinue after each record, without holding a snapshot. If shouldContinue returns false,
// VerifyHistories stops, and the result's Next field says where to continue.
//
// The error's kind is Invalid if afterID is malformed, and Unavailable once ctx is done. No error message contains a record's ID.
func (l Log) VerifyHistories(ctx context.Context, afterID registry.ID, shouldContinue func() bool) (wire.HistoryCheck, error) {
	var result wire.HistoryCheck
	if _, err := registry.ParseID(string(afterID)); afterID != "" && err != nil {
		return result, registry.Errorf(registry.Invalid, "the parameter 'after' is invalid: expected 'next' of the last response")
	}

	c := historyChecker{log: l}
	err := c.verifyFrom(ctx, afterID, shouldContinue)
	if ctx.Err() != nil {
		return result, registry.Errorf(registry.Unavailable, "the verification was interrupted: try again")
	}

	result = c.result
	if err != nil {
		result.Incomplete = err.Error()
	}
	return result, nil
}

// historyChecker verifies this node's proofs as a client would.
type historyChecker struct {
	log    Log
	result wire.HistoryCheck

	published *Publication // the checkpoint from which c.trust was built
	trust     *proof.Trust
	known     map[merkle.Key]*proof.Subject // verified histories of the policy and of providers; nil if verification failed

	sealed   proof.Sealed
	verifier *proof.Verifier // the verifier for the checkpoint in c.sealed
}

func (c *historyChecker) verifyFrom(ctx context.Context, after registry.ID, proceed func() bool) error {
	if err := c.loadTrust(ctx); err != nil {
		return err
	}

	for ctx.Err() == nil {
		records, err := c.log.s.recordsAfter(after)
		if err != nil || len(records) == 0 {
			return err
		}

		for _, rec := range records {
			if err := c.count(ctx, rec); err != nil {
				return err
			}
			after = rec.id
			if !proceed() {
				c.result.Next = string(after)
				return nil
			}
		}
	}
	return ctx.Err()
}

// recordsAfter reads the next few records in key order.
func (s *Store) recordsAfter(after registry.ID) ([]*record, error) {
	snap := s.snapshot()
	defer snap.close()

	last, _ := refOf(after) // an empty ID gives the zero ref
	it, err := snap.NewIter(&pebble.IterOptions{LowerBound: append(last.key(), 0), UpperBound: prefixEnd([]byte{spaceRecord})})
	if err != nil {
		return nil, fmt.Errorf("cannot read the records: %w", err)
	}
	defer it.Close()

	var records []*record
	for ok := it.First(); ok && len(records) < recordsPerRead; ok = it.Next() {
		rec, err := decodeRecord(ref(it.Key()[1:]), slices.Clone(it.Value()))
		if err != nil {
			return nil, errors.New("a record's row is damaged: run the check on another node") // omit err, which names the record
		}
		records = append(records, rec)
	}
	return records, pebbledisk.WrapFileError(it.Error())
}

// loadTrust builds c.trust from the published checkpoint's key, without a witness quorum, and verifies the policy's history. It
// also adds to c.trust the keys that the root zone lists for other countries and for successor operators.
func (c *historyChecker) loadTrust(ctx context.Context) error {
	c.published = c.log.CurrentPublication()
	if c.published == nil {
		return ErrNoPublishedCheckpoint
	}
	text, err := proof.TrustOnly(c.published.Key)
	if err != nil {
		return err
	}
	if c.trust, err = proof.ParseTrust(text); err != nil {
		return err
	}
	if signers, err := c.log.s.rootZone(c.log.s.Policy().Country); err == nil {
		c.trust = c.trust.InZone(signers.Zone())
	}

	b, err := c.log.BuildSubjectBundle(ctx, c.policyKey())
	if err != nil {
		return err
	}
	answer, err := proof.Verify(b, c.trust, nil, b.Seal.Time.Time())
	if errors.Is(err, proof.ErrNotAdmitted) { // no record is at fault, and a separate warning reports this error
		c.trust = c.trust.InZone(nil)
		answer, err = proof.Verify(b, c.trust, nil, b.Seal.Time.Time())
	}
	if err != nil {
		return fmt.Errorf("the policy, on which all records depend, is unverifiable with the keys that this node knows: %w", err)
	}

	c.known = map[merkle.Key]*proof.Subject{c.policyKey(): answer.Subject(c.policyKey())}
	c.sealed = proof.Sealed{}
	return nil
}

func (c *historyChecker) policyKey() merkle.Key {
	return merkle.PolicyKey(string(c.log.s.Policy().Country))
}

// hasSignedChanges reports whether the record has any signed object besides its create operation. A create operation alone needs
// no check, because a badly signed one harms no existing record.
func (rec *record) hasSignedChanges() bool {
	switch {
	case rec.Op == nil: // the record was erased, or was purged after a move
		return false
	case rec.lineage.Seq > 0:
		return true
	case rec.OrgStatus != nil:
		return rec.OrgStatus.accreditation().Epoch > 0
	}
	return slices.ContainsFunc(rec.Strands, func(s strandRow) bool { return s.Accepted != nil })
}

// The method count verifies a record if it has signed changes, and counts the outcome in c.result. A record that fails
// verification is only counted. An error is returned only if the trusted keys cannot be reloaded, and it ends the whole check.
func (c *historyChecker) count(ctx context.Context, rec *record) error {
	if !rec.hasSignedChanges() {
		return nil
	}

	err := c.verifyRecord(ctx, rec)
	if err != nil && c.published != c.log.CurrentPublication() { // the log's key or the policy may have changed
		if err := c.loadTrust(ctx); err != nil {
			return err
		}
		err = c.verifyRecord(ctx, rec)
	}

	switch {
	case err == nil:
		c.result.Verified++
	case errors.Is(err, errUnchecked):
		c.result.Unchecked++
	default:
		entry, _ := errors.AsType[proof.EntryError](err)
		c.result.Add(wire.HistoryCheck{Unverifiable: 1, FirstBadEntry: wire.Time(entry.Time)})
	}
	return nil
}

// verifyRecord verifies a record's history, and the last statement about each of its strands, private ones included.
func (c *historyChecker) verifyRecord(ctx context.Context, rec *record) error {
	// Verify the providers before building the record's bundle. Otherwise their proofs could be newer than that bundle, and the
	// verifier would mistake the bundle for a rollback.
	var strands []registry.Disclosure
	for i := range rec.Strands {
		d := rec.Strands[i].disclosure()
		strands = append(strands, d)
		c.loadProvider(ctx, d.Strand.Provider)
	}

	answer, err := c.verify(ctx, rec.id, strands)
	if err != nil {
		return err
	}

	lacksKeys := func(s proof.Strand) bool { return s.Last != nil && s.Withheld == proof.ProviderUnproved }
	if rec.Position >= uint64(answer.Size) || slices.ContainsFunc(answer.Strands, lacksKeys) {
		return errUnchecked
	}
	return nil
}

// loadProvider verifies and caches a provider's history, which holds the keys that signed the provider's statements. A failure is
// ignored here. It is reported when the scan reaches the provider's own record.
func (c *historyChecker) loadProvider(ctx context.Context, id registry.ID) {
	key := merkle.RecordKey(string(id))
	if _, tried := c.known[key]; tried {
		return
	}

	c.known[key] = nil
	if answer, err := c.verify(ctx, id, nil); err == nil {
		c.known[key] = answer.Record(id)
	}
}

func (c *historyChecker) verify(ctx context.Context, id registry.ID, strands []registry.Disclosure) (*proof.Answer, error) {
	b, err := c.wholeBundle(ctx, id, proof.Query{PolicyFrom: c.known[c.policyKey()].From(), Disclosures: strands})
	switch {
	case err != nil && registry.KindOf(err) != registry.Internal: // no proof yet, as just after a move from another country
		return nil, errUnchecked
	case err != nil:
		return nil, err
	case len(b.Record.Entries) == 0, len(b.Record.Closings) > 0 && c.trust.Zone() == nil:
		return nil, errUnchecked
	}

	if b.Sealed() != c.sealed {
		c.sealed = b.Sealed()
		c.verifier = proof.NewVerifier(c.sealed, c.trust)
	}
	known := func(key merkle.Key) *proof.Subject { return c.known[key] }
	return c.verifier.VerifyAt(nil, b, known, b.Seal.Time.Time())
}

// wholeBundle joins the pages of a record's proof.
func (c *historyChecker) wholeBundle(ctx context.Context, id registry.ID, q proof.Query) (*proof.Bundle, error) {
	var joined *proof.Bundle
	for size := 0; size <= maxVerifiedBytes; {
		page, err := c.log.BuildBundle(ctx, id, q, ctx.Err)
		if err != nil {
			return nil, err
		}
		for _, e := range page.Record.Entries {
			size += len(e.JWS)
		}

		if joined != nil {
			if page, err = proof.Join(joined, page); err != nil {
				return nil, err
			}
		}
		joined = page

		from, more := joined.Next()
		if !more {
			return joined, nil
		}
		q.From = from
	}
	return nil, errUnchecked
}
