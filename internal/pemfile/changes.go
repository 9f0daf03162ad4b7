package pemfile

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/dcann/dcann/internal/hostfs"
)

// ChangeDetector remembers the contents of some files, to tell when one changes. Modification times would miss a file
// that was copied with its time, or a symbolic link to another file of the same time. Not safe for concurrent
// use.
type ChangeDetector []stamp

type stamp struct {
	mode    fs.FileMode
	content [sha256.Size]byte // zero for a pipe, which can be read only once
}

// Changed reports whether the contents or the mode of one of the files have changed since the last call. The
// first call returns true. If a file cannot be read, Changed returns an error and remembers nothing.
func (d *ChangeDetector) Changed(files ...string) (bool, error) {
	now := make(ChangeDetector, len(files))
	for i, path := range files {
		var err error
		if now[i], err = stampOf(path); err != nil {
			return false, err
		}
	}
	changed := !slices.Equal(*d, now)
	*d = now
	return changed, nil
}

func stampOf(path string) (stamp, error) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return stamp{}, err
	}

	f, err := hostfs.Open(path)
	if err != nil {
		return stamp{}, err
	}
	defer f.Close()

	now := stamp{mode: info.Mode().Perm()}
	sum := sha256.New()
	if _, err := io.Copy(sum, io.LimitReader(f, MaxBytes+1)); err != nil {
		return stamp{}, err
	}
	sum.Sum(now.content[:0])
	return now, nil
}

// LoadPair reads a certificate and its key from PEM files. It refuses a key that users other than its owner
// and group can access. The error names the file and begins with "cert" or "key", so that the caller can put
// the prefix of a setting before it. It wraps ErrMismatch if the two do not belong together.
func LoadPair(cert, key string) (tls.Certificate, error) {
	certPEM, err := Read(cert)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("cert: %w", err)
	}
	keyPEM, err := readKey(key)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("key: %w", err)
	}

	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	switch {
	case err != nil && bytes.Contains(keyPEM, []byte("ENCRYPTED")):
		return tls.Certificate{}, fmt.Errorf("key: %s has a passphrase: use a key without one, "+
			"because the server must reload the key without a prompt", key)
	case err != nil && bytes.Contains(certPEM, []byte("-----END CERTIFICATE-----")) && bytes.Contains(keyPEM, []byte("PRIVATE KEY-----")):
		return tls.Certificate{}, fmt.Errorf("cert %s and key %s: %w: %w", cert, key, ErrMismatch, err)
	case err != nil:
		return tls.Certificate{}, fmt.Errorf("cert %s with key %s: %w", cert, key, err)
	}
	return pair, nil
}

// ErrMismatch is the error for a certificate and a key that do not belong together. That happens for a moment
// while the two files of a renewal are copied.
var ErrMismatch = errors.New("the certificate and key do not match: check that both were renewed")
