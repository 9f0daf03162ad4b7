package lookups

import (
	"net/url"
	"strings"
	"time"

	"github.com/dcann/dcann/registry/vault"
)

// formerIssuerLife is for how long after a move the gate serves its former URL. In an outage, clients use cached records that long.
const formerIssuerLife = 24 * time.Hour

// Issuer is a URL below which the gate answers.
type Issuer struct {
	URL  string
	host string // canonical
	Base string // the path, with a slash at its end
}

// parseIssuer splits an endpoint, whose form the registry has checked.
func parseIssuer(endpoint string) Issuer {
	u, err := url.Parse(endpoint)
	if err != nil {
		return Issuer{URL: endpoint, Base: "/"}
	}
	return Issuer{URL: endpoint, host: canonicalHost(u.Host), Base: u.Path}
}

func canonicalHost(host string) string { return strings.TrimSuffix(strings.ToLower(host), ":443") }

// Covers reports whether a path is below the issuer, or is that of its metadata.
func (i Issuer) Covers(path string) bool {
	if rest, isMetadata := strings.CutPrefix(path, vault.WellKnown); isMetadata {
		return strings.TrimSuffix(rest, "/")+"/" == i.Base
	}
	return strings.HasPrefix(path, i.Base)
}
