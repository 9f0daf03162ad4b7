package login

import (
	"context"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// identityTimeout limits how long a page waits for the company's record. The page also works without it.
const identityTimeout = 2 * time.Second

// identity is the company's name and domain as shown on the login pages. It comes from the verified record, never from a request.
type identity struct {
	Name   string
	Domain string // empty if the company has no home page to link to
}

// URL returns the URL of the company's home page.
func (i identity) URL() string {
	if strings.HasPrefix(i.Domain, "localhost:") { // only test countries allow a localhost domain
		return "http://" + i.Domain + "/"
	}
	return "https://" + i.Domain + "/"
}

// refreshIdentity updates p.identity from the company's record, which is usually cached. It keeps the last identity during
// an outage. It clears the identity if the company is not accredited, because nobody has then verified the name and domain.
func (p *Provider) refreshIdentity(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, identityTimeout)
	defer cancel()

	self := resolver.Party(p.config.Resolver.Find(ctx, string(p.config.ID), resolver.Query{RecordOnly: true}))
	if self.Unproved != nil {
		return
	}

	if self.Record == nil || self.OrgStatus != registry.OrgActive || self.Epoch != p.config.Epoch {
		p.identity.Store(nil)
		return
	}

	shown := &identity{Name: self.Record.Name, Domain: self.Record.Domain}
	if shown.URL() == p.config.Issuer+"/" { // the connector occupies the whole domain, and serves no home page
		shown.Domain = ""
	}
	p.identity.Store(shown)
}
