package files

import (
	"crypto/sha256"
	"encoding/base32"
	"strings"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
)

// StorageOwner identifies the customer for whom a gate created a blob (a file's content) or an upstream folder. The owner is
// encoded in the object's name. An erasure can therefore find a customer's objects even if the store has lost their rows. A name
// has 26 characters:
//
//	12 random, 4 for the provider, 7 for the customer, 3 for the period as a customer
//
// A customer who is erased and joins again begins a new period. The last three parts are hashes salted with the random
// characters, so two names of one customer look unrelated. The hash has no secret key, because a restore from a backup could lose
// the key.
type StorageOwner struct {
	Provider registry.ID
	// Customer is a hash of the passport (rows.PassportAlias). An empty value matches any customer.
	Customer string
	// Period is a hash of the passport and of the time at which the customer joined. An empty value matches any period.
	Period string
}

const (
	randomChars   = 12
	providerChars = 4
	customerChars = 7
	periodChars   = 3

	originDomain = "dcann-origin\x00"
)

var nameEncoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567")

// StorageOwnerFor returns the StorageOwner for a holder's new blobs and folders.
func StorageOwnerFor(t *rows.Txn, provider, holder registry.ID) StorageOwner {
	return StorageOwner{provider, rows.PassportAlias(holder), accounts.ReadCustomer(t, holder).JournalAlias(holder)}
}

// NewBlobName returns a new random name that encodes this owner. All fields of o must be set.
func (o StorageOwner) NewBlobName() string { return o.extend(rows.RandomName()[:randomChars]) }

// OwnsBlob reports whether a name encodes this owner.
func (o StorageOwner) OwnsBlob(blobName string) bool {
	return storage.CheckBlobName(blobName) == nil && strings.HasPrefix(blobName, o.extend(blobName[:randomChars]))
}

// extend appends the hash of each field to the random characters in name, and stops at the first empty field.
func (o StorageOwner) extend(name string) string {
	parts := []struct {
		text  string
		chars int
	}{{string(o.Provider), providerChars}, {o.Customer, customerChars}, {o.Period, periodChars}}

	for _, part := range parts {
		if part.text == "" {
			break
		}
		sum := sha256.Sum256([]byte(originDomain + name + string(o.Provider) + part.text))
		name += nameEncoding.EncodeToString(sum[:5])[:part.chars]
	}
	return name
}

// StorageOwnerSet matches names against many owners that have the same provider.
type StorageOwnerSet struct {
	provider registry.ID
	periods  map[string][]string // by customer
}

func NewStorageOwnerSet(provider registry.ID) StorageOwnerSet {
	return StorageOwnerSet{provider: provider, periods: map[string][]string{}}
}

func (s StorageOwnerSet) IsEmpty() bool { return len(s.periods) == 0 }

// Add adds an owner with the given StorageOwner.Customer and StorageOwner.Period. An empty period matches any period.
func (s StorageOwnerSet) Add(customerAlias, period string) {
	s.periods[customerAlias] = append(s.periods[customerAlias], period)
}

// AnyOwnsBlob reports whether a name encodes one of the owners. Each name has its own salt, so every call computes one hash per
// customer. That loop is hot, so it avoids allocations.
func (s StorageOwnerSet) AnyOwnsBlob(blobName string) bool {
	if !(StorageOwner{Provider: s.provider}).OwnsBlob(blobName) {
		return false
	}

	const start = randomChars + providerChars
	input := []byte(originDomain + blobName[:start] + string(s.provider))
	shared := len(input)
	var encoded [8]byte
	for customer, periods := range s.periods {
		input = append(input[:shared], customer...)
		sum := sha256.Sum256(input)
		nameEncoding.Encode(encoded[:], sum[:5])
		if string(encoded[:customerChars]) != blobName[start:start+customerChars] {
			continue
		}

		for _, period := range periods {
			if (StorageOwner{s.provider, customer, period}).OwnsBlob(blobName) {
				return true
			}
		}
	}
	return false
}
