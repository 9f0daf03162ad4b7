package registry

import (
	"crypto/sha256"
	"encoding/base64"
	"time"

	"github.com/dcann/dcann/registry/jws"
)

// Country is an ISO 3166-1 alpha-2 code in lower case, user-assigned codes included.
type Country string

// ParseCountry checks only the form: two letters a–z. It does not check whether the code exists. The error's
// kind is Invalid.
func ParseCountry(countryCode string) (Country, error) {
	letter := func(c byte) bool { return 'a' <= c && c <= 'z' }
	if len(countryCode) != 2 || !letter(countryCode[0]) || !letter(countryCode[1]) {
		return "", invalid("country %.8q: expected two lower-case letters of ISO 3166-1", countryCode)
	}
	return Country(countryCode), nil
}

// UserAssigned reports whether c is a code that ISO 3166 reserves for private use, such as xa. These codes are for test networks
// and never enter the public root zone.
func (c Country) UserAssigned() bool {
	switch {
	case c == "aa", c == "zz":
		return true
	case c >= "qm" && c <= "qz":
		return true
	}
	return c >= "xa" && c <= "xz" && c != "xk"
}

// OpID names an operation or another signed object: "b" and 55 characters of base32. It is a hash of the JWS signing input, which
// excludes the signature. The same content therefore keeps its OpID if it is signed again.
type OpID string

// ParseOpID accepts only the canonical form. The error's kind is Invalid.
func ParseOpID(s string) (OpID, error) {
	if _, err := jws.ParseName(s); err != nil {
		return "", err
	}
	return OpID(s), nil
}

// Digest returns the SHA-256 digest that o encodes, or zero if o is not a valid OpID.
func (o OpID) Digest() [32]byte {
	d, _ := jws.ParseName(string(o))
	return d
}

// OpIDOf returns the OpID that encodes this digest. It is the inverse of OpID.Digest.
func OpIDOf(operationDigest [32]byte) OpID { return OpID(jws.FormatName(operationDigest)) }

// ID identifies a passport or an organisation: did:dcann:<country>:<suffix>, always 69 characters. The ID does not say which of
// the two it identifies; only the record does.
type ID string

const (
	idPrefix = "did:dcann:"
	idLength = 69
)

// ParseID accepts only the canonical form of an identifier. The error's kind is Invalid.
func ParseID(s string) (ID, error) {
	if len(s) != idLength {
		return "", invalid("identifier has %d characters: expected did:dcann:<country>:<suffix> of %d", len(s), idLength)
	}
	if s[:len(idPrefix)] != idPrefix || s[12] != ':' {
		return "", invalid("identifier %q: expected did:dcann:<country>:<suffix> in lower case", s)
	}
	if _, err := ParseCountry(s[10:12]); err != nil {
		return "", invalid("identifier %q: country: expected two lower-case letters", s)
	}
	if _, err := jws.ParseName(s[13:]); err != nil {
		return "", invalid("identifier %q: suffix: %v", s, err)
	}
	return ID(s), nil
}

// NewID returns the identifier of the record that the operation createOp creates in country c.
func NewID(c Country, createOp OpID) ID { return ID(idPrefix + string(c) + ":" + string(createOp)) }

// Country returns the country where the record was created, or "" if id has the wrong length. The record may have moved since:
// see [Home].
func (id ID) Country() Country {
	if len(id) != idLength {
		return ""
	}
	return Country(id[len(idPrefix) : len(idPrefix)+2])
}

// Create returns the OpID of the record's create operation, which is the last part of id. It returns "" if id has the wrong
// length.
func (id ID) Create() OpID {
	if len(id) != idLength {
		return ""
	}
	return OpID(id[len(idPrefix)+3:])
}

// SubjectKey is the hash that identifies a record, a strand or the policy in the log and the map.
type SubjectKey [32]byte

// Subject returns the SHA-256 hash of the identifier. The log refers to a passport only by this hash, which keeps the identifier
// private.
func (id ID) Subject() SubjectKey { return sha256.Sum256([]byte(id)) }

// Digest is the SHA-256 hash of a disclosure, as 43 characters of base64url (RFC 9901). A decoy is a random Digest.
type Digest string

// ParseDigest accepts 43 characters of canonical unpadded base64url. The error's kind is Invalid.
func ParseDigest(s string) (Digest, error) {
	if len(s) != digestLength {
		return "", invalid("digest has %d characters: expected %d of base64url", len(s), digestLength)
	}
	// The decoder ignores newlines, so also check the decoded length.
	var text [digestLength]byte
	var sum [sha256.Size + 1]byte
	copy(text[:], s)
	if n, err := strictDigest.Decode(sum[:], text[:]); err == nil && n == sha256.Size {
		return Digest(s), nil
	}
	_, err := jws.DecodeBase64(s)
	return "", invalid("digest: %v", err)
}

const digestLength = 43

var strictDigest = base64.RawURLEncoding.Strict()

// Bytes returns the 32 bytes of the digest. d must be valid (ParseDigest).
func (d Digest) Bytes() (sum [32]byte) {
	b, _ := base64.RawURLEncoding.DecodeString(string(d))
	copy(sum[:], b)
	return sum
}

// DigestOf returns the digest with these bytes. It is the inverse of Digest.Bytes.
func DigestOf(sha256Sum [32]byte) Digest {
	return Digest(base64.RawURLEncoding.EncodeToString(sha256Sum[:]))
}

// Millis is registry time in milliseconds since 1970 UTC. All log entries written by one Raft entry have the same time, and a
// later Raft entry has a strictly later time.
type Millis int64

// MillisOf converts t to registry time and drops fractions of a millisecond.
func MillisOf(t time.Time) Millis { return Millis(t.UnixMilli()) }

// Time returns m as a time in UTC.
func (m Millis) Time() time.Time { return time.UnixMilli(int64(m)).UTC() }

// Unix returns m in whole seconds, the unit of iat.
func (m Millis) Unix() int64 { return int64(m) / 1000 }

// Add returns m + d. Fractions of a millisecond in d are dropped.
func (m Millis) Add(d time.Duration) Millis { return m + Millis(d.Milliseconds()) }
