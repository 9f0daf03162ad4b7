package health

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/dcann/dcann/internal/vfsutil"
)

// Disk measures and probes the file system of a directory. It must be safe for concurrent use.
type Disk interface {
	// Free returns how many bytes this process may still write.
	Free(dir string) (uint64, error)
	// Probe opens a file, writes to it and syncs it.
	Probe(dir string) error
}

// DiskProbeFileName is the name of the file that LocalDisk.Probe writes. Its content has no meaning.
const DiskProbeFileName = "alive"

// LocalDisk implements Disk with the real file system.
type LocalDisk struct{}

func (LocalDisk) Free(dir string) (uint64, error) { return vfsutil.FreeBytes(dir) }

func (LocalDisk) Probe(dir string) error {
	f, err := os.OpenFile(filepath.Join(dir, DiskProbeFileName), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}

	_, err = f.WriteString("\n")
	if err == nil {
		err = f.Sync()
	}
	closeErr := f.Close()
	return errors.Join(err, closeErr)
}
