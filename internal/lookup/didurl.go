package lookup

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

// The method check validates the syntax of u, and then verifies that the DID method is "dcann". The query argument is the HTTP
// request's query string, which may also carry DID URL parameters.
func (u didURL) check(query string) *resolutionError {
	name, hasScheme := strings.CutPrefix(u.did, "did:")
	method, specific, _ := strings.Cut(name, ":")
	if !hasScheme || !isMethod(method) || !isMethodSpecificID(specific) {
		return refused(wire.InvalidDID, quoted(u.did)+": expected did:<method>:<identifier>")
	}

	length := len(u.whole)
	if query != "" {
		length += len("?") + len(query)
	}

	const pchar = "-._~!$&'()*+,;=:@/"
	switch {
	case length > len(u.did) && length > wire.MaxDIDURL:
		return refused(wire.InvalidDIDURL, fmt.Sprintf("the DID URL is longer than %d bytes", wire.MaxDIDURL))
	case !consistsOf(u.path, pchar), !consistsOf(u.query, pchar+"?"), !consistsOf(u.fragment, pchar+"?"):
		return refused(wire.InvalidDIDURL,
			"the DID URL has characters that RFC 3986 does not allow: encode them as %XX")
	case strings.HasSuffix(u.whole, "#"):
		return refused(wire.InvalidDIDURL, "the DID URL has an empty fragment: expected a name after #")
	case method != "dcann":
		return refused(wire.MethodNotSupported,
			"method "+quoted(method)+": this registry resolves only did:dcann")
	}
	return nil
}

// isMethod reports whether s is a method name: one or more lower-case letters and digits.
func isMethod(s string) bool {
	return s != "" && strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789") == ""
}

func isMethodSpecificID(s string) bool {
	return s != "" && !strings.HasSuffix(s, ":") && consistsOf(s, ".-_:")
}

// consistsOf reports whether s has only letters, digits, %XX and the characters in extra.
func consistsOf(s, extra string) bool {
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case startsWithEscape(s[i:]):
			i += 2
		case !isAlphanumeric(c) && strings.IndexByte(extra, c) < 0:
			return false
		}
	}
	return true
}

func startsWithEscape(s string) bool {
	if len(s) < 3 {
		return false
	}
	return s[0] == '%' && isHex(s[1]) && isHex(s[2])
}

func isDigit(c byte) bool        { return c >= '0' && c <= '9' }
func isLower(c byte) bool        { return c >= 'a' && c <= 'z' }
func isUpper(c byte) bool        { return c >= 'A' && c <= 'Z' }
func isAlphanumeric(c byte) bool { return isLower(c) || isUpper(c) || isDigit(c) }
func isHex(c byte) bool          { return strings.IndexByte("0123456789abcdefABCDEF", c) >= 0 }
