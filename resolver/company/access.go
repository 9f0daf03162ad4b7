package company

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"

	"golang.org/x/oauth2"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// This file keeps a grant usable over time. A grant is a holder's signed consent to the use of some strands, which are folders in
// the holder's vault. The gate is the vault's server, and issues short-lived OAuth access tokens for a grant. When the holder
// renews the grant or moves to another vault, a new grant replaces the old one. The new grant is called the successor.

// Access gives access to the data of one grant. When that grant is replaced, Access switches to the successor. Access fetches
// tokens as needed, and checks with each fetch that the provider is still active. An Access is safe for concurrent use.
type Access struct {
	company  *Company
	renewing chan struct{} // lock, held while a caller renews the token
	state    atomic.Pointer[state]
	// links holds verified statements about the holder's identity. It is a pointer so that Access stays comparable.
	links *[]*grant.Attestation

	signed atomic.Pointer[grant.Grant] // the grant that was in use when BindToSigner was called, or nil
	signIn *grant.SignIn               // the sign-in that returned this Access, if any
}

// state is a snapshot of an Access: its current connection, and the mapping of strand URLs to paths.
type state struct {
	*connection
	paths map[string]string // maps a current or former strand URL to its path in the current grant

	// suspect is true if the gate's URL must be rechecked before the next request. It is the only mutable field.
	suspect atomic.Bool
}

func newAccess(c *Company, conn *connection) *Access {
	a := &Access{company: c, renewing: make(chan struct{}, 1)}
	a.state.Store(new(state).next(conn))
	return a
}

// next returns the state for a new connection. The old grant's strand URLs stay usable where possible. If a path is not in the
// new grant, or the provider has changed, the path maps to the new path at the same index. That requires both grants to have the
// same number of paths.
func (s *state) next(conn *connection) *state {
	paths := map[string]string{}
	maps.Copy(paths, s.paths)
	next := conn.grant
	for location, path := range paths {
		switch old := s.grant; {
		case old.Aud == next.Aud && slices.Contains(next.Paths, path): // keep a path that is still granted at the same provider
		case len(old.Paths) == len(next.Paths):
			paths[location] = next.Paths[slices.Index(old.Paths, path)]
		default:
			delete(paths, location)
		}
	}

	for _, path := range next.Paths {
		paths[conn.location(path)] = path
	}
	return &state{connection: conn, paths: paths}
}

// Grant returns the verified grant in use: the original grant, or its newest successor.
func (a *Access) Grant() *grant.Grant { return a.state.Load().grant }

// Locations returns the URLs of the grant's strands. It lists only the strands that the gate allowed when issuing the last token.
// Each URL ends in "/". There is at least one URL, unless the grant contains only identity links (attestations). The URLs change
// when the holder moves to another vault, and this Access then maps the old URLs to the new ones.
func (a *Access) Locations() (strandURLs []string) {
	s := a.state.Load()
	for _, path := range s.usable {
		strandURLs = append(strandURLs, s.location(path))
	}
	return strandURLs
}

// Classes returns the data classes of the strand at one of the Locations. If the gate does not report classes, Classes returns
// those of the grant.
func (a *Access) Classes(strandURL string) []string {
	s := a.state.Load()
	if classes := s.classes[s.paths[strandURL]]; classes != nil {
		return slices.Clone(classes)
	}
	return slices.Clone(s.grant.Class)
}

// BindToSigner binds the Access to the key that signed the current grant. Once that key is removed from the passport, every call
// fails with grant.KeyGone, even if the holder has signed a successor grant. Call BindToSigner on an Access that serves a browser
// session, and end the session on that error. Without the binding, a stolen device keeps its session after the holder has removed
// the device.
//
// An Access from Company.SignIn is instead bound to the key with which the holder signed in, because another device may have
// signed the grant. The removal of the sign-in key takes effect when the resolver refreshes the passport.
func (a *Access) BindToSigner() { a.signed.Store(a.Grant()) }

// checkSigner enforces BindToSigner: it looks up the passport, and fails if the bound key was removed. If the bound key signed
// the grant in use, checkSigner skips the lookup, because the gate checks that key.
func (a *Access) checkSigner(ctx context.Context, inUse *grant.Grant, fresh bool) error {
	signed := a.signed.Load()
	if signed == nil {
		return nil
	}
	otherDevice := a.signIn != nil && a.signIn.KeyID != signed.KeyID
	if signed.Name == inUse.Name && !otherDevice {
		return nil
	}

	query := resolver.Query{RecordOnly: true, Fresh: fresh}
	holder := resolver.Party(a.company.resolver.Find(ctx, string(signed.Iss), query))
	if holder.Unproved != nil {
		return holder.Unproved
	}
	if holder.Record == nil { // the passport is closed or moving; leave it to the gate to report that
		return nil
	}

	var err error
	if otherDevice {
		_, err = a.signIn.Verify(holder.Record)
	} else {
		_, err = signed.Verify(holder.Record)
	}
	if err != nil {
		return grant.Errorf(grant.KeyGone, "%s no longer lists the key that began this session", signed.Iss)
	}
	return nil
}

// current returns a state with a valid token, and renews the token if needed. If the gate has just rejected a token, pass that
// token's state as the parameter "refused". In all other cases, pass nil.
func (a *Access) current(ctx context.Context, refused *state) (*state, error) {
	if err := a.checkSigner(ctx, a.Grant(), false); err != nil {
		return nil, err
	}

	if s := a.state.Load(); s != refused && s.suspect.Load() {
		if a.checkRelocation(ctx, s) {
			refused = s
		}
	}

	good := func(s *state) bool { return s != refused && !timeutil.IsDue(s.renew) }
	if s := a.state.Load(); good(s) {
		return s, nil
	}

	select {
	case a.renewing <- struct{}{}:
		defer func() { <-a.renewing }()
	case <-ctx.Done():
		return nil, grant.Errorf(vault.Unreachable, "stopped waiting for the vault's access token: %v", ctx.Err())
	}
	s := a.state.Load()
	if good(s) { // a concurrent caller has already renewed the token
		return s, nil
	}

	// Get a new token for the grant or its successor. The last argument tells follow that s.grant is already verified.
	conn, err := a.company.follow(ctx, s.grant, s.grant)
	if err != nil {
		return nil, err
	}
	// If the grant has changed, bypass the cache. The holder may have removed the bound key just before signing the successor,
	// and the cached passport would still list that key.
	if err := a.checkSigner(ctx, conn.grant, conn.grant.Name != s.grant.Name); err != nil {
		return nil, err
	}

	s = s.next(conn)
	a.state.Store(s)
	return s, nil
}

// TokenSource returns the access tokens as an oauth2.TokenSource, for libraries that need one. ctx applies to every call of the
// token source. A token is a bearer credential that is valid for some minutes, so send it only to the URLs that Locations
// returns. Call Locations after getting the token, since the URLs can change with each new token. Access.Client follows both
// rules for you.
func (a *Access) TokenSource(ctx context.Context) oauth2.TokenSource {
	return tokenSource(func() (*oauth2.Token, error) {
		s, err := a.current(ctx, nil)
		if err != nil {
			return nil, err
		}
		return new(*s.token), nil
	})
}

type tokenSource func() (*oauth2.Token, error)

func (f tokenSource) Token() (*oauth2.Token, error) { return f() }
