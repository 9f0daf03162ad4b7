package api

import (
	"context"
	"net/url"
	"slices"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// organisations answers GET /v1/organisations.
func (s recordHandlers) organisations(c *echo.Context) error {
	r := c.Request()
	q, fresh, err := readQuery(r, wire.ParamRole, wire.ParamName, wire.ParamDomain, wire.ParamLEI,
		wire.ParamStatus, wire.ParamOrder, wire.ParamAfter, wire.ParamLimit)
	if err != nil {
		return err
	}
	want, err := organisationQuery(q)
	if err != nil {
		return err
	}

	at, err := s.readBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	return s.page(c, at, want.Limit, func(ctx context.Context, p *page) error { return s.renderOrganisations(ctx, p, want) })
}

// renderOrganisations writes wire.OrganisationPage. It searches in steps of p.next() results, until the page is full, the list
// ends, or maxExamined organisations have been examined. The client's rate limit is charged for the examined organisations,
// because a search with few matches is work too.
func (s recordHandlers) renderOrganisations(ctx context.Context, p *page, want state.OrganisationQuery) error {
	p.body = append(p.body, `{"organisations":[`...)
	now := s.now()
	examined := 0
	first := true
	defer func() { s.limits.charge(p.memory.From, examined/wire.ScanCost) }() // even if the client has disconnected

	for want.Limit = p.next(); want.Limit > 0 && examined < maxExamined; want.Limit = p.next() {
		views, next, err := s.state.Organisations(want)
		if err != nil {
			return err
		}
		if len(views) < want.Limit {
			examined += state.LookedAt // too few matched, so assume that the store has examined its maximum for one call
		} else {
			examined += len(views)
		}

		views = slices.DeleteFunc(views, s.withholds)
		for _, v := range views {
			if !first {
				p.body = append(p.body, ',')
			}
			first = false
			p.body = appendRecord(p.body, v, now)
		}

		if err := p.endStep(ctx, len(views)); err != nil {
			return err
		}
		want.After = next
		if next == "" {
			break
		}
	}

	p.body = append(p.body, ']')
	if want.After != "" {
		p.body = appendMember(p.body, "next", want.After)
	}
	p.body = append(p.body, '}')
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
			return want, invalid("query parameter %s is empty: give it a value or omit it", name)
		}
	}
	switch want.Role {
	case "", registry.RoleProvider, registry.RoleRecipient, registry.RoleAttestor:
	default:
		return want, invalid("role %.20q: expected provider, recipient or attestor", want.Role)
	}
	switch want.Status {
	case "", registry.OrgPending, registry.OrgActive, registry.OrgSuspended, registry.OrgRevoked:
	default:
		return want, invalid("status %.20q: expected pending, active, suspended or revoked", want.Status)
	}

	want.ByName = q.Has(wire.ParamOrder)
	if want.ByName && q.Get(wire.ParamOrder) != wire.ParamName {
		return want, invalid("order %.20q: expected name", q.Get(wire.ParamOrder))
	}
	if len(want.Name) > registry.MaxName {
		return want, invalid("the query parameter 'name' has %d bytes: expected at most %d", len(want.Name), registry.MaxName)
	}
	var err error
	want.Limit, err = limitOf(q, wire.DefaultPage, wire.MaxPage)
	return want, err
}
