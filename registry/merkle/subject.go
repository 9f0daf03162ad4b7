package merkle

import (
	"crypto/sha256"
	"encoding/binary"
	"math/bits"
)

// Key identifies a subject, both in the log's leaves and in the map. Keys are hashes, so they do not reveal passport identifiers.
type Key [32]byte

// RecordKey returns the key of a passport or an organisation, given its identifier (did:dcann:…).
func RecordKey(recordID string) Key { return sha256.Sum256([]byte(recordID)) }

// StrandKey returns the key of a passport's strand. Only someone who knows the disclosure can compute it.
func StrandKey(passport, disclosure string) Key {
	return sha256.Sum256([]byte("dcann-strand-v1\n" + passport + "\n" + disclosure))
}

// CredentialKey returns the key of a credential with these claims. The issuer must not contain a newline.
func CredentialKey(issuer, subject string) Key {
	return sha256.Sum256([]byte("dcann-credential-v1\n" + issuer + "\n" + subject))
}

// PolicyKey returns the key of a country's policy.
func PolicyKey(country string) Key { return sha256.Sum256([]byte("dcann-policy-v1\n" + country)) }

// ZoneKey returns the key of the root zone that a registry follows.
func ZoneKey() Key { return sha256.Sum256([]byte("dcann-zone-v1")) }

// The method bit returns the value of bit i: 0 or 1. Bit 0 is the most significant bit of the first byte.
func (k *Key) bit(i int) int { return int(k[i/8]>>(7-i%8)) & 1 }

// differ returns the index of the first bit in which a and b differ, or 256 if they are equal.
func differ(a, b *Key) int {
	for i := 0; i < len(a); i += 8 {
		if x := binary.BigEndian.Uint64(a[i:]) ^ binary.BigEndian.Uint64(b[i:]); x != 0 {
			return 8*i + bits.LeadingZeros64(x)
		}
	}
	return 8 * len(a)
}
