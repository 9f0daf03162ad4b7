// Package requestid defines the ID under which a request appears in a server's log. An ID that comes over the network is a
// stranger's text, so servers and clients take only a valid one.
package requestid

import "strings"

// Header is the name of the header, in canonical form.
const Header = "X-Request-Id"

// URN begins the member instance of a problem document. The ID follows.
const URN = "urn:request:"

const maxLength = 64

// Valid reports whether id has 1 to 64 characters of [A-Za-z0-9._-].
func Valid(id string) bool {
	if id == "" || len(id) > maxLength {
		return false
	}

	for _, c := range []byte(id) {
		alphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if !alphanumeric && c != '.' && c != '_' && c != '-' {
			return false
		}
	}
	return true
}

// In returns the ID in the headers of a request or a response, or "" if they have no valid one.
func In(header map[string][]string) string {
	if values := header[Header]; len(values) > 0 && Valid(values[0]) {
		return values[0]
	}
	return ""
}

// InURN returns the ID in the member instance of a problem document, or "" if it has no valid one.
func InURN(instance string) string {
	if id, ok := strings.CutPrefix(instance, URN); ok && Valid(id) {
		return id
	}
	return ""
}
