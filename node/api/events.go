package api

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// eventBytes is the number of bytes after which events are written. journalPage is the largest number of
// entries that are read from the journal at a time. Entries of organisations can have 11 KiB, so after a full
// page only as many are read as fitted into it. longestPage is the number of entries after which a page ends
// in any case: nearly all may be seals, which most readers are not told.
const (
	eventBytes  = 32 << 10
	journalPage = 128
	longestPage = 1024
)

// eventQuery is what a reader of events asks for. It changes as the stream goes on.
type eventQuery struct {
	after  wire.Cursor
	limit  int // how many events are still to be told
	page   int // how many entries to read from the journal at a time
	follow bool
	seals  bool // tell the seals of the log, too
	sse    bool
	stale  bool // goes on even if this node has not heard from the leader for long

	resumed bool // after is from the header Last-Event-ID, not from the parameter
}

// eventHandlers stream the registry's events.
type eventHandlers struct {
	*localState
	telling chan struct{} // one token for each stream whose next events are being rendered
	told    eventPages
}

// events answers GET /v1/events as NDJSON or server-sent events. It tells the journal in order and then,
// unless follow=false, new entries as they come.
func (s *eventHandlers) events(c echo.Context) error {
	r := c.Request()
	q, fresh, err := readQuery(r, wire.ParamAfter, wire.ParamLimit, wire.ParamFollow, wire.ParamSeals)
	if err != nil {
		return err
	}
	want, err := parseEventQuery(r.Header, q)
	if err != nil {
		return err
	}
	want.stale = fresh.level == wire.Stale
	at, err := s.readBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	if err := s.certain(r.Context(), func() error { return s.goOnAfter(&want) }); err != nil {
		return err
	}
	from := s.limits.Source(r)
	if err := s.limits.streams.Take(from, 1); err != nil {
		return err
	}
	defer s.limits.streams.Give(from, 1)
	w := s.openEvents(c, want, at)
	defer w.close()
	if err := untagged(r); err != nil {
		return err
	}
	if r.Method == http.MethodHead {
		_ = w.push()
		return nil
	}

	if want.sse {
		retry := append(appendRetry(nil, reconnect()), '\n')
		if w.write(retry) != nil {
			return nil // the client has disconnected
		}
	}
	return s.follow(r, w, want)
}

// goOnAfter checks that the journal holds what the reader has read. If the cursor is from the header
// Last-Event-ID, a refusal names the header.
func (s *eventHandlers) goOnAfter(want *eventQuery) (err error) {
	want.after, err = s.position(want.after)
	if refusal, ok := errors.AsType[*registry.Error](err); ok && want.resumed {
		refusal.Detail = wire.HeaderLastEventID + ", " + refusal.Detail +
			". Leave the header out then, as it goes before the parameter"
	}
	return err
}

// openEvents makes the stream and its headers. Only NDJSON that ends may be compressed. Live events would
// wait in the compressor.
func (s *eventHandlers) openEvents(c echo.Context, want eventQuery, at asOf) *stream {
	w := newStream(c, s.config.WriteTimeout)
	if !want.follow && !want.sse {
		w = s.newPackedStream(c)
	}
	h := w.header()
	common(h)
	h["Content-Type"] = valueNDJSON
	if want.sse {
		h["Content-Type"] = []string{wire.TypeEventStream}
	}
	h["Vary"] = valueVaryBoth
	h["Cache-Control"] = valueNoStore
	h["X-Accel-Buffering"] = []string{"no"} // otherwise some proxies hold the events back
	at.put(h)
	return w
}

func parseEventQuery(header http.Header, q url.Values) (want eventQuery, err error) {
	want.sse = acceptsEvents(header["Accept"])
	want.limit = math.MaxInt
	want.page = 8
	if q.Has(wire.ParamAfter) {
		if want.after, err = parseCursor(q.Get(wire.ParamAfter)); err != nil {
			return want, invalid("%s %v", wire.ParamAfter, err)
		}
	}
	// A browser that connects again sends its first URL again, so the header overrides the parameter.
	if last := header.Get(wire.HeaderLastEventID); last != "" {
		if want.after, err = parseCursor(last); err != nil {
			return want, invalid("%s %v", wire.HeaderLastEventID, err)
		}
		want.resumed = true
	}
	if q.Has(wire.ParamLimit) {
		if want.limit, err = limitOf(q, 0, 1<<31-1); err != nil {
			return want, err
		}
	}
	if want.follow, err = parseBool(q, wire.ParamFollow, true); err != nil {
		return want, err
	}
	want.seals, err = parseBool(q, wire.ParamSeals, false)
	return want, err
}

// follow writes events. It ends at the limit, at the end of the journal (without follow), at the end of the
// stream's life, or when the reader or this node goes away. If a new incarnation begins meanwhile, the stream
// goes on as long as the journal still holds everything that it has read. Otherwise it ends, and the reader
// learns the reason when it connects again.
func (s *eventHandlers) follow(r *http.Request, w *stream, want eventQuery) error {
	ctx := r.Context()
	if want.follow {
		life := s.config.StreamLife
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, life-rand.N(life/8+1)) // readers must not all return at once
		defer cancel()
	}
	heartbeat := time.NewTicker(max(s.config.Heartbeat, time.Millisecond))
	defer heartbeat.Stop()
	for {
		grown := s.state.Grown(want.seals) // taken before reading, so that no entry is missed in between
		page := s.toldAlready(&want)
		if page == nil || page.more { // a stream that reads a long journal takes turns with others, rendered or not
			var over bool
			w.untimed(func() { over = s.awaitTurn(ctx, w, heartbeat.C, want) })
			if over {
				return s.cutShort(w, want)
			}
			var err error
			if page, err = s.renderEvents(&want); err != nil {
				return err // cuts the connection: an orderly end would say that this was all
			}
		}
		err := s.writeEvents(w, &want, page)
		if errors.Is(err, errParted) && want.follow {
			_ = w.flush()
			return nil
		}
		if errors.Is(err, errGone) {
			return nil // the reader has gone
		}
		if err != nil {
			return err // cuts the connection: an orderly end would say that this was all
		}
		if len(page.text) > 0 { // a page of seals may tell nothing
			heartbeat.Reset(max(s.config.Heartbeat, time.Millisecond))
		}
		switch {
		case want.limit == 0, !want.follow && !page.more:
			_ = w.end()
			return nil
		case page.more && !s.isOver(ctx):
			continue
		case !want.follow:
			return s.cutShort(w, want)
		}
		if done := s.pause(ctx, w, grown, heartbeat.C, want); done {
			return nil
		}
	}
}

// cutShort ends a stream before it has told everything. With follow, the stream ends in good order. Without
// follow, cutShort returns an error, which cuts the connection if the answer has begun. An orderly end would
// say that this was all.
func (s *eventHandlers) cutShort(w *stream, want eventQuery) error {
	if !want.follow {
		return registry.Errorf(registry.Unavailable, "this node is being stopped, or the client disconnected")
	}
	_ = w.flush()
	return nil
}

// errParted means that the journal no longer holds what the reader was told.
var errParted = errors.New("the journal's entries have been replaced since this client read them")

// awaitTurn waits for a turn to render events (eventHandlers.telling), and sends heartbeats meanwhile. If over is
// true, the stream must end, and no turn was taken.
func (s *eventHandlers) awaitTurn(ctx context.Context, w *stream, beat <-chan time.Time, want eventQuery) (over bool) {
	if !want.follow {
		beat = nil // without follow, the reader expects only events
	}
	s.tellers.Add(1)
	select {
	case s.telling <- struct{}{}:
		return false
	default:
	}
	defer func() {
		if over {
			s.tellers.Add(-1)
		}
	}()
	for {
		select {
		case s.telling <- struct{}{}:
			return false
		case <-beat:
			if !s.beat(w, want) {
				return true
			}
		case <-ctx.Done():
			return true
		case <-s.closed:
			return true
		}
	}
}

// writeEvents writes a page and moves want on. A stream holds no buffer while it waits. The headers say
// whether the answer is compressed. So they are sent with the first event, or when there is nothing to tell
// yet.
func (s *eventHandlers) writeEvents(w *stream, want *eventQuery, page *eventPage) error {
	// Checked only after the page was read: a page of a new history must not follow events that this history
	// lacks.
	if _, err := s.position(want.after); err != nil {
		return fmt.Errorf("%w: %w", errParted, err)
	}

	if w.write(page.text) != nil {
		return errGone
	}
	// The first write decides on compression. So the headers go out with the first event, or once there is none to wait for.
	headersDue := !page.more && !w.response.Committed
	if len(page.text) > 0 || headersDue {
		if w.flush() != nil {
			return errGone
		}
	}

	want.after = page.next
	if want.limit != math.MaxInt {
		want.limit -= page.told
	}
	return nil
}

// isOver reports whether the stream must end. pause checks this, too, but the stream of a reader that is far
// behind never pauses.
func (s *eventHandlers) isOver(ctx context.Context) bool {
	select {
	case <-s.closed:
		return true
	default:
		return ctx.Err() != nil
	}
}

// beat writes a heartbeat, which says that there was nothing to tell. A node that is cut off from its leader,
// or was removed, cannot know that. So beat returns false if this node would refuse the request now (DESIGN
// 9), and also if the reader has gone. The stream must then end.
func (s *eventHandlers) beat(w *stream, want eventQuery) bool {
	if !want.stale && s.cluster.Bounded() != nil {
		_ = w.flush()
		return false
	}
	sign := "\n"
	if want.sse {
		sign = ":\n\n"
	}
	return w.write([]byte(sign)) == nil && w.flush() == nil
}

// pause waits until the journal grows, and sends heartbeats meanwhile. If done is true, the stream has ended.
func (s *eventHandlers) pause(ctx context.Context, w *stream, grown <-chan struct{}, beat <-chan time.Time, want eventQuery) (done bool) {
	var due <-chan time.Time
	for {
		select {
		case <-grown:
			grown = nil
			due = time.After(s.turnOfAll())
		case <-due:
			return false
		case <-beat:
			if !s.beat(w, want) {
				return true
			}
		case <-ctx.Done():
			_ = w.flush()
			return true
		case <-s.closed:
			_ = w.flush()
			return true
		}
	}
}

// fanOut is how much each stream adds to the time that all streams together take to tell a new event.
const fanOut = 500 * time.Microsecond

// turnOfAll returns how long a stream waits before it tells a new event. All streams hear of it at once. If
// they all told it at once, other requests would wait behind hundreds of them. So each stream waits for a
// random time. A thousand streams tell an event within half a second.
func (s *eventHandlers) turnOfAll() time.Duration {
	return rand.N(time.Duration(s.limits.streams.Used())*fanOut + 1)
}
