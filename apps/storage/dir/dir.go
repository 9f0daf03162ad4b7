// Package dir keeps a gate's blobs as files in a directory:
//
//	format       "1"
//	id           the directory's random ID, created only if several gates can share the database
//	a/ … 7/      each blob under the first character of its name
//	uploads/     blobs that are being written
//
// It follows no symbolic link below the directory. Several processes may use one directory.
package dir

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/internal/disk"
)

const (
	format   = 1
	uploads  = "uploads"
	alphabet = "abcdefghijklmnopqrstuvwxyz234567"

	// The buffer sizes for writing a blob. The start of a file is written with the small buffer, so that small files need little
	// memory. The rest is written in large chunks, because Linux then caches the file in large pages, which are faster to send.
	smallWrite, largeWrite = 64 << 10, 256 << 10

	// reserve is the disk space, in bytes, that uploads must leave free. On a disk under 2 GiB, an eighth of the disk is reserved
	// instead. The gate's database is often on the same disk, and could not record revocations if the disk were full.
	reserve = 256 << 20
)

// Store implements storage.Blobs on a local directory.
type Store struct {
	root    *os.Root
	folders map[string]folder
}

// folder is a subdirectory that is kept open, to save two system calls for each read. It has two handles to the same directory,
// because an os.Root does not expose its file descriptor.
type folder struct {
	*os.Root
	file *os.File // provides the descriptor that openRegular passes to openat(2)
}

var errNotRegular = errors.New("the path is not a regular file")

// Open opens the directory, creates it if necessary, and removes the temporary files of crashed uploads.
func Open(dir string) (*Store, error) {
	s := &Store{folders: map[string]folder{}}
	if err := s.open(dir); err != nil {
		return nil, errors.Join(fmt.Errorf("open %s: %w", dir, storage.WrapIfDiskFull(err)), s.Close())
	}
	return s, nil
}

func (s *Store) open(dir string) (err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if s.root, err = os.OpenRoot(dir); err != nil {
		return err
	}

	text, err := s.root.ReadFile("format")
	fresh := errors.Is(err, fs.ErrNotExist)
	if err != nil && !fresh {
		return err
	}
	if !fresh {
		if err := checkFormat(string(text)); err != nil {
			return err
		}
	}

	for _, name := range append(strings.Split(alphabet, ""), uploads) {
		if err := s.openFolder(name); err != nil {
			return err
		}
	}
	if err := s.removeLeftovers(); err != nil {
		return err
	}

	// In a new directory, write the format file, and sync the parent so that the directory itself is durable.
	if fresh {
		if err := s.write(context.Background(), "format", strings.NewReader(strconv.Itoa(format)+"\n")); err != nil {
			return err
		}
		if err := syncDir(os.Open(filepath.Join(dir, ".."))); err != nil {
			return err
		}
	}
	return syncDir(s.root.Open("."))
}

func checkFormat(text string) error {
	found, _ := strconv.Atoi(strings.TrimSpace(text))
	if found > format {
		return storage.NewUnsupportedFormatError(found, format)
	}
	if found != format {
		return errors.New(`its file "format" was not written by a gate: name another directory`)
	}
	return nil
}

func (s *Store) openFolder(name string) error {
	if err := s.root.Mkdir(name, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}

	info, err := s.root.Lstat(name)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return fmt.Errorf("%q in the blob directory must be a directory, and not a link to one", name)
	}

	root, err := s.root.OpenRoot(name)
	if err != nil {
		return err
	}
	file, err := root.Open(".")
	if err != nil {
		return errors.Join(err, root.Close())
	}
	s.folders[name] = folder{root, file}
	return nil
}

// removeLeftovers deletes the files in uploads/. It skips the running uploads of other processes, which hold a lock on their
// files.
func (s *Store) removeLeftovers() error {
	folder := s.folders[uploads]
	entries, err := fs.ReadDir(folder.FS(), ".")
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if !entry.Type().IsRegular() {
			continue
		}
		f, err := folder.OpenFile(entry.Name(), os.O_RDWR, 0)
		if err == nil {
			if tryLock(f) {
				err = folder.Remove(entry.Name())
			}
			_ = f.Close()
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// ID implements storage.LocalBlobStore.
func (s *Store) ID(ctx context.Context) (string, error) {
	id, err := s.root.ReadFile("id")
	if !errors.Is(err, fs.ErrNotExist) {
		return string(id), err
	}

	created := rand.Text()
	if err := s.write(ctx, "id", strings.NewReader(created)); err != nil {
		return "", fmt.Errorf("cannot write to %s: %w", s.root.Name(), storage.WrapIfDiskFull(err))
	}
	return created, syncDir(s.root.Open("."))
}

// Put writes the blob to uploads/, and renames it to its final path once it is on disk.
func (s *Store) Put(ctx context.Context, blobName string, content io.Reader) error {
	if err := storage.CheckBlobName(blobName); err != nil {
		return err
	}

	if err := s.write(ctx, blobName[:1]+"/"+blobName, content); err != nil {
		return fmt.Errorf("cannot write blob %s: %w", blobName, storage.WrapIfDiskFull(err))
	}

	folder := s.folders[blobName[:1]]
	if err := syncDir(folder.Open(".")); err != nil {
		return errors.Join(fmt.Errorf("cannot write blob %s: %w", blobName, storage.WrapIfDiskFull(err)), folder.Remove(blobName))
	}
	return nil
}

// The write method atomically creates the target file with the content of r. The caller syncs the directory.
func (s *Store) write(ctx context.Context, target string, r io.Reader) (err error) {
	temp := path.Join(uploads, rand.Text())
	f, err := s.root.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		_ = f.Close() // Sync has already reported any write error
		if err != nil {
			_ = s.root.Remove(temp) // if this fails, the next Open removes the file
		}
	}()

	// Without the lock, Open in another process would mistake the file for a crash leftover and remove it.
	tryLock(f)
	if err := fill(ctx, f, r); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	return s.root.Rename(temp, target)
}

// The fill function copies r to f in chunks. Before each chunk, it checks ctx and the free disk space.
func fill(ctx context.Context, f *os.File, r io.Reader) error {
	w := bufio.NewWriterSize(struct{ io.Writer }{f}, smallWrite) // hides ReadFrom, which would bypass the buffer
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		if free, total := disk.FreeAndTotalBytes(f); free < min(reserve, total/8) {
			return fmt.Errorf("%w: the last %d KiB of the disk are kept for revocations and receipts", storage.ErrFull, free>>10)
		}

		step := int64(4 * w.Size())
		n, err := w.ReadFrom(io.LimitReader(r, step))
		if err != nil {
			return err
		}
		if err := w.Flush(); err != nil || n < step {
			return err
		}

		if w.Size() < largeWrite {
			w = bufio.NewWriterSize(struct{ io.Writer }{f}, largeWrite)
		}
	}
}

// Open returns an *os.File, so that net/http can use sendfile.
func (s *Store) Open(_ context.Context, blobName string) (io.ReadSeekCloser, error) {
	if err := storage.CheckBlobName(blobName); err != nil {
		return nil, err
	}

	f, err := s.folders[blobName[:1]].openRegular(blobName)
	if errors.Is(err, fs.ErrNotExist) {
		err = storage.ErrNotFound
	}
	if err != nil {
		return nil, fmt.Errorf("cannot open blob %s: %w", blobName, err)
	}
	return f, nil
}

// Delete removes the blob permanently. Readers that already have the blob open can keep reading.
func (s *Store) Delete(_ context.Context, blobName string) error {
	if err := storage.CheckBlobName(blobName); err != nil {
		return err
	}

	folder := s.folders[blobName[:1]]
	err := folder.Remove(blobName)
	if err == nil {
		err = syncDir(folder.Open("."))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot delete blob %s: %w", blobName, err)
	}
	return nil
}

// ListFrom implements storage.Blobs, using subdirectory names as positions. Within a subdirectory, blobs are listed in no
// particular order.
func (s *Store) ListFrom(ctx context.Context, position string, fn func(name, position string) error) error {
	start := max(0, strings.Index(alphabet, position))
	for first := range strings.SplitSeq(alphabet[start:], "") {
		if err := s.listFolder(ctx, first, func(name string) error { return fn(name, first) }); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) listFolder(ctx context.Context, first string, fn func(name string) error) error {
	folder, err := s.folders[first].Open(".")
	if err != nil {
		return fmt.Errorf("list blobs: %w", err)
	}
	defer folder.Close()

	for ctx.Err() == nil {
		names, err := folder.Readdirnames(1000)
		if err == io.EOF {
			return nil
		} else if err != nil {
			return fmt.Errorf("list blobs: %w", err)
		}
		for _, name := range names {
			if storage.CheckBlobName(name) != nil || name[:1] != first {
				continue
			}
			if err := fn(name); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

func (s *Store) Close() (err error) {
	for _, folder := range s.folders {
		err = errors.Join(err, folder.file.Close(), folder.Close())
	}
	if s.root != nil {
		err = errors.Join(err, s.root.Close())
	}
	return err
}
