package node

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/startup"
)

// checkData reports whether the data directory holds a registry. It rejects a directory in which a reset or restore was
// interrupted. It also rejects a directory that has a state but no Raft log. With a new, empty Raft log, the node would lose the
// entries that were not yet flushed to the state, and could vote twice in one term. The error's kind is Invalid.
func checkData(data string) (exists bool, err error) {
	if err := checkResetFinished(data); err != nil {
		return false, err
	}
	if startup.WasRestoreInterrupted(data) {
		return false, invalid("a restore into %s did not finish: run dcann restore again", data)
	}

	_, err = os.Stat(filepath.Join(data, raftDir))
	if err == nil {
		return true, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}

	// There is no Raft log, so there must be no state either.
	stateDir, err := fsm.OpenDir(vfs.Default, data)
	if err != nil {
		return false, err
	}
	switch hasState, err := stateDir.HasState(); {
	case err != nil:
		return false, err
	case hasState:
		return false, invalid("%s holds a state database, but its Raft log, %s, is missing: put it back, "+
			"or %s", data, filepath.Join(data, raftDir), boltlog.ResetAdvice)
	}
	return false, nil
}

// restrictDir creates dir if needed, and makes it accessible only to its owner. The directory holds personal data, such as
// private strands. restrictDir also restricts each file, since a file may be linked or copied elsewhere.
func restrictDir(dir string) error {
	if err := vfsutil.MakeDir(vfs.Default, dir); err != nil {
		return err
	}

	return filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}

		isLink := info.Mode()&fs.ModeSymlink != 0
		if isLink || info.Mode()&0o077 == 0 {
			return nil
		}
		return os.Chmod(path, info.Mode().Perm()&0o700)
	})
}
