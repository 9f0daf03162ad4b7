package archive

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// chunk is the size of a read or write buffer, in bytes.
const chunk = 256 << 10

// SourceDir is a directory to be archived, such as a Pebble checkpoint. Its files must not change until they have been read. Safe
// for concurrent use: each Reader is independent.
type SourceDir struct {
	fs     vfs.FS
	dir    string
	header Header
	start  []byte // the encoded header
	size   int64
}

// NewSourceDir lists the files of dir, which must have no subdirectories, and sets h.Files. It does not read the files
// yet.
func NewSourceDir(fs vfs.FS, dir string, h Header) (*SourceDir, error) {
	names, err := fs.List(dir)
	if err != nil {
		return nil, fmt.Errorf("archive %s: %w", dir, err)
	}

	slices.Sort(names)
	h.Files = make([]FileInfo, 0, len(names))
	for _, name := range names {
		info, err := fs.Stat(fs.PathJoin(dir, name))
		if err != nil {
			return nil, fmt.Errorf("archive %s: %w", dir, err)
		}
		if !info.Mode().IsRegular() {
			return nil, fmt.Errorf("archive %s: %q is not a regular file", dir, name)
		}
		h.Files = append(h.Files, FileInfo{Name: name, Size: info.Size()})
	}

	start, err := h.encode()
	if err != nil {
		return nil, fmt.Errorf("archive %s: %w", dir, err)
	}
	size := h.ContentSize() + h.framingSize(len(start)-prefixLen-sumLen)
	return &SourceDir{fs: fs, dir: dir, header: h, start: start, size: size}, nil
}

// Header returns the header of the archive, with Files set. The caller must not modify the header.
func (s *SourceDir) Header() Header { return s.header }

// Size returns the exact number of bytes that a Reader and WriteTo yield.
func (s *SourceDir) Size() int64 { return s.size }

// WriteTo implements io.WriterTo. After an error, the output is not a usable archive.
func (s *SourceDir) WriteTo(w io.Writer) (int64, error) {
	r := s.Reader()
	// The wrapper hides w's ReadFrom method, so that CopyBuffer uses the buffer.
	n, err := io.CopyBuffer(struct{ io.Writer }{w}, r, make([]byte, chunk))
	return n, errors.Join(err, r.Close())
}

// Reader returns a reader of the whole archive. The caller must close the reader, which is not safe for concurrent use.
func (s *SourceDir) Reader() io.ReadCloser {
	r := &reader{src: s, pending: s.start, archiveHash: sha256.New(), fileHash: sha256.New()}
	r.archiveHash.Write(s.start)
	return r
}

// A reader produces the archive on the fly: the header, then each file followed by its checksum, then the final checksum.
type reader struct {
	src         *SourceDir
	pending     []byte    // header or checksum bytes, which are returned before anything else
	next        int       // index of the current file in header.Files
	file        vfs.File  // the current file, or nil if it is not open yet
	left        int64     // bytes of the current file still to read
	archiveHash hash.Hash // hash of the whole stream so far, including the bytes in "pending"
	fileHash    hash.Hash // hash of the current file so far
	ended       bool      // the final checksum has been queued in "pending"
	err         error
}

// Read implements io.Reader. After an error, all further calls return that error.
func (r *reader) Read(p []byte) (n int, err error) {
	for r.err == nil && len(r.pending) == 0 {
		switch {
		case r.ended:
			r.err = io.EOF
		case r.file == nil && r.next == len(r.src.header.Files):
			r.pending = r.archiveHash.Sum(nil)
			r.ended = true
		case r.file == nil:
			r.err = r.open()
		case r.left == 0:
			r.err = r.finish()
		default:
			n, r.err = r.read(p)
			return n, r.err
		}
	}

	if r.err != nil {
		return 0, r.err
	}
	n = copy(p, r.pending)
	r.pending = r.pending[n:]
	return n, nil
}

// name returns the path of the current file.
func (r *reader) name() string { return r.src.fs.PathJoin(r.src.dir, r.src.header.Files[r.next].Name) }

func (r *reader) open() error {
	f, err := r.src.fs.Open(r.name(), vfs.SequentialReadsOption)
	if err != nil {
		return fmt.Errorf("archive: %w", err)
	}
	r.file = f
	r.left = r.src.header.Files[r.next].Size
	r.fileHash.Reset()
	return nil
}

func (r *reader) read(p []byte) (int, error) {
	n, err := r.file.Read(p[:min(int64(len(p)), r.left)])
	r.fileHash.Write(p[:n])
	r.archiveHash.Write(p[:n])
	r.left -= int64(n)

	switch {
	case err == io.EOF && r.left > 0:
		return n, fmt.Errorf("cannot archive %s: the file shrank by %d bytes while the archive was being written", r.name(), r.left)
	case err != nil && err != io.EOF:
		return n, fmt.Errorf("archive %s: %w", r.name(), err)
	}
	return n, nil
}

// finish closes the current file, and queues its checksum in r.pending.
func (r *reader) finish() error {
	info, err := r.file.Stat()
	if err == nil && info.Size() != r.src.header.Files[r.next].Size {
		err = fmt.Errorf("the file changed while it was being archived: it has %d bytes now, but had %d before",
			info.Size(), r.src.header.Files[r.next].Size)
	}
	err = errors.Join(err, r.file.Close())
	if err != nil {
		err = fmt.Errorf("archive %s: %w", r.name(), err)
	}

	r.pending = r.fileHash.Sum(nil)
	r.archiveHash.Write(r.pending)
	r.file = nil
	r.next++
	return err
}

func (r *reader) Close() error {
	if r.err == nil {
		r.err = errors.New("archive: already closed")
	}
	if r.file == nil {
		return nil
	}
	err := r.file.Close()
	r.file = nil
	return err
}
