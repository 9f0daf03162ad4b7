package peer

import (
	"crypto/tls"

	"github.com/dcann/dcann/internal/pemfile"
)

// Stamps detects changes to a set of files, such as certificates, by remembering a fingerprint (stamp) of them.
// Not safe for concurrent use.
type Stamps pemfile.ChangeDetector

// Changed reports whether the contents or the mode of one of the files have changed since the last call. The
// first call returns true. If a file cannot be read, Changed returns an error and remembers nothing.
func (s *Stamps) Changed(files ...string) (bool, error) {
	return (*pemfile.ChangeDetector)(s).Changed(files...)
}

// LoadPair reads a certificate and its key from PEM files. It refuses a key that users other than its owner
// and group can access. The error begins with "cert" or "key", and wraps ErrMismatch if the two do not belong
// together.
func LoadPair(cert, key string) (tls.Certificate, error) { return pemfile.LoadPair(cert, key) }

// ErrMismatch is the error for a certificate and a key that do not belong together.
var ErrMismatch = pemfile.ErrMismatch
