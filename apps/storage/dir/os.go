package dir

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// tryLock takes an exclusive lock without waiting. The lock is released when f is closed or the process dies.
func tryLock(f *os.File) bool {
	return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil
}

// syncDir syncs and closes a directory. It takes both results of an open call, as in syncDir(os.Open(path)).
func syncDir(d *os.File, err error) error {
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// openRegular opens a regular file in the folder, with a single path lookup. It calls openat directly in order to reject all
// symbolic links. os.Root would follow a link that points to another blob.
func (d folder) openRegular(name string) (*os.File, error) {
	// Without O_NONBLOCK, opening a named pipe would hang.
	const flags = unix.O_RDONLY | unix.O_NOFOLLOW | unix.O_CLOEXEC | unix.O_NONBLOCK
	fd := -1
	err := error(unix.EINTR)
	for err == unix.EINTR {
		fd, err = unix.Openat(int(d.file.Fd()), name, flags, 0)
	}
	if err == unix.ELOOP { // the name is a symbolic link
		return nil, errNotRegular
	} else if err != nil {
		return nil, err
	}

	var info unix.Stat_t
	err = unix.Fstat(fd, &info)
	if err == nil && info.Mode&unix.S_IFMT != unix.S_IFREG {
		err = errNotRegular
	}
	if err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), name), nil
}
