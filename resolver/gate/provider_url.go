package gate

import (
	"net/url"
	"strings"
	"time"

	"github.com/dcann/dcann/registry/vault"
)

// formerIssuerLife is for how long after a move the gate serves its former URL. In an outage, clients use cached records that long.
const formerIssuerLife = 24 * time.Hour

// issuer is a URL below which the gate answers.
type issuer struct {
	url  string
	host string // canonical
	base string // the path, with a slash at its end
}

// parseIssuer splits an endpoint, whose form the registry has checked.
func parseIssuer(endpoint string) issuer {
	u, err := url.Parse(endpoint)
	if err != nil {
		return issuer{url: endpoint, base: "/"}
	}
	return issuer{url: endpoint, host: canonicalHost(u.Host), base: u.Path}
}

func canonicalHost(host string) string { return strings.TrimSuffix(strings.ToLower(host), ":443") }

// covers reports whether a path is below the issuer, or is that of its metadata.
func (i issuer) covers(path string) bool {
	if rest, isMetadata := strings.CutPrefix(path, vault.WellKnown); isMetadata {
		return strings.TrimSuffix(rest, "/")+"/" == i.base
	}
	return strings.HasPrefix(path, i.base)
}
