package begin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

// Restore is cluster.Restore for a configuration that was checked.
func Restore(ctx context.Context, cfg Config, dir string, r io.Reader, members []calls.Peer, fit func(archive.Header) error, progress func(done, total int64)) (archive.Header, error) {
	if err := clearInterrupted(cfg, dir); err != nil {
		return archive.Header{}, err
	}
	if _, err := os.Stat(filepath.Join(cfg.Dir, raftlog.FileName)); err == nil {
		return archive.Header{}, fmt.Errorf("cannot restore into %s, because it holds a Raft log: expected no data there, "+
			"so move it away first", cfg.Dir)
	}
	stateDir, err := fsm.OpenDir(vfs.Default, dir)
	if err != nil {
		return archive.Header{}, err
	}
	if held, err := stateDir.Holds(); err != nil || held {
		return archive.Header{}, errors.Join(err, fmt.Errorf("the directory %s holds a state database: "+
			"expected no data in the directory to restore into; move it away first",
			dir))
	}
	if err := files.Replace(filepath.Join(dir, restoringFile), nil, 0o600); err != nil {
		return archive.Header{}, err
	}
	h, inForce, err := stateDir.Restore(ctx, r, raft.EncodeConfiguration(configurationOf(members)), fit, progress)
	if err == nil {
		err = beginLog(cfg, h)
	}
	if err == nil {
		err = confirmClock(cfg)
	}
	if inForce && err != nil {
		return h, err // the next restore removes the data
	}
	return h, errors.Join(err, os.Remove(filepath.Join(dir, restoringFile)), files.SyncDir(vfs.Default, dir))
}

// restoringFile exists while a restore is under way. If it exists at start, the restore failed or was
// interrupted, and the data beside it are incomplete.
const restoringFile = "restoring"

// RestoreInterrupted reports whether a restore into dir was begun and did not complete.
func RestoreInterrupted(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, restoringFile))
	return err == nil
}

// clearInterrupted removes what an interrupted restore left. A restore begins only without data, so no other
// data are lost.
func clearInterrupted(cfg Config, dir string) error {
	if !RestoreInterrupted(dir) {
		return nil
	}
	return errors.Join(fsm.RemoveAll(dir), os.RemoveAll(cfg.Dir))
}

// beginLog makes an empty Raft log that records the restore. Its term is far above any that the registry of
// the backup reaches, so that entries of the two never share index and term.
func beginLog(cfg Config, h archive.Header) error {
	if err := files.MakeDir(vfs.Default, cfg.Dir); err != nil {
		return err
	}
	db, err := cfg.OpenLog(filepath.Join(cfg.Dir, raftlog.FileName))
	if err != nil {
		return err
	}
	// The term is written last, since no node starts on a log without one.
	term := distantTerm(h.Term)
	if err = writeRestoreRecord(db, h); err == nil {
		var stamp []byte
		if stamp, err = calls.Encode(identity{Node: cfg.Name, Since: term}); err == nil {
			err = db.Set(keyIdentity, stamp)
		}
	}
	if err == nil {
		err = db.SetUint64(raftlog.KeyCurrentTerm, term)
	}
	return errors.Join(err, db.Close(), files.SyncDir(vfs.Default, cfg.Dir), files.SyncDir(vfs.Default, filepath.Dir(cfg.Dir)))
}

// confirmClock takes the clock to be right: the age of a backup gives no reason to doubt it.
func confirmClock(cfg Config) error {
	w, err := clock.NewWatch(cfg.Dir, cfg.Name, cfg.Clock, func() registry.Millis { return 0 })
	if err != nil {
		return err
	}
	w.Confirm()
	return w.Save()
}
