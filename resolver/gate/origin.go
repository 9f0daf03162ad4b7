package gate

import (
	"crypto/sha256"
	"encoding/base32"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/internal/accounts"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// nameOrigin says for which customer a gate created a blob (a file's content), or a folder at the storage server behind the
// gate. The origin is encoded in the object's name. So erasing a customer finds their objects even if the store has lost
// the rows that refer to them. A name has 26 characters:
//
//	12 random, 4 for the provider, 7 for the customer, 3 for the period as a customer
//
// A customer who is erased and joins again begins a new period. Each part is a hash salted with the random characters, so
// two names of one customer look unrelated. The hash has no secret key, because a restore from a backup could lose the key.
type nameOrigin struct {
	provider registry.ID
	customer string // a hash of the passport (rows.PassportAlias); empty matches any
	period   string // a hash of the passport and the time of joining; empty matches any
}

const (
	randomChars   = 12
	providerChars = 4
	customerChars = 7
	periodChars   = 3

	originDomain = "dcann-origin\x00"
)

var nameEncoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567")

// originFor returns the origin for a holder's new blobs and folders.
func originFor(t *rows.Txn, provider, holder registry.ID) nameOrigin {
	return nameOrigin{provider, rows.PassportAlias(holder), accounts.ReadCustomer(t, holder).Alias(holder)}
}

// newName returns a new random name with this origin. All fields of o must be set.
func (o nameOrigin) newName() string { return o.extend(rows.RandomName()[:randomChars]) }

// matches reports whether a name has this origin.
func (o nameOrigin) matches(name string) bool {
	return storage.CheckName(name) == nil && strings.HasPrefix(name, o.extend(name[:randomChars]))
}

// extend appends the hash of each field to the random characters in name, and stops at the first empty field.
func (o nameOrigin) extend(name string) string {
	parts := []struct {
		text  string
		chars int
	}{{string(o.provider), providerChars}, {o.customer, customerChars}, {o.period, periodChars}}

	for _, part := range parts {
		if part.text == "" {
			break
		}
		sum := sha256.Sum256([]byte(originDomain + name + string(o.provider) + part.text))
		name += nameEncoding.EncodeToString(sum[:5])[:part.chars]
	}
	return name
}

// originSet has many origins of one provider.
type originSet struct {
	provider registry.ID
	periods  map[string][]string // by customer
}

// newOriginSet returns an empty set.
func newOriginSet(provider registry.ID) originSet {
	return originSet{provider: provider, periods: map[string][]string{}}
}

// empty reports whether the set has no origin.
func (s originSet) empty() bool { return len(s.periods) == 0 }

func (s originSet) add(customer, period string) {
	s.periods[customer] = append(s.periods[customer], period)
}

// matches reports whether a name has one of the origins. Because of the salt it takes a hash for each customer, so that
// loop allocates nothing.
func (s originSet) matches(name string) bool {
	if !(nameOrigin{provider: s.provider}).matches(name) {
		return false
	}

	const start = randomChars + providerChars
	input := []byte(originDomain + name[:start] + string(s.provider))
	shared := len(input)
	var encoded [8]byte
	for customer, periods := range s.periods {
		input = append(input[:shared], customer...)
		sum := sha256.Sum256(input)
		nameEncoding.Encode(encoded[:], sum[:5])
		if string(encoded[:customerChars]) != name[start:start+customerChars] {
			continue
		}

		for _, period := range periods {
			if (nameOrigin{s.provider, customer, period}).matches(name) {
				return true
			}
		}
	}
	return false
}
