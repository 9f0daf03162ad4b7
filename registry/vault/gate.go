package vault

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/httpheader"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

const (
	maxResponseBytes = 8 << 20          // size limit for responses other than files
	callTimeout      = 30 * time.Second // timeout for requests other than file transfers
)

// Gate is a client for one provider's gate. It is safe for concurrent use.
type Gate struct {
	Provider registry.ID
	Issuer   string // ends in "/"

	transport http.RoundTripper
	ahead     time.Duration // how far the gate's clock is ahead of ours
	// The field "features" is nil if the gate lists no features. It is a pointer so that Gate stays comparable.
	features  *[]Feature
	fileBytes int64 // maximum file size; 0 if the gate announces none
	closed    bool  // the provider has deactivated its record
	// strict is set if the metadata response had the gate's headers. Every 2xx response must then have them too.
	strict bool
}

// Has reports whether the gate lists a feature.
func (g *Gate) Has(f Feature) bool { return g.features != nil && slices.Contains(*g.features, f) }

// CheckSize fails with TooLarge if fileBytes exceeds the file size limit that the gate has announced.
func (g *Gate) CheckSize(fileBytes int64) error {
	if g.fileBytes > 0 && fileBytes > g.fileBytes {
		return grant.Errorf(TooLarge, "the file is too large: this vault's limit is %d bytes", g.fileBytes)
	}
	return nil
}

// Discover returns a client for a provider's gate. providerRecord must have been verified. Discover takes
// the issuer and token URLs only from that record. Anybody can register someone else's URL, so the gate's metadata must also name
// this provider. A company should first check that the provider is active.
//
// The provider chooses the address, so the transport should come from package federation/fetch. Redirects are never followed.
func Discover(ctx context.Context, provider registry.ID, providerRecord *registry.Record, transport http.RoundTripper) (*Gate, error) {
	if providerRecord == nil || len(providerRecord.Endpoints) == 0 {
		return nil, grant.Errorf(grant.ProviderInactive, "cannot find the gate: "+
			"%s is not a provider with an endpoint (a URL) in its registry record", provider)
	}
	g := &Gate{Provider: provider, Issuer: providerRecord.Endpoints[0].URL, transport: transport}
	u, err := url.Parse(g.Issuer)
	if err != nil {
		return nil, grant.Errorf(WrongGate, "the endpoint of %s: %v", provider, err)
	}

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	address := u.Scheme + "://" + u.Host + WellKnown + strings.TrimSuffix(u.EscapedPath(), "/")
	answer, err := g.send(ctx, http.MethodGet, address, nil, nil)
	// This request involves no grant, so "revoked" or "expired" means that the server is not a gate.
	if errors.Is(err, NotFound) || isEnding(grant.ReasonOf(err)) {
		return nil, grant.Errorf(WrongGate, "the provider %s runs no gate at %s, its registered endpoint", provider, g.Issuer)
	}
	if err != nil {
		return nil, err
	}

	var m Metadata
	if err := g.decode(answer, &m); err != nil {
		return nil, err
	}
	if m.Provider != provider || m.Issuer != g.Issuer {
		return nil, grant.Errorf(WrongGate, "%s has registered the endpoint %s, but the gate there reports "+
			"that it belongs to %.80q and that its URL is %.120q",
			provider, g.Issuer, m.Provider, m.Issuer)
	}

	if m.Features != nil {
		g.features = &m.Features
	}
	g.fileBytes = m.MaxFileBytes
	g.strict = g.Has(FeatureMark) && hasDcannGateHeader(answer.Header) || hasUsualHeaders(answer.Header)
	if date, err := http.ParseTime(answer.Header.Get("Date")); err == nil && time.Until(date).Abs() > grant.ClockSkew/4 {
		g.ahead = time.Until(date)
	}
	return g, nil
}

// DiscoverLast is like Discover, but falls back to the last known endpoints if the provider has deactivated its record. In that
// case the Gate refuses to upload files, because somebody else may own the address by now. The holder can still fetch, delete and
// revoke.
func DiscoverLast(ctx context.Context, provider registry.ID, providerParty grant.Party, transport http.RoundTripper) (*Gate, error) {
	if providerParty.Record != nil {
		return Discover(ctx, provider, providerParty.Record, transport)
	}
	g, err := Discover(ctx, provider, &registry.Record{Endpoints: providerParty.LastEndpoints}, transport)
	if err == nil {
		g.closed = true
	}
	return g, err
}

// Now returns the time on the gate's clock. Sign grants with this time, because users' clocks are often wrong. The result is
// clamped to within a day of the local clock, so that a gate cannot trick the holder into signing a grant that lasts for years.
func (g *Gate) Now() time.Time {
	const most = 24 * time.Hour
	return time.Now().Add(min(max(g.ahead, -most), most))
}

// Token requests an access token. The signer must use an auth key for ScopeHolder, and a signing key for other scopes. Token
// checks that the token's locations are under the issuer URL, but does not verify its grant.
func (g *Gate) Token(ctx context.Context, signer grant.Signer, scope Scope) (*Token, error) {
	return g.token(ctx, signer, scope, "")
}

// The method token is like Token, but also sends storedGrant unless it is empty: see Session.StoredGrant.
func (g *Gate) token(ctx context.Context, by grant.Signer, scope Scope, storedGrant string) (*Token, error) {
	assertion, err := grant.Assert(by, g.Issuer, time.Now().Add(g.ahead))
	if err != nil {
		return nil, err
	}
	form := url.Values{"grant_type": {"client_credentials"}, "scope": {string(scope)}, "client_id": {string(by.ID)},
		"client_assertion_type": {AssertionType}, "client_assertion": {assertion}}
	if storedGrant != "" {
		form.Set("dcann_grant", storedGrant)
	}

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := g.send(ctx, http.MethodPost, g.Issuer+PathToken,
		http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, strings.NewReader(form.Encode()))
	if err != nil {
		return nil, err
	}

	t := new(Token)
	if err := g.decode(answer, t); err != nil {
		return nil, err
	}
	if t.AccessToken == "" || strings.Trim(t.AccessToken, tokenCharacters) != "" {
		return nil, grant.Errorf(WrongGate, "the gate at %s gave no bearer token", g.Issuer)
	}
	for _, d := range t.Details {
		for _, location := range d.Locations {
			if _, ok := g.PathOf(location); !ok {
				return nil, grant.Errorf(WrongGate,
					"the gate at %s names the location %.120q, which is outside the gate's own URL",
					g.Issuer, location)
			}
		}
	}
	return t, nil
}

const tokenCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~+/=" // RFC 6750

// PathOf returns the strand path in a location URL. ok is false unless the URL is a strand's folder at this gate.
func (g *Gate) PathOf(folderURL string) (strandPath string, ok bool) {
	strandPath, below := strings.CutPrefix(folderURL, g.Issuer)
	strandPath, folder := strings.CutSuffix(strandPath, "/")
	return strandPath, below && folder && registry.ValidPath(strandPath)
}

// send makes one request, and succeeds only on a 2xx response from the gate itself. The caller must close the body.
func (g *Gate) send(ctx context.Context, method, address string, header http.Header, body io.Reader) (*http.Response, error) {
	ctx, notSent := outbound.TraceRequestSent(ctx)
	r, err := http.NewRequestWithContext(ctx, method, address, body)
	if err != nil {
		return nil, grant.Errorf(Invalid, "%v", err)
	}
	if header != nil {
		r.Header = header
	}
	if s, ok := body.(sized); ok && s.size >= 0 {
		r.ContentLength = s.size
	}

	answer, err := g.transport.RoundTrip(r)
	if errors.Is(err, Damaged) { // the request body is a download from another vault, and that file is damaged
		return nil, err
	}
	if err != nil {
		err = grant.Errorf(Unreachable, "the vault at %s does not answer: %s", g.Issuer, plainError(err))
		if notSent() {
			return nil, err
		}
		return nil, unanswered(r, err)
	}

	if err := g.CheckAnswer(r, answer); err != nil {
		if strings.HasPrefix(r.URL.Path, WellKnown) {
			return nil, discoveryError(err, answer.StatusCode)
		}
		return nil, unanswered(r, err)
	}
	if answer.StatusCode/100 == 2 {
		return answer, nil
	}
	return nil, unanswered(r, Refusal(answer))
}

// RetryAfter returns the delay in the Retry-After header, which may be seconds or a date (RFC 9110). It returns 0 without the
// header.
func RetryAfter(responseHeader http.Header) time.Duration {
	return httpheader.ParseRetryAfter(responseHeader, time.Now())
}

// The type sized holds a request body and its length, which is -1 if unknown.
type sized struct {
	io.Reader
	size int64
}
