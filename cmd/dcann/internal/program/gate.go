package program

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"

	"code.dny.dev/ssrf"

	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/registry"
)

// GateTransport returns the transport through which the caller reaches a provider's gate. The caller is a passport or a company.
// The provider chooses the gate's address, so that address must be public and use https. If both parties are in test countries,
// http://localhost:PORT is allowed too. If allowPrivateAddresses is true (--allow-private), any address is allowed.
func (n *Network) GateTransport(caller, provider registry.ID, allowPrivateAddresses bool) (http.RoundTripper, error) {
	t, err := n.StrictGateTransport(allowPrivateAddresses)
	testCountries := err == nil && caller.Country().UserAssigned() && provider.Country().UserAssigned()
	if testCountries && !allowPrivateAddresses {
		return fetch.WithLocalhost(t), nil
	}
	return t, err
}

// StrictGateTransport is GateTransport without the exception for test countries.
func (n *Network) StrictGateTransport(allowPrivateAddresses bool) (http.RoundTripper, error) {
	next := n.PublicOnlyTransport
	if allowPrivateAddresses {
		next = n.Transport
	}
	t, err := next()
	if n.session.IsFlagOnCommandLine("retry") { // ignore DCANN_RETRY, or one unreachable vault would delay every command
		t = n.WithRetries(t)
	}
	return gateTransport{t, n}, err
}

// GateRequestFailedPermanently reports whether any request through a GateTransport has failed in a way that retrying cannot fix.
func (n *Network) GateRequestFailedPermanently() bool { return n.refused.Load() }

// gateTransport records permanent failures for GateRequestFailedPermanently. The caller cannot recognise them from the returned
// error, because gate clients keep only its text.
type gateTransport struct {
	next    http.RoundTripper
	network *Network
}

func (t gateTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := t.next.RoundTrip(r)
	_, unproved := errors.AsType[*tls.CertificateVerificationError](err)
	_, noTLS := errors.AsType[tls.RecordHeaderError](err)
	guarded := errors.Is(err, ssrf.ErrProhibitedIP) || errors.Is(err, fetch.ErrNotHTTPS)
	if guarded || unproved || noTLS {
		t.network.refused.Store(true)
	}
	if c := t.network.session.Command; guarded && c != nil && c.Flags().Lookup("allow-private") != nil {
		err = fmt.Errorf("%w: only public https addresses are allowed. If you trust this one, add --allow-private", err)
	}
	return answer, err
}
