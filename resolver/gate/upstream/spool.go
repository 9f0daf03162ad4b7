package upstream

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"

	"github.com/dcann/dcann/resolver/gate/storage"
)

// inMemory is the size up to which an upload waits in memory.
const inMemory = 64 << 10

// spool reads body to its end, and returns a copy with its size. A large copy is a file in dir.
func spool(dir string, body io.Reader) (_ io.ReadCloser, size int64, err error) {
	var head bytes.Buffer
	if size, err = io.CopyN(&head, body, inMemory+1); err == io.EOF {
		return io.NopCloser(&head), size, nil
	} else if err != nil {
		return nil, 0, fmt.Errorf("cannot read the upload: %w", err)
	}
	f, err := os.CreateTemp(dir, "upload")
	if err == nil {
		_ = os.Remove(f.Name()) // so that a crash leaves nothing; Windows refuses this
		if size, err = io.Copy(f, io.MultiReader(&head, body)); err == nil {
			_, err = f.Seek(0, io.SeekStart)
		}
		if err == nil {
			return spooled{f}, size, nil
		}
		_ = spooled{f}.Close()
	}
	if errors.Is(err, syscall.ENOSPC) {
		err = fmt.Errorf("%w: %w", storage.ErrFull, err)
	}
	return nil, 0, fmt.Errorf("cannot buffer the upload on disk: %w", err)
}

type spooled struct{ *os.File }

func (s spooled) Close() error {
	defer os.Remove(s.Name())
	return s.File.Close()
}
