package api

import (
	"fmt"
	"strings"

	"github.com/dcann/dcann/registry/wire"
)

// didURL holds a DID URL and its parts (DID Core, section 3.2), as written by the client.
type didURL struct{ whole, did, path, query, fragment string }

func cutDIDURL(whole string) didURL {
	u := didURL{whole: whole}
	rest, fragment, _ := strings.Cut(whole, "#")
	rest, query, _ := strings.Cut(rest, "?")
	u.did = rest
	u.query = query
	u.fragment = fragment
	if cut := strings.IndexByte(rest, '/'); cut >= 0 {
		u.did = rest[:cut]
		u.path = rest[cut:]
	}
	return u
}

// check checks the syntax first, and then that the method is dcann.
func (u didURL) check() *resolutionError {
	name, ok := strings.CutPrefix(u.did, "did:")
	method, specific, ok2 := strings.Cut(name, ":")
	if !ok || !ok2 || method == "" || specific == "" || strings.HasSuffix(specific, ":") ||
		!isMethod(method) || !consists(specific, ".-_:") {
		return refused(wire.InvalidDID, quoted(u.did)+": expected did:<method>:<identifier>")
	}
	const pchar = "-._~!$&'()*+,;=:@/"
	switch {
	case u.whole != u.did && len(u.whole) > wire.MaxDIDURL:
		return refused(wire.InvalidDIDURL, fmt.Sprintf("the DID URL is longer than %d bytes", wire.MaxDIDURL))
	case !consists(u.path, pchar), !consists(u.query, pchar+"?"), !consists(u.fragment, pchar+"?"):
		return refused(wire.InvalidDIDURL,
			"the DID URL has characters that RFC 3986 does not allow: encode them as %XX")
	case strings.HasSuffix(u.whole, "#"):
		return refused(wire.InvalidDIDURL, "the DID URL has an empty fragment: expected a name after #")
	case method != "dcann":
		return refused(wire.MethodNotSupported,
			"method "+quoted(method)+": this registry answers for did:dcann only")
	}
	return nil
}

// isMethod reports whether s has only lower-case letters and digits.
func isMethod(s string) bool {
	for i := 0; i < len(s); i++ {
		if c := s[i]; (c < 'a' || c > 'z') && (c < '0' || c > '9') {
			return false
		}
	}
	return true
}

// consists reports whether s has only letters, digits, %XX and the characters in extra.
func consists(s, extra string) bool {
	for i := 0; i < len(s); i++ {
		c := s[i]
		switch {
		case c == '%' && i+2 < len(s) && isHex(s[i+1]) && isHex(s[i+2]):
			i += 2
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', strings.IndexByte(extra, c) >= 0:
		default:
			return false
		}
	}
	return true
}

func isHex(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'f' || c >= 'A' && c <= 'F'
}
