package webwallet

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
	resolverserver "github.com/dcann/dcann/resolver/server"
)

// provider is an entry in the list of providers or attestors.
type provider struct {
	ID       registry.ID      `json:"id"`
	Name     string           `json:"name"`
	Country  registry.Country `json:"country"`
	Domain   string           `json:"domain,omitzero"`
	Endpoint string           `json:"endpoint,omitzero"`

	Suggested bool `json:"suggested,omitzero"` // true for Server.SuggestedVault
}

// providerOf returns the fields of a verified record that the page needs.
func providerOf(c resolverserver.ServedCountry, r *resolver.Result) provider {
	record := r.Content()
	entry := provider{ID: r.ID, Name: record.Name, Country: c.Code, Domain: record.Domain}
	if len(record.Endpoints) > 0 {
		entry.Endpoint = record.Endpoints[0].URL
	}
	return entry
}

// listsOf returns a new cache for the lists of active organisations with this role.
func listsOf(server *resolverserver.Server, role registry.Role) *providerLists {
	return &providerLists{
		list: func(ctx context.Context, c resolverserver.ServedCountry) (all []provider, _ error) {
			found, err := server.ActiveOrganisations(ctx, c, role)
			for _, r := range found {
				all = append(all, providerOf(c, r))
			}
			return all, err
		},
		prove: func(ctx context.Context, c resolverserver.ServedCountry, id registry.ID) (provider, bool) {
			r, err := server.FindBypassingCache(ctx, id)
			if !resolverserver.IsActiveInRole(resolver.Party(r, err), role) {
				return provider{}, false
			}
			return providerOf(c, r), true
		},
	}
}

func (h *Server) listProviders(w http.ResponseWriter, r *http.Request) error {
	return h.listAll(w, r, "providers", h.providers, h.SuggestedVault)
}

func (h *Server) listAttestors(w http.ResponseWriter, r *http.Request) error {
	return h.listAll(w, r, "attestors", h.attestors, "")
}

// listAll serves the merged lists of all countries, under the given JSON member name. A second member, "unreachable", names the
// countries whose lists are incomplete.
func (h *Server) listAll(w http.ResponseWriter, r *http.Request, member string, from *providerLists, suggested registry.ID) error {
	countries := h.resolver.Countries(r.Context())
	lists := make([][]provider, len(countries))
	complete := make([]bool, len(countries))
	var work sync.WaitGroup
	for i, c := range countries {
		work.Go(func() { lists[i], complete[i] = from.of(c) })
	}
	work.Wait()

	var unreachable []registry.Country
	for i, c := range countries {
		if !complete[i] {
			unreachable = append(unreachable, c.Code)
		}
	}

	providers := slices.Concat(lists...)
	for i := range providers {
		providers[i].Suggested = providers[i].ID == suggested
	}
	slices.SortFunc(providers, func(a, b provider) int {
		return cmp.Or(strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)), cmp.Compare(a.ID, b.ID))
	})
	return writeJSON(w, map[string]any{member: slices.Compact(providers), "unreachable": unreachable})
}
