package api

// This file has the routes that end in .json. They give the content of the NDJSON routes as one JSON value, which is all
// that a client generated from openapi.yaml can parse. They are routes of their own, and not a parameter or a media type,
// because generators derive one result type from each route.

import (
	"bytes"
	"context"
	"net/http"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/registry/wire"
)

// format is the form of an answer that has many items.
type format int

const (
	asNDJSON format = iota
	asPlainJSON
)

// lineWriter receives the answer to a batch as whole lines of NDJSON. write may overwrite its argument. The methods are
// those of stream.
type lineWriter interface {
	write(lines []byte) error
	withoutDeadline(work func())
	flush() error
	end() error
}

// arrayStream is a lineWriter that sends the lines as the elements of one JSON array.
type arrayStream struct {
	*stream
	opened bool
}

func (a *arrayStream) write(lines []byte) error {
	if len(lines) == 0 {
		return nil
	}

	// Each newline after an element becomes a comma before it, so the text keeps its length: "a\nb\n" becomes ",a,b". In the
	// first write, the leading comma is replaced by the opening bracket.
	copy(lines[1:], joinLines(lines))
	lines[0] = ','
	if !a.opened {
		lines[0] = '['
		a.opened = true
	}
	return a.stream.write(lines)
}

func (a *arrayStream) end() error {
	last := "]"
	if !a.opened {
		last = "[]"
	}
	if err := a.stream.write([]byte(last)); err != nil {
		return err
	}
	return a.stream.end()
}

// joinLines turns whole lines of NDJSON, in place, into values that are separated by commas.
func joinLines(lines []byte) []byte {
	lines = bytes.TrimSuffix(lines, []byte("\n"))
	for rest := lines; ; {
		i := bytes.IndexByte(rest, '\n')
		if i < 0 {
			return lines
		}
		rest[i] = ','
		rest = rest[i+1:]
	}
}

// bundleListOf converts the answer of POST /v1/bundles into that of POST /v1/bundles.json. The first line is the proof of the
// registry's policy, and each further line (a "part") the proof of one record.
func bundleListOf(lines []byte) []byte {
	policy, parts, _ := bytes.Cut(lines, []byte("\n"))

	body := make([]byte, 0, len(lines)+32)
	body = append(body, `{"policy":`...)
	body = append(body, policy...)
	body = append(body, `,"parts":[`...)
	body = append(body, joinLines(parts)...)
	return append(body, "]}"...)
}

// maxEventSteps limits the work for one page of events. A step ends after eventBytes of text or maxPageEntries entries.
const maxEventSteps = 16

// eventsAsJSON answers GET /v1/events.json with one page of the journal, the list of all accepted changes. It never waits for
// new events.
func (s *eventHandlers) eventsAsJSON(c *echo.Context) error {
	r := c.Request()
	q, fresh, err := readQuery(r, wire.ParamAfter, wire.ParamLimit, wire.ParamSeals)
	if err != nil {
		return err
	}
	limit, err := limitOf(q, wire.DefaultPage, wire.MaxPage)
	if err != nil {
		return err
	}
	want, err := parseEventQuery(http.Header{}, q) // the headers of server-sent events do not apply
	if err != nil {
		return err
	}

	at, err := s.readBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	if err := s.checkCaughtUp(r.Context(), func() error { return s.validateStart(&want) }); err != nil {
		return err
	}

	return s.page(c, at, limit, func(ctx context.Context, p *page) error { return s.renderEventList(ctx, p, want) })
}

// renderEventList writes the events after want.after, and the member next unless it has reached the journal's end.
func (s *eventHandlers) renderEventList(ctx context.Context, p *page, want eventQuery) error {
	const opening = `{"events":[`
	p.body = append(p.body, opening...)

	more := true
	for steps := 0; more && steps < maxEventSteps && p.next() > 0; steps++ {
		want.limit = p.left
		step := eventPage{next: want.after}
		if err := s.appendEvents(&step.text, &want, &step); err != nil {
			return err
		}
		// If the registry was restored from a backup during the read, the new events may not continue the earlier ones.
		if _, err := s.validateCursor(want.after); err != nil {
			return err
		}

		p.body = append(p.body, step.text...)
		want.after = step.next
		more = step.more || step.count == want.limit
		if err := p.endStep(ctx, step.count); err != nil {
			return err
		}
	}

	events := joinLines(p.body[len(opening):])
	p.body = append(p.body[:len(opening)+len(events)], ']')
	if more {
		p.body = appendMember(p.body, "next", want.after.String())
	}
	p.body = append(p.body, '}')
	return nil
}
