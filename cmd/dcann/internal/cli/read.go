package cli

import (
	"fmt"
	"io"
	"os"

	"github.com/dcann/dcann/internal/input"
)

// ReadText reads a text file that a person may have saved, as input.ReadFile does. Its errors are usage errors.
func ReadText(path string, limit int) ([]byte, error) {
	text, err := input.ReadFile(path, limit)
	if err != nil {
		return nil, Usage(err)
	}
	return text, nil
}

// ReadAtMost reads a file whose exact bytes count. Its errors are usage errors.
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
