package wallet

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry/jws"
)

// maxSecret limits how many bytes of a secret file are read. A key file has about 250.
const maxSecret = 64 << 10

// ReadKey reads a private key from a file written by CreateKey. It checks the file's permissions as ReadSecret does.
func ReadKey(path string) (jws.PrivateKey, error) {
	text, err := ReadSecret(path)
	if err != nil {
		return jws.PrivateKey{}, err
	}
	key, err := jws.ParsePrivateKey(text)
	if err != nil {
		return jws.PrivateKey{}, fmt.Errorf("key file %s: %w", path, err)
	}
	return key, nil
}

// ReadSecret reads a small secret file. Like ssh, it rejects a file that other users can access, because those users could have
// copied the secret. The error is fs.ErrNotExist if the file is missing.
func ReadSecret(path string) ([]byte, error) {
	f, err := hostfs.Open(path)
	if err != nil {
		return nil, fmt.Errorf("key file: %w", err)
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("key file: %w", err)
	}
	if mode := info.Mode(); hasModes && mode.IsRegular() && mode.Perm()&0o077 != 0 {
		return nil, fmt.Errorf("key file %s has mode %04o: others can read it; expected 0600 (chmod 600 %s)", path, mode.Perm(), path)
	}

	text, err := io.ReadAll(io.LimitReader(f, maxSecret))
	if err != nil {
		return nil, fmt.Errorf("key file: %w", err)
	}
	return text, nil
}

// CreateKey writes a key to a new file, as PKCS#8 in PEM with mode 0600. It never replaces a file, because that could destroy a
// record's only key. If the file exists, the error is fs.ErrExist.
func CreateKey(path string, key jws.PrivateKey) error {
	text, err := key.PEM()
	if err != nil {
		return err
	}
	if err := durable.Create(path, text, 0o600); errors.Is(err, fs.ErrExist) {
		return existsError(path)
	} else if err != nil {
		return fmt.Errorf("key file: %w", err)
	}
	return nil
}

// existsError reports that the key file at this path already exists.
type existsError string

func (e existsError) Error() string {
	return string(e) + " exists: a key is never written over; name another file"
}

func (existsError) Unwrap() error { return fs.ErrExist }
