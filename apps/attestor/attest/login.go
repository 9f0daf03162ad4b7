package attest

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Client is a wallet's client for one attestor's server.
type Client struct {
	Kinds []grant.LinkKind // the kinds of identity link that the attestor issues; never empty

	origin    string
	transport http.RoundTripper
	ahead     time.Duration // how far the attestor's clock is ahead of the local clock
}

// DiscoverAttestor fetches an attestor's metadata from the given domain. The caller must take that domain from the attestor's
// verified record. The attestor can point its domain at any address, so the transport should block requests to internal hosts.
// Redirects are never followed. The error's kind is NotFound or Unavailable.
func DiscoverAttestor(ctx context.Context, attestorID registry.ID, domain string, transport http.RoundTripper) (*Client, error) {
	none := registry.Errorf(registry.NotFound, "%s offers no online login for identity links at its domain %q: "+
		"ask that attestor to send you the link as a file", attestorID, domain)
	if domain == "" {
		return nil, none
	}

	a := &Client{origin: BaseURLForDomain(domain), transport: transport}
	var m Metadata
	answer, err := a.call(ctx, PathMetadata, nil, &m)
	if err != nil {
		return nil, err
	}

	for _, vct := range m.Scopes {
		if kind, err := grant.ParseLinkKind(vct); err == nil { // skip kinds that only a later release knows
			a.Kinds = append(a.Kinds, kind)
		}
	}
	if m.Attestor != attestorID || m.Issuer != a.origin+PathIssuer || a.Kinds == nil {
		return nil, none
	}

	if date, err := http.ParseTime(answer.Header.Get("Date")); err == nil {
		a.ahead = time.Until(date)
	}
	return a, nil
}

// call sends a GET request to path, or a POST if form is not nil, and decodes the response if it is JSON.
func (a *Client) call(ctx context.Context, path string, form url.Values, into any) (*http.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	r, err := http.NewRequestWithContext(ctx, http.MethodGet, a.origin+path, strings.NewReader(form.Encode()))
	if err != nil {
		return nil, err
	}
	if form != nil {
		r.Method = http.MethodPost
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}

	answer, err := a.transport.RoundTrip(r)
	if err != nil {
		return nil, registry.Errorf(registry.Unavailable, "the attestor at %s does not answer: %.300q", a.origin, err)
	}
	defer answer.Body.Close()
	if answer.StatusCode >= 500 || answer.StatusCode == http.StatusTooManyRequests {
		return nil, registry.Errorf(registry.Unavailable, "the attestor at %s is unavailable: status %d",
			a.origin, answer.StatusCode)
	}
	// If decoding fails, required fields stay empty. The caller checks those fields.
	_ = json.UnmarshalRead(io.LimitReader(answer.Body, 64<<10), into)
	return answer, nil
}

// Login is a login in progress at an attestor.
type Login struct {
	URL string // the authorization URL to open in the browser

	attestor                  *Client
	redirect, state, verifier string
}

// BeginLogin starts a login. When the holder has logged in, the attestor sends the browser to the redirect URL.
func (a *Client) BeginLogin(passport registry.ID, kind grant.LinkKind, redirectURL string) *Login {
	l := &Login{attestor: a, redirect: redirectURL, state: rand.Text(), verifier: oauth2.GenerateVerifier()}
	config := oauth2.Config{ClientID: string(passport), RedirectURL: redirectURL, Scopes: []string{kind.VCT()},
		Endpoint: oauth2.Endpoint{AuthURL: a.origin + PathAuthorize}}
	l.URL = config.AuthCodeURL(l.state, oauth2.S256ChallengeOption(l.verifier))
	return l
}

func (l *Login) owns(answer url.Values) bool {
	return subtle.ConstantTimeCompare([]byte(answer.Get("state")), []byte(l.state)) == 1
}

// Finish redeems the authorization code in callbackQuery, and returns the attestation without verifying it. The signer must hold
// one of the passport's auth keys. The error has the reason ReasonAccountAlreadyLinked, or the kind Forbidden or Unavailable.
func (l *Login) Finish(ctx context.Context, callbackQuery url.Values, signer grant.Signer) (*grant.Attestation, error) {
	a := l.attestor
	switch {
	case !l.owns(callbackQuery) || callbackQuery.Get("iss") != a.origin+PathIssuer:
		return nil, registry.Errorf(registry.Forbidden, "the login callback belongs to a different login or attestor")
	case callbackQuery.Has("error"):
		return nil, registry.Errorf(registry.Forbidden, "the login has failed: %.300q",
			cmp.Or(callbackQuery.Get("error_description"), callbackQuery.Get("error")))
	}

	assertion, err := grant.Assert(signer, a.origin+PathIssuer, time.Now().Add(a.ahead))
	if err != nil {
		return nil, err
	}
	var got TokenResponse
	_, err = a.call(ctx, PathToken, url.Values{"grant_type": {"authorization_code"}, "code": {callbackQuery.Get("code")},
		"redirect_uri": {l.redirect}, "code_verifier": {l.verifier}, "client_id": {string(signer.ID)},
		"client_assertion_type": {vault.AssertionType}, "client_assertion": {assertion}}, &got)
	switch {
	case err != nil:
		return nil, err
	case got.Reason == ReasonAccountAlreadyLinked:
		return nil, grant.Errorf(ReasonAccountAlreadyLinked, "the attestor refuses: %.400q", got.Description)
	case got.Attestation == "":
		return nil, registry.Errorf(registry.Forbidden, "the attestor did not issue an identity link: %.400q",
			cmp.Or(got.Description, got.Error))
	}

	attestation, err := grant.ParseAttestation(got.Attestation)
	if err != nil {
		return nil, registry.Errorf(registry.Forbidden, "the attestor sent a malformed identity link: %v", err)
	}
	return attestation, nil
}

// LogInWithLocalBrowser runs a login with a browser on this machine (RFC 8252). It passes the authorization URL to the openBrowser
// function, and waits until the browser is redirected back or ctx is done. An error comes from Finish or from context.Cause(ctx).
func (a *Client) LogInWithLocalBrowser(ctx context.Context, signer grant.Signer, kind grant.LinkKind,
	openBrowser func(url string)) (*grant.Attestation, error) {
	listener, err := httpservice.ListenTCP("127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	l := a.BeginLogin(signer.ID, kind, "http://"+listener.Addr().String()+"/")

	answers := make(chan url.Values, 1)
	server := &http.Server{ReadTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		// Ignore requests that do not belong to this login, because any web page can redirect the browser here.
		if !l.owns(r.URL.Query()) {
			http.Error(w, "This login does not match the one that dcann started.", http.StatusBadRequest)
			return
		}
		fmt.Fprintln(w, "You can close this page. dcann tells the result in your terminal.")
		select {
		case answers <- r.URL.Query():
		default:
		}
	})}

	served := make(chan error)
	go func() { served <- server.Serve(listener) }()
	defer func() {
		grace, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = server.Shutdown(grace)
		_ = server.Close()
		<-served
	}()

	openBrowser(l.URL)
	select {
	case answer := <-answers:
		return l.Finish(ctx, answer, signer)
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
