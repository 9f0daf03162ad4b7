package resolver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// This file checks that a log is append-only. A checkpoint is the signed size and root hash of the log. Each checkpoint is
// compared with the largest one seen so far, and with the witnesses' checkpoints. If a log has forked, the evidence is stored.
//
// A checkpoint arrives together with a seal (proof.Sealed). The seal is the log's last leaf, and states the time and the timeline
// number. That number rises when a registry is restored from a backup; the registry then starts a new log. A log's name is its
// origin. Tiles are blocks of a log's Merkle tree, from which consistency proofs are computed.

// largestCheckpoint is the stored form of the largest verified checkpoint of a log.
type largestCheckpoint struct {
	Sealed proof.Sealed  `json:"sealed"`
	Trust  proof.Bytes32 `json:"trust"` // hash of the trust file with which the witnesses were queried
}

// checkCheckpoint checks that a verified checkpoint is consistent with all earlier ones. If the checkpoint is the largest so far,
// it is stored. checkCheckpoint returns the origin of the country's previous log, if any.
func (l *lookup) checkCheckpoint(ctx context.Context, s proof.Sealed, c proof.Checkpoint) (restarted string, _ error) {
	for done := false; !done; { // another call, or another process, may store a checkpoint meanwhile
		var known largestCheckpoint
		before, err := l.cache.read(Logs, keyOf(c.Origin), &known)
		if err != nil {
			return "", err
		}

		if known.Trust == l.signers.Sum() {
			done, err = l.replaceCheckpoint(ctx, before, known, s, c)
		} else {
			// This is the first contact with the log, or the trust file has changed. Query the witnesses once, in a step that
			// concurrent lookups share. The shared step may store another lookup's checkpoint. The next iteration then compares
			// this lookup's checkpoint with the stored one.
			err = l.runShared(ctx, "first contact "+c.Origin, func(ctx context.Context, l *lookup) error {
				_, err := l.replaceCheckpoint(ctx, before, known, s, c)
				return err
			})
		}
		if err != nil {
			return "", err
		}
	}

	l.proved.contacted.Store(true)
	return l.cache.setCurrentLog(ctx, c, l.signers)
}

// replaceCheckpoint makes one attempt to store a checkpoint for checkCheckpoint. The parameter "known" is the stored checkpoint,
// and "before" is its encoded form. The result is false if the stored value has changed in the meantime. The caller must then
// compare again, because two checkpoints can both extend "known" and yet contradict each other.
func (l *lookup) replaceCheckpoint(ctx context.Context, before []byte, known largestCheckpoint, s proof.Sealed,
	c proof.Checkpoint) (done bool, _ error) {
	next := largestCheckpoint{s, l.signers.Sum()}
	behind, err := l.compare(ctx, known.Sealed, s, c)
	if err == nil && known.Trust != next.Trust {
		err = l.askWitnesses(ctx, c)
	}
	if err != nil {
		return false, err
	}

	if behind {
		next.Sealed = known.Sealed
	}
	if next == known {
		return true, nil
	}
	return l.cache.compareAndSwap(ctx, Logs, keyOf(c.Origin), before, next)
}

// knownSize returns the size of the stored checkpoint of the country's current log, or 0. The size is only a hint for the node,
// so errors are ignored here; checkCheckpoint reports them.
func (s countryStore) knownSize() int64 {
	var log rollback.CurrentLog
	var known largestCheckpoint
	_, _ = s.read(Logs, keyOf(string(s.country)), &log)
	_, _ = s.read(Logs, keyOf(log.Origin), &known)

	c, _ := (&proof.Bundle{Log: known.Sealed.Log}).Checkpoint()
	return c.Size
}

// compare checks that the checkpoint c, which came with s, is consistent with the stored checkpoint "known". The result "behind"
// is true if c is the smaller of the two.
func (l *lookup) compare(ctx context.Context, known, s proof.Sealed, c proof.Checkpoint) (behind bool, err error) {
	if known == s {
		return false, nil
	}

	k, err := known.Open(l.signers)
	switch {
	case err == nil:
		err = audit.CompareSeals(l.signers, known, s)
	case known.Log != "" && known.Seal.Epoch == c.Epoch: // the same log, signed with a key that has since been replaced
		k, err = (&proof.Bundle{Log: known.Log}).Checkpoint()
	default: // no checkpoint is stored, or the stored one is from a formerly trusted registry with the same name
		return false, nil
	}
	if err != nil {
		return false, err
	}

	return k.Size > c.Size, l.checkConsistency(ctx, k, c, "this resolver")
}

// checkConsistency verifies that two signed checkpoints belong to one log. The parameter "source" says where the first checkpoint
// came from, for the error message.
func (l *lookup) checkConsistency(ctx context.Context, other, c proof.Checkpoint, source string) error {
	err := l.compareCheckpoints(ctx, other, c)
	if err == nil || isMisbehaviour(err) {
		return err
	}

	// Store both checkpoints, since the larger log's tiles could later prove a fork.
	both := audit.Evidence{Claim: audit.Fork, Checkpoints: []string{other.Note, c.Note}}.Line()
	_ = l.cache.Update(Unproved, keyOf(c.Origin), func([]byte) []byte { return both })
	return errorf(classify(err).Kind, "%s has a checkpoint of the log %s at size %d, "+
		"and the node does not prove that its own, at size %d, is of the same log: %v",
		source, c.Origin, other.Size, c.Size, err)
}

// diagnose returns a more precise error for a bundle that proof.Verify has rejected. The original error can mislead: a forked log
// usually fails for lack of cosignatures, and a lagging node looks as if it hid a change.
func (l *lookup) diagnose(ctx context.Context, s proof.Sealed, refusal error) error {
	c, err := s.Open(l.signers)
	if err != nil {
		return l.unknownSigner(s, refusal)
	}

	var known largestCheckpoint
	if _, err := l.cache.read(Logs, keyOf(c.Origin), &known); err != nil {
		return err
	}

	// A proof with too few entries is harmless if it comes from an earlier state of the same log. The node is only
	// lagging.
	behind, err := l.compare(ctx, known.Sealed, s, c)
	behind = behind && errors.Is(refusal, proof.ErrFewer)
	if behind && err == nil {
		return errBehind
	}

	// Look for a fork: a witness may hold a checkpoint that contradicts this one.
	if !isMisbehaviour(err) && (known.Trust != l.signers.Sum() || l.mayConsult()) {
		if theirs := l.askWitnesses(ctx, c); err == nil || isMisbehaviour(theirs) {
			err = theirs
		}
	}

	// Prefer the error from the checkpoint comparison if it suggests misbehaviour, or if the node lags. A lagging node may be
	// partitioned from its cluster, and lack the tiles to prove consistency. Its failure must be reported as an outage.
	if err != nil && (behind || classify(err).Kind == Unverifiable) {
		return err
	}

	return cmp.Or(audit.CompareClocks(l.signers, s), refusal)
}

// unknownSigner returns the error for a checkpoint that no trusted key has signed. After a restore, a registry starts a log with
// a higher timeline number, and the trust file or root zone lists that log only later. Until then, the error is treated as an
// outage.
func (l *lookup) unknownSigner(s proof.Sealed, refusal error) error {
	if l.zone != nil {
		l.zone.Behind() // triggers a refresh of the root zone, the signed list of all countries' keys
	}
	refusal = cause.UntrustedLog.Errorf("%w (if the registry was restored from a backup or has a new signing key, "+
		"get the new trust file from the operator)", refusal)

	// Assume a restore if this log has the same host as one of the country's trusted logs, and a higher timeline number than all
	// of them.
	c, _ := (&proof.Bundle{Log: s.Log}).Checkpoint() // cannot fail: verification has already parsed the checkpoint
	host, _, _ := strings.Cut(c.Origin, "/")
	_, timeline := proof.SplitOrigin(c.Origin)
	restored := false
	for _, log := range l.signers.Logs() {
		if _, known := proof.SplitOrigin(log.Origin); log.Country == l.country && known >= timeline {
			return refusal
		}
		restored = restored || log.Country == l.country && strings.HasPrefix(log.Origin, host+"/")
	}

	if restored {
		return &Error{Kind: Unreachable, Detail: refusal.Error(), UnknownLog: l.trustsFile, cause: cause.FromFormatArgs(refusal)}
	}
	return refusal
}

func isMisbehaviour(err error) bool { return err != nil && classify(err).Lie != nil }

// setCurrentLog records c's log as the current log of its country, and returns the origin of the previous log. It refuses a
// log that has been replaced, since a registry could otherwise continue both logs.
func (s countryStore) setCurrentLog(ctx context.Context, c proof.Checkpoint, signers *proof.Trust) (restarted string, err error) {
	country, _ := proof.SplitOrigin(c.Origin)
	for {
		var p rollback.CurrentLog
		before, err := s.read(Logs, keyOf(string(country)), &p)
		if err != nil {
			return "", err
		}

		next, ok := p.AdvanceToCheckpoint(c, signers.Names(p.Origin))
		if !ok {
			return "", errorf(Stale, "the answer is from the log %s, which has ended: %s has replaced it", c.Origin, p.Origin)
		}
		if next == p {
			return p.Restarted, nil
		}

		if _, err := s.compareAndSwap(ctx, Logs, keyOf(string(country)), before, next); err != nil {
			return "", err
		}
	}
}

// EvidenceKey returns the key, within the namespace Evidence, of the proof of a log's misbehaviour. Evidence of a wrong clock has
// a separate key, because a wrong clock does not make the log untrusted.
func EvidenceKey(logOrigin string, claim audit.Claim) Key {
	if claim == audit.Clock {
		return keyOf(logOrigin + "\nclock")
	}
	return keyOf(logOrigin)
}

// saveEvidence stores the evidence in err, if it has any and no valid evidence is stored yet. It returns err.
func (s countryStore) saveEvidence(err error, signers *proof.Trust) error {
	misbehaviour, ok := errors.AsType[*audit.MisbehaviourError](err)
	if !ok {
		return err
	}

	k := EvidenceKey(misbehaviour.Origin, misbehaviour.Evidence.Claim)
	if old, _ := s.evidence(k, signers); old != nil {
		return err
	}

	if failed := s.Update(Evidence, k, func([]byte) []byte { return misbehaviour.Evidence.Line() }); failed != nil {
		return fmt.Errorf("%w (the evidence could not be kept: %v)", err, failed)
	}
	return err
}

// checkEvidence returns an *audit.MisbehaviourError if stored evidence shows that the log has forked.
func (s countryStore) checkEvidence(origin string, signers *proof.Trust) error {
	misbehaviour, err := s.evidence(EvidenceKey(origin, audit.Fork), signers)
	if misbehaviour != nil {
		return misbehaviour
	}
	return err
}

// The method evidence reads and verifies stored evidence. It returns nil for evidence against a key that is no longer trusted.
func (s countryStore) evidence(k Key, signers *proof.Trust) (misbehaviour *audit.MisbehaviourError, err error) {
	text, err := s.read(Evidence, k, new(audit.Evidence))
	if text != nil {
		misbehaviour, _ = audit.Check(bytes.NewReader(text), signers)
	}
	return misbehaviour, err
}
