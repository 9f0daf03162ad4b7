package backups

import (
	"bytes"
	"context"
	"io"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/s3"
)

// store is a directory or a bucket that holds backups. Files are created atomically. All methods are safe for concurrent use, and
// fail rather than hang.
type store interface {
	// path returns the path or URL of the named file. If name is empty, it returns the store's own path or URL.
	path(name string) string

	// list returns the files whose names start with prefix, sorted by name. It skips all names up to and including "after".
	list(ctx context.Context, prefix, after string) ([]File, error)

	// listOriginals is like list, but for a restore. It returns each file's first version, if the store keeps old versions.
	listOriginals(ctx context.Context, prefix string) ([]File, error)

	open(ctx context.Context, f File) (io.ReadCloser, error)

	// create starts a new file. A bucket must name a large file before the upload is complete, and uses earlyName for that. A
	// directory writes to a temporary file, whose name begins with "kind". The estimated size in bytes, "expected", may be 0.
	create(ctx context.Context, kind, earlyName string, expected int64) (draft, error)

	// remove deletes a file. It returns nil if the file does not exist.
	remove(ctx context.Context, name string) error

	// hasRoom reports whether the store has room for the given number of bytes. It returns true if the free space is unknown.
	hasRoom(ctx context.Context, size int64) bool

	close()
}

// draft is a file that is being written. The caller must call discard, even after a commit.
type draft interface {
	io.Writer

	// hasName reports whether the file's name is already fixed to the earlyName that was passed to store.create.
	hasName() bool

	// commit makes the file durable under name, or under its early name if hasName is true. After fs.ErrExist, the caller can
	// try another name.
	commit(name string) error
	discard()
}

// File is a file in a directory or a bucket.
type File struct {
	Name     string
	Size     int64 // in bytes
	Modified time.Time

	store   store
	special bool   // not a regular file, but a symlink or a pipe
	version string // the version ID, if the object was later deleted or overwritten
	content []byte // set by PrefetchFiles

	substitutes []File // see WithSubstitutes
	singleTry   bool   // do not retry the download while the bucket is unavailable
}

// FilesOf returns the File that is embedded in each Backup, ChangeFile or JournalChangeFile.
func FilesOf[T interface{ file() File }](items []T) (files []File) {
	for _, d := range items {
		files = append(files, d.file())
	}
	return files
}

func (f File) file() File { return f }

// WithSubstitutes returns a copy of f with a list of substitutes: files that a restore could use instead of f. While a substitute
// is readable, a failing download of f may be abandoned early, with an error for which IsAbandonedForSubstitute is true.
func (f File) WithSubstitutes(substitutes []File) File {
	f.substitutes = substitutes
	return f
}

// IsEncrypted reports whether the file's name marks it as encrypted.
func (f File) IsEncrypted() bool { return strings.HasSuffix(f.Name, ".age") }

// NeedsDownload reports whether the file is in a bucket, and is not prefetched.
func (f File) NeedsDownload() bool { return f.IsInBucket() && f.content == nil }

// IsInBucket reports whether the file is an object in a bucket.
func (f File) IsInBucket() bool {
	_, remote := f.store.(*bucket)
	return remote
}

func (f File) Path() string { return f.store.path(f.Name) }

func (f File) open(ctx context.Context) (io.ReadCloser, error) {
	if f.content != nil {
		return io.NopCloser(bytes.NewReader(f.content)), nil
	}
	return f.store.open(ctx, f)
}

// openStore returns the store for a directory or a bucket, without doing any I/O there. In a directory, a write fails rather than
// leave less than minFree bytes free.
func openStore(env Env, location string, minFree uint64) (store, error) {
	if s3.IsURL(location) {
		return openBucket(env, location)
	}
	return newDirectory(env, location, minFree), nil
}
