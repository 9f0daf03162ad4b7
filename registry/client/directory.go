package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file lists a country's active organisations, for servers that need all its providers, companies or attestors. The list
// comes unverified from one node, so the caller must verify each record before relying on it.

// ErrTooManyOrganisations means that a list was cut off at the caller's limit.
var ErrTooManyOrganisations = errors.New("too many organisations to list")

// Directory lists the organisations of one country by querying its nodes.
type Directory struct {
	Country     registry.Country
	Nodes       []string // base URLs
	Transport   http.RoundTripper
	PageTimeout time.Duration // 0 means DefaultTimeout
}

// DirectoryEntry is an organisation, with its newest operation according to the node.
type DirectoryEntry struct {
	ID   registry.ID
	Head registry.OpID
}

// Active returns the active organisations with the given role. It tries another node if one fails or stalls. An error means that
// the list is incomplete: the result is then the longest partial list from any node, with at most maxOrganisations entries.
func (r Directory) Active(ctx context.Context, role registry.Role, maxOrganisations int) ([]DirectoryEntry, error) {
	if len(r.Nodes) == 0 {
		return nil, registry.Errorf(registry.Unavailable, "no node of the country %s is known", r.Country)
	}

	lists := make([][]DirectoryEntry, len(r.Nodes))
	errs := make([]error, len(r.Nodes))
	best := stall.TryNodesWithHedging(ctx, len(r.Nodes), 0, func(ctx context.Context, i int, alive func()) bool {
		lists[i], errs[i] = r.activeAt(ctx, r.Nodes[i], role, maxOrganisations, alive)
		return errs[i] == nil || errors.Is(errs[i], ErrTooManyOrganisations)
	})

	if best < 0 {
		best = 0
		for i, list := range lists {
			if len(list) > len(lists[best]) {
				best = i
			}
		}
	}
	return lists[best], errs[best]
}

// activeAt reads the list from one node, and calls the "alive" callback after each page.
func (r Directory) activeAt(ctx context.Context, url string, role registry.Role, limit int,
	alive func()) (all []DirectoryEntry, _ error) {
	node, err := New(url, Options{Transport: r.Transport, Timeout: r.PageTimeout})
	if err != nil {
		return nil, err
	}

	for page, err := range node.OrganisationPages(ctx, wire.OrganisationQuery{Role: role, Status: registry.OrgActive}) {
		if err != nil {
			return all, err
		}
		alive()

		for _, listed := range page.Organisations {
			if listed.ID.Country() != r.Country {
				continue
			}
			if len(all) == limit {
				return all, fmt.Errorf("%w: %s has more than %d with the role %s", ErrTooManyOrganisations, r.Country, limit, role)
			}
			all = append(all, DirectoryEntry{listed.ID, listed.Head})
		}
	}
	return all, nil
}
