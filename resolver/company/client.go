package company

import (
	"net/http"
	"net/url"
	"path"
	"strings"

	"golang.org/x/oauth2"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file is the HTTP client of an Access. It adds the grant's access token to requests for the grant's strands, which are
// folders in the holder's vault. The gate is the vault's server.

// Client returns an HTTP client for the URLs below Locations. To keep the token from leaking, it rejects all other URLs
// with grant.OutsideGrant, and follows no redirects. It has no timeout, so give each request a context. The vault
// controls the size of a file, so limit what you read. If a file is corrupt, the final read fails with vault.Damaged.
//
// Once the grant is no longer usable, requests fail with the reason, such as grant.Revoked. The gate's other rejections
// are returned as HTTP responses, which vault.Refusal converts to errors. A response from anything but the gate, such
// as a proxy's 404 or HTML page, fails with vault.Unreachable.
func (a *Access) Client() *http.Client {
	return &http.Client{
		Transport:     transport{a},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

type transport struct{ *Access }

// RoundTrip sends r. If the gate rejects the token, RoundTrip renews the token and retries once. The renewal switches to the
// grant's successor, if there is one. RoundTrip does not retry if the body cannot be replayed. After a 403 it retries only if the
// grant has changed.
func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	s, err := t.current(r.Context(), nil)
	if err != nil {
		return nil, unsent(r, err)
	}

	answer, err := t.send(s, r)
	if t.readAtFormerURL(s, r, answer, err) {
		if err == nil {
			answer.Body.Close()
		}
		if s, err = t.current(r.Context(), s); err != nil {
			return nil, err
		}
		answer, err = t.send(s, r)
	}
	if err != nil || answer.StatusCode != http.StatusUnauthorized && answer.StatusCode != http.StatusForbidden {
		return answer, err
	}

	next, err := t.current(r.Context(), s)
	if err != nil {
		answer.Body.Close()
		return nil, err
	}
	cannotReplay := r.Body != nil && r.Body != http.NoBody && r.GetBody == nil
	stillForbidden := answer.StatusCode == http.StatusForbidden && next.grant == s.grant
	if cannotReplay || stillForbidden {
		return answer, nil
	}

	answer.Body.Close()
	r = r.Clone(r.Context())
	if r.GetBody != nil {
		if r.Body, err = r.GetBody(); err != nil {
			return nil, err
		}
	}
	return t.send(next, r)
}

// readAtFormerURL reports whether r is a read that failed because the gate has a new URL, and so can be retried. A write cannot
// be retried, since the gate may have stored the data. In both cases, the next request goes to the new URL.
func (t transport) readAtFormerURL(s *state, r *http.Request, answer *http.Response, err error) bool {
	noAnswer := err != nil && grant.ReasonOf(err) == ""
	notFound := err == nil && answer.StatusCode == http.StatusNotFound
	if !noAnswer && !notFound && !mayHaveRelocated(err) {
		return false
	}

	relocated := t.checkRelocation(r.Context(), s)
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	return relocated && isRead
}

func (t transport) send(s *state, r *http.Request) (*http.Response, error) {
	to, err := s.target(r.URL)
	if err != nil {
		return nil, unsent(r, err)
	}

	out := r.Clone(r.Context())
	out.URL = to
	out.Host = ""
	authorised := oauth2.Transport{Source: oauth2.StaticTokenSource(s.token), Base: t.company.transportTo(s.grant.Aud)}
	answer, err := authorised.RoundTrip(out)
	if err == nil {
		err = s.session.Gate.CheckAnswer(out, answer)
	}
	if err != nil {
		return nil, err
	}

	if r.Method != http.MethodHead {
		vault.CheckBody(answer, path.Base(r.URL.Path)) // wraps the body, so that reading a damaged file fails
	}
	return answer, nil
}

// unsent closes the body of a request that will not be sent, and returns err. A RoundTripper must always close the body.
func unsent(r *http.Request, err error) error {
	if r.Body != nil {
		r.Body.Close()
	}
	return err
}

// target returns the URL to request in place of u, which must be below a strand's current or former URL. The result consists only
// of the verified strand URL and a validated file name, so that no other part of u can send the token elsewhere.
func (s *state) target(u *url.URL) (*url.URL, error) {
	address := u.Scheme + "://" + u.Host + u.EscapedPath()
	for location, path := range s.paths {
		rest, below := strings.CutPrefix(address, location)
		if !below {
			continue
		}

		// Validate the file name, and normalise it to the form that the vault stores.
		if name, _ := url.PathUnescape(rest); rest != "" {
			if err := vault.CheckName(strings.TrimSuffix(name, "/")); err != nil {
				return nil, err
			}
			if stored := vault.StoredName(name); stored != name {
				rest = (&url.URL{Path: stored}).EscapedPath()
			}
		}

		to, err := url.Parse(s.location(path) + rest)
		if err != nil {
			return nil, grant.Errorf(vault.Invalid, "%v", err)
		}
		to.RawQuery = u.RawQuery
		return to, nil
	}
	return nil, outside(address)
}

func outside(address string) error {
	return grant.Errorf(grant.OutsideGrant, "%.200q is not in a strand of the grant: use one of the grant's strand URLs", address)
}
