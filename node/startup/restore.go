package startup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// Restore installs the backup archive as the state under dataDir, and makes the given nodes its voters. It also creates an empty
// Raft log. The caller, cluster.Restore, validates cfg.
func Restore(ctx context.Context, cfg Config, dataDir string, backupArchive io.Reader, voters []peerrpc.Peer,
	o fsm.RestoreOptions) (archive.Header, error) {
	if HasNeverJoinedCluster(cfg, dataDir) {
		// A node that was started but never joined a cluster has an empty Raft log and state. Creating RestoreMarkerFile makes
		// clearInterrupted delete them. If the process crashes during the deletion, the next restore deletes the rest.
		if err := vfsutil.ReplaceFile(filepath.Join(dataDir, RestoreMarkerFile), nil, 0o600); err != nil {
			return archive.Header{}, err
		}
	}
	if err := clearInterrupted(cfg, dataDir); err != nil {
		return archive.Header{}, err
	}

	if _, err := os.Stat(filepath.Join(cfg.Dir, raftlog.FileName)); err == nil {
		return archive.Header{}, fmt.Errorf("cannot restore into %s, because it holds a Raft log: expected no data there, "+
			"so empty the node first (dcann cluster reset --config FILE)", cfg.Dir)
	}
	stateDir, err := fsm.OpenDir(vfs.Default, dataDir)
	if err != nil {
		return archive.Header{}, err
	}
	if hasState, err := stateDir.HasState(); err != nil || hasState {
		return archive.Header{}, errors.Join(err, fmt.Errorf("the directory %s holds a state database: "+
			"expected no data in the directory to restore into; empty the node first (dcann cluster reset --config FILE)",
			dataDir))
	}

	if err := vfsutil.ReplaceFile(filepath.Join(dataDir, RestoreMarkerFile), nil, 0o600); err != nil {
		return archive.Header{}, err
	}
	var shared *fsm.HistoryPrefix
	if prepare := o.Prepare; prepare != nil {
		o.Prepare = func(draft *fsm.RestoringState, h archive.Header) error {
			err := prepare(draft, h)
			shared = draft.SharedPrefix
			return err
		}
	}

	configuration := raft.EncodeConfiguration(configurationOf(voters))
	h, installed, err := stateDir.RestoreBackup(ctx, backupArchive, configuration, o)
	if err == nil {
		err = createRestoredLog(cfg, h, shared)
	}
	if err == nil {
		err = confirmClock(cfg)
	}

	// If a failed restore has installed anything, keep RestoreMarkerFile. Otherwise the directory is clean, and needs no marker.
	if installed && err != nil {
		return h, err // RestoreMarkerFile is left in place, so the next restore removes the incomplete data
	}

	err = errors.Join(err, os.Remove(filepath.Join(dataDir, RestoreMarkerFile)))
	return h, errors.Join(err, vfsutil.SyncDir(vfs.Default, dataDir))
}

// HasNeverJoinedCluster reports whether dataDir holds only the empty Raft log and state of a node that was started, but never became
// a member of a cluster. It returns false if anything cannot be read.
func HasNeverJoinedCluster(cfg Config, dataDir string) bool {
	path := filepath.Join(cfg.Dir, raftlog.FileName)
	if _, err := os.Stat(path); err != nil {
		return false
	}
	log, err := cfg.OpenLog(path)
	if err != nil {
		return false
	}
	defer log.Close()

	if last, err := log.LastIndex(); err != nil || last > 0 {
		return false
	}
	if _, err := log.GetUint64(raftlog.CurrentTermStoreKey); !notFound(err) {
		return false
	}

	stateDir, err := fsm.OpenDir(vfs.Default, dataDir)
	if err != nil {
		return false
	}
	st, err := stateDir.Open(state.Options{})
	if err != nil {
		return false
	}
	defer st.Close()

	applied, _ := st.AppliedIndexAndTerm()
	return applied == 0
}

// RestoreMarkerFile exists while a restore is under way. If it exists at start, the restore failed or was
// interrupted, and the data beside it are incomplete.
const RestoreMarkerFile = "restoring"

// WasRestoreInterrupted reports whether a restore into dataDir was begun and did not complete.
func WasRestoreInterrupted(dataDir string) bool {
	_, err := os.Stat(filepath.Join(dataDir, RestoreMarkerFile))
	return err == nil
}

// clearInterrupted removes the remains of an interrupted restore. A restore starts only in an empty directory, so no
// other data can be lost.
func clearInterrupted(cfg Config, dir string) error {
	if !WasRestoreInterrupted(dir) {
		return nil
	}
	return errors.Join(fsm.RemoveAllStates(dir), os.RemoveAll(cfg.Dir))
}

// createRestoredLog creates an empty Raft log that records the restore. If the restore omitted writes, the argument "shared" says
// where the restored history diverges from the original. Otherwise it is nil.
func createRestoredLog(cfg Config, h archive.Header, shared *fsm.HistoryPrefix) error {
	if err := vfsutil.MakeDir(vfs.Default, cfg.Dir); err != nil {
		return err
	}
	db, err := cfg.OpenLog(filepath.Join(cfg.Dir, raftlog.FileName))
	if err != nil {
		return err
	}

	err = initRestoredLog(db, cfg.Name, h, shared)
	err = errors.Join(err, db.Close())
	err = errors.Join(err, vfsutil.SyncDir(vfs.Default, cfg.Dir))
	return errors.Join(err, vfsutil.SyncDir(vfs.Default, filepath.Dir(cfg.Dir)))
}

// initRestoredLog writes the restore record, the node's identity and the term into a new log. The term is far above any term that
// the original cluster can reach. An entry of the restored cluster therefore never has the same index and term as an entry of the
// original cluster.
func initRestoredLog(db raft.StableStore, node string, h archive.Header, shared *fsm.HistoryPrefix) error {
	if err := writeRestoreRecord(db, h, shared); err != nil {
		return err
	}

	term := distantTerm(h.Term)
	id, err := peerrpc.Encode(identity{Node: node, Generation: term})
	if err != nil {
		return err
	}
	if err := db.Set(keyIdentity, id); err != nil {
		return err
	}

	// Write the term last. A node refuses to start if its Raft log has no term, so a half-written log is never used.
	return db.SetUint64(raftlog.CurrentTermStoreKey, term)
}

// confirmClock records that this machine's clock is correct. A node refuses writes if its clock is far ahead of the
// registry's last entry, because the clock may have jumped. After the restore of an old backup, such a gap is expected.
func confirmClock(cfg Config) error {
	noLastEntry := func() registry.Millis { return 0 }
	w, err := clock.NewMonitor(cfg.Dir, cfg.Name, cfg.Clock, noLastEntry)
	if err != nil {
		return err
	}
	w.ConfirmClock()
	return w.Save()
}
