package cli

import (
	"net/http"

	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/registry"
)

// GateTransport returns what reaches the gate of a provider for a passport or a company. The provider has chosen
// the address, so it must be public and https. If both are of test countries, http://localhost:PORT is allowed too.
// With private, which is a flag's value, every address is.
func (n *Network) GateTransport(own, provider registry.ID, private bool) (http.RoundTripper, error) {
	if private {
		return n.Transport()
	}
	guarded, err := n.GuardedTransport()
	if err == nil && own.Country().UserAssigned() && provider.Country().UserAssigned() {
		return fetch.WithLocalhost(guarded), nil
	}
	return guarded, err
}
