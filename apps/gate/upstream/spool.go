package upstream

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/dcann/dcann/apps/storage"
)

// inMemory is the size up to which an upload is buffered in memory.
const inMemory = 64 << 10

// The spool function reads the body to its end, and returns a copy and its size. A large copy is stored in a temporary file in
// dir. Closing the copy removes that file.
func spool(dir string, body io.Reader) (io.ReadCloser, int64, error) {
	var head bytes.Buffer
	size, err := io.CopyN(&head, body, inMemory+1)
	if err == io.EOF {
		return io.NopCloser(&head), size, nil
	}
	if err != nil {
		return nil, 0, fmt.Errorf("cannot read the upload: %w", err)
	}

	whole, size, err := spoolToFile(dir, io.MultiReader(&head, body))
	if err != nil {
		return nil, 0, fmt.Errorf("cannot buffer the upload on disk: %w", storage.WrapIfDiskFull(err))
	}
	return whole, size, nil
}

// spoolToFile copies r to a temporary file in dir, and rewinds that file.
func spoolToFile(dir string, r io.Reader) (io.ReadCloser, int64, error) {
	f, err := os.CreateTemp(dir, "upload")
	if err != nil {
		return nil, 0, err
	}
	_ = os.Remove(f.Name()) // unlink the file now, so that a crash leaves nothing behind

	size, err := io.Copy(f, r)
	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		_ = f.Close()
		return nil, 0, err
	}
	return f, size, nil
}
