package gate

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/dcann/dcann/registry"
)

// The gate's log and its journal (a file of revocations and deletions) outlive an erased customer. So they must not contain
// passport identifiers or file names. They contain aliases instead, which are hashes.

// alias returns the hash that stands for a passport, a customer's folder or a file name.
func alias(parts ...string) string {
	sum := sha256.Sum256([]byte("dcann-journal\x00" + strings.Join(parts, "\x00")))
	return fmt.Sprintf("%x", sum[:16])
}

// passportAlias returns the hash that stands for a passport.
func passportAlias(passport registry.ID) string { return alias(string(passport)) }
