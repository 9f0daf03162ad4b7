// Package fileowner keeps a service's directory usable after root has run a command in it. Root gives the files that it
// has made to the directory's owner. If it could not, the service's error says what to type.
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

// LockFlags open or create a lock file, but no symbolic link: the directory's owner could point one at any file of root.
const LockFlags = os.O_RDWR | os.O_CREATE | noFollow

// ids are the owner and the group of a file, and the number of its names.
type ids struct{ uid, gid, links int }

// guest returns the owner of dir, and whether this process is root in the directory of another user.
func guest(dir string) (ids, bool) {
	info, err := os.Stat(dir)
	if err != nil || os.Geteuid() != 0 {
		return ids{}, false
	}
	return idsOf(info), idsOf(info).uid != 0
}

// isRoots reports whether a file is root's, and has no second name, which could be outside the directory.
func isRoots(info fs.FileInfo) bool {
	return idsOf(info).uid == 0 && (info.IsDir() || idsOf(info).links == 1)
}

// Give gives a file of root to the owner of its directory. It does nothing unless this process is root. A failure shows
// when the owner opens the file: see Explain.
func Give(path string) {
	to, ok := guest(filepath.Dir(path))
	if info, err := os.Lstat(path); ok && err == nil && isRoots(info) {
		_ = os.Lchown(path, to.uid, to.gid)
	}
}

// Copy gives the file at path the owner and the group of the file that it will replace.
func Copy(path string, from fs.FileInfo) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}

	has := idsOf(info)
	want := idsOf(from)
	if has.uid == want.uid && has.gid == want.gid {
		return nil
	}
	return os.Lchown(path, want.uid, want.gid)
}

// Inherit is Copy for an open file, as far as this user may. It reports whether the file has the group of from.
func Inherit(file *os.File, from fs.FileInfo) bool {
	want := idsOf(from)
	if file.Chown(want.uid, want.gid) != nil {
		_ = file.Chown(-1, want.gid) // a member of the group may
	}
	info, err := file.Stat()
	return err == nil && idsOf(info).gid == want.gid
}

// CanUse reports whether dir exists for this user, or this user could create it. It is also true if dir is hidden from this user
// below a directory of their own, since it may have their files.
func CanUse(dir string) bool {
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
			return true // the first use reports the fault
		}

		if path == filepath.Dir(path) {
			return false
		}
	}
}

// Borrow begins root's work in the directory of a lock file that it holds, and whose time is that of the locking. The
// lock is root's until giveBack has given all new files to the directory's owner. So after a crash, the service stops at
// the lock, and not at some other file later. Borrow does nothing unless this process is root.
func Borrow(lock string) (giveBack func() error) {
	dir := filepath.Dir(lock)
	to, ok := guest(dir)
	if !ok {
		return func() error { return nil }
	}

	since := time.Now()
	if info, err := os.Lstat(lock); err == nil && isRoots(info) {
		since = info.ModTime() // of an earlier process that has crashed
	}
	_ = os.Lchown(lock, 0, 0) // some file systems have no owners

	return func() error {
		if err := giveTree(dir, to, since.Add(-2*time.Second), filepath.Base(lock)); err != nil { // file times can be coarse
			return fmt.Errorf("cannot change the owner of the new files in %s to %s: %w", dir, Name(to.uid), err)
		}
		Give(lock)
		return nil
	}
}

// giveTree gives away what root has written below dir since a time, except one file. It follows no link out of dir.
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

// Explain adds the cause and the cure to an error from opening path, if root's file or directory, or a link, is in the way.
func Explain(path string, err error) error {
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
		return fmt.Errorf("%w: the directory belongs to root: it must belong to the user %s", err, Name(os.Geteuid()))
	case absent == nil && idsOf(file).uid == 0:
		return fmt.Errorf("%w: the file belongs to root, because root has run a command in this directory. "+
			"Once that command has finished, run as root: chown -R %s: %s",
			err, Name(uid), dir)
	}
	return err
}

// Name returns the name of a user, or the number if there is no name.
func Name(uid int) string {
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		return u.Username
	}
	return strconv.Itoa(uid)
}

// Of returns the user id of a file's owner.
func Of(info fs.FileInfo) int { return idsOf(info).uid }
