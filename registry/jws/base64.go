package jws

import (
	"bytes"
	"encoding/base64"
	"errors"
)

// strictBase64 rejects padding, the standard alphabet and non-zero trailing bits. It still skips line breaks, so appendBase64
// checks for them first.
var strictBase64 = base64.RawURLEncoding.Strict()

// EncodeBase64 returns b in base64url without padding (RFC 4648 section 5, RFC 7515).
func EncodeBase64(b []byte) string { return strictBase64.EncodeToString(b) }

// DecodeBase64 decodes base64url without padding. It accepts only what [EncodeBase64] returns: no padding, no line breaks, no
// other alphabet, and no non-zero trailing bits. Empty input decodes to an empty slice. The error's kind is Invalid.
func DecodeBase64[T ~string | ~[]byte](s T) ([]byte, error) {
	out, err := appendBase64(make([]byte, 0, strictBase64.DecodedLen(len(s))), []byte(s))
	if err != nil {
		return nil, err
	}
	return out, nil
}

// appendBase64 decodes src and appends the result to dst.
func appendBase64(dst, src []byte) ([]byte, error) {
	if bytes.IndexByte(src, '\n') >= 0 || bytes.IndexByte(src, '\r') >= 0 { // many times faster than IndexAny
		return nil, invalid("the text has a line end at byte %d, expected base64url without white space", bytes.IndexAny(src, "\r\n"))
	}
	out, err := strictBase64.AppendDecode(dst, src)
	if err == nil {
		return out, nil
	}

	var at base64.CorruptInputError
	if errors.As(err, &at) && int(at) < len(src) {
		switch c := src[at]; {
		case c == '=':
			return nil, invalid("the text has padding at byte %d, expected base64url without padding", int(at))
		case c == '+' || c == '/':
			return nil, invalid("the text has %q at byte %d, expected base64url, "+
				"with - and _ in place of + and /", c, int(at))
		case !base64Byte(c):
			return nil, invalid("the text has the invalid byte 0x%02x at position %d, expected base64url", c, int(at))
		}
	}
	return nil, invalid("the encoded text has an impossible length, or trailing bits that are not zero; " +
		"expected canonical base64url")
}

func base64Byte(c byte) bool {
	letter := 'A' <= c && c <= 'Z' || 'a' <= c && c <= 'z'
	digit := '0' <= c && c <= '9'
	symbol := c == '-' || c == '_'
	return letter || digit || symbol
}
