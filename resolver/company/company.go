package company

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// This file defines Company, and finds the gates that it talks to. A gate is the server in front of a provider's vaults. Its
// address comes from the provider's verified record. "Discovery" means fetching the gate's metadata from that address.

// The error reasons that this package adds to those of packages grant and vault.
const (
	Denied         grant.Reason = "access-denied"   // the holder declined the request
	WrongAnswer    grant.Reason = "wrong-answer"    // the wallet's response, or its grant, does not match the request
	FalseSuccessor grant.Reason = "false-successor" // a gate named an invalid grant as the replacement of another
)

// Options are the settings of a Company. The zero value of each field means its default.
type Options struct {
	// Transport sends the requests to gates. Providers choose their gates' addresses, so the default is
	// fetch.NewTransport(nil), which allows only https and public addresses. Set your own transport to reach a private
	// address or to use a proxy. If both the company and the provider belong to test countries, http://localhost:PORT
	// is always allowed.
	Transport http.RoundTripper

	// OnReplaced, if not nil, is called when an Access has verified a successor and switches to it. Store the successor in place
	// of the old grant, because the old grant's vault may close. The callback must not use that Access.
	OnReplaced func(old, successor *grant.Grant)
}

// finder is the part of resolver.Resolver that a Company uses.
type finder interface {
	Find(ctx context.Context, id string, q resolver.Query) (*resolver.Result, error)
}

// Company acts for one organisation that receives grants. It is safe for concurrent use.
type Company struct {
	by        grant.Signer
	resolver  finder
	options   Options
	local     http.RoundTripper // like options.Transport, but also allows localhost
	gates     sync.Map          // provider ID -> discovered
	rechecked sync.Map          // maps a provider ID to the time.Time of its last recheck; see takeRecheck
}

// New returns a Company that signs with the given signer. The company's record must list that signer's key with the use "sign".
// New does no I/O.
func New(companySigner grant.Signer, r *resolver.Resolver, o Options) *Company {
	if o.Transport == nil {
		o.Transport = fetch.NewTransport(nil)
	}
	return &Company{by: companySigner, resolver: r, options: o, local: fetch.WithLocalhost(o.Transport)}
}

// Close closes the idle connections to gates. It leaves the resolver open.
func (c *Company) Close() { (&http.Client{Transport: c.local}).CloseIdleConnections() }

// withParty resolves a record and calls check with it. If check fails, the cached record may be out of date, so withParty
// retries once without the cache.
func (c *Company) withParty(ctx context.Context, id registry.ID, check func(grant.Party) error) (err error) {
	for _, fresh := range []bool{false, true} {
		p := resolver.Party(c.resolver.Find(ctx, string(id), resolver.Query{RecordOnly: true, Fresh: fresh}))
		if p.Unproved != nil {
			return p.Unproved
		}
		if err = check(p); err == nil {
			break
		}
	}
	return err
}

// discoveryTTL is how long a gate's verified metadata, including its clock offset, is cached.
const discoveryTTL = 10 * time.Minute

// discovered is the cached result of a gate's discovery.
type discovered struct {
	gate *vault.Gate
	// companySession is the company's own session, which is not tied to a grant. Callers share it, so that its token is reused.
	companySession *vault.Session
	at             time.Time
}

func defaultTTL(*vault.Gate) time.Duration { return discoveryTTL }

// activeProvider resolves a provider's record. It fails unless the provider is currently active and accredited.
func (c *Company) activeProvider(ctx context.Context, provider registry.ID) (*registry.Record, error) {
	var record *registry.Record
	err := c.withParty(ctx, provider, func(p grant.Party) error {
		record = p.Record
		if !p.ActiveProvider() {
			return grant.Errorf(grant.ProviderInactive, "%s is not an active, accredited provider", provider)
		}
		return nil
	})
	return record, err
}

// discover returns the gate that a provider's record names, and the company's session at that gate. The parameter "life" is a
// function that returns how long to cache the gate and the session.
func (c *Company) discover(ctx context.Context, provider registry.ID, record *registry.Record,
	life func(*vault.Gate) time.Duration) (discovered, error) {
	if known, ok := c.gates.Load(provider); ok {
		if d := known.(discovered); d.gate.Issuer == record.Endpoints[0].URL && timeutil.Since(d.at) < life(d.gate) {
			return d, nil
		}
	}

	gate, err := vault.Discover(ctx, provider, record, c.transportTo(provider))
	if err != nil {
		return discovered{}, err
	}
	d := discovered{gate, gate.As(c.by, vault.ScopeGrantee), time.Now()}
	c.gates.Store(provider, d)
	return d, nil
}

// transportTo returns the transport for a provider's gate. It allows localhost only if both the company and the
// provider belong to test countries, which have user-assigned ISO codes.
func (c *Company) transportTo(provider registry.ID) http.RoundTripper {
	if c.by.ID.Country().UserAssigned() && provider.Country().UserAssigned() {
		return c.local
	}
	return c.options.Transport
}
