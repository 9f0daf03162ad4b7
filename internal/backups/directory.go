package backups

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/internal/vfsutil"
)

// The type directory implements the store interface on a local disk or a network share. It never creates the directory, because a
// missing one may mean that its disk is not mounted.
type directory struct {
	dir     string
	minFree uint64
	disk    *disk
	env     Env
}

func newDirectory(env Env, dir string, minFree uint64) *directory {
	return &directory{dir: dir, minFree: minFree, disk: &disk{name: dir}, env: env}
}

func (d *directory) path(name string) string { return filepath.Join(d.dir, name) }
func (d *directory) close()                  {}

// readDir is a variable, so that tests can make it hang.
var readDir = os.ReadDir

func (d *directory) list(ctx context.Context, prefix, after string) ([]File, error) {
	var found []File
	err := d.disk.doWithin(ctx, cmp.Or(d.env.listLimit, stallLimit), func() error {
		entries, err := readDir(d.dir)
		if err != nil {
			return Usagef("cannot list the backups: %w: expected a directory that exists, and that this user can read", err)
		}

		for _, entry := range entries {
			if entry.IsDir() || entry.Name() <= after || !strings.HasPrefix(entry.Name(), prefix) {
				continue
			}

			f := File{Name: entry.Name(), store: d, special: !entry.Type().IsRegular()}
			info, err := os.Stat(f.Path())
			switch {
			case err == nil:
				f.Size = info.Size()
				f.Modified = info.ModTime().UTC()
			case f.special: // keep a broken symlink; opening it reports the error
			case errors.Is(err, fs.ErrNotExist):
				continue
			default:
				return err
			}
			found = append(found, f)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return found, nil
}

func (d *directory) listOriginals(ctx context.Context, prefix string) ([]File, error) {
	return d.list(ctx, prefix, "")
}

func (d *directory) open(_ context.Context, f File) (io.ReadCloser, error) { return os.Open(f.Path()) }

func (d *directory) remove(ctx context.Context, name string) error {
	err := d.disk.do(ctx, func() error { return os.Remove(d.path(name)) })
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (d *directory) hasRoom(ctx context.Context, size int64) bool {
	var free uint64
	err := d.disk.do(ctx, func() (err error) {
		free, err = vfsutil.FreeBytes(d.dir)
		return err
	})
	return err != nil || free >= d.minFree+uint64(size)
}

// The method create implements the store interface. It also removes any partial files that killed backup jobs have left behind.
func (d *directory) create(ctx context.Context, kind, _ string, _ int64) (draft, error) {
	var file *partialFile
	var removed []string
	var kept int
	err := d.disk.do(ctx, func() (err error) {
		file, err = createPartial(d.dir, kind)
		if err != nil {
			return Usagef("cannot write the backup: %w: expected a directory that exists, and that this user can write to", err)
		}

		removed, kept = file.removeAbandoned()
		return nil
	})
	if err != nil {
		return nil, err
	}

	for _, path := range removed {
		d.env.Say("removed %s: it was left over from a killed backup", path)
	}
	guarded := &spaceGuard{next: file, dir: d.dir, minFree: d.minFree, hasPartials: kept > 0}
	return &directoryDraft{Writer: d.disk.writer(ctx, guarded), ctx: ctx, directory: d, file: file}, nil
}

type directoryDraft struct {
	io.Writer
	ctx       context.Context
	directory *directory
	file      *partialFile
}

func (d *directoryDraft) hasName() bool { return false }

func (d *directoryDraft) commit(name string) error {
	path := d.directory.path(name)
	return d.directory.disk.doWithin(d.ctx, syncLimit(d.file.size), func() error { return d.file.commit(path) })
}

func (d *directoryDraft) discard() {
	_ = d.directory.disk.do(d.ctx, d.file.discard) // a later backup removes any leftover
}
