package resolver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// This file handles a lookup that may have failed only because the resolver's root zone is out of date. The lookup waits for a
// refresh. If the refresh finds a newer zone, answerCache.fetch retries.

// diagnoseZone refreshes the root zone if a failure suggests that there is a newer one. It returns the error to report.
func (l *lookup) diagnoseZone(ctx context.Context, failure error) error {
	failure = l.diagnoseUnknownKey(ctx, failure)

	sign := l.signOfNewerZone(failure)
	if sign == "" {
		return failure
	}
	l.zone.Behind()
	if l.zone.IsNewest != nil {
		l.zone.IsNewest(ctx, l.url, sign, l.zone.Version) // if there is no newer zone, the failure remains an outage
	}
	return failure
}

// signOfNewerZone returns a string that identifies evidence of a newer root zone, or "" if the failure shows none. The evidence
// is one of:
//
//   - the newer zone version that the registry has logged;
//   - the key of a restored registry's new log;
//   - the signing keys of a checkpoint that lacks a quorum, if some of those keys are unknown. They may belong to new witnesses.
func (l *lookup) signOfNewerZone(failure error) string {
	if errors.Is(failure, Stale) && errors.Is(l.proved.compareZones(l.country, l.zone), Stale) {
		return l.proved.zone.Load().version.Text()
	}

	if l.refused == nil || l.trustsFile {
		return ""
	}
	if key := unknownKey(l.refused.Log, l.signers); key != "" && errors.Is(failure, Unreachable) { // see unknownSigner
		return key
	}
	if !errors.Is(failure, proof.ErrNoQuorum) {
		return ""
	}

	c, _ := l.refused.Checkpoint() // cannot fail: verification has already parsed the checkpoint
	signatures := signaturesOf(c)
	known := 1 // the log's own signature
	for _, w := range l.signers.Witnesses(c.Origin) {
		if _, _, ok := w.Cosignature(c.Note); ok {
			known++
		}
	}
	if len(signatures) <= known {
		return ""
	}

	var names []string
	for _, s := range signatures {
		names = append(names, keyName(s))
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// diagnoseUnknownKey handles a verification failure that is caused by an unknown key. The board adds a key to the root zone
// before a registry uses it, but our copy of the zone can lag. The failure is therefore reported as Stale, until a refresh
// confirms that the newest zone lacks the key too. Any other error is returned unchanged.
func (l *lookup) diagnoseUnknownKey(ctx context.Context, refusal error) error {
	// An unknown key shows up in one of two ways: it has signed a checkpoint, or the country's policy lists it.
	key := l.unknownKeyIn(l.refused)
	inPolicy := errors.Is(refusal, proof.ErrNotAdmitted)
	if e := classify(refusal); e.Kind != Unverifiable || e.Lie != nil {
		return refusal
	}
	if key == "" && !inPolicy {
		return refusal
	}

	l.zone.Behind()
	if cause, ok := errors.AsType[*registry.Error](refusal); ok && inPolicy {
		key = cause.Detail // the detail names the key
		// The key may be from a newer zone, so check which zone the registry follows. If the node does not respond, report an
		// outage.
		a, err := l.proveZone(ctx)
		err = l.flushCounts(err) // store the entry counts that were proved
		zoneProved := a != nil   // if the zone was proved, err usually says how the two zones differ
		if err != nil && (zoneProved || classify(err).Kind.outage()) {
			return err
		}
	}

	if l.zone.IsNewest == nil || l.zone.IsNewest(ctx, l.url, key, l.zone.Version) {
		return refusal
	}
	return errorf(Stale, "this resolver's root zone may be out of date: %v", refusal)
}

// unknownKeyIn returns the first unknown key that has signed a checkpoint in b, or "". It checks the bundle's own checkpoint, and
// the checkpoints of the passport's former countries. b may be nil.
func (l *lookup) unknownKeyIn(b *proof.Bundle) string {
	if b == nil {
		return ""
	}

	key := unknownKey(b.Log, l.signers)
	zone := l.signers.Zone()
	if zone == nil || zone.Ever == nil || b.Record == nil {
		return key
	}

	// Each proof.Closing shows that the passport has left a country. Zone.Ever returns all keys that a country has ever had.
	for _, c := range b.Record.Closings {
		if ever := zone.Ever((&proof.Bundle{Log: c.Log}).Country()); key == "" {
			key = unknownKey(c.Log, cmp.Or(ever, new(proof.Trust)))
		}
	}
	return key
}

// unknownKey returns the name and hash of an unknown key that has signed the checkpoint in a tlog-proof. It returns "" if any
// signature names a known key, because a newer zone cannot change whether that signature is valid.
func unknownKey(log string, known *proof.Trust) (key string) {
	c, _ := (&proof.Bundle{Log: log}).Checkpoint() // an unparsable checkpoint has no signatures

	for _, s := range signaturesOf(c) {
		name := keyName(s)
		for _, l := range known.Logs() {
			if slices.ContainsFunc(l.Keys, func(k string) bool { return strings.HasPrefix(k, name) }) {
				return ""
			}
		}
		if s.Name == c.Origin {
			key = cmp.Or(key, name)
		}
	}
	return key
}

// signaturesOf returns all signatures of a checkpoint, and verifies none.
func signaturesOf(c proof.Checkpoint) []note.Signature {
	// Opening the note without any keys fails, with an error that lists all its signatures.
	_, err := note.Open([]byte(c.Note), note.VerifierList())
	if unverified, ok := errors.AsType[*note.UnverifiedNoteError](err); ok {
		return unverified.Note.UnverifiedSigs
	}
	return nil
}

// keyName returns the "name+hash+" prefix of the verifier key that made a signature.
func keyName(s note.Signature) string { return fmt.Sprintf("%s+%08x+", s.Name, s.Hash) }
