package api

import (
	"context"
	"net/url"
	"strconv"
	"time"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// A page is a response that is expensive to render, such as a history, a list of organisations or a long bundle. Only a few
// are rendered at a time. Each is rendered in steps, with a pause after each step if the machine is overloaded. A page ends
// with the step that reaches the client's limit or wire.MaxPageBytes.
const (
	pageStep    = 16   // entries in one step
	maxExamined = 4096 // a page of organisations also ends after this many were examined
)

// page is a page that is being rendered, with its reservation in the memory budget.
type page struct {
	body   []byte
	memory limit.Hold
	left   int // how many more entries it may have

	contentType []string // nil: JSON

	throttle *throttle
	began    time.Time     // the start of the current step
	paused   time.Duration // the sum of all pauses
}

// page calls render to fill a page of at most maxEntries entries, and sends it.
func (s *sharedState) page(c echo.Context, at asOf, maxEntries int, render func(context.Context, *page) error) error {
	ctx := c.Request().Context()
	p := &page{memory: limit.Hold{Of: s.limits.memory, From: s.limits.Source(c.Request())}, left: maxEntries}
	defer p.memory.Release()
	if err := s.renderPage(ctx, p, render); err != nil {
		return at.markNotFound(c, err)
	}
	return p.send(c, s, at)
}

// renderPage waits for a token, and renders the page. One address may have only a few pages waiting, so that it cannot
// starve other clients.
func (s *sharedState) renderPage(ctx context.Context, p *page, render func(context.Context, *page) error) error {
	if err := s.limits.pages.Take(p.memory.From, 1); err != nil {
		return err
	}
	defer s.limits.pages.Give(p.memory.From, 1)

	select {
	case s.pageTokens <- struct{}{}:
	case <-time.After(wire.MaxWait):
		return registry.Errorf(registry.Unavailable, "too many requests for pages of histories, proofs and organisations: retry, "+
			"or use another node")
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-s.pageTokens }()

	p.throttle = &s.throttle
	p.began = time.Now()
	defer p.pauseAfterStep()
	return render(ctx, p)
}

// pauseAfterStep throttles the page, which can keep a processor busy for a tenth of a second. The pauses of one page add up
// to at most maxPause, because other pages wait for its token.
func (p *page) pauseAfterStep() {
	delay := min(p.throttle.pauseFor(time.Since(p.began)), maxPause-p.paused)
	p.throttle.pause(delay)
	p.paused += delay
	p.began = time.Now()
}

// next returns how many entries the next step may have. 0 means that the page is full.
func (p *page) next() int {
	if len(p.body) >= wire.MaxPageBytes {
		return 0
	}
	return min(p.left, pageStep)
}

// endStep ends a step of n entries. The error is that of the memory budget, or that of ctx if the client has disconnected.
func (p *page) endStep(ctx context.Context, n int) error {
	p.left -= n
	p.pauseAfterStep()
	if err := ctx.Err(); err != nil {
		return err
	}

	if p.memory.Size() > 0 || len(p.body) <= requestBytes {
		return nil
	}
	return p.memory.Resize(wire.MaxPageBytes) // all at once: pages that grew side by side could all run out
}

// send writes the page.
func (p *page) send(c echo.Context, s *sharedState, at asOf) error {
	if p.memory.Size() > 0 {
		if err := p.memory.Resize(cap(p.body)); err != nil {
			return err
		}
	}

	w := s.newCompressedStream(c)
	defer w.close()
	h := w.header()
	setCommonHeaders(h)
	h["Content-Type"] = p.contentType
	if p.contentType == nil {
		h["Content-Type"] = valueJSON
	}
	h["Cache-Control"] = valueNoStore
	at.put(h)
	h["Content-Length"] = []string{strconv.Itoa(len(p.body))}

	if err := checkPreconditions(c.Request()); err != nil {
		return err
	}
	if w.write(p.body) == nil { // otherwise the client has disconnected
		_ = w.end()
	}
	return nil
}

// recordHandlers serve the reads of records that a node has and a resolver lacks: histories, the list of organisations, and
// private reads.
type recordHandlers struct{ *localState }

// history answers GET /v1/records/{did}/operations with all accepted operations, the oldest first. It
// includes operations that were undone.
func (s recordHandlers) history(c echo.Context) error {
	r := c.Request()
	id, err := idParam(c)
	if err != nil {
		return err
	}
	q, fresh, err := readQuery(r, wire.ParamAfter, wire.ParamLimit)
	if err != nil {
		return err
	}
	after, limit, err := historyQuery(q)
	if err != nil {
		return err
	}

	at, err := s.readBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	if s.state.Policy() == nil {
		return s.noPolicy()
	}
	return s.page(c, at, limit, func(ctx context.Context, p *page) error { return s.renderHistory(ctx, p, id, after) })
}

func historyQuery(q url.Values) (after *uint64, limit int, err error) {
	if q.Has(wire.ParamAfter) {
		n, err := parseUint(q, wire.ParamAfter)
		if err != nil {
			return nil, 0, err
		}
		after = &n
	}
	limit, err = limitOf(q, wire.DefaultPage, wire.MaxPage)
	return after, limit, err
}

// renderHistory writes wire.History.
func (s recordHandlers) renderHistory(ctx context.Context, p *page, id registry.ID, after *uint64) error {
	p.body = append(p.body, `{"operations":[`...)
	more := true
	first := true
	all := p.left
	defer func() { s.limits.charge(p.memory.From, (all-p.left)/wire.ScanCost) }() // even if the client has disconnected

	for more && p.next() > 0 {
		var entries []state.HistoryEntry
		var err error
		if entries, more, err = s.state.History(id, after, p.next()); err != nil {
			return err
		}
		for i := range entries {
			if !first {
				p.body = append(p.body, ',')
			}
			first = false
			p.body = appendHistoryEntry(p.body, &entries[i])
			after = &entries[i].Seq
		}
		if err := p.endStep(ctx, len(entries)); err != nil {
			return err
		}
	}

	p.body = append(p.body, ']')
	if more {
		p.body = appendUint(p.body, "next", *after)
	}
	p.body = append(p.body, '}')
	return nil
}

// appendHistoryEntry writes wire.HistoryEntry.
func appendHistoryEntry(dst []byte, e *state.HistoryEntry) []byte {
	dst = appendString(append(dst, `{"op":`...), e.Operation.Name)
	dst = appendUint(dst, "seq", e.Seq)
	dst = appendUint(dst, "position", e.Position)
	dst = appendTime(dst, "time", e.Time)
	dst = strconv.AppendBool(appendName(dst, "undone"), e.Undone)
	if e.Arrival != "" {
		dst = appendTime(appendTime(dst, "closed", e.Move.Closed), "arrived", e.Move.Arrived)
		dst = appendMember(dst, "arrival", e.Arrival)
	}
	return append(appendMember(dst, "operation", string(e.Operation.Bytes())), '}')
}

// organisations answers GET /v1/organisations.
func (s recordHandlers) organisations(c echo.Context) error {
	r := c.Request()
	q, fresh, err := readQuery(r, wire.ParamRole, wire.ParamName, wire.ParamDomain, wire.ParamLEI,
		wire.ParamStatus, wire.ParamAfter, wire.ParamLimit)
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

// renderOrganisations writes wire.OrganisationPage.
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
		for _, v := range views {
			if !first {
				p.body = append(p.body, ',')
			}
			first = false
			p.body = appendRecord(p.body, v, now)
		}

		if len(views) < want.Limit {
			examined += state.LookedAt // too few matched, so the query has scanned its maximum
		} else {
			examined += len(views)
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

	if len(want.Name) > registry.MaxName {
		return want, invalid("the query parameter 'name' has %d bytes: expected at most %d", len(want.Name), registry.MaxName)
	}
	var err error
	want.Limit, err = limitOf(q, wire.DefaultPage, wire.MaxPage)
	return want, err
}
