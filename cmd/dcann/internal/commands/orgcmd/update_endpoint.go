package orgcmd

// This file probes a provider's new first endpoint before "dcann org update" signs the change. Clients use only the first
// endpoint, so a typo in it takes all customers offline.

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
)

// probeTimeout is how long the new endpoint has to respond.
const probeTimeout = 3 * time.Second

// reservedDomains (RFC 2606) cannot host a gate, so they are skipped without a DNS query.
var reservedDomains = []string{"example", "invalid", "test", "example.com", "example.net", "example.org"}

// endpointToProbe returns the new URL of a provider's first endpoint, if the update changes that URL. It returns "" if the URL is
// unchanged or cannot belong to a gate. The previous record may be nil.
func endpointToProbe(was, next *registry.Record) string {
	if !next.HasRole(registry.RoleProvider) || len(next.Endpoints) == 0 {
		return ""
	}

	first := next.Endpoints[0]
	isUnchanged := was != nil && len(was.Endpoints) > 0 && was.Endpoints[0] == first
	if isUnchanged || first.Protocol != registry.ProtocolHTTP {
		return ""
	}

	u, err := url.Parse(first.URL)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.User != nil {
		return "" // the signing step rejects this URL with a clearer error
	}
	host := "." + strings.ToLower(strings.TrimSuffix(u.Hostname(), "."))
	if slices.ContainsFunc(reservedDomains, func(domain string) bool { return strings.HasSuffix(host, "."+domain) }) {
		return ""
	}
	return first.URL
}

// warnIfUnreachable warns if nothing responds at the endpoint. After the warning, the update needs confirmation. The update is
// not refused, because customers may be able to reach the gate even if this machine cannot.
func (o *updateOptions) warnIfUnreachable(ctx context.Context, endpoint string) error {
	s := o.Session
	err := probe(ctx, s, endpoint)
	if ctx.Err() != nil {
		return errtag.Usagef("interrupted: nothing was changed")
	}
	if err == nil {
		return nil
	}

	if known := cause.Of(err); known != "" {
		err = known
	}
	warning := fmt.Sprintf("no HTTP response from the new endpoint %s within %v: %v. "+
		"Wallets and companies use only the first endpoint, so a wrong one takes all your customers offline", endpoint, probeTimeout, err)
	o.WarnOfRisk(warning, "check the URL. If it is right, and only this machine cannot reach it, confirm the update")
	return nil
}

// The function probe sends one request to the endpoint. Any response is a success: a gate that is not yet configured for its new
// URL may return 401 or 404.
func probe(ctx context.Context, s *program.Session, endpoint string) error {
	config, err := s.Network().TLSConfig()
	if err != nil {
		return err
	}

	// --ca is meant for the registry, and replaces the system CAs. A gate usually has a public certificate, so try both sets of
	// CAs.
	err = probeWith(ctx, config, endpoint)
	if s.CA != "" && cause.Of(err) == cause.CertificateUntrusted {
		return probeWith(ctx, new(tls.Config), endpoint)
	}
	return err
}

func probeWith(ctx context.Context, config *tls.Config, endpoint string) error {
	transport := outbound.NewTransport(config)
	transport.DisableKeepAlives = true

	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint, nil)
	if err != nil {
		return err
	}

	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	_ = response.Body.Close() // nothing was read
	return nil
}
