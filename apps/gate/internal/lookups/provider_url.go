package lookups

import (
	"net/url"
	"strings"
	"time"

	"github.com/dcann/dcann/registry/vault"
)

// formerIssuerLife is how long the gate still serves its former URL after a change. It matches how long clients may use cached
// records during a registry outage.
const formerIssuerLife = 24 * time.Hour

// Issuer is a base URL at which the gate serves requests.
type Issuer struct {
	URL  string
	host string // normalised by canonicalHost
	Base string // the URL's path, with a trailing slash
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

// ServesPath reports whether a request path is below the issuer's base path, or is the path of the issuer's metadata.
func (i Issuer) ServesPath(requestPath string) bool {
	if rest, isMetadata := strings.CutPrefix(requestPath, vault.WellKnown); isMetadata {
		return strings.TrimSuffix(rest, "/")+"/" == i.Base
	}
	return strings.HasPrefix(requestPath, i.Base)
}
