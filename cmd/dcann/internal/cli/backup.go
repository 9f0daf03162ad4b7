package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gofrs/flock"

	"github.com/dcann/dcann/internal/plumbing/outfile"
)

// PartialBackup is part of the name of an unfinished backup. Its file is locked while it is written.
const PartialBackup = ".dcann-partial-"

// WriteBackup calls write with the destination that --to names: a new file, or - for standard output. The file
// appears only when write has succeeded, and it is whole and on disk.
func (s *Session) WriteBackup(to string, write func(io.Writer) error) (err error) {
	if to == "-" {
		return write(s.Stdout)
	}
	if _, err := os.Lstat(to); !errors.Is(err, fs.ErrNotExist) {
		return Usagef("--to: %s exists: choose a new file name", to)
	}

	dir := filepath.Dir(to)
	tmp, err := os.CreateTemp(dir, filepath.Base(to)+PartialBackup+"*") // mode 0600
	if err != nil {
		return Usage(fmt.Errorf("--to: %w", err))
	}

	lock := partialLock(tmp.Name())
	defer lock.Close()
	_, _ = lock.TryLock() // may fail on a file system without locks: clearPartial then removes nothing
	clearPartial(s, dir)

	draft := outfile.Adopt(tmp, to)
	defer draft.Discard() // before the lock is released
	written := write(draft)
	_, err = draft.Commit(outfile.Streamed(written, outfile.Refuse))
	return err
}

// clearPartial removes the unfinished files of killed backups from dir.
func clearPartial(a *Session, dir string) {
	left, _ := filepath.Glob(filepath.Join(dir, "*"+PartialBackup+"*")) // the pattern is valid
	for _, path := range left {
		lock := partialLock(path)
		// After an error it is probably another user's file.
		if locked, _ := lock.TryLock(); locked && os.Remove(path) == nil {
			a.Say("removed %s: it was left over from a killed backup", path)
		}
		_ = lock.Close()
	}
}

// partialLock returns the lock of an unfinished backup. It does not create the file.
func partialLock(path string) *flock.Flock { return flock.New(path, flock.SetFlag(os.O_RDWR)) }
