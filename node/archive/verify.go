package archive

import (
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Verify reads an archive to its end and makes all the checks that Receive makes, without writing anything.
// The error is a *DamagedError if the stream is not a valid archive; otherwise it wraps the error of r.
func Verify(r io.Reader) (Header, error) {
	return Receive(discardFS{vfs.NewMem()}, r, "/archive", Limits{}, nil)
}

// discardFS is a file system that discards what is written to its files.
type discardFS struct{ vfs.FS }

func (n discardFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := n.FS.Create(name, category)
	return discardFile{f}, err
}

type discardFile struct{ vfs.File }

func (discardFile) Write(p []byte) (int, error) { return len(p), nil }
