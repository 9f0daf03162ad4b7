// Package httpheader parses Retry-After, and defines the request ID that identifies a request in the server log.
//
// A request ID from the network is untrusted input, so servers and clients validate it before use.
package httpheader

import "strings"

// RequestIDHeader is the name of the header, in canonical form.
const RequestIDHeader = "X-Request-Id"

// RequestURNPrefix is the prefix of the request ID in a problem document's "instance" member.
const RequestURNPrefix = "urn:request:"

const maxRequestID = 64

// ValidRequestID reports whether id has 1 to 64 characters of [A-Za-z0-9._-].
func ValidRequestID(id string) bool {
	const allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"
	return id != "" && len(id) <= maxRequestID && strings.Trim(id, allowed) == ""
}

// ParseRequestID returns the ID in the headers of a request or a response, or "" if they have no valid one.
func ParseRequestID(header map[string][]string) string {
	if values := header[RequestIDHeader]; len(values) > 0 && ValidRequestID(values[0]) {
		return values[0]
	}
	return ""
}

// ParseRequestURN returns the request ID in a problem document's "instance" member, or "" if there is no valid ID.
func ParseRequestURN(urn string) string {
	if id, ok := strings.CutPrefix(urn, RequestURNPrefix); ok && ValidRequestID(id) {
		return id
	}
	return ""
}
