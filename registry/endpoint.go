package registry

import (
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// protocolPattern matches an absolute URI (RFC 3986). After the scheme, it checks only the character set. The pattern is compiled
// lazily, because compiling takes 4 ms and most programs never use the pattern.
var protocolPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[a-z][a-z0-9+.-]{0,63}:[A-Za-z0-9._~:/?#\[\]@!$&'()*+,;=%-]{1,255}$`)
})

var (
	hostPattern    = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$`)
	numericPattern = regexp.MustCompile(`(^|\.)(0x[0-9a-f]*|[0-9]+)$`)
)

func (r *Record) checkEndpoints() error {
	if r.HasRole(RoleProvider) != (len(r.Endpoints) > 0) {
		return invalid("record.endpoints: a provider must have at least one endpoint, and other organisations must have none")
	}
	if len(r.Endpoints) > MaxEndpoints {
		return invalid("record.endpoints has %d entries: expected at most %d", len(r.Endpoints), MaxEndpoints)
	}

	for i, e := range r.Endpoints {
		if !protocolPattern().MatchString(e.Protocol) {
			return invalid("record.endpoints[%d].protocol %.64q: expected an absolute URI", i, e.Protocol)
		}
		if err := checkEndpointURL(e.URL); err != nil {
			return invalid("record.endpoints[%d].url %.80q: %v", i, e.URL, err)
		}
		if slices.Contains(r.Endpoints[:i], e) {
			return invalid("record.endpoints[%d] appears twice", i)
		}
	}
	return nil
}

// OnLocalhost reports whether the record has the domain localhost:PORT, or an endpoint at http://localhost:PORT/. Both are
// accessed over plain HTTP, and are allowed only in test countries. A test country is one with a user-assigned country code.
func (r *Record) OnLocalhost() bool {
	return isLocalhost(r.Domain) ||
		slices.ContainsFunc(r.Endpoints, func(e Endpoint) bool { return strings.HasPrefix(e.URL, "http://") })
}

// isLocalhost reports whether host is localhost:PORT. It rejects ports 80 and 443, because browsers omit them from URLs.
func isLocalhost(host string) bool {
	port, ok := strings.CutPrefix(host, "localhost:")
	n, valid := parseCount(port, 65535)
	return ok && valid && n != 80 && n != 443
}

// checkEndpointURL accepts a URL only in its normal form. In that form, all URL parsers agree on the host, and an appended strand
// path cannot lead outside the URL. A separate check in checkForm restricts http://localhost to test countries.
func checkEndpointURL(s string) error {
	if len(s) > MaxURL {
		return invalid("the URL is longer than %d bytes", MaxURL)
	}

	u, err := url.Parse(s)
	switch {
	case err != nil || strings.ContainsFunc(s, func(c rune) bool { return c <= ' ' || c > '~' || c == '\\' }):
		return invalid("expected an absolute URL in ASCII, without spaces or backslashes")
	case !hasWebOrigin(u):
		return invalid("expected https://host/…, or in a test country http://localhost:PORT/… with a port other than 80 and 443")
	case u.User != nil || strings.ContainsAny(s, "?#"):
		return invalid("the URL must not have userinfo, a query or a fragment")
	case !strings.HasSuffix(s, "/") || u.Path == "":
		return invalid("the URL's path must end in /")
	}

	if err := checkHost(u); err != nil {
		return err
	}
	if normal := u.Scheme + "://" + u.Host + u.EscapedPath(); normal != s {
		return invalid("the URL must be written in its normal form %.80q", normal)
	}

	segments := strings.Split(u.EscapedPath(), "/")
	for i, seg := range segments[1 : len(segments)-1] {
		plain, err := url.PathUnescape(seg)
		dots := plain == "." || plain == ".."
		isName := err == nil && seg != "" && !dots
		if !isName || strings.ContainsFunc(plain, forbiddenInSegment) {
			return invalid("path segment %d: must not be empty or a dot segment, or contain an encoded separator", i+1)
		}
	}
	return nil
}

// hasWebOrigin reports whether u begins with https and a host, or with http and localhost:PORT.
func hasWebOrigin(u *url.URL) bool {
	if u.Scheme == "http" {
		return isLocalhost(u.Host)
	}
	return u.Scheme == "https" && u.Hostname() != ""
}

// forbiddenInSegment reports whether c is forbidden in a decoded path segment.
func forbiddenInSegment(c rune) bool {
	control := c < ' ' || c == 0x7f
	return control || strings.ContainsRune(`/\%`, c)
}

// checkHost checks the host and the port of u. It accepts lower-case host names and IP addresses in their
// usual form. It refuses names like 2130706433 and 0x7f.1, which browsers read as IP addresses.
func checkHost(u *url.URL) error {
	host := u.Hostname()
	port := u.Port()
	if port != "" || strings.HasSuffix(u.Host, ":") {
		n, err := strconv.ParseUint(port, 10, 16)
		canonical := err == nil && strconv.FormatUint(n, 10) == port
		if !canonical || n == 0 || n == 443 {
			return invalid("port %.8q: expected 1 to 65535; leave the default port 443 out of the URL", port)
		}
	}

	addr, err := netip.ParseAddr(host)
	if err == nil && addr.Zone() == "" && addr.String() == host {
		return nil
	}
	isName := len(host) <= 253 && hostPattern.MatchString(host) && !numericPattern.MatchString(host)
	if err == nil || !isName {
		return invalid("host %.80q: expected a lower-case name of letters, digits and hyphens, or an IP address", host)
	}
	return nil
}
