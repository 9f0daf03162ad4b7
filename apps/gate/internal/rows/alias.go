package rows

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/dcann/dcann/registry"
)

// The server log and the revocation journal outlive an erased customer, so they must not contain passport identifiers or file
// names. They contain pseudonyms instead. A pseudonym, also called an alias, is a hash of the real name.

// HashedAlias returns the hash that replaces a passport, a customer's folder or a file name in the server log and the revocation
// journal.
func HashedAlias(parts ...string) string {
	sum := sha256.Sum256([]byte("dcann-journal\x00" + strings.Join(parts, "\x00")))
	return fmt.Sprintf("%x", sum[:16])
}

// PassportAlias returns the HashedAlias of a passport.
func PassportAlias(passport registry.ID) string { return HashedAlias(string(passport)) }
