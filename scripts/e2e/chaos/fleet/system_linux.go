package fleet

import (
	"os"

	"golang.org/x/sys/unix"
)

func syncFileSystem(f *os.File) error { return unix.Syncfs(int(f.Fd())) }

// openUnnamed creates a file without a name in dir.
func openUnnamed(dir string) (fd int, _ error) {
	return unix.Open(dir, unix.O_TMPFILE|unix.O_RDWR|unix.O_CLOEXEC, 0o600)
}

func allocate(f *os.File, size int64) error { return unix.Fallocate(int(f.Fd()), 0, 0, size) }

func setPipeSize(pipe *os.File, size int) error {
	_, err := unix.FcntlInt(pipe.Fd(), unix.F_SETPIPE_SZ, size)
	return err
}

// descriptorLimit sets or gets another process's open file limit.
func descriptorLimit(pid int, set, get *unix.Rlimit) error {
	return unix.Prlimit(pid, unix.RLIMIT_NOFILE, set, get)
}
