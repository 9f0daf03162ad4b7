package lookup

import (
	"net/http"
	"strings"

	"github.com/dcann/dcann/registry/wire"
)

// evalPreconditions evaluates If-Match and If-None-Match (RFC 9110, section 13.2.2). Call it after all other checks, just before
// r is carried out. etag is the ETag of the selected representation, or "" if it has none.
//
// If notModified is true, the client gets 304. If there is an error, the client gets 412. Preconditions on dates are ignored,
// because no representation has a modification date.
func evalPreconditions(r *http.Request, etag string) (notModified bool, err error) {
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	exists := reads || etag != "" // whether the resource has a representation; a POST-only path has none

	const strongly, weakly = false, true // ETag comparison modes
	if list := r.Header["If-Match"]; list != nil && !(exists && etagMatches(list, etag, strongly)) {
		if etag == "" {
			return false, preconditionFailed("If-Match", "this resource has no ETag. Remove the header")
		}
		return false, preconditionFailed("If-Match", "the ETag is now "+etag+". Fetch the resource again, or remove the header")
	}

	if list := r.Header["If-None-Match"]; list != nil && exists && etagMatches(list, etag, weakly) {
		if !reads {
			return false, preconditionFailed("If-None-Match", "the ETag is still "+etag+". Remove the header, or use GET, which returns 304 in this case")
		}
		return true, nil
	}
	return false, nil
}

func preconditionFailed(header, why string) error {
	return &httpError{problem: wire.BlankProblem(http.StatusPreconditionFailed, header+" is not met: "+why)}
}

// etagMatches reports whether any of the entity tag lists contains etag or "*". A weak comparison treats W/"x" like "x" (RFC
// 9110, section 8.8.3.2).
func etagMatches(lists []string, etag string, weakly bool) bool {
	etag, weakETag := strings.CutPrefix(etag, "W/")
	for _, list := range lists {
		if strings.TrimSpace(list) == "*" {
			return true
		}

		for {
			list = strings.TrimLeft(list, ", \t")
			tag, weak := strings.CutPrefix(list, "W/")
			if !strings.HasPrefix(tag, `"`) {
				break // end of the list, or a malformed tag
			}
			// The variable end is the length of the tag with both quotes, or 1 if the closing quote is missing.
			end := strings.IndexByte(tag[1:], '"') + 2
			if end < 2 {
				break
			}

			bothStrong := !weak && !weakETag
			if tag[:end] == etag && (weakly || bothStrong) {
				return true
			}
			list = tag[end:]
		}
	}
	return false
}

// CheckPreconditions evaluates If-Match and If-None-Match for a response without an ETag. If the client must get 412 or 304, it
// returns an error with that status.
func CheckPreconditions(r *http.Request) error {
	notModified, err := evalPreconditions(r, "")
	if notModified {
		return &httpError{problem: wire.BlankProblem(http.StatusNotModified, "")}
	}
	return err
}
