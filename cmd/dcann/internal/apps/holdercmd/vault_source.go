package holdercmd

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"sync/atomic"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry/vault"
)

// An uploadSource is the local side of an upload. It saves read errors, because the HTTP transport would report them as a vault
// failure. If the file changes during the upload, the source withholds the last bytes. The vault therefore never receives a
// complete file that mixes two versions.
type uploadSource struct {
	reader io.Reader
	file   *os.File    // nil unless reader is a regular file
	before fs.FileInfo // the metadata of file, taken before the first read
	offset int64
	err    atomic.Pointer[fileError] // atomic because the HTTP transport reads in its own goroutine
}

// sourceOf returns the source of a file that was just opened.
func sourceOf(file *os.File) *uploadSource {
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return &uploadSource{reader: file}
	}
	return &uploadSource{reader: file, file: file, before: info}
}

// size returns the length of the upload, or -1 for a stream.
func (s *uploadSource) size() int64 {
	if s.file == nil {
		return -1
	}
	return s.before.Size()
}

func (s *uploadSource) Read(p []byte) (int, error) {
	// Every byte has been sent, so it does not matter if the file changes now.
	if s.offset > 0 && s.offset == s.size() {
		return 0, io.EOF
	}

	n, err := s.reader.Read(p)
	s.offset += int64(n)
	if err != nil && err != io.EOF {
		return 0, s.fail(fileError{errtag.Usagef("the file cannot be read on this machine: %w", err)})
	}

	atEnd := err == io.EOF || s.offset >= s.size()
	if atEnd && s.file != nil && s.modified() {
		return 0, s.fail(errChanged(s.file.Name()))
	}
	return n, err
}

func (s *uploadSource) modified() bool {
	now, err := s.file.Stat()
	return err != nil || now.Size() != s.before.Size() || !now.ModTime().Equal(s.before.ModTime())
}

func (s *uploadSource) fail(err fileError) error {
	s.err.Store(&err)
	return err
}

// digest returns the SHA-256 of a regular file. It does not move the position of Read.
func (s *uploadSource) digest() (string, error) {
	return digestOfContent(io.NewSectionReader(s.file, 0, math.MaxInt64))
}

// The method explain returns the local cause of a failed upload, such as a read error or a modified file. If there is none, it
// returns err. The argument "announced" is the digest that was sent to the vault, if any.
func (s *uploadSource) explain(err error, announced string) error {
	if local := s.err.Load(); local != nil {
		return *local
	}

	if announced != "" && errors.Is(err, vault.Damaged) { // a write can change the file without changing its size or mtime
		if sum, _ := s.digest(); sum != announced {
			return errChanged(s.file.Name())
		}
	}
	return err
}

func errChanged(path string) fileError {
	return fileError{fmt.Errorf("%s changed on this machine during the upload: store it again when no program writes to it", path)}
}
