// Package fileowner keeps a service's directory usable after root has run a command in it. The command chowns the files that it
// created to the directory's owner. If a file still belongs to root, the service's error message explains how to fix the
// ownership.
package fileowner

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"time"
)

// LockFileOpenFlags are the flags for opening or creating a lock file. They make the open fail if the path is a symlink.
// Following a symlink is unsafe, because the directory's owner could point it at any of root's files.
const LockFileOpenFlags = os.O_RDWR | os.O_CREATE | noFollow

// ids holds a file's owner, group and hard link count.
type ids struct{ uid, gid, links int }

// guest reports whether this process runs as root while dir belongs to another user. If so, it also returns the owner of dir.
func guest(dir string) (ids, bool) {
	info, err := os.Stat(dir)
	if err != nil || os.Geteuid() != 0 {
		return ids{}, false
	}
	return idsOf(info), idsOf(info).uid != 0
}

// isRoots reports whether root owns a file or directory. It returns false for a file with several hard links, because another
// link could be outside the service's directory, and such a file must not be chowned.
func isRoots(info fs.FileInfo) bool {
	return idsOf(info).uid == 0 && (info.IsDir() || idsOf(info).links == 1)
}

// ChownToDirOwner changes the owner of a root-owned file to the owner of its directory. It does nothing unless this process is
// root. A failure surfaces later, when the directory's owner opens the file: see ExplainOpenError.
func ChownToDirOwner(path string) {
	to, ok := guest(filepath.Dir(path))
	if info, err := os.Lstat(path); ok && err == nil && isRoots(info) {
		_ = os.Lchown(path, to.uid, to.gid)
	}
}

// CopyOwnership gives path the owner and group of sourceFile. sourceFile describes the file that path will replace.
func CopyOwnership(path string, sourceFile fs.FileInfo) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}

	has := idsOf(info)
	want := idsOf(sourceFile)
	if has.uid == want.uid && has.gid == want.gid {
		return nil
	}
	return os.Lchown(path, want.uid, want.gid)
}

// TryCopyOwnership is like CopyOwnership, but takes an open file and changes only what this user is permitted to change. It
// reports whether the file ends up with the same group as sourceFile.
func TryCopyOwnership(file *os.File, sourceFile fs.FileInfo) bool {
	want := idsOf(sourceFile)
	if file.Chown(want.uid, want.gid) != nil {
		_ = file.Chown(-1, want.gid) // a member of the group may still change the file's group
	}
	info, err := file.Stat()
	return err == nil && idsOf(info).gid == want.gid
}

// CanUseDir reports whether dir exists or this user could create it. The user may lack the permission to find that out. In that
// case the result is true if the user owns an ancestor of dir, because dir may then hold the user's files.
func CanUseDir(dir string) bool {
	hidden := false
	for path := dir; ; path = filepath.Dir(path) {
		info, err := os.Stat(path)
		switch {
		case err == nil && !hidden:
			return path == dir || isWritable(path)
		case err == nil && Of(info) == os.Geteuid():
			return true
		case errors.Is(err, fs.ErrPermission):
			hidden = true
		case errors.Is(err, syscall.ENOTDIR):
			return false
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return true // the error will be reported when dir is first used
		}

		if path == filepath.Dir(path) {
			return false
		}
	}
}

// PrepareWriteAsRoot prepares for root to write in another user's directory. It does nothing unless this process is root.
// lockPath is the directory's lock file. The caller must hold the lock, and the lock file's modification time must be the time of
// locking.
//
// The lock file belongs to root until restoreOwner has chowned all new files to the directory's owner. If root's command crashes
// before that, the service cannot open the lock file. The service then fails at startup, rather than later on some other file.
func PrepareWriteAsRoot(lockPath string) (restoreOwner func() error) {
	dir := filepath.Dir(lockPath)
	to, ok := guest(dir)
	if !ok {
		return func() error { return nil }
	}

	since := time.Now()
	if info, err := os.Lstat(lockPath); err == nil && isRoots(info) {
		since = info.ModTime() // an earlier root process crashed, so chown its files too
	}
	_ = os.Lchown(lockPath, 0, 0) // ignore errors, because some file systems have no owners

	return func() error {
		// Allow two extra seconds, because file times can be coarse.
		if err := giveTree(dir, to, since.Add(-2*time.Second), filepath.Base(lockPath)); err != nil {
			return fmt.Errorf("cannot change the owner of the new files in %s to %s: %w", dir, UserName(to.uid), err)
		}
		ChownToDirOwner(lockPath)
		return nil
	}
}

// giveTree chowns the files below dir that root has modified since the given time. It skips the path given as "except", and does
// not follow symlinks out of dir.
func giveTree(dir string, to ids, since time.Time, except string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	isNew := func(info fs.FileInfo) bool { return isRoots(info) && !info.ModTime().Before(since) }
	return fs.WalkDir(root.FS(), ".", func(path string, _ fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = root.Lstat(path)
		}
		if err == nil && path != except && isNew(info) {
			err = root.Lchown(path, to.uid, to.gid)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
}

// ExplainOpenError adds the reason and the fix to an error from opening path. It does so only if the error is due to a symlink,
// or to a root-owned file or directory.
func ExplainOpenError(path string, err error) error {
	file, absent := os.Lstat(path)
	if absent == nil && file.Mode()&fs.ModeSymlink != 0 && errors.Is(err, syscall.ELOOP) {
		return fmt.Errorf("%w: the path is a symbolic link: expected a plain file: remove the link", err)
	}

	dir := filepath.Dir(path)
	parent, missing := os.Stat(dir)
	if !errors.Is(err, fs.ErrPermission) || missing != nil {
		return err
	}
	switch uid := idsOf(parent).uid; {
	case uid == 0:
		return fmt.Errorf("%w: the directory belongs to root: it must belong to the user %s", err, UserName(os.Geteuid()))
	case absent == nil && idsOf(file).uid == 0:
		return fmt.Errorf("%w: the file belongs to root, because root has run a command in this directory. "+
			"Once that command has finished, run as root: chown -R %s: %s",
			err, UserName(uid), dir)
	}
	return err
}

// UserName returns the name of a user, or the number if there is no name.
func UserName(uid int) string {
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		return u.Username
	}
	return strconv.Itoa(uid)
}

// Of returns the user id of a file's owner.
func Of(info fs.FileInfo) int { return idsOf(info).uid }
