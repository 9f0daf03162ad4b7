package gate

import (
	"crypto/sha256"
	"encoding/base32"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// nameOrigin identifies the customer for whom a gate created a blob, or a folder at an upstream. It is encoded in the name,
// so an erase finds the object even if its rows were lost. A name has 26 characters:
//
//	12 random, 4 for the provider, 7 for the customer, 3 for the period as a customer
//
// Each part is a hash salted with the random characters, so two names of one customer look unrelated. The hash has no secret
// key, because a restore could lose the key.
type nameOrigin struct {
	provider registry.ID
	customer string // the passport's Alias; empty matches any
	period   string // customerRow.alias; empty matches any
}

const randomChars = 12

// origin returns the origin for a holder's new blobs and folders.
func (t *txn) origin(provider, holder registry.ID) nameOrigin {
	return nameOrigin{provider, Alias(holder), t.customer(holder).alias(holder)}
}

// newName returns a new random name with this origin. All fields of o must be set.
func (o nameOrigin) newName() string { return o.extend(randomName()[:randomChars]) }

// matches reports whether a name has this origin.
func (o nameOrigin) matches(name string) bool {
	return storage.CheckName(name) == nil && strings.HasPrefix(name, o.extend(name[:randomChars]))
}

// extend appends the hash of each field to the random characters in name, and stops at the first empty field.
func (o nameOrigin) extend(name string) string {
	parts := []struct {
		text  string
		chars int
	}{{string(o.provider), 4}, {o.customer, 7}, {o.period, 3}}

	for _, part := range parts {
		if part.text == "" {
			break
		}
		sum := sha256.Sum256([]byte("dcann-origin\x00" + name + string(o.provider) + part.text))
		name += strings.ToLower(base32.StdEncoding.EncodeToString(sum[:5])[:part.chars])
	}
	return name
}
