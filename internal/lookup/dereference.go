package lookup

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file dereferences DID URLs (W3C DID Resolution): it returns one key or service, or redirects to a service's URL.

// dereference responds to a DID URL that selects a service or a fragment of the document. v is the record, and "at" holds the
// response's freshness headers.
func (s *resolveHandlers) dereference(c *echo.Context, req *resolution, v *view.Record, at FreshnessHeaders, now registry.Millis) error {
	if req.service != "" {
		chosen, ok := findService(v, req.service)
		if !ok {
			return missingPart(v, req.service, "the document has no service "+quoted(req.service))
		}
		location, err := locate(chosen.url(), req.relativeRef, req.fragment)
		if err != nil {
			return refused(wire.InvalidDIDURL, err.Error())
		}
		if req.redirects() {
			redirect(c, location, s.proved(at, v.Proof))
			return nil
		}
	}

	form := &representations[req.as]
	var body []byte
	if req.fragment == "" {
		body = appendDocument(nil, v, form.context, req.service)
	} else {
		body = appendPart(nil, v, form.part, req.service, req.fragment)
	}
	if body == nil {
		return missingPart(v, req.fragment, "the document has no "+quoted("#"+req.fragment))
	}

	if req.as == asDereferenced {
		body = dereferenced(body, v, now)
	}
	return s.send(c, newRenderedDocument(form.contentType, body, v, now), at)
}

// The function dereferenced wraps the document, or a part of it, in a dereferencing result (wire.Dereferencing).
func dereferenced(content []byte, v *view.Record, now registry.Millis) []byte {
	body := make([]byte, 0, len(content)+512)
	body = append(body, `{"dereferencingMetadata":{"contentType":"`+wire.TypeDID+`"},"contentStream":`...)
	body = append(append(body, content...), `,"contentMetadata":`...)
	return append(appendDocumentMetadata(body, v, now), '}')
}

// appendPart writes the key or the service that fragment names, and returns nil if there is none. If onlyService is not empty, it
// ignores all other services. The JSON-LD context may be empty.
func appendPart(dst []byte, v *view.Record, context, onlyService, fragment string) []byte {
	for i := range v.Keys {
		if v.Keys[i].ID == fragment {
			method := verificationMethod(v.ID, &v.Keys[i])
			return appendWithContext(dst, context, &method)
		}
	}
	for e := range services(v, onlyService) {
		if e.fragment == fragment {
			found := e.inDocumentOf(v.ID)
			return appendWithContext(dst, context, &found)
		}
	}
	return nil
}

// redirect sends a 303 to location, the service URL that the DID URL selects.
func redirect(c *echo.Context, location string, at FreshnessHeaders) {
	h := c.Response().Header()
	SetCommonHeaders(h)
	h["Cache-Control"] = ValueNoStore
	h["Vary"] = valueVaryAccept
	at.SetHeaders(h)
	h["Location"] = []string{location}
	h["Content-Length"] = []string{"0"}
	c.Response().WriteHeader(http.StatusSeeOther)
}

// The function locate resolves ref against endpoint (RFC 3986), and appends fragment if it is not empty. The endpoint is an
// absolute URL whose path ends in "/".
//
// The result must stay below the endpoint, even if an intermediate server decodes the path twice or more. If the result could
// leave the endpoint, locate returns an error of kind Invalid.
func locate(endpoint, ref, fragment string) (string, error) {
	base, err := url.Parse(endpoint)
	if err != nil {
		return "", err // not expected: endpoints were checked when they were signed
	}
	rel, err := parseReference(ref, fragment)
	if err != nil {
		return "", err
	}

	target := base.ResolveReference(rel)
	if fragment != "" {
		if target, err = url.Parse(target.String() + "#" + fragment); err != nil {
			return "", InvalidRequestf("fragment %s: %.80v", quoted(fragment), err)
		}
	}

	sameAuthority := target.Scheme == base.Scheme && target.Host == base.Host && target.User == nil
	if !sameAuthority || !isBelow(base.EscapedPath(), target.EscapedPath()) {
		return "", InvalidRequestf("relativeRef %s points outside the service's endpoint", quoted(ref))
	}
	return target.String(), nil
}

// parseReference parses a relative reference, and runs the checks that do not depend on the endpoint. If the fragment argument is
// set, ref must not have a fragment of its own. The error's kind is Invalid.
func parseReference(ref, fragment string) (*url.URL, error) {
	if !consistsOf(ref, "-._~!$&'()*+,;=:@/?#") || strings.Count(ref, "#") > 1 {
		return nil, InvalidRequestf("relativeRef %s: expected a relative reference of RFC 3986", quoted(ref))
	}

	rel, err := url.Parse(ref)
	if err != nil || hasSchemeOrAuthority(rel) || strings.HasPrefix(ref, "//") {
		return nil, InvalidRequestf("relativeRef %s: expected a path, without scheme or host", quoted(ref))
	}
	if fragment != "" && strings.Contains(ref, "#") {
		return nil, InvalidRequestf("the parameter 'relativeRef' (%s) and the DID URL both have a fragment (#...): "+
			"remove one of the two fragments", quoted(ref))
	}
	return rel, nil
}

func hasSchemeOrAuthority(u *url.URL) bool {
	hasScheme := u.Scheme != "" || u.Opaque != ""
	return hasScheme || u.Host != "" || u.User != nil
}

// isBelow reports whether path is below base, both as written and when it is decoded completely. The decoded path must have no
// dot segments, backslashes or control characters. Some servers truncate a decoded path at a parameter, a query, a fragment or a
// space. isBelow therefore also rejects a segment that such a truncation would turn into "." or "..".
func isBelow(base, path string) bool {
	if !strings.HasPrefix(path, base) {
		return false
	}

	plain := decodeFully(path)
	if !strings.HasPrefix(plain, decodeFully(base)) || !utf8.ValidString(plain) ||
		strings.ContainsFunc(plain, func(c rune) bool { return c < ' ' || c == 0x7f || c == '\\' }) {
		return false
	}

	for segment := range strings.SplitSeq(plain, "/") {
		if cut := strings.IndexAny(segment, ";?# "); cut >= 0 {
			segment = segment[:cut]
		}
		if segment == "." || segment == ".." {
			return false
		}
	}
	return true
}

// decodeFully decodes %XX until none is left: %252e becomes %2e, and then a dot. One pass is enough, because the inner loop
// decodes again whenever a decoded byte completes another %XX.
func decodeFully(s string) string {
	out := make([]byte, 0, len(s))
	for i := range len(s) {
		out = append(out, s[i])
		for endsInEscape(out) {
			n := len(out)
			b, _ := strconv.ParseUint(string(out[n-2:]), 16, 8) // endsInEscape has checked the digits
			out = append(out[:n-3], byte(b))
		}
	}
	return string(out)
}

func endsInEscape(b []byte) bool {
	n := len(b)
	if n < 3 {
		return false
	}
	return b[n-3] == '%' && isHex(b[n-2]) && isHex(b[n-1])
}
