package api

import (
	"context"
	"strconv"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// A page is a response that is expensive to render, such as a record's history, a list of organisations or a long proof. A
// semaphore (pageTokens) lets only a few be rendered at a time. Each is rendered in steps, with a pause after each step if the
// machine is overloaded. A page ends with the step that reaches the client's limit or wire.MaxPageBytes.
const (
	pageStep    = 16   // entries in one step
	maxExamined = 4096 // a page of organisations also ends after this many were examined
)

// noEntryLimit is the maxEntries of a page whose renderer decides by itself where to end, and does not call page.next.
const noEntryLimit = 0

// page is a page that is being rendered, with its reservation in the memory budget.
type page struct {
	body   []byte
	memory limit.Reservation
	left   int // how many more entries it may have

	contentType []string // nil: JSON

	throttle *throttle
	began    time.Time     // the start of the current step
	paused   time.Duration // the sum of all pauses
}

// page calls render to fill a page of at most maxEntries entries, and sends it with the freshness headers at.
func (s *sharedState) page(c *echo.Context, at asOf, maxEntries int, render func(context.Context, *page) error) error {
	ctx := c.Request().Context()
	p := &page{memory: limit.Reservation{Of: s.limits.memory, From: s.limits.Source(c.Request())}, left: maxEntries}
	defer p.memory.Release()
	if err := s.renderPage(ctx, p, render); err != nil {
		return at.markNotFound(c, err)
	}
	return p.send(c, s, at)
}

// renderPage acquires the semaphore, and renders the page. One address may have only a few pages waiting, so that it cannot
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

// pauseAfterStep pauses if the machine is overloaded. Without pauses, a page can keep a processor busy for a tenth of a second.
// The pauses of one page add up to at most maxPause, because other pages wait for the semaphore meanwhile.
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

	// Every request has reserved requestBytes. A page that outgrows this reserves its maximum size at once. If pages reserved
	// bit by bit, they could use up the budget together, and none could finish.
	reserved := p.memory.Size() > 0
	if reserved || len(p.body) <= requestBytes {
		return nil
	}
	return p.memory.Resize(wire.MaxPageBytes)
}

// checkIn is endStep for a page with noEntryLimit: it pauses if necessary, notices a disconnect, and reserves memory.
func (p *page) checkIn(ctx context.Context) error { return p.endStep(ctx, 0) }

// send writes the page.
func (p *page) send(c *echo.Context, s *sharedState, at asOf) error {
	if p.memory.Size() > 0 { // endStep has reserved the maximum; adjust that to the real size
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
