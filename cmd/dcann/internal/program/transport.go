package program

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"

	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/pemfile"
)

// TLSConfig returns the TLS configuration for connecting to a registry. It trusts the CAs in --ca, or else the system CAs. The
// first call in a run reads the --ca file, and warns about --insecure.
func (n *Network) TLSConfig() (*tls.Config, error) {
	current, err := n.ReloadingTLSConfig()
	if err != nil {
		return nil, err
	}
	return current(), nil
}

// ReloadingTLSConfig is like TLSConfig, for long-running programs. The returned function picks up changes to the --ca file.
func (n *Network) ReloadingTLSConfig() (func() *tls.Config, error) {
	if n.tls != nil {
		return n.tls.Value, nil
	}

	ca := n.session.CA
	insecure := n.session.Insecure
	if insecure {
		n.session.Say("WARNING: --insecure: the registry's certificate is not checked. " +
			"Anybody on the network path can impersonate the registry. For trials only.")
	}

	watched, err := pemfile.Watch(ca, func() (*tls.Config, error) { return loadTLS(ca, insecure) })
	if err != nil {
		return nil, err
	}
	n.tls = watched
	return watched.Value, nil
}

// CAFileWarningsFunc returns a function that returns warnings if the --ca file has become unusable. Call CAFileWarningsFunc only
// after the transports are created: until then, the file is not watched.
func (n *Network) CAFileWarningsFunc() func() []string {
	watched := n.tls
	return func() []string { return watched.Warnings("ca") }
}

func loadTLS(ca string, insecure bool) (*tls.Config, error) {
	config := &tls.Config{InsecureSkipVerify: insecure}
	if ca == "" {
		return config, nil
	}

	text, err := pemfile.Read(ca)
	if err != nil {
		return nil, errtag.Usage(fmt.Errorf("--ca: %w", err))
	}
	config.RootCAs = x509.NewCertPool()
	if !config.RootCAs.AppendCertsFromPEM(text) {
		return nil, errtag.Usagef("--ca %s holds no certificate: expected PEM, which begins with -----BEGIN CERTIFICATE-----: "+
			"ask the registry's operator for the CA certificate", ca)
	}
	return config, nil
}

// tlsAdviceTransport adds advice to the error if the registry's certificate is rejected.
type tlsAdviceTransport struct {
	next http.RoundTripper
	ca   string // --ca
}

// sharedTransports holds a run's two connection pools. The pools are separate because a guarded request must not reuse a
// connection that was opened without the private-address guard.
type sharedTransports struct{ unguarded, guarded http.RoundTripper }

func (n *Network) transports() (*sharedTransports, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.shared != nil {
		return n.shared, nil
	}

	config, err := n.ReloadingTLSConfig()
	if err != nil {
		return nil, err
	}
	n.shared = &sharedTransports{outbound.NewReloadingTransport(config, outbound.NewFailoverTransport), outbound.NewReloadingTransport(config, n.NewPublicOnlyTransport)}
	return n.shared, nil
}

// keepOpen hides a transport's CloseIdleConnections method, so that closing one client leaves the connections open for the next.
type keepOpen struct{ http.RoundTripper }

// Transport returns the transport for addresses that the user has chosen. It honours --ca and --insecure.
func (n *Network) Transport() (http.RoundTripper, error) {
	shared, err := n.transports()
	if err != nil {
		return nil, err
	}
	return tlsAdviceTransport{shared.unguarded, n.session.CA}, nil
}

// PublicOnlyTransport returns the transport for addresses that third parties have chosen. The transport blocks private addresses,
// and honours --ca, --insecure and the proxy flags.
func (n *Network) PublicOnlyTransport() (http.RoundTripper, error) {
	shared, err := n.transports()
	if err != nil {
		return nil, err
	}
	return keepOpen{shared.guarded}, nil
}

// NewPublicOnlyTransport is like PublicOnlyTransport, but returns a new transport with its own TLS configuration, which may be
// nil.
func (n *Network) NewPublicOnlyTransport(config *tls.Config) http.RoundTripper {
	switch {
	case n.session.ProxyByName:
		return fetch.NewProxiedByNameTransport(config)
	case n.session.ProxyAll:
		return fetch.NewProxiedTransport(config)
	}
	return fetch.NewTransport(config)
}

// Help texts of --proxy-all and --proxy-by-name.
const (
	ProxyAllUsage    = "also use HTTPS_PROXY for third-party addresses, such as other countries and vaults"
	ProxyByNameUsage = "like --proxy-all, but the proxy resolves host names and must block private addresses"
)

func (t tlsAdviceTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	res, err := t.next.RoundTrip(r)
	if _, unproved := errors.AsType[*tls.CertificateVerificationError](err); unproved {
		err = fmt.Errorf("%w: %s; for a trial only, add --insecure", err, t.advice(err))
	}
	return res, err
}

// The method advice suggests a fix for a certificate verification error.
func (t tlsAdviceTransport) advice(err error) string {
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
	return "check this machine's clock, and tell the registry's operator"
}
