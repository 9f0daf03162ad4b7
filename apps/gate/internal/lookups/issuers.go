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

// This file decides under which URL, or issuer, the gate answers a request. Clients take the first endpoint of the provider's
// record, and their caches learn of a new one at different times. So the gate also serves the previous first endpoint, and
// looks its record up when a client seems to know a newer one.
//
// No other listed endpoint is an issuer. It may be somebody else's server, which could replay the assertions that it receives.

const (
	issuerRecheckEvery   = time.Second
	issuerRecheckTimeout = 5 * time.Second
)

// Issuers chooses among the provider's issuers. Call its methods only once the identity is known.
type Issuers struct {
	provider *Provider

	lock      chan struct{} // has a value while a request looks the record up for all
	rechecked time.Time     // when the last lookup began
	cause     string        // the unknown address that caused it
}

// NewIssuers returns the issuers of a provider.
func NewIssuers(pv *Provider) *Issuers {
	return &Issuers{provider: pv, lock: make(chan struct{}, 1)}
}

// served returns the issuers that are valid now, with the present one first.
func (s *Issuers) served() []Issuer {
	self := s.provider.Identity()
	if self.Former != "" && s.provider.Now().Before(self.FormerUntil.Time()) {
		return self.issuers
	}
	return self.issuers[:1]
}

// ForRequest returns the issuer that a request addresses, or else the present one.
func (s *Issuers) ForRequest(r *http.Request) Issuer {
	host := canonicalHost(r.Host)
	path := r.URL.Path
	isMetadata := strings.HasPrefix(path, vault.WellKnown)
	if isMetadata {
		_, _ = s.provider.Record(r.Context()) // refreshes the issuers; an inactive provider still gets metadata
	}

	chosen := chooseIssuer(s.served(), host, path)
	switch {
	case !chosen.Covers(path):
		s.recheck(r.Context(), host+path)
	case isMetadata && chosen.host != host: // other routes work at any host, and must not wait behind a proxy that rewrites it
		s.recheck(r.Context(), host)
	case !isMetadata && suggestsLongerBase(path[len(chosen.Base):]):
		s.recheck(r.Context(), host+chosen.Base)
	default:
		return chosen
	}
	return chooseIssuer(s.served(), host, path)
}

// chooseIssuer prefers the issuer that covers the path, then the one at the host, then the longer base, and then the present one.
func chooseIssuer(served []Issuer, host, path string) Issuer {
	present := served[0]
	if len(served) == 1 || !served[1].Covers(path) {
		return present
	}

	former := served[1]
	switch {
	case !present.Covers(path):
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

// suggestsLongerBase reports whether a route has further segments before one of the gate's own, as in v2/dcann/token.
func suggestsLongerBase(route string) bool {
	const places = rows.PlacePrefix + "/"
	if strings.HasPrefix(route, vault.PathReserved) || strings.HasPrefix(route, places) {
		return false
	}
	return strings.Contains(route, "/"+vault.PathReserved) || strings.Contains(route, "/"+places)
}

// ForAudience returns the audience of an assertion if it is an issuer, and otherwise the present issuer.
func (s *Issuers) ForAudience(ctx context.Context, audience string) string {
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

// recheck looks the provider's record up, because a client has used the unknown address cause. Anybody can do that, so lookups
// are a second apart, and waiting requests share one.
func (s *Issuers) recheck(ctx context.Context, cause string) {
	pv := s.provider
	failure := pv.Parties.lastFailure(pv.ID.Country())
	if failure != nil && failure.Kind == resolver.Unreachable { // Provider.Watch notices when the registry is back
		return
	}

	arrived := time.Now()
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return
	}

	// An earlier lookup counts only if it had the same cause. Otherwise it may have come just before the move.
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
	_ = pv.updateIdentity(ctx, pv.Parties.GetFresh(ctx, pv.ID)) // without a usable record, the issuers stay
}
