// Package pemfile reads certificate and key files, and detects when they change.
package pemfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/input"
)

// MaxBytes is the maximum size of a certificate or key file.
const MaxBytes = 1 << 20

var errEmpty = errors.New("empty: expected a certificate or key in PEM")

// Read reads a certificate or key file of at most MaxBytes, and returns it as PEM. It also accepts DER certificates.
func Read(path string) ([]byte, error) {
	f, err := hostfs.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readCapped(f)
}

func readCapped(f *os.File) ([]byte, error) {
	var b bytes.Buffer
	n, err := io.Copy(&b, io.LimitReader(f, MaxBytes+1))
	if err != nil {
		return nil, err
	}
	if n == 0 {
		return nil, fmt.Errorf("the file %s is %w", f.Name(), errEmpty)
	}
	if n > MaxBytes {
		return nil, fmt.Errorf("the file %s is too large: expected at most %d bytes", f.Name(), MaxBytes)
	}
	return input.CertificatesToPEM(b.Bytes(), f.Name())
}

// readKey reads a private key, and rejects a world-accessible file. It checks the mode of the open file and not of the path,
// because the path may refer to a different file by the time of the check.
func readKey(path string) ([]byte, error) {
	f, err := hostfs.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if mode := info.Mode().Perm(); mode&0o007 != 0 {
		return nil, fmt.Errorf("%s has mode %04o: everybody can read it; expected 0600 or 0640 (chmod 600 %s)", path, mode, path)
	}
	return readCapped(f)
}
