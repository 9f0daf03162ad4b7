package httpservice

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gofrs/flock"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/fileowner"
	"github.com/dcann/dcann/registry"
)

// DirLock reserves a data directory for this process. The system releases the lock whenever the process ends,
// so there are no stale locks.
type DirLock struct {
	file     *flock.Flock
	giveBack func() error
	killed   bool // the previous process exited without releasing the lock
}

// While the lock is held, the lock file contains the process ID followed by this suffix. Release removes the suffix.
const running = " running"

// LockDir creates dir if needed and locks it. The error's kind is Unavailable if another process has locked the directory, and
// Invalid if other users can change the directory's content.
func LockDir(dir string, log *slog.Logger) (*DirLock, error) {
	if err := durable.MakeDir(dir, 0o700); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	if err := checkOwn(dir, log); err != nil {
		return nil, err
	}

	lock := flock.New(filepath.Join(dir, "LOCK"), flock.SetFlag(fileowner.LockFileOpenFlags))
	switch locked, err := lock.TryLock(); {
	case err != nil:
		return nil, fmt.Errorf("data directory: lock %s: %w", dir, fileowner.ExplainOpenError(lock.Path(), err))
	case !locked:
		return nil, registry.Errorf(registry.Unavailable, "data directory %s is in use by %s: stop it, "+
			"or choose another directory in the setting 'data'",
			dir, holder(lock.Path()))
	}

	giveBack := fileowner.PrepareWriteAsRoot(lock.Path())
	last, _ := os.ReadFile(lock.Path())
	l := &DirLock{file: lock, giveBack: giveBack, killed: strings.HasSuffix(string(last), running+"\n")}
	l.write(fmt.Sprint(os.Getpid(), running, "\n"))
	return l, nil
}

// The method write replaces the content of the lock file. The content is only used in messages, so errors are ignored.
func (l *DirLock) write(text string) {
	if f, err := os.OpenFile(l.file.Path(), fileowner.LockFileOpenFlags|os.O_TRUNC, 0o600); err == nil {
		_, _ = f.WriteString(text)
		_ = f.Close()
	}
}

// WarnIfLastShutdownUnclean logs a warning if the last process that used the directory ended without releasing the lock.
func (l *DirLock) WarnIfLastShutdownUnclean(log *slog.Logger) {
	if l.killed {
		log.Warn("the last run did not stop cleanly: it crashed or was killed, as for lack of memory, or the machine went down")
	}
}

// checkOwn ensures that other users cannot replace files in the data directory. If other users have write permission, checkOwn
// removes that permission and logs a warning. This process may be unable to change the mode, for example on a volume that root
// created for a group. In that case the group keeps its permission.
//
// checkOwn rejects:
//   - a directory that remains world-writable;
//   - a writable directory that other users also use (see isShared);
//   - another user's directory, unless the owner is root or this process runs as root.
func checkOwn(dir string, log *slog.Logger) error {
	info, err := os.Stat(dir)
	if err != nil {
		return fmt.Errorf("data directory: %w", err)
	}

	self := os.Geteuid()
	if uid := fileowner.Of(info); uid != self && uid != 0 {
		theirs := fileowner.UserName(uid)
		own := fileowner.UserName(self)
		if self != 0 {
			return invalid("data directory %s belongs to user %s, and this process runs as %s: run it as %s, "+
				"or change its owner to %s (chown -R %s %s)",
				dir, theirs, own, theirs, own, own, dir)
		}
		log.Warn("the data directory belongs to another user: when this process exits, "+
			"it will make that user the owner of the files that it created there",
			"dir", dir, "owner", theirs, "process_runs_as", own)
	}

	mode := info.Mode().Perm()
	if mode&0o022 == 0 {
		return nil
	}
	shown := fmt.Sprintf("%04o", mode)
	switch shared, err := isShared(dir, info); {
	case err != nil:
		return fmt.Errorf("data directory: %w", err)
	case shared:
		return invalid("other users use the directory %s too (mode %s): the server needs its own data directory, such as %s",
			dir, shown, filepath.Join(dir, "dcann"))
	}

	if err := os.Chmod(dir, info.Mode()&^0o022); err == nil {
		log.Warn("other users could replace the files in the data directory: removed their write permission",
			"dir", dir, "mode", shown)
		return nil
	}
	if mode&0o002 != 0 {
		return invalid("data directory %s has mode %s, so every user can replace the files in it, "+
			"and this process cannot change the mode: expected 0755 or less (chmod go-w %s, as its owner or root)", dir, shown, dir)
	}
	log.Warn("the group of the data directory can replace the files in it, "+
		"and this process cannot remove the group's write permission: make sure that the group has no other members",
		"dir", dir, "mode", shown)
	return nil
}

// isShared reports whether other users use this directory too, as they do /tmp. The mode of such a directory must not be changed.
// A directory is shared if it is sticky, or if it has another user's files. A file does not count if it belongs to root, to the
// directory's owner, or to this process's user.
func isShared(dir string, info os.FileInfo) (bool, error) {
	if info.Mode()&os.ModeSticky != 0 {
		return true, nil
	}
	known := []int{0, os.Geteuid(), fileowner.Of(info)}
	files, err := os.ReadDir(dir)
	return slices.ContainsFunc(files, func(f os.DirEntry) bool {
		info, err := f.Info()
		return err == nil && !slices.Contains(known, fileowner.Of(info))
	}), err
}

func holder(lock string) string {
	pid, err := os.ReadFile(lock)
	if err != nil || len(pid) == 0 || len(pid) > 20 {
		return "another process"
	}
	return "process " + strings.TrimSuffix(strings.TrimSpace(string(pid)), running)
}

// Release unlocks the directory. If the process is root, it first chowns the files that it created to the directory's owner.
func (l *DirLock) Release() error {
	if l.file.Locked() {
		l.write("")
	}
	return errors.Join(l.giveBack(), l.file.Close())
}
