package explorer

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/decline"
	"github.com/dcann/dcann/registry/wire"
)

// This file finds organisations whose accreditation has lapsed, so that a visitor can distinguish a revoked provider from a typo.
// Nobody vets the text in such an organisation's record. A search therefore shows the organisation only for an exact match of its
// name, domain or LEI.

// lapsedCandidates is the maximum number of organisations, of any status, that one search examines.
const lapsedCandidates = 50

// hasLapsed reports whether an organisation is suspended, revoked, or under review after a change of identity. It is false for an
// applicant that was never accredited. s may be nil.
func hasLapsed(s *wire.AccreditationStatus) bool {
	if s == nil || s.Status == registry.OrgActive {
		return false
	}
	return s.Epoch > 0 && !decline.IsDecline(s.Status, s.Reason)
}

// scanLapsed returns the lapsed organisations whose name, domain or LEI equals the search text.
func scanLapsed(ctx context.Context, node *client.Client, typed string) ([]wire.Record, error) {
	if typed == "" {
		return nil, nil
	}

	queries := exactQueries(typed)
	starts := []string{namePrefix(typed)} // a prefix search suffices: a node lists exact matches before longer names
	if queries == nil {
		starts = append(starts, withOtherArticle(typed))
		if end := strings.IndexAny(starts[0], " .,"); end > 0 { // also try the first word alone: punctuation may differ
			starts = append(starts, starts[0][:end])
		}
	}
	for _, start := range starts {
		if start != "" {
			queries = append(queries, wire.OrganisationQuery{Name: start})
		}
	}

	found := make([][]wire.Record, len(queries))
	var requests errgroup.Group
	for i, q := range queries {
		q.Status = ""
		q.Limit = lapsedCandidates
		requests.Go(func() error {
			page, err := node.Organisations(ctx, q)
			if err != nil {
				return err
			}
			found[i] = slices.DeleteFunc(page.Organisations, func(o wire.Record) bool {
				return !hasLapsed(o.Organisation) || q.Name != "" && !hasName(o, typed)
			})
			return nil
		})
	}

	err := requests.Wait()
	return slices.Concat(found...), err
}

func hasName(o wire.Record, name string) bool {
	var record struct {
		Name string `json:"name"`
	}
	return wire.Decode(o.Record, &record) == nil && sameName(record.Name, name)
}
