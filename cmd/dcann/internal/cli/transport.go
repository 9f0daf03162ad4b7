package cli

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"

	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/internal/plumbing/pemfile"
)

// TLS returns the settings for an https registry. It trusts the authorities in --ca, or else those
// of the system. The first call of a run reads the file, and warns of --insecure.
func (n *Network) TLS() (*tls.Config, error) {
	if n.tls != nil {
		return n.tls, nil
	}

	config := &tls.Config{InsecureSkipVerify: n.session.Insecure}
	if n.session.Insecure {
		n.session.Say("WARNING: --insecure: the registry's certificate is not checked. " +
			"Anybody on the network path can impersonate the registry. For trials only.")
	}

	if n.session.CA != "" {
		text, err := pemfile.Read(n.session.CA)
		if err != nil {
			return nil, Usage(fmt.Errorf("--ca: %w", err))
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, Usagef("--ca %s holds no certificate: expected PEM, which begins with -----BEGIN CERTIFICATE-----: "+
				"ask the registry's operator for the CA certificate", n.session.CA)
		}
	}

	n.tls = config
	return config, nil
}

// transport sends a client's requests. If the registry's certificate is refused, its error says what to type.
type transport struct {
	*http.Transport
	ca string // --ca
}

// Transport returns a transport with the settings of --ca and --insecure.
func (n *Network) Transport() (http.RoundTripper, error) {
	config, err := n.TLS()
	if err != nil {
		return nil, err
	}
	return transport{outbound.New(config), n.session.CA}, nil
}

// GuardedTransport returns a transport for addresses that others have chosen, with the settings of --ca, --insecure
// and the flags for a proxy.
func (n *Network) GuardedTransport() (http.RoundTripper, error) {
	config, err := n.TLS()
	if err != nil {
		return nil, err
	}
	return n.GuardedWith(config), nil
}

// GuardedWith is GuardedTransport with other settings for TLS, which can be nil.
func (n *Network) GuardedWith(config *tls.Config) http.RoundTripper {
	switch {
	case n.session.ProxyByName:
		return fetch.NewProxiedByNameTransport(config)
	case n.session.ProxyAll:
		return fetch.NewProxiedTransport(config)
	}
	return fetch.NewTransport(config)
}

// The help of --proxy-all and --proxy-by-name.
const (
	ProxyAllUsage    = "use HTTPS_PROXY also for addresses that others have chosen, such as countries and vaults"
	ProxyByNameUsage = "as --proxy-all, but without DNS: the proxy gets names, and must refuse those of private addresses"
)

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	res, err := t.Transport.RoundTrip(r)
	if _, unproved := errors.AsType[*tls.CertificateVerificationError](err); unproved {
		err = fmt.Errorf("%w: %s; for a trial only, add --insecure", err, t.advice(err))
	}
	return res, err
}

// advice says what helps against a refused certificate.
func (t transport) advice(err error) string {
	_, unknown := errors.AsType[x509.UnknownAuthorityError](err)
	_, elsewhere := errors.AsType[x509.HostnameError](err)
	switch {
	case unknown && t.ca != "":
		return "no certificate in " + t.ca + " signed it: give --ca the certificate of the authority that did"
	case unknown:
		return "give the certificate of the authority that signed it with --ca FILE"
	case elsewhere:
		return "give --registry a name or address that the certificate is for"
	}
	return "look whether this machine's clock is right, and tell the registry's operator"
}
