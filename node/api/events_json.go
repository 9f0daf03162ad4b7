package api

import (
	"context"
	"net/http"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/registry/wire"
)

// maxEventSteps limits the work for one page of /v1/events.json. Each step renders up to eventBytes of text or maxPageEntries
// entries.
const maxEventSteps = 16

// eventsAsJSON handles GET /v1/events.json, which returns one page of events. It never waits for new events.
func (s *eventHandlers) eventsAsJSON(c *echo.Context) error {
	r := c.Request()
	q, fresh, err := lookup.ParseReadQuery(r, wire.ParamAfter, wire.ParamLimit, wire.ParamSeals)
	if err != nil {
		return err
	}
	limit, err := lookup.ParseLimit(q, wire.DefaultPage, wire.MaxPage)
	if err != nil {
		return err
	}
	// The request's headers are ignored, because only server-sent events use them.
	want, err := parseEventQuery(http.Header{}, q)
	if err != nil {
		return err
	}

	at, err := s.ReadBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	if err := s.checkCaughtUp(r.Context(), func() error { return s.validateStart(&want) }); err != nil {
		return err
	}

	return s.ServePage(c, at, limit, func(ctx context.Context, p *lookup.ThrottledPage) error { return s.renderEventList(ctx, p, want) })
}

// renderEventList writes the events after want.after. It adds the JSON member "next" unless it has reached the end of the log.
func (s *eventHandlers) renderEventList(ctx context.Context, p *lookup.ThrottledPage, want eventQuery) error {
	const opening = `{"events":[`
	p.Body = append(p.Body, opening...)

	more := true
	for steps := 0; more && steps < maxEventSteps && p.NextRenderStepSize() > 0; steps++ {
		want.limit = p.Left
		step := eventPage{next: want.after}
		if err := s.appendEvents(&step.text, &want, &step); err != nil {
			return err
		}
		// If the registry was restored from a backup during the read, the new events may not continue the earlier ones.
		if _, err := s.validateCursor(want.after); err != nil {
			return err
		}

		p.Body = append(p.Body, step.text...)
		want.after = step.next
		more = step.more || step.count == want.limit
		if err := p.FinishRenderStep(ctx, step.count); err != nil {
			return err
		}
	}

	events := lookup.JoinLinesWithCommas(p.Body[len(opening):])
	p.Body = append(p.Body[:len(opening)+len(events)], ']')
	if more {
		p.Body = lookup.AppendStringMember(p.Body, "next", want.after.String())
	}
	p.Body = append(p.Body, '}')
	return nil
}
