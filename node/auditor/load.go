package auditor

// This file opens a replica, and brings its state up to the audited leaves. That replays a short tail after a start, and all
// leaves if the state is missing or damaged. The state records how far it is, so a restart continues the work.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/core/audit/auditstore"
	"github.com/dcann/dcann/internal/core/audit/logrules"
	"github.com/dcann/dcann/internal/plumbing/cause"
	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// openReplica reads the small files of a log. It does not open the state yet.
func (a *Auditor) openReplica(origin string) (*replica, error) {
	dir, err := witness.MakeDir(a.config.Data, origin)
	if err != nil {
		return nil, err
	}
	l := &replica{fs: a.fs, dir: dir, logger: a.config.Log, status: &a.status, target: proof.Checkpoint{Origin: origin}}
	if err := l.checkEvidence(); err != nil {
		return nil, err
	}
	if err := files.RemoveTemporary(string(dir)); err != nil {
		return nil, err
	}

	open := a.checkpointOpener(origin)
	if err := l.readAudited(open); err != nil {
		return nil, err
	}
	if err := l.readSuspicion(open); err != nil {
		return nil, err
	}

	l.file, err = a.fs.OpenReadWrite(dir.File(leavesFile), vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	l.state = auditstore.New(a.fs, dir.File(stateDir), a.config.Budget)
	l.former, _ = formerLog(a.config.Data, origin) // without it, all leaves are fetched; Loss reports the error
	return l, nil
}

// checkpointOpener returns the function that reads a log's stored checkpoints. It verifies their signatures again if it can.
// A restore can take a log out of the trust file while a suspicion about it is still open.
func (a *Auditor) checkpointOpener(origin string) func(signed string) (proof.Checkpoint, error) {
	trust := a.registry.Load().trust
	if slices.ContainsFunc(trust.Logs(), func(log proof.Log) bool { return log.Origin == origin }) {
		return trust.Open
	}
	return proof.ParseCheckpoint
}

// readAudited sets audited and target from auditedFile, if there is one.
func (l *replica) readAudited(open func(string) (proof.Checkpoint, error)) error {
	l.audited.Root = merkle.Log{}.Root()
	text, err := os.ReadFile(l.dir.File(auditedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	audited, signed, err := parseAudited(string(text))
	if err != nil {
		return l.errOwnFiles(err)
	}
	target, err := open(signed)
	if err != nil {
		return l.errOwnFiles(err)
	}

	fits := 0 < audited.Size && audited.Size < target.Size || audited.Size == target.Size && audited.Root == target.Root
	if !fits {
		return l.errOwnFiles(errors.New("the audited entries are not those of the signed checkpoint"))
	}
	l.audited = audited
	l.target = target
	return nil
}

// errOwnFiles returns the error for damage that a rebuild cannot fix. Its kind is Invalid.
func (l *replica) errOwnFiles(why error) error {
	remedy := "delete " + l.dir.File(auditedFile)
	if _, err := os.Stat(l.dir.File(suspicionFile)); err == nil {
		remedy += ", and move " + l.dir.File(suspicionFile) + " away"
	}
	return registry.Errorf(registry.Invalid, "the auditor's files are damaged, from a newer release, "+
		"or for a key that the trust file lacks: %v: to audit from the first log entry again, %s", why, remedy)
}

// markDamaged makes the next load rebuild the state.
func (l *replica) markDamaged(why error) {
	l.logger.Warn("rebuilding the auditor's state from its log entries", "origin", l.target.Origin, "cause", why)
	l.stale = true
	l.loaded = false
}

// load makes the state cover the audited leaves, and settles a suspicion. If that is confirmed, the error is an *audit.Lie.
func (l *replica) load(ctx context.Context) error {
	if l.loaded {
		return nil
	}
	l.setActivity(Replaying)
	if l.suspicion != nil {
		l.setActivity(Confirming)
		if err := l.saveSuspicion(); err != nil {
			return err
		}
	}

	err := l.loadState(ctx)
	if err == nil && l.suspicion != nil {
		err = l.confirm(ctx)
	}

	if errors.Is(err, errBadLeaves) {
		_ = l.state.Discard() // it may have been built from those leaves; if this fails, the next load finds it damaged
		l.setActivity(0)
		return l.errOwnFiles(cause.Errorf("the auditor's file %s %s or was replaced: %v", l.dir.File(leavesFile), cause.PhraseDamaged, err))
	}
	if err != nil {
		return err
	}

	l.loaded = true
	l.setActivity(0)
	return nil
}

// loadState opens the state, and replays the audited leaves that it lacks.
func (l *replica) loadState(ctx context.Context) error {
	if err := l.openState(); err != nil {
		return err
	}
	if err := l.state.LoadMap(ctx); err != nil {
		return err
	}

	from := l.state.Head().Size
	err := l.replayTail(ctx)
	if errors.Is(err, errBadLeaves) && from > 0 {
		// Only a replay from the first leaf shows whether the leaves are wrong, or the state.
		return fmt.Errorf("%w: it does not match the file of log entries", auditstore.ErrDamaged)
	}
	return err
}

// openState opens the state, and empties it if it must not be used.
func (l *replica) openState() error {
	if !l.stale {
		if err := l.state.Open(); err != nil {
			return err
		}
		head := l.state.Head()
		ahead := head.Size > l.audited.Size
		underSuspicion := l.suspicion != nil && head.Size > 0 && head.Purpose != l.suspicion.id()
		if !ahead && !underSuspicion {
			return nil
		}
	}

	if err := l.state.Discard(); err != nil {
		return err
	}
	l.stale = false
	return l.state.Open()
}

// replayTail replays the leaves from the state's head to the last audited one, and hashes them against the audited root.
func (l *replica) replayTail(ctx context.Context) (err error) {
	head := l.state.Head()
	l.rules = logrules.New(l.target.Origin, head.Position)
	if l.log, err = l.openLog(head.Size); err != nil {
		return err
	}
	if head.Size > 0 && l.log.Root() != head.LogRoot {
		return errBadLeaves
	}

	err = readLeaves(l.file, head.Size, l.audited.Size, func(leaves []merkle.Leaf) error {
		if l.hasEnded() { // anybody can send an old checkpoint, and this work would hold up the new log
			return errEnded(l.target.Origin)
		}
		s, err := l.replay(leaves, false)
		if _, broken := errors.AsType[violation](err); broken || errors.Is(err, logrules.ErrUnknownType) {
			return fmt.Errorf("%w: %v", errBadLeaves, err) // these leaves have passed before
		}
		if err != nil {
			return err
		}
		if err := l.commit(s); err != nil {
			return err
		}
		return ctx.Err()
	})
	if err == nil && l.log.Root() != l.audited.Root {
		return errBadLeaves
	}
	return err
}

// openLog returns the right edge of the Merkle tree of the first leaves. The state must cover them. The caller checks the root.
func (l *replica) openLog(size int64) (merkle.Log, error) {
	fullTiles := size / tileWidth
	log, err := merkle.OpenLog(fullTiles*tileWidth, l.state)
	if err != nil {
		return log, err
	}

	rest, err := readTile(l.file, fullTiles, int(size%tileWidth))
	log, _ = log.Append(rest...)
	return log, err
}
