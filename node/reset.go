package node

// This file resets a stopped node. Its data is moved into a subdirectory, because the data directory itself may be a mount point.

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/startup"
)

const (
	// resettingDir is the staging directory for a reset. While it exists, the rest of the data directory is incomplete.
	resettingDir = "resetting"

	// oldDataLayout is the time layout of the name that resettingDir gets when the reset completes.
	oldDataLayout = "old-data-20060102T150405Z"

	// deletingSuffix is appended to an old-data directory before it is deleted, so that nobody restores a partly deleted one.
	deletingSuffix = ".deleting"
)

var oldDataName = regexp.MustCompile(`^old-data-[0-9]{8}T[0-9]{6}Z(\.deleting)?$`)

// ResetData empties a stopped node, so that the node can join its registry or be restored. It moves the Raft log and the state
// into a new subdirectory of Config.Data. It returns that subdirectory's path, or "" if the node had no data. Keys and other
// files are left in place. If the node had data before the reset, it will never bootstrap a registry again.
//
// If ResetData is interrupted, the directory is unusable until ResetData is called again. The error's kind is Unavailable if the
// node is running.
func ResetData(config Config) (oldDataDir string, err error) {
	config, err = config.complete()
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(config.Data); errors.Is(err, fs.ErrNotExist) {
		// Do not create the directory. If root created it, the node could not write to it.
		return "", nil
	}

	// Do not call lockOffline, which requires free space: a full disk is one reason to empty a node.
	lock, err := httpservice.LockDir(config.Data, slog.Default())
	if err != nil {
		return "", fmt.Errorf("cannot lock the data directory; the node must be stopped: %w", err)
	}

	oldDataDir, err = resetLocked(config)
	return oldDataDir, errors.Join(err, lock.Release())
}

func resetLocked(config Config) (oldData string, err error) {
	data := config.Data
	resumed := checkResetFinished(data) != nil
	onlyWaited := !resumed && cluster.HasNeverJoined(config.cluster(nil), data)

	names, err := namesIn(data, movesAtReset)
	if err != nil {
		return "", err
	}
	if len(names) == 0 && !resumed {
		return "", nil
	}

	if !onlyWaited {
		marker := durable.MarkerFile{filepath.Join(data, resetMarkerFile)}
		if err := marker.Write(markerText); err != nil {
			return "", fmt.Errorf("cannot write the founding marker, so nothing was moved: %w", err)
		}
	}

	oldData, err = moveAside(data, names)
	if err != nil {
		return "", fmt.Errorf("the reset did not finish, and has deleted nothing: %w: correct that, and repeat the command", err)
	}
	// A node that has never joined a registry has an empty Raft log and state. Delete them, because keeping them would only cause
	// a warning later.
	if onlyWaited {
		return "", deleteOldData(oldData)
	}
	return oldData, nil
}

// movesAtReset reports whether ResetData moves this entry of the data directory: the Raft log, a state, or metadata about them.
func movesAtReset(name string) bool {
	switch name {
	case raftDir, startup.RestoreMarkerFile, "last-backup", "last-backup.history", "last-changes", "backup-files", lastbackup.UptimeHistoryFile:
		return true
	}
	return fsm.IsStateDirEntryName(name)
}

// moveAside durably moves the named entries of the data directory into a new subdirectory, and returns that subdirectory's path.
func moveAside(data string, names []string) (string, error) {
	staging := filepath.Join(data, resettingDir)
	if err := vfsutil.MakeDir(vfs.Default, staging); err != nil {
		return "", err
	}
	for _, name := range names {
		if err := durable.Rename(filepath.Join(data, name), filepath.Join(staging, name)); err != nil {
			return "", err
		}
	}
	if err := vfsutil.SyncDir(vfs.Default, data); err != nil {
		return "", err
	}

	for at := time.Now().UTC(); ; at = at.Add(time.Second) { // an earlier reset may have used this timestamp
		path := filepath.Join(data, at.Format(oldDataLayout))
		if _, err := os.Lstat(path); err != nil {
			return path, durable.Rename(staging, path)
		}
	}
}

// checkResetFinished returns an error of kind Invalid if a reset of the directory was interrupted.
func checkResetFinished(data string) error {
	if _, err := os.Lstat(filepath.Join(data, resettingDir)); err == nil {
		return invalid("a reset of %s did not finish: run dcann cluster reset again, without --purge", data)
	}
	return nil
}

// PurgeOldData deletes the old-data subdirectories that ResetData has created, and returns their paths. It touches nothing else,
// so the node may be running. If there is something to delete, it first calls beforeDelete(), and aborts if that call returns an
// error.
func PurgeOldData(config Config, beforeDelete func() error) (deletedDirs []string, err error) {
	config, err = config.complete()
	if err != nil {
		return nil, err
	}
	names, err := namesIn(config.Data, oldDataName.MatchString)
	if err == nil && len(names) > 0 {
		err = beforeDelete()
	}
	if err != nil {
		return nil, err
	}

	for _, name := range names {
		path := filepath.Join(config.Data, name)
		if err := deleteOldData(path); err != nil {
			return deletedDirs, fmt.Errorf("cannot delete the old data: %w", err)
		}
		deletedDirs = append(deletedDirs, path)
	}
	return deletedDirs, checkResetFinished(config.Data)
}

func deleteOldData(path string) error {
	if !strings.HasSuffix(path, deletingSuffix) {
		if err := durable.Rename(path, path+deletingSuffix); err != nil {
			return err
		}
		path += deletingSuffix
	}

	if err := os.RemoveAll(path); err != nil {
		return err
	}
	return vfsutil.SyncDir(vfs.Default, filepath.Dir(path))
}

// namesIn returns the matching names in dir. A missing directory has none.
func namesIn(dir string, matches func(name string) bool) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	for _, entry := range entries {
		if matches(entry.Name()) {
			names = append(names, entry.Name())
		}
	}
	return names, err
}

const oldDataWarning = "this node keeps old data from before a reset, which erasures do not reach: " +
	"once the registry works, delete them with dcann cluster reset --purge"

// lookForOldData updates n.hasOldData.
func (n *Node) lookForOldData() {
	if names, err := namesIn(n.config.Data, oldDataName.MatchString); err == nil {
		n.hasOldData.Store(len(names) > 0)
	}
}

// keepsOldData reports whether data set aside by a reset still exists. No such data can appear while the node runs, so this
// method stops reading the disk once the data is gone.
func (n *Node) keepsOldData() bool {
	if n.hasOldData.Load() {
		n.lookForOldData()
	}
	return n.hasOldData.Load()
}
