package resolving

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/dcann/dcann/internal/plumbing/silence"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

const maxRecipients = 10_000 // of one country

// Recipients returns the first 10,000 active recipients of a country: the companies that are accredited to receive people's
// data. The list is from the first node that answers, and is not verified: call Prove for each identifier.
func (s *Server) Recipients(ctx context.Context, c Country) (ids []registry.ID, err error) {
	if c.transport == nil { // only a country from the root zone comes with a transport
		c.transport = s.transport
	}

	ids, err = silence.First(ctx, c.Nodes, func(ctx context.Context, url string) ([]registry.ID, error) {
		return s.recipientsAt(ctx, url, c.transport)
	})
	return slices.DeleteFunc(ids, func(id registry.ID) bool { return id.Country() != c.Code }), err
}

// recipientsAt reads the pages of the list from one node.
func (s *Server) recipientsAt(ctx context.Context, url string, transport http.RoundTripper) (ids []registry.ID, _ error) {
	node, err := client.New(url, client.Options{Transport: transport})
	if err != nil {
		return nil, err
	}

	query := wire.OrganisationQuery{Role: registry.RoleRecipient, Status: registry.OrgActive, Limit: wire.MaxPage}
	const maxPages = maxRecipients / 10                                 // a node could send empty pages without end
	pageTimeout := 5 * cmp.Or(s.config.NodeTimeout, DefaultNodeTimeout) // NodeTimeout is meant for a single record
	for range maxPages {
		ctx, cancel := context.WithTimeout(ctx, pageTimeout)
		page, err := node.Organisations(ctx, query)
		cancel()
		if err != nil {
			return nil, err
		}

		for _, listed := range page.Organisations {
			ids = append(ids, listed.ID)
		}
		query.After = page.Next
		if page.Next == "" || len(ids) >= maxRecipients {
			break
		}
	}
	return ids[:min(len(ids), maxRecipients)], nil
}

// Prove fetches and verifies the current record, bypassing the cache. The errors are those of resolver.Find.
func (s *Server) Prove(ctx context.Context, id registry.ID) (*resolver.Result, error) {
	return s.resolver.Find(ctx, string(id), resolver.Query{RecordOnly: true, Fresh: true})
}
