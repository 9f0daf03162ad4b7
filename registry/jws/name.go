package jws

import (
	"crypto/sha256"
	"encoding/base32"

	"github.com/multiformats/go-multihash"
)

// NameLen is the length of a name in bytes: "b" and 55 characters for 34 bytes.
const NameLen = 56

// multihashLen is the length of a name's multihash: code (sha2-256), length of the digest, digest.
const multihashLen = 2 + sha256.Size

const nameAlphabet = "abcdefghijklmnopqrstuvwxyz234567"

var nameEncoding = base32.NewEncoding(nameAlphabet).WithPadding(base32.NoPadding)

// NameOf returns the name of a signed text: "b" + base32(multihash(sha2-256(signingInput))), [NameLen] bytes
// (DESIGN 4). The name of a create operation is the suffix of the record's identifier.
func NameOf(signingInput []byte) string {
	// Not multihash.Sum: any package of a program can register another function for its code.
	return FormatName(sha256.Sum256(signingInput))
}

// FormatName returns the name with this SHA-256 digest.
func FormatName(digest [32]byte) string {
	hash, _ := multihash.Encode(digest[:], multihash.SHA2_256) // its error is documented as always nil
	var text [NameLen]byte
	text[0] = 'b'
	nameEncoding.Encode(text[1:], hash)
	return string(text[:])
}

// ParseName returns the digest in a name. It accepts only what [FormatName] returns. The error's kind is
// Invalid.
func ParseName(s string) ([32]byte, error) {
	var hash [multihashLen]byte
	if len(s) != NameLen || s[0] != 'b' {
		return [32]byte{}, invalid("hash name %s: expected the letter b and %d characters of base32", quoted(s), NameLen-1)
	}

	// This does not use encoding/base32, which skips line ends and ignores trailing bits.
	var bits uint32
	held := 0
	n := 0
	for i := 1; i < len(s); i++ {
		var v byte
		switch c := s[i]; {
		case 'a' <= c && c <= 'z':
			v = c - 'a'
		case '2' <= c && c <= '7':
			v = c - '2' + 26
		default:
			return [32]byte{}, invalid("hash name %s has the invalid byte 0x%02x at position %d, expected lower-case base32",
				quoted(s), c, i)
		}

		bits = bits<<5 | uint32(v)
		held += 5
		if held >= 8 {
			held -= 8
			hash[n] = byte(bits >> held)
			n++
		}
	}
	if bits&(1<<held-1) != 0 {
		return [32]byte{}, invalid("hash name %s: the trailing bits of its base32 are not zero", quoted(s))
	}

	decoded, err := multihash.Decode(hash[:])
	if err != nil || decoded.Code != multihash.SHA2_256 || decoded.Length != sha256.Size {
		return [32]byte{}, invalid("hash name %s: not a sha2-256 multihash, expected it to begin with bciq", quoted(s))
	}
	return [32]byte(decoded.Digest), nil
}
