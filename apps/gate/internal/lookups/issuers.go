package lookups

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// This file decides under which URL, or issuer, the gate serves a request. Clients use the first endpoint in the provider's
// record. When that endpoint changes, the clients' caches pick up the change at different times. The gate therefore also serves
// the endpoint that was first before the change. It refreshes the provider's record when a client seems to know a newer URL.
//
// No other listed endpoint is an issuer. Such an endpoint may be somebody else's server, which could replay the assertions that
// it receives.

const (
	issuerRecheckEvery   = time.Second
	issuerRecheckTimeout = 5 * time.Second
)

// IssuerSelector chooses which of the provider's URLs (OAuth issuers) serves a request. Call its methods only once
// Provider.Identity is known.
type IssuerSelector struct {
	provider *Provider

	lock      chan struct{} // a mutex, held by the one request that refreshes the record
	rechecked time.Time     // when the last lookup began
	cause     string        // the unknown address that triggered the last lookup
}

func NewIssuerSelector(pv *Provider) *IssuerSelector {
	return &IssuerSelector{provider: pv, lock: make(chan struct{}, 1)}
}

// The method served returns the issuers that are valid now, with the current issuer first.
func (s *IssuerSelector) served() []Issuer {
	self := s.provider.Identity()
	if self.Former != "" && s.provider.Now().Before(self.FormerUntil.Time()) {
		return self.issuers
	}
	return self.issuers[:1]
}

// IssuerForRequest returns the issuer that a request is addressed to, or else the current issuer.
func (s *IssuerSelector) IssuerForRequest(r *http.Request) Issuer {
	host := canonicalHost(r.Host)
	path := r.URL.Path
	isMetadata := strings.HasPrefix(path, vault.WellKnown)
	if isMetadata {
		// This call refreshes the issuers. Ignore its error, because the gate serves metadata even if its provider is inactive.
		_, _ = s.provider.LookUpRecord(r.Context())
	}

	chosen := chooseIssuer(s.served(), host, path)
	switch {
	case !chosen.ServesPath(path):
		s.recheck(r.Context(), host+path)
	case isMetadata && chosen.host != host: // only for metadata, or a proxy that rewrites Host would slow every request
		s.recheck(r.Context(), host)
	case !isMetadata && suggestsLongerBase(path[len(chosen.Base):]):
		s.recheck(r.Context(), host+chosen.Base)
	default:
		return chosen
	}
	return chooseIssuer(s.served(), host, path)
}

// chooseIssuer picks the best issuer for a request. It prefers an issuer that covers the path, then one that matches the host,
// then the one with the longer base path, and finally the current issuer.
func chooseIssuer(served []Issuer, host, path string) Issuer {
	present := served[0]
	if len(served) == 1 || !served[1].ServesPath(path) {
		return present
	}

	former := served[1]
	switch {
	case !present.ServesPath(path):
		return former
	case present.host == host && former.host != host:
		return present
	case former.host == host && present.host != host:
		return former
	case len(former.Base) > len(present.Base):
		return former
	}
	return present
}

// suggestsLongerBase reports whether a route has extra segments before one of the gate's own routes, as in v2/dcann/token. The
// client may then know a newer issuer with a longer base path.
func suggestsLongerBase(route string) bool {
	const folders = rows.GeneratedPathPrefix + "/"
	if strings.HasPrefix(route, vault.PathReserved) || strings.HasPrefix(route, folders) {
		return false
	}
	return strings.Contains(route, "/"+vault.PathReserved) || strings.Contains(route, "/"+folders)
}

// IssuerURLForAudience returns a client assertion's audience if that is a valid issuer, and otherwise the current issuer.
func (s *IssuerSelector) IssuerURLForAudience(ctx context.Context, audience string) string {
	named := func(i Issuer) bool { return i.URL == audience }
	if audience != "" && !slices.ContainsFunc(s.served(), named) {
		s.recheck(ctx, audience)
	}

	served := s.served()
	if slices.ContainsFunc(served, named) {
		return audience
	}
	return served[0].URL
}

// The method recheck refreshes the provider's record because a client has used an unknown address. The argument "cause" is that
// address. Anybody can trigger a recheck, so lookups are at least a second apart, and waiting requests share one lookup.
func (s *IssuerSelector) recheck(ctx context.Context, cause string) {
	pv := s.provider
	failure := pv.Lookups.lastFailure(pv.ID.Country())
	// Skip the lookup while the registry is unreachable. Provider.RefreshRecord notices when the registry is back.
	if failure != nil && failure.Kind == resolver.Unreachable {
		return
	}

	arrived := time.Now()
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return
	}

	// A lookup from the last second is reused only if the same address triggered it. A lookup for another address may have run
	// just before the URL changed.
	next := s.rechecked.Add(issuerRecheckEvery)
	sameCause := cause == s.cause && arrived.Before(next)
	if sameCause || s.rechecked.After(arrived) {
		return
	}
	if !timeutil.Sleep(ctx, time.Until(next)) {
		return
	}

	s.rechecked = time.Now()
	s.cause = cause
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), issuerRecheckTimeout)
	defer cancel()
	_ = pv.updateIdentity(ctx, pv.Lookups.LookUpFresh(ctx, pv.ID)) // on failure, keep the known issuers
}
