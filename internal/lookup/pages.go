package lookup

import (
	"context"
	"strconv"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// EntriesPerRenderStep is the number of entries that a ThrottledPage renders in one step.
const EntriesPerRenderStep = 16

// NoEntryLimit is the maxEntries value for a renderer that decides by itself where the page ends, and does not call
// NextRenderStepSize.
const NoEntryLimit = 0

// ThrottledPage is a response that is expensive to render, such as a record's history, a list of organisations or a long proof. A
// semaphore (PageTokens) lets only a few pages be rendered at a time. Each page is rendered in steps, with a pause after each
// step if the machine is overloaded. A page ends after the step in which it reaches the client's limit or wire.MaxPageBytes.
type ThrottledPage struct {
	Body   []byte
	Memory limit.Reservation
	Left   int // how many more entries the page may hold

	ContentType []string // nil: JSON

	throttle *Throttle
	began    time.Time     // the start of the current step
	paused   time.Duration // the sum of all pauses
}

// ServePage calls the "render" callback to fill a page of at most maxEntries entries. It then sends the page with the given
// freshness headers.
func (s *Resources) ServePage(c *echo.Context, freshness FreshnessHeaders, maxEntries int,
	render func(context.Context, *ThrottledPage) error) error {
	ctx := c.Request().Context()
	p := &ThrottledPage{Memory: limit.Reservation{Budget: s.Limits.Memory, From: s.Limits.Identify(c.Request())}, Left: maxEntries}
	defer p.Memory.Release()
	if err := s.renderPage(ctx, p, render); err != nil {
		return freshness.SetHeadersIfNotFound(c, err)
	}
	return p.Send(c, s, freshness)
}

// renderPage acquires the semaphore, and renders the page. One address may have only a few pages waiting, so that it cannot
// starve other clients.
func (s *Resources) renderPage(ctx context.Context, p *ThrottledPage, render func(context.Context, *ThrottledPage) error) error {
	if err := s.Limits.Pages.Acquire(p.Memory.From, 1); err != nil {
		return err
	}
	defer s.Limits.Pages.Release(p.Memory.From, 1)

	select {
	case s.PageTokens <- struct{}{}:
	case <-time.After(wire.MaxWait):
		return registry.Errorf(registry.Unavailable, "too many requests for pages of histories, proofs and organisations: retry, "+
			"or use another node")
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-s.PageTokens }()

	p.throttle = &s.Throttle
	p.began = time.Now()
	defer p.pauseAfterStep()
	return render(ctx, p)
}

// pauseAfterStep pauses if the machine is overloaded. Without pauses, a page can keep a core busy for 100 ms. One page pauses for
// at most maxPause in total, because it holds the semaphore that other pages are waiting for.
func (p *ThrottledPage) pauseAfterStep() {
	delay := min(p.throttle.pauseFor(time.Since(p.began)), maxPause-p.paused)
	p.throttle.pause(delay)
	p.paused += delay
	p.began = time.Now()
}

// NextRenderStepSize returns how many entries the next step may have. 0 means that the page is full.
func (p *ThrottledPage) NextRenderStepSize() int {
	if len(p.Body) >= wire.MaxPageBytes {
		return 0
	}
	return min(p.Left, EntriesPerRenderStep)
}

// FinishRenderStep completes a step that rendered the given number of entries. It fails if the memory budget is exhausted, or if
// ctx is done because the client has disconnected.
func (p *ThrottledPage) FinishRenderStep(ctx context.Context, entriesRendered int) error {
	p.Left -= entriesRendered
	p.pauseAfterStep()
	if err := ctx.Err(); err != nil {
		return err
	}

	// Every request has already reserved RequestBytes. A page that grows beyond that amount reserves its maximum size at once. If
	// pages reserved memory bit by bit, they could use up the budget together, and none could finish.
	reserved := p.Memory.Size() > 0
	if reserved || len(p.Body) <= RequestBytes {
		return nil
	}
	return p.Memory.Resize(wire.MaxPageBytes)
}

// PauseIfOverloaded is the equivalent of FinishRenderStep for a page that was created with NoEntryLimit. It pauses if the machine
// is overloaded, checks whether the client has disconnected, and reserves memory.
func (p *ThrottledPage) PauseIfOverloaded(ctx context.Context) error {
	return p.FinishRenderStep(ctx, 0)
}

// Send writes the page as the response, with the given freshness headers.
func (p *ThrottledPage) Send(c *echo.Context, s *Resources, freshness FreshnessHeaders) error {
	// FinishRenderStep has reserved the maximum size. Adjust the reservation to the real size.
	if p.Memory.Size() > 0 {
		if err := p.Memory.Resize(cap(p.Body)); err != nil {
			return err
		}
	}

	w := s.NewCompressedStream(c)
	defer w.Close()
	h := w.Header()
	SetCommonHeaders(h)
	h["Content-Type"] = p.ContentType
	if p.ContentType == nil {
		h["Content-Type"] = ValueJSON
	}
	h["Cache-Control"] = ValueNoStore
	freshness.SetHeaders(h)
	h["Content-Length"] = []string{strconv.Itoa(len(p.Body))}

	if err := CheckPreconditions(c.Request()); err != nil {
		return err
	}
	if w.Write(p.Body) == nil { // a failed write means that the client has disconnected
		_ = w.FinishResponse()
	}
	return nil
}
