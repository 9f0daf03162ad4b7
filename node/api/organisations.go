package api

import (
	"context"
	"net/url"
	"slices"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// maxExamined is how many organisations a search may examine for one page of results.
const maxExamined = 4096

// The method organisations handles GET /v1/organisations.
func (s recordHandlers) organisations(c *echo.Context) error {
	r := c.Request()
	q, fresh, err := lookup.ParseReadQuery(r, wire.ParamRole, wire.ParamName, wire.ParamDomain, wire.ParamLEI,
		wire.ParamStatus, wire.ParamOrder, wire.ParamAfter, wire.ParamLimit)
	if err != nil {
		return err
	}
	want, err := organisationQuery(q)
	if err != nil {
		return err
	}

	at, err := s.ReadBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	return s.ServePage(c, at, want.Limit, func(ctx context.Context, p *lookup.ThrottledPage) error {
		return s.renderOrganisations(ctx, p, want)
	})
}

// renderOrganisations writes a wire.OrganisationPage. It searches for p.NextRenderStepSize() results at a time. It stops when the
// page is full, the list ends, or maxExamined organisations have been examined. The client's rate limit is charged for the
// organisations examined, because even a search with few results can be expensive.
func (s recordHandlers) renderOrganisations(ctx context.Context, p *lookup.ThrottledPage, want state.OrganisationQuery) error {
	p.Body = append(p.Body, `{"organisations":[`...)
	now := s.Now()
	examined := 0
	first := true
	// Charge the client's rate limit even if the client has disconnected.
	defer func() { s.Limits.ChargeForExtraWork(p.Memory.From, examined/wire.ScanCost) }()

	for want.Limit = p.NextRenderStepSize(); want.Limit > 0 && examined < maxExamined; want.Limit = p.NextRenderStepSize() {
		views, next, err := s.state.SearchOrganisations(want)
		if err != nil {
			return err
		}
		if len(views) < want.Limit {
			examined += state.MaxOrganisationsScanned // the search may have hit its scan limit, so assume that it did
		} else {
			examined += len(views)
		}

		views = slices.DeleteFunc(views, s.withholds)
		for _, v := range views {
			if !first {
				p.Body = append(p.Body, ',')
			}
			first = false
			p.Body = lookup.AppendRecord(p.Body, v, now)
		}

		if err := p.FinishRenderStep(ctx, len(views)); err != nil {
			return err
		}
		want.After = next
		if next == "" {
			break
		}
	}

	p.Body = append(p.Body, ']')
	if want.After != "" {
		p.Body = lookup.AppendStringMember(p.Body, "next", want.After)
	}
	p.Body = append(p.Body, '}')
	return nil
}

// organisationQuery reads and checks the search parameters. The error's kind is Invalid.
func organisationQuery(q url.Values) (state.OrganisationQuery, error) {
	want := state.OrganisationQuery{
		Role: registry.Role(q.Get(wire.ParamRole)), Name: q.Get(wire.ParamName), Domain: q.Get(wire.ParamDomain),
		LEI: q.Get(wire.ParamLEI), Status: registry.OrgStatus(q.Get(wire.ParamStatus)), After: q.Get(wire.ParamAfter),
	}

	for name := range q {
		if q.Get(name) == "" {
			return want, lookup.InvalidRequestf("query parameter %s is empty: give it a value or omit it", name)
		}
	}
	switch want.Role {
	case "", registry.RoleProvider, registry.RoleRecipient, registry.RoleAttestor:
	default:
		return want, lookup.InvalidRequestf("role %.20q: expected provider, recipient or attestor", want.Role)
	}
	switch want.Status {
	case "", registry.OrgPending, registry.OrgActive, registry.OrgSuspended, registry.OrgRevoked:
	default:
		return want, lookup.InvalidRequestf("status %.20q: expected pending, active, suspended or revoked", want.Status)
	}

	want.ByName = q.Has(wire.ParamOrder)
	if want.ByName && q.Get(wire.ParamOrder) != wire.ParamName {
		return want, lookup.InvalidRequestf("order %.20q: expected name", q.Get(wire.ParamOrder))
	}
	if len(want.Name) > registry.MaxName {
		return want, lookup.InvalidRequestf("the query parameter 'name' has %d bytes: expected at most %d", len(want.Name), registry.MaxName)
	}
	var err error
	want.Limit, err = lookup.ParseLimit(q, wire.DefaultPage, wire.MaxPage)
	return want, err
}
