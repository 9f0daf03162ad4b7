package explorer

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

const (
	perPage      = 20
	perCountry   = 6 // rows per country in a search of all countries
	proofsAtOnce = 4

	// rowCost is what verifying one search result costs against the rate limit, as a fraction of a request. The cost is low
	// because organisations are few and mostly cached. A lookup by identifier costs more, because a visitor can make up any
	// number of IDs.
	rowCost = 0.1

	scanTime = 2 * time.Second // time limit of a scan; the first page is exempt
)

var notAName = message(http.StatusBadRequest, "Invalid search", "Enter the start of an organisation's name, its domain or its LEI.")

// listing is a page of one country's accredited organisations. The list comes unverified from a node, but each row is verified. A
// node can therefore omit an organisation, but cannot add or alter one.
type listing struct {
	country
	Name, Next string
	Proved     []*resolver.Result
	Lapsed     []lapsedRow // exact matches that are not accredited
	Unproved   int
	Unfinished bool // the search stopped before the page was full
	Truncated  bool // the search by domain or LEI stopped early
}

// lapsedRow is an organisation that has lost its accreditation.
type lapsedRow struct {
	*resolver.Result
	Accreditation *orgStatus
}

// The method organisations shows the accredited organisations of one country.
func (e visit) organisations(ctx context.Context, c country, name, after string) page {
	if e.chargeRequest(c.Code) != nil {
		return busy
	}

	found, err := e.list(ctx, c, wire.OrganisationQuery{Name: input.TrimSpaceAndQuotes(name), After: after, Limit: perPage})
	switch {
	case errors.Is(err, errBusy):
		return busy
	case errors.Is(err, registry.Invalid):
		return notAName
	case err != nil:
		return message(http.StatusServiceUnavailable, "List unavailable", e.unavailableMessage(ctx, c))
	}
	return page{template: "organisations", Title: "Accredited organisations in " + countryName(c.Code), Content: found}
}

// search looks for organisations in all countries. It first shows the accredited organisations whose name begins with the search
// text, or whose domain or LEI equals that text. It then shows the exact matches that have lost their accreditation. The page
// also lists the countries that could not be searched.
func (e visit) search(ctx context.Context, name string) page {
	// Charge one request for the whole search. Otherwise, in a large federation, one search would exhaust the visitor's rate
	// limit.
	if e.chargeRequest("") != nil {
		return busy
	}

	countries := e.countries()
	listings := make([]listing, len(countries))
	errs := make([]error, len(countries))
	var work sync.WaitGroup
	for i, c := range countries {
		if c.Period.Status != federation.Left {
			work.Go(func() { listings[i], errs[i] = e.list(ctx, c, wire.OrganisationQuery{Name: name, Limit: perCountry}) })
		}
	}
	work.Wait()

	var content struct{ Found, Failed []listing }
	for i, l := range listings {
		if errs[i] != nil {
			content.Failed = append(content.Failed, l)
		} else if len(l.Proved)+len(l.Lapsed)+l.Unproved > 0 || l.Next != "" || l.Truncated {
			content.Found = append(content.Found, l)
		}
	}

	// The countries with accredited matches come first.
	slices.SortStableFunc(content.Found, func(a, b listing) int { return cmp.Compare(min(len(b.Proved), 1), min(len(a.Proved), 1)) })

	p := page{template: "search", Title: "Search results", Content: content}
	switch err := errors.Join(errs...); {
	case content.Found != nil:
	case errors.Is(err, errBusy):
		return busy
	case errors.Is(err, registry.Invalid):
		return notAName
	case err != nil:
		p.status = http.StatusServiceUnavailable
	}
	return p
}

// The method list asks a node for accredited organisations, and verifies each result. On error, only the country and name of the
// returned listing are set.
func (e visit) list(ctx context.Context, c country, q wire.OrganisationQuery) (listing, error) {
	l := listing{country: c, Name: q.Name}
	q.Status = registry.OrgActive
	said, err := queryAnyNode(ctx, e.Explorer, c, func(ctx context.Context, node *client.Client, _ resolver.Registry) (matches, error) {
		return e.scanAll(ctx, node, q)
	})
	if err != nil {
		return l, err
	}

	var claimed []wire.Record
	for _, o := range slices.Concat(said.exact.Organisations, said.listed.Organisations, said.byArticle, said.lapsed) {
		if !slices.ContainsFunc(claimed, func(other wire.Record) bool { return other.ID == o.ID }) {
			claimed = append(claimed, o)
		}
	}

	// Start a new deadline for the proofs, since fetching the list from a slow registry may have used most of the first deadline.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), deadline)
	defer cancel()

	found := make([]*resolver.Result, len(claimed))
	var work errgroup.Group
	work.SetLimit(proofsAtOnce)
	for i := range found {
		work.Go(func() (err error) {
			found[i], err = e.prove(ctx, claimed[i])
			return err
		})
	}
	if errors.Is(work.Wait(), errBusy) {
		return l, errBusy
	}

	for i, r := range found {
		switch {
		case r == nil || r.Record == nil || r.ID.Country() != c.Code:
			l.Unproved++
		case accredited(r):
			l.Proved = append(l.Proved, r)
		case hasLapsed(claimed[i].Organisation) && hasLapsed(r.Organisation) && r.Head == claimed[i].Head:
			l.Lapsed = append(l.Lapsed, lapsedRow{r, statusOf(r)})
		default:
			l.Unproved++
		}
	}
	l.Next = said.listed.Next
	l.Unfinished = l.Next != "" && len(said.listed.Organisations) < q.Limit
	l.Truncated = said.exact.Next != ""
	return l, nil
}

// matches holds one node's unverified search results.
type matches struct {
	exact, listed wire.OrganisationPage
	byArticle     []wire.Record // names that match after adding or removing a leading "The"
	lapsed        []wire.Record
}

// scanAll sends the queries of a search concurrently, because the registry may be slow or far away.
func (e visit) scanAll(ctx context.Context, node *client.Client, q wire.OrganisationQuery) (matches, error) {
	var found matches
	var scans errgroup.Group
	if q.After == "" {
		scans.Go(func() (err error) {
			found.exact, err = e.scanExact(ctx, node, q.Name)
			return err
		})
		scans.Go(func() (err error) {
			found.lapsed, err = scanLapsed(ctx, node, q.Name)
			return err
		})
	}
	if other := withOtherArticle(q.Name); other != "" && q.After == "" {
		scans.Go(func() error {
			page, err := node.Organisations(ctx, wire.OrganisationQuery{Status: q.Status, Name: other, Limit: q.Limit})
			if err == nil {
				found.byArticle = page.Organisations
			}
			return err
		})
	}
	scans.Go(func() (err error) {
		sorted := q
		sorted.Name = namePrefix(q.Name)
		sorted.ByName = q.Name == "" // a name search is already sorted by name
		found.listed, err = e.scan(ctx, node, sorted)
		return err
	})

	err := scans.Wait()
	return found, err
}

// scanExact returns the organisations whose domain or LEI equals the search text. Next is not empty if there may be more.
func (e visit) scanExact(ctx context.Context, node *client.Client, typed string) (found wire.OrganisationPage, _ error) {
	queries := exactQueries(typed)
	results := make([]wire.OrganisationPage, len(queries))
	var scans errgroup.Group
	for i, q := range queries {
		scans.Go(func() (err error) {
			results[i], err = e.scan(ctx, node, q)
			return err
		})
	}
	if err := scans.Wait(); err != nil {
		return found, err
	}

	for _, page := range results {
		found.Organisations = append(found.Organisations, page.Organisations...)
		found.Next = cmp.Or(found.Next, page.Next)
	}
	return found, nil
}

// The method scan fetches pages of a node's list until it has q.Limit organisations. Each page after the first counts against the
// visitor's rate limit. The scan stops early if the rate limit or scanTime is reached, or if a page after the first fails. The
// result is then partial, and its Next field is the cursor at which to continue.
func (e visit) scan(ctx context.Context, node *client.Client, q wire.OrganisationQuery) (found wire.OrganisationPage, _ error) {
	limit, stop := context.WithTimeout(ctx, scanTime)
	defer stop()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	for page, err := range node.OrganisationPages(ctx, q) {
		if err != nil && found.Next == "" {
			return found, err
		}
		if err != nil {
			break
		}

		if found.Next == "" { // this is the first page
			context.AfterFunc(limit, cancel)
		}

		found.Organisations = append(found.Organisations, page.Organisations...)
		found.Next = page.Next
		continues := page.Next != "" && len(found.Organisations) < q.Limit
		if continues && e.chargeRequest("") != nil {
			break
		}
	}
	return found, nil
}

// prove resolves and verifies an organisation that a node has listed. It bypasses the resolver's cache if the cached record
// differs from the listed one.
func (e visit) prove(ctx context.Context, said wire.Record) (*resolver.Result, error) {
	q := resolver.Query{RecordOnly: true, Miss: func(registry.Country) error { return e.spend(rowCost) }}
	r, err := e.current(ctx, said.ID, q)
	if err == nil && (r.Head != said.Head || !sameOrgStatus(r.Organisation, said.Organisation)) {
		q.Fresh = true
		return e.config.Resolver.Find(ctx, string(said.ID), q)
	}
	return r, err
}

func sameOrgStatus(a, b *wire.AccreditationStatus) bool {
	return a != nil && b != nil && a.Status == b.Status && a.Epoch == b.Epoch
}

func accredited(r *resolver.Result) bool {
	return r != nil && r.Record != nil && r.Organisation != nil && r.Organisation.Status == registry.OrgActive
}
