package resolver

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/internal/follow"
)

// Cursor is a position in the log of each followed country: see Resolver.Changes. It is valid at any resolver that trusts the
// same keys. The zero Cursor precedes all log entries. A Cursor is immutable.
type Cursor struct {
	positions map[registry.Country]logPosition
}

// logPosition is the point up to which a caller has read the changes of one country. Its fields are exported for encoding/binary.
type logPosition struct {
	Log  logIdentity
	Size int64
	// Content is the fingerprint of the log at Size. Its timestamp is used to order positions that belong to different logs.
	Content follow.LogFingerprint
}

// logIdentity is a hash of a log's origin, and of the keys and root zone that verify the log. If the hash changes, any answer may
// have changed.
type logIdentity [8]byte

// identityOf returns the logIdentity of a log. It ignores the trust file's comments and addresses, which may differ between the
// resolvers behind one load balancer.
func identityOf(origin string, reg Registry) logIdentity {
	keys := reg.Signers.KeysSum()
	sum := sha256.Sum256(fmt.Appendf(keys[:], "%s\n%s", reg.trustVersion().zone.Text(), origin))
	return logIdentity(sum[:])
}

// cursorEntry is the encoding of one country. The text of a Cursor is base64url(cursorFormat ‖ entries ‖ CRC-32).
type cursorEntry struct {
	Country [2]byte
	logPosition
}

const cursorFormat = 1

// String returns the cursor's URL-safe text form, which ParseCursor accepts. It uses 35 characters per country.
func (c Cursor) String() string {
	raw := []byte{cursorFormat}
	for _, country := range slices.Sorted(maps.Keys(c.positions)) {
		raw, _ = binary.Append(raw, binary.BigEndian, cursorEntry{[2]byte([]byte(country)), c.positions[country]}) // cannot fail: fixed size
	}
	return base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(raw, crc32.ChecksumIEEE(raw)))
}

// ParseCursor reads the text of a Cursor. The error's kind is Invalid.
func ParseCursor(text string) (Cursor, error) {
	raw, _ := base64.RawURLEncoding.DecodeString(text)
	entries := make([]cursorEntry, len(raw)/binary.Size(cursorEntry{}))
	if len(raw) > 0 {
		_, _ = binary.Decode(raw[1:], binary.BigEndian, entries)
	}

	c := Cursor{map[registry.Country]logPosition{}}
	for _, e := range entries {
		if country, err := registry.ParseCountry(string(e.Country[:])); err == nil && e.Size > 0 {
			c.positions[country] = e.logPosition
		}
	}

	// Re-encoding the cursor verifies the checksum, and detects every error that was ignored above.
	if c.String() != text {
		return Cursor{}, errorf(Invalid, "%.24q is not a whole cursor of a resolver's changes: send the last one unchanged, "+
			"or start again without one", text)
	}
	return c, nil
}
