package explorer

import (
	"context"

	"github.com/dcann/dcann/internal/core/protocols/decline"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/registry/wire"
)

// This file finds organisations whose accreditation has lapsed, so that a visitor can tell a revoked provider from a typo.
// Their records are unchecked text, so only a whole name, domain or LEI finds them.

// lapsedCandidates is how many organisations of any status one search for a name, domain or LEI examines.
const lapsedCandidates = 50

// hasLapsed reports whether an organisation is suspended, revoked, or under review after a change of identity. An applicant
// has had no accreditation, so it has lost none. s may be nil.
func hasLapsed(s *wire.Standing) bool {
	if s == nil || s.Status == registry.OrgActive {
		return false
	}
	return s.Epoch > 0 && !decline.Is(s.Status, s.Reason)
}

// scanLapsed returns the lapsed organisations that have a visitor's text as their name, domain or LEI.
func scanLapsed(ctx context.Context, node *client.Client, typed string) (found []wire.Record, _ error) {
	if typed == "" {
		return nil, nil
	}

	// A node sorts by name, so the exact matches of a name come first.
	for _, q := range append(exactQueries(typed), wire.OrganisationQuery{Name: typed}) {
		q.Status = ""
		q.Limit = lapsedCandidates
		page, err := node.Organisations(ctx, q)
		if err != nil {
			return nil, err
		}

		for _, o := range page.Organisations {
			if hasLapsed(o.Organisation) && (q.Name == "" || hasName(o, typed)) {
				found = append(found, o)
			}
		}
	}
	return found, nil
}

func hasName(o wire.Record, name string) bool {
	var record struct {
		Name string `json:"name"`
	}
	return wire.Decode(o.Record, &record) == nil && names.Fold(record.Name) == names.Fold(name)
}
