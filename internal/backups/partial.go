package backups

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/bytesize"
	"github.com/dcann/dcann/internal/outfile"
	"github.com/dcann/dcann/internal/vfsutil"
)

// Partial marks the name of an unfinished backup. It is followed by the lock scope and the writer's process ID.
const Partial = ".dcann-partial-"

// abandonedAfter is how long another machine's unfinished backup must be idle before it is removed. It is far longer than a
// node's check of its state takes, and shorter than the interval between nightly backups.
const abandonedAfter = 12 * time.Hour

// partialFile is an unfinished backup.
type partialFile struct {
	file   *os.File
	scope  string
	size   int64
	synced bool
}

// createPartial creates and locks a file with mode 0600. The caller calls discard.
func createPartial(dir, prefix string) (*partialFile, error) {
	scope, err := lockScope(dir)
	if err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(dir, fmt.Sprintf("%s%s%s-%d-*", prefix, Partial, scope, os.Getpid()))
	if err != nil {
		return nil, err
	}

	// An SMB share refuses writes through any descriptor but the one that has the lock.
	_ = tryLock(file) // some file systems have no locks
	return &partialFile{file: file, scope: scope}, nil
}

func tryLock(file *os.File) error {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
}

// lockScope returns an ID for the processes that are sure to see each other's locks in dir: those on the same running kernel
// and mount. On sshfs, s3fs and NFS with nolock, locks are not visible beyond that.
func lockScope(dir string) (string, error) {
	info, err := os.Stat(dir)
	if err != nil {
		return "", err
	}

	host, _ := os.Hostname()
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // on Linux, it tells clones of a machine apart
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d", host, boot, info.Sys().(*syscall.Stat_t).Dev))
	return fmt.Sprintf("%x", sum[:6]), nil
}

func (f *partialFile) Write(p []byte) (int, error) {
	n, err := f.file.Write(p)
	f.size += int64(n)
	return n, err
}

// commit syncs a verified backup, and renames it to path. If path exists, the error is fs.ErrExist, and the caller can try
// another.
func (f *partialFile) commit(path string) error {
	if f.synced {
		return outfile.RenameToNew(f.file.Name(), path)
	}

	_, err := outfile.Adopt(f.file, path).Commit(outfile.Streamed(nil, outfile.Refuse))
	f.synced = errors.Is(err, fs.ErrExist)
	return err
}

// discard removes the file unless it was committed.
func (f *partialFile) discard() error {
	_ = f.file.Close()
	return os.Remove(f.file.Name())
}

// removeAbandoned removes the partial files that killed backups left in f's directory, and returns their paths.
func (f *partialFile) removeAbandoned() (removed []string) {
	own, err := f.file.Stat()
	if err != nil {
		return nil
	}
	now := own.ModTime() // by the file server's clock, on which all machines agree

	dir := filepath.Dir(f.file.Name())
	entries, _ := os.ReadDir(dir) // the directory may be write-only
	for _, entry := range entries {
		_, writer, isPartial := strings.Cut(entry.Name(), Partial)
		if !isPartial || !entry.Type().IsRegular() {
			continue
		}

		info, err := entry.Info()
		old := err == nil && now.Sub(info.ModTime()) > abandonedAfter
		if !old && !f.hasExited(writer) {
			continue
		}

		path := filepath.Join(dir, entry.Name())
		if !isLocked(path) && os.Remove(path) == nil {
			removed = append(removed, path)
		}
	}
	return removed
}

// hasExited reports whether writer, the suffix of a partial file's name, refers to a process on this machine that has
// exited. The lock alone cannot show this, because a file is unlocked just after it is created and just before it is
// renamed.
func (f *partialFile) hasExited(writer string) bool {
	var pid int
	if _, err := fmt.Sscanf(writer, f.scope+"-%d-", &pid); err != nil || pid <= 0 {
		return false
	}
	return errors.Is(syscall.Kill(pid, 0), syscall.ESRCH)
}

// isLocked reports whether a file is locked, or is another user's.
func isLocked(path string) bool {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return true
	}
	defer file.Close()

	err = tryLock(file)
	return errors.Is(err, syscall.EWOULDBLOCK) || errors.Is(err, syscall.EACCES)
}

// spaceCheckBytes is how many bytes a spaceGuard writes between checks of the free space.
const spaceCheckBytes = 4 << 20

var errTooFull = errors.New("too full")

// isDiskFull reports whether a file could not be stored for lack of space.
func isDiskFull(err error) bool {
	return errors.Is(err, errTooFull) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// spaceGuard fails before a backup fills its disk. A server often shares that disk, and would stop taking writes.
type spaceGuard struct {
	next    io.Writer
	dir     string
	minFree uint64

	untilCheck int // bytes
}

func (g *spaceGuard) Write(p []byte) (int, error) {
	if g.untilCheck <= 0 {
		free, err := vfsutil.Free(g.dir)
		if err == nil && free < g.minFree { // some network file systems do not know their space
			return 0, fmt.Errorf("the disk of %s is %w: %s are free, and --min-free is %s: free some space, or use another disk",
				g.dir, errTooFull, bytesize.Format(int64(free)), bytesize.Format(int64(g.minFree)))
		}
		g.untilCheck = spaceCheckBytes
	}

	g.untilCheck -= len(p)
	return g.next.Write(p)
}
