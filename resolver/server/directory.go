package server

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/explorer"
)

// This file lists the countries that a resolver serves, and their providers and attestors. Providers run vaults, and attestors
// confirm identities. The explorer and the web wallet use these lists.
//
// A resolver learns the countries from the root zone, the signed list of all registries. A resolver without a root zone is
// "pinned": it takes the keys and nodes from a local trust file.

// API returns the HTTP server, to which a program may add routes of its own.
func (s *Server) API() *API { return s.api }

// ServedCountry is a country that the resolver serves.
type ServedCountry struct {
	Code     registry.Country
	Operator string   // empty without a root zone
	Nodes    []string // base URLs

	transport http.RoundTripper // nil without a root zone
}

// Countries returns the countries that the resolver can currently serve, sorted by code. A pinned resolver serves the countries
// in Config.Trust. Otherwise the countries come from the root zone, so the list is empty until the first zone has arrived.
func (s *Server) Countries(ctx context.Context) (all []ServedCountry) {
	trust := s.config.Pinned
	operators := map[registry.Country]string{}
	if s.zone == nil {
		for _, log := range s.config.CurrentTrust().Logs() {
			operators[log.Country] = ""
		}
	} else {
		trust = s.zone
		if zone := s.zone.Zone(); zone != nil {
			for _, c := range zone.Countries.Countries {
				operators[c.Code] = c.Operator
			}
		}
	}

	for code, operator := range operators {
		if r, err := trust.Registry(ctx, code); err == nil {
			all = append(all, ServedCountry{Code: code, Operator: operator, Nodes: r.Nodes, transport: r.Transport})
		}
	}
	slices.SortFunc(all, func(a, b ServedCountry) int { return cmp.Compare(a.Code, b.Code) })
	return all
}

// CountryCodes returns the codes of the countries that Server.Countries lists.
func (s *Server) CountryCodes(ctx context.Context) (codes []registry.Country) {
	for _, c := range s.Countries(ctx) {
		codes = append(codes, c.Code)
	}
	return codes
}

// serveExplorer adds the routes of the explorer, a web page for looking records up.
func (s *Server) serveExplorer(trust resolver.Trust, transport http.RoundTripper) {
	c := explorer.Config{Resolver: s.resolver, Trust: trust, Transport: transport, TrustSource: "this resolver's trust file",
		Clients:   &limit.ClientIdentifier{Proxies: s.config.HTTP.TrustedProxies, LoopbackToo: s.config.HTTP.LimitLoopback},
		Zone:      func() *federation.Zone { return nil },
		Countries: func() []registry.Country { return s.CountryCodes(context.Background()) }}
	if s.zone != nil {
		c.Zone = s.zone.Zone
	}
	explorer.New(c).Mount(s.api)
}

const (
	maxProviders = 1000 // per country
	proofsAtOnce = 8
)

// ActiveOrganisations returns a country's active providers or attestors. Each record is verified, but the list is not: a node can
// omit an organisation, though it cannot add one. An error means that the list is incomplete, for example because it exceeds
// 1,000 entries. Even with an error, the organisations that were verified are returned.
//
// To build this list, the registry scans all its organisations. The default rate limit allows a scan of 10,000 organisations per
// second.
func (s *Server) ActiveOrganisations(ctx context.Context, country ServedCountry, role registry.Role) ([]*resolver.Result, error) {
	listed, listErr := s.listActive(ctx, country, role, maxProviders)

	found := make([]*resolver.Result, len(listed))
	var work errgroup.Group
	work.SetLimit(proofsAtOnce)
	for i, claimed := range listed {
		work.Go(func() (err error) {
			found[i], err = s.verifyListed(ctx, claimed, role)
			return err
		})
	}
	err := cmp.Or(work.Wait(), listErr)

	return slices.DeleteFunc(found, func(r *resolver.Result) bool { return r == nil }), err
}

// verifyListed verifies an organisation that a node has listed. It returns nil if the organisation is not active in this role.
func (s *Server) verifyListed(ctx context.Context, claimed client.DirectoryEntry, role registry.Role) (*resolver.Result, error) {
	r, err := s.resolver.Find(ctx, string(claimed.ID), resolver.Query{RecordOnly: true})
	party := resolver.Party(r, err)
	if !IsActiveInRole(party, role) || r.Head != claimed.Head { // the cache disagrees with the node's list, and may be out of date
		r, err = s.resolver.Find(ctx, string(claimed.ID), resolver.Query{RecordOnly: true, Fresh: true})
		party = resolver.Party(r, err)
	}

	if party.Unproved != nil { // the record could not be verified
		return nil, party.Unproved
	}
	if !IsActiveInRole(party, role) {
		return nil, nil
	}
	return r, nil
}

// IsActiveInRole reports whether p is active in the given role, which must be provider or attestor.
func IsActiveInRole(p grant.Party, role registry.Role) bool {
	switch role {
	case registry.RoleProvider:
		return p.ActiveProvider()
	case registry.RoleAttestor:
		return p.ActiveAttestor()
	}
	return false
}

// listActive returns the unverified list of a country's active organisations in one role: see client.Directory.Active.
func (s *Server) listActive(ctx context.Context, c ServedCountry, role registry.Role, limit int) ([]client.DirectoryEntry, error) {
	r := client.Directory{
		Country:     c.Code,
		Nodes:       c.Nodes,
		Transport:   c.transport,
		PageTimeout: 5 * s.config.NodeTimeout, // NodeTimeout is sized for a single record, not a page
	}
	if r.Transport == nil { // only countries from the root zone have their own transport
		r.Transport = s.transport
	}
	return r.Active(ctx, role, limit)
}
