package cli

import (
	"fmt"
	"io"
	"os"
)

// ReadAtMost reads a file that the command line names. Its errors are usage errors.
func ReadAtMost(path string, limit int) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, Usage(err)
	}
	defer f.Close()
	return ReadLimited(f, path, limit)
}

// ReadLimited is ReadAtMost for a stream.
func ReadLimited(r io.Reader, name string, limit int) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	if err == nil && len(text) > limit {
		err = fmt.Errorf("%s is too long: expected at most %d bytes", name, limit)
	}
	if err != nil {
		return nil, Usage(err)
	}
	return text, nil
}
