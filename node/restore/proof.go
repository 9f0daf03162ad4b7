package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file decides whether a restored state can be trusted.
//
// Anyone who can write the files can also recompute their hashes. A checkpoint cannot be forged that way, because its signature
// covers the log up to the checkpoint's seal. The restore therefore requires that the last checkpoint is signed with a trusted
// key. Each command after that checkpoint's seal must be verifiable without a checkpoint, or be omitted.

var errUnknownKey = errors.New("the last checkpoint is signed by a key that this machine does not know")

// TrustConfig configures how a restore authenticates its files.
type TrustConfig struct {
	Keys []TrustedKeySource

	// HasKey means that the operator has named a checkpoint key or a trust file, so the files must have a checkpoint.
	HasKey bool

	// IsTestRestore is set for a test restore, which accepts an unknown checkpoint key unless HasKey is set.
	IsTestRestore bool

	// Unverified makes the restore accept an unknown checkpoint key, files without a checkpoint, and entries dated in the future.
	// The restore then also keeps the writes that it would omit because no checkpoint proves them.
	Unverified bool
}

// The type evidence collects the checkpoints and suspect commands that a replay has seen so far.
type evidence struct {
	signers []signer // one element for each series of consecutive checkpoints with the same key

	// These fields track suspect commands that no checkpoint covers yet. beforeSeal holds the first such command before the
	// newest seal, and afterSeal holds the first one after it. A new checkpoint clears only beforeSeal, because a checkpoint does
	// not cover the commands that follow its seal.
	beforeSeal, afterSeal *finding

	stored *finding // the first bad signature saved in the state, even if a checkpoint covers it

	sealed   commandPosition // the newest seal
	proved   commandPosition // the seal of the last checkpoint
	fromZone commandPosition // the newest command that only a checkpoint can prove
}

// commandPosition locates a command by its entry's Raft index and its offset in that entry. The zero value stands for any command
// in the full backup.
type commandPosition struct {
	index   uint64
	command int
}

func (p commandPosition) isAfter(other commandPosition) bool {
	return p.index > other.index || p.index == other.index && p.command > other.command
}

// hasUnproved reports whether a command that only a checkpoint can prove was applied after the last checkpoint's seal.
func (e *evidence) hasUnproved() bool { return e.fromZone.isAfter(e.proved) }

// lastCheckpoint returns the newest checkpoint seen so far, or nil.
func (e *evidence) lastCheckpoint() *state.Publication {
	if len(e.signers) == 0 {
		return nil
	}
	return e.signers[len(e.signers)-1].last
}

// signer is a run of consecutive checkpoints that are signed with the same key.
type signer struct {
	last *state.Publication
	// The field before holds an --until value that excludes these checkpoints from a restore. It is 0 if the first of these
	// checkpoints is in the full backup.
	before registry.Millis
}

// A finding is a suspect command: it has an invalid signature, or its entry is dated in the future. A restore accepts it only if
// a checkpoint covers it.
type finding struct {
	entry *fileEntry
	what  string
}

// addCheckpoint records a checkpoint that matches the restored log.
func (e *evidence) addCheckpoint(p *state.Publication, before registry.Millis) {
	e.beforeSeal = nil
	e.proved = e.sealed
	if n := len(e.signers); n > 0 && e.signers[n-1].last.Key == p.Key {
		e.signers[n-1].last = p
		return
	}
	e.signers = append(e.signers, signer{last: p, before: before})
}

// addResults records the seals and suspect commands in an applied entry.
func (e *evidence) addResults(entry *fileEntry, results []state.Result, trust TrustConfig, now time.Time) {
	if made := entry.batch.Time.Time(); !trust.Unverified && lastbackup.IsInFuture(made, e.notBefore(now)) {
		e.note(&finding{entry: entry, what: "is dated in the future, at " + wire.Time(entry.batch.Time).String() +
			" (check this machine's clock)"})
	}

	for i, result := range results {
		switch kind := entry.batch.Commands[i].Type; {
		case result.BadSignature:
			bad := &finding{entry: entry, what: fmt.Sprintf("has an invalid signature (%s)", kind)}
			e.note(bad)
			if result.Err == nil && e.stored == nil {
				e.stored = bad
			}
		case !outcomeOf(result).Changed:
		case kind == state.SealCommand:
			if e.beforeSeal == nil {
				e.beforeSeal = e.afterSeal
			}
			e.afterSeal = nil
			e.sealed = commandPosition{entry.Index, i}
		case needsCheckpoint(kind):
			e.fromZone = commandPosition{entry.Index, i}
		}
	}
}

func (e *evidence) note(f *finding) {
	if e.afterSeal == nil {
		e.afterSeal = f
	}
}

// notBefore returns the later of now and the last checkpoint's time. The checkpoint's time can be later if the registry's clock
// was ahead.
func (e *evidence) notBefore(now time.Time) time.Time {
	if last := e.lastCheckpoint(); last != nil && last.Time.After(now) {
		return last.Time
	}
	return now
}

// needsCheckpoint reports whether commands of this type are validated against the root zone. Only the leader can do that
// validation, so a restore can trust such a command only if a checkpoint covers it.
func needsCheckpoint(kind state.CommandType) bool {
	switch kind {
	case state.SuccessionCommand, state.ZoneCommand, state.ArrivalCommand, state.DepartureCommand, state.ForeignAcceptanceCommand:
		return true
	}
	return false
}

// prove checks that the restored state can be trusted, and sets its recovery point.
func (r *replayer) prove(ctx context.Context) error {
	trust := r.restore.Trust
	seen := &r.entries.evidence
	r.result.RecoveryPoint = r.result.LastWrite

	if len(seen.signers) == 0 {
		if !trust.HasKey {
			return nil // the registry signs no log
		}
		if !trust.Unverified {
			return errors.New("the files have no signed checkpoint, so nothing proves them. Nothing was restored. " +
				"If the registry had published none by then, and nobody else could write the files, add --unverified")
		}
		return refuseFirst(seen.beforeSeal, seen.afterSeal)
	}
	if err := refuseFirst(seen.beforeSeal, seen.afterSeal); err != nil {
		return err
	}

	last := seen.lastCheckpoint()
	r.result.RecoveryPoint = wire.Time(registry.MillisOf(last.Time))
	keys := keyring{unasked: trust.Keys}
	switch {
	case keys.trusts(ctx, r.store.Store, last.Key):
		r.result.Proved = true
		return nil
	case trust.Unverified:
		return refuseFirst(seen.stored)
	case trust.IsTestRestore && !trust.HasKey:
		return nil
	}
	return r.refuseKey(ctx, &keys)
}

func refuseFirst(findings ...*finding) error {
	i := slices.IndexFunc(findings, func(f *finding) bool { return f != nil })
	if i < 0 {
		return nil
	}

	f := findings[i]
	cause := fmt.Errorf("its Raft entry %d %s, and no trusted checkpoint covers it", f.entry.Index, f.what)
	return fmt.Errorf("%w. Nothing was restored. To restore up to that entry, and lose all later changes, add --until %s",
		&fileError{Path: f.entry.file.path, Err: cause}, wire.Time(f.entry.before))
}

// refuseKey returns the error for a last checkpoint that is signed with an unknown key. The message omits the full key, because a
// key taken from the files proves nothing.
func (r *replayer) refuseKey(ctx context.Context, keys *keyring) error {
	signers := r.entries.evidence.signers
	last := r.entries.evidence.lastCheckpoint()
	hash, _, _ := strings.Cut(strings.TrimPrefix(last.Key, last.Origin+"+"), "+")

	text := fmt.Sprintf("(%.100q)", last.Origin+"+"+hash)
	if keys.err != nil {
		text += fmt.Sprintf(", and some keys could not be read (%v)", keys.err)
	}
	text += ". Nothing was restored. Give the trust file that the registry had published at that time with --trust FILE"

	for i := len(signers) - 2; i >= 0; i-- {
		if keys.trusts(ctx, r.store.Store, signers[i].last.Key) {
			return fmt.Errorf("%w %s. If the registry never had that key, the files are forged: to restore up to the last trusted "+
				"checkpoint, add --until %s. If the key was the registry's, but no trust file is left, add --unverified",
				errUnknownKey, text, wire.Time(signers[i+1].before))
		}
	}
	return fmt.Errorf("%w %s. If no trust file is left, and nobody else could write the files, add --unverified",
		errUnknownKey, text)
}
