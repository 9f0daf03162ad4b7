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

// ChangeDetector detects changes to a set of files by hashing their contents. Modification times are not enough: a copy can keep
// the old timestamp, and so can the new target of a symbolic link. A ChangeDetector is not safe for concurrent use.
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

// LoadKeyPair reads a certificate and its key from PEM files. It rejects a world-accessible key file. Its error names the file,
// and begins with "cert" or "key" so that the caller can prepend a setting's prefix. The error wraps ErrKeyMismatch if the key
// does not match the certificate.
func LoadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	certPEM, err := Read(certFile)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("cert: %w", err)
	}
	keyPEM, err := readKey(keyFile)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("key: %w", err)
	}

	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	switch {
	case err != nil && bytes.Contains(keyPEM, []byte("ENCRYPTED")):
		return tls.Certificate{}, fmt.Errorf("key: %s has a passphrase: use a key without one, "+
			"because the server must reload the key without a prompt", keyFile)
	case err != nil && bytes.Contains(certPEM, []byte("-----END CERTIFICATE-----")) && bytes.Contains(keyPEM, []byte("PRIVATE KEY-----")):
		return tls.Certificate{}, fmt.Errorf("cert %s and key %s: %w: %w", certFile, keyFile, ErrKeyMismatch, err)
	case err != nil:
		return tls.Certificate{}, fmt.Errorf("cert %s with key %s: %w", certFile, keyFile, err)
	}
	return pair, nil
}

// ErrKeyMismatch means that the key does not match the certificate. This happens briefly during a renewal, when only one of the
// two files has been replaced.
var ErrKeyMismatch = errors.New("the certificate and key do not match: check that both were renewed")
