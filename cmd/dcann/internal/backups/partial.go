package backups

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/gofrs/flock"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/outfile"
	"github.com/dcann/dcann/node/files"
)

// Partial is part of the name of an unfinished backup.
const Partial = ".dcann-partial-"

// partialFile is an unfinished backup. Its lock tells it from the remains of a killed one.
type partialFile struct {
	*os.File
	lock *flock.Flock
}

// createPartial creates a file with mode 0600, and clears dir of killed backups. The caller calls discard.
func createPartial(s *cli.Session, dir, prefix string) (*partialFile, error) {
	file, err := os.CreateTemp(dir, prefix+Partial+"*")
	if err != nil {
		return nil, err
	}

	lock := partialLock(file.Name())
	_, _ = lock.TryLock() // may fail on a file system without locks: clearPartial then removes nothing

	clearPartial(s, dir)
	return &partialFile{File: file, lock: lock}, nil
}

// commit syncs a verified backup, and gives it a name that must be free.
func (f *partialFile) commit(path string) error {
	_, err := outfile.Adopt(f.File, path).Commit(outfile.Streamed(nil, outfile.Refuse))
	return err
}

// discard removes the file unless it was committed, and releases the lock.
func (f *partialFile) discard() {
	_ = f.Close()
	_ = os.Remove(f.Name())
	_ = f.lock.Close()
}

// clearPartial removes the unfinished files of killed backups from dir.
func clearPartial(s *cli.Session, dir string) {
	entries, _ := os.ReadDir(dir) // a drop box can be written but not read
	for _, entry := range entries {
		if !strings.Contains(entry.Name(), Partial) {
			continue
		}

		path := filepath.Join(dir, entry.Name())
		lock := partialLock(path)
		// After an error it is probably another user's file.
		if locked, _ := lock.TryLock(); locked && os.Remove(path) == nil {
			s.Say("removed %s: it was left over from a killed backup", path)
		}
		_ = lock.Close()
	}
}

// partialLock returns the lock of an unfinished backup. It does not create the file.
func partialLock(path string) *flock.Flock { return flock.New(path, flock.SetFlag(os.O_RDWR)) }

// spaceCheckBytes is how much a spaceGuard writes between two looks at the disk.
const spaceCheckBytes = 4 << 20

// spaceGuard fails before a backup fills its disk. A server often shares that disk, and would stop taking writes.
type spaceGuard struct {
	next    io.Writer
	dir     string
	minFree uint64

	untilCheck int // bytes
}

func (g *spaceGuard) Write(p []byte) (int, error) {
	if g.untilCheck <= 0 {
		free, err := files.Free(g.dir)
		if err == nil && free < g.minFree { // some network file systems do not know their space
			return 0, fmt.Errorf("the disk of %s is too full: %s are free, and --min-free is %s: free some space, or use another disk",
				g.dir, cli.ByteCount(int64(free)), cli.ByteCount(int64(g.minFree)))
		}
		g.untilCheck = spaceCheckBytes
	}

	g.untilCheck -= len(p)
	return g.next.Write(p)
}
