package gate

import (
	"crypto/sha256"
	"encoding/base32"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// origin says for whom a gate has made a blob, or a folder at an upstream. The name carries it, so it outlives the rows:
//
//	12 random characters, 4 for the provider, 7 for the customer, 3 for her time as a customer
//
// Each part is a hash with the random characters, so two names of one customer look unrelated. The hash has no key,
// because a restore could lose that.
type origin struct {
	provider registry.ID
	customer string // her Alias; empty for any
	period   string // customerRow.alias; empty for any
}

const randomChars = 12

func (t *rows) origin(provider, holder registry.ID) origin {
	return origin{provider, Alias(holder), t.customer(holder).alias(holder)}
}

// newName needs all fields of o.
func (o origin) newName() string { return o.extend(randomName()[:randomChars]) }

// made reports whether a name has this origin.
func (o origin) made(name string) bool {
	return storage.CheckName(name) == nil && strings.HasPrefix(name, o.extend(name[:randomChars]))
}

func (o origin) extend(name string) string {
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
