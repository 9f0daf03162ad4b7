package client

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

const (
	maxListPages = 10_000           // guards against a node that sends endless pages
	maxQuotaWait = 15 * time.Second // for one page
)

// Organisations fetches one page of the organisations that q selects. A node examines only a few thousand organisations per page,
// so a page can be short or empty even if more pages follow. OrganisationPages reads the whole list.
func (c *Client) Organisations(ctx context.Context, q wire.OrganisationQuery) (wire.OrganisationPage, error) {
	var page wire.OrganisationPage
	_, err := c.do(ctx, c.read(q.Path()).expecting(formOrganisations, maxPage), &page)
	return page, err
}

// OrganisationPages yields the pages of the organisations that q selects, including empty pages. q.Limit is the maximum number of
// organisations across all pages, and 0 means no limit. The list is complete if the last page has no Next. Otherwise Next is the
// cursor for the rest of the list.
//
// Reading a long list exceeds a node's rate limit. A rate-limited request for a page is therefore retried for up to 15 s, even
// without Options.Retry.
//
// The iteration ends after the first error. The error's kind is Unverifiable if the list has not ended after 10,000 pages, or if
// the paging is inconsistent. Otherwise it is Invalid, or one of those common to all reads (see Record).
func (c *Client) OrganisationPages(ctx context.Context, q wire.OrganisationQuery) iter.Seq2[wire.OrganisationPage, error] {
	return func(yield func(wire.OrganisationPage, error) bool) {
		next := q
		next.Limit = wire.MaxPage
		found := 0

		for range maxListPages {
			if q.Limit > 0 {
				next.Limit = min(q.Limit-found, wire.MaxPage)
			}
			page, err := c.organisationsWithinQuota(ctx, next)
			if err == nil {
				err = checkPaging(next, page)
			}
			if err != nil {
				yield(wire.OrganisationPage{}, err)
				return
			}

			found += len(page.Organisations)
			enough := q.Limit > 0 && found == q.Limit
			if !yield(page, nil) || enough || page.Next == "" {
				return
			}
			next.After = page.Next
		}

		yield(wire.OrganisationPage{}, registry.Errorf(registry.Unverifiable,
			"the registry's list of organisations is incomplete: it has not ended after %d pages", maxListPages))
	}
}

// organisationsWithinQuota fetches one page. While the node rate-limits the request, it retries after Retry-After.
func (c *Client) organisationsWithinQuota(ctx context.Context, q wire.OrganisationQuery) (wire.OrganisationPage, error) {
	limited := func(err error) (bool, time.Duration) {
		return errors.Is(err, registry.Quota) && retryAfter(err) > 0, retryAfter(err)
	}
	return retry.Do(ctx, retry.Policy{For: maxQuotaWait, If: limited}, func() (wire.OrganisationPage, error) {
		return c.Organisations(ctx, q)
	})
}

func checkPaging(q wire.OrganisationQuery, page wire.OrganisationPage) error {
	if n := len(page.Organisations); n > q.Limit {
		return registry.Errorf(registry.Unverifiable, "the registry sent a page of %d organisations: expected at most %d", n, q.Limit)
	}
	if page.Next != "" && page.Next == q.After {
		return registry.Errorf(registry.Unverifiable, "the registry's paging is inconsistent: a page of organisations points to itself")
	}
	return nil
}
