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
	maxAnswer   = 8 << 20          // bytes of an answer that is not a file
	callTimeout = 30 * time.Second // for such an answer
)

// Gate is the gate of one provider. It is safe for concurrent use.
type Gate struct {
	Provider registry.ID
	Issuer   string // ends in "/"

	transport http.RoundTripper
	ahead     time.Duration // how far the gate's clock is ahead of ours
	features  *[]Feature    // a pointer keeps Gate comparable; nil if the gate lists none
	fileBytes int64         // the limit for one file; 0 if the gate does not say
	closed    bool          // its provider has closed its record
	strict    bool          // the gate's headers came with its metadata, so they must come with every success
}

// Has reports whether the gate lists a feature.
func (g *Gate) Has(f Feature) bool { return g.features != nil && slices.Contains(*g.features, f) }

// CheckSize fails with TooLarge if the gate has announced that it takes no file of this many bytes.
func (g *Gate) CheckSize(size int64) error {
	if g.fileBytes > 0 && size > g.fileBytes {
		return grant.Errorf(TooLarge, "the file is too large: this vault's limit is %d bytes", g.fileBytes)
	}
	return nil
}

// Discover returns the gate of a provider. record is the provider's proved record: issuer and token URL come
// from it alone. Anybody can register another's URL, so the gate must also say that it is this provider's.
// A company checks first that the provider is active.
//
// The provider has chosen the address, so transport should be that of package federation/fetch. No redirect
// is ever followed.
func Discover(ctx context.Context, provider registry.ID, record *registry.Record, transport http.RoundTripper) (*Gate, error) {
	if record == nil || len(record.Endpoints) == 0 {
		return nil, grant.Errorf(grant.ProviderInactive, "cannot find the gate: "+
			"%s is not a provider with an endpoint (a URL) in its registry record", provider)
	}
	g := &Gate{Provider: provider, Issuer: record.Endpoints[0].URL, transport: transport}
	u, err := url.Parse(g.Issuer)
	if err != nil {
		return nil, grant.Errorf(WrongGate, "the endpoint of %s: %v", provider, err)
	}

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	address := u.Scheme + "://" + u.Host + WellKnown + strings.TrimSuffix(u.EscapedPath(), "/")
	answer, err := g.send(ctx, http.MethodGet, address, nil, nil)
	if errors.Is(err, NotFound) || isEnding(grant.ReasonOf(err)) { // this request names no grant that could have ended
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
	g.strict = g.Has(FeatureMark) && marked(answer.Header) || hasUsualHeaders(answer.Header)
	if date, err := http.ParseTime(answer.Header.Get("Date")); err == nil && time.Until(date).Abs() > grant.ClockSkew/4 {
		g.ahead = time.Until(date)
	}
	return g, nil
}

// DiscoverLast is Discover for a provider that may have closed its record. The address of such a provider may have
// changed hands, so its Gate sends no files there. She can still fetch, delete and revoke.
func DiscoverLast(ctx context.Context, provider registry.ID, p grant.Party, transport http.RoundTripper) (*Gate, error) {
	if p.Record != nil {
		return Discover(ctx, provider, p.Record, transport)
	}
	g, err := Discover(ctx, provider, &registry.Record{Endpoints: p.LastEndpoints}, transport)
	if err == nil {
		g.closed = true
	}
	return g, err
}

// Now returns the time at the gate. People's clocks are often wrong, so sign grants with this one. It is at most a
// day from this machine's time: otherwise a gate could have a grant signed that lasts for years.
func (g *Gate) Now() time.Time {
	const most = 24 * time.Hour
	return time.Now().Add(min(max(g.ahead, -most), most))
}

// Token asks for an access token. by is an auth key for ScopeHolder, and a sign key otherwise. Its locations
// lie under the issuer. Its grant is not verified.
func (g *Gate) Token(ctx context.Context, by grant.Signer, scope Scope) (*Token, error) {
	return g.token(ctx, by, scope, "")
}

// token is Token with the text of a stored grant, which may be empty.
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

// PathOf returns the path of the strand at a location, if that is one of this gate.
func (g *Gate) PathOf(location string) (path string, ok bool) {
	path, below := strings.CutPrefix(location, g.Issuer)
	path, folder := strings.CutSuffix(path, "/")
	return path, below && folder && registry.ValidPath(path)
}

// send makes one request. The caller closes the body of the answer, which is the gate's and has a status of 2xx.
func (g *Gate) send(ctx context.Context, method, address string, header http.Header, body io.Reader) (*http.Response, error) {
	ctx, notSent := outbound.TraceSending(ctx)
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
	if errors.Is(err, Damaged) { // the body is a file from another vault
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

// RetryAfter returns the wait that the header Retry-After asks for, in seconds or as a date (RFC 9110). It is 0 without one.
func RetryAfter(h http.Header) time.Duration { return httpheader.ParseRetryAfter(h, time.Now()) }

// sized is a body with its length, or with -1.
type sized struct {
	io.Reader
	size int64
}
