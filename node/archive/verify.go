package archive

import (
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Verify reads an archive to its end and makes all the checks that Receive makes, without writing anything.
// The error is a *DamagedError if the stream is not a valid archive; otherwise it wraps the error of r.
func Verify(r io.Reader) (Header, error) {
	return Receive(discardFS{vfs.NewMem()}, r, "/archive", ReceiveLimits{}, nil)
}

// ReadHeader reads the beginning of an archive, and verifies only its header. It returns the same errors as Verify.
func ReadHeader(r io.Reader) (Header, error) {
	prefix, err := readPart(r, 0, prefixLen)
	if err != nil {
		return Header{}, err
	}
	length, err := decodePrefix(prefix)
	if err != nil {
		return Header{}, err
	}

	rest, err := readPart(r, int64(prefixLen), length+sumLen)
	if err != nil {
		return Header{}, err
	}
	return decodeHeader(rest[:length], rest[length:])
}

// readPart reads exactly length bytes. The argument "offset" is their position in the stream, for the error message.
func readPart(r io.Reader, offset int64, length int) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, int64(length)))
	if err == nil && len(data) < length {
		err = truncated(offset, "", int64(len(data)), int64(length))
	}
	return data, err
}

// discardFS is a file system that discards what is written to its files.
type discardFS struct{ vfs.FS }

func (n discardFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := n.FS.Create(name, category)
	return discardFile{f}, err
}

type discardFile struct{ vfs.File }

func (discardFile) Write(p []byte) (int, error) { return len(p), nil }
