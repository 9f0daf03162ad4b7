package compare

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// CoalitionClient is a wallet's client for a company that runs a peer comparison. It holds the verified offer and questions.
type CoalitionClient struct {
	ID        registry.ID
	Party     grant.Party
	Offer     *grant.Offer
	Questions *Questions

	transport http.RoundTripper
}

// DiscoverCoalition downloads a coalition's offer and questions from its accredited domain, and checks the questions against the
// digest in the offer. The "coalition" parameter must hold the verified record of the company with the given ID.
//
// A coalition can point its domain at any address, so the transport must block requests to internal hosts. The error's kind is
// NotFound if the company is not a coalition.
func DiscoverCoalition(ctx context.Context, transport http.RoundTripper, id registry.ID, coalition grant.Party, now time.Time) (*CoalitionClient, error) {
	if coalition.Record == nil || coalition.Record.Domain == "" {
		return nil, registry.Errorf(registry.NotFound, "%s is not an active company with a domain", id)
	}

	c := &CoalitionClient{ID: id, Party: coalition, transport: transport}
	domain := coalition.Record.Domain
	file, err := offers.FetchOffersFile(ctx, transport, domain)
	if err != nil {
		return nil, err
	}

	var refusal error = registry.Errorf(registry.NotFound, "%s is not a coalition that offers comparisons among its members",
		coalition.Record.Name)
	for _, line := range grant.CheckOffers(file, id, coalition, now) {
		if o := line.Offer; o == nil || o.Terms == nil || o.Terms.URI != URLOnDomain(domain, PathQuestions) {
			continue
		}
		refusal = line.Err
		if refusal == nil {
			c.Offer = line.Offer
			break
		}
	}
	if refusal != nil {
		return nil, refusal
	}

	text, err := c.get(ctx, PathQuestions, MaxQuestionsSize)
	if err != nil {
		return nil, err
	}
	c.Questions, err = ParseQuestions(text)
	if err == nil && c.Questions.Digest != c.Offer.Terms.S256 {
		err = registry.Errorf(registry.Unverifiable, "%s serves comparison questions that differ from those named in its offer",
			coalition.Record.Name)
	}
	return c, err
}

// FetchTable downloads and verifies the coalition's table. The error's kind is NotFound if no table has been published yet.
func (c *CoalitionClient) FetchTable(ctx context.Context) (*Table, error) {
	text, err := c.get(ctx, PathTables, MaxTableSize)
	if err != nil {
		return nil, err
	}
	if len(text) == 0 {
		return nil, registry.Errorf(registry.NotFound, "%s has published no comparison table yet: "+
			"it publishes one after the end of each %s",
			c.Party.Record.Name, c.Questions.Every)
	}
	return c.Questions.VerifyTable(string(text), c.ID, c.Party.Record)
}

func (c *CoalitionClient) get(ctx context.Context, path string, most int) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, offers.FetchTimeout)
	defer cancel()
	return offers.DownloadFile(ctx, c.transport, URLOnDomain(c.Party.Record.Domain, path), most)
}

// IsGrantEligible reports whether g accepts the coalition's current offer and has no expired identity links.
func (c *CoalitionClient) IsGrantEligible(g *grant.Grant, now time.Time) bool {
	return c.Offer.AcceptedBy(&g.Content) == nil && g.Grantee.Epoch == c.Party.Epoch &&
		!slices.ContainsFunc(g.Shown(), func(a *grant.Attestation) bool { return a.Exp <= now.Unix() })
}
