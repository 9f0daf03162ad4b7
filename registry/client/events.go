package client

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Follow selects the events that Client.Events reads.
type Follow struct {
	// After is the Cursor of the last event that the caller already has. The zero Cursor starts at the first entry of the log.
	After wire.Cursor
	// Before, if not 0, makes the call end before the entry with this position. It cannot be used with Live.
	Before uint64
	// Live makes the call keep waiting for new events. Otherwise the call returns at the end of the log.
	Live bool
	// Seals includes the log's seals in the events.
	Seals bool
	// Disconnected is called with the reason before a live stream is resumed. It may be nil.
	Disconnected func(error)
	// Parted is called if a restore or a recovery has removed events that the caller has already read. The argument "last" is the
	// last event that is still in the log, and "why" describes what happened. The caller must discard the later events. Their
	// replacements are delivered next.
	//
	// If Parted is nil, Client.Events instead returns the "why" error, whose kind is Conflict. Client.Events also fails if the
	// log contains none of the events that the caller has read. In that case the client may have the URL of the wrong registry,
	// and such a mistake must not make the caller discard everything.
	Parted func(last wire.Cursor, why error)
}

// Events calls onEvent, in order, for every change that follows Follow.After in the log. If Follow.Seals is set, it also delivers
// the seals. No change is skipped: positions have gaps only where there are seals. No change is delivered twice, unless the
// registry's log has diverged (Follow.Parted). A broken stream is resumed where it stopped.
//
// Events returns when ctx is done, when onEvent returns an error, or at an error that is not retryable. It also returns if no
// node responds within Options.Retry. That time limit does not apply once a live stream has begun: Events then reconnects
// indefinitely.
//
// The error's kind is Unverifiable if the positions do not increase.
func (c *Client) Events(ctx context.Context, options Follow, onEvent func(wire.Event) error) error {
	r := reader{Follow: options, client: c, each: onEvent, nodes: failover{baseURLs: &c.baseURLs}}
	r.fresh, _ = ctx.Value(freshnessKey{}).(*Freshness)
	if r.fresh == nil {
		r.fresh = new(Freshness)
		ctx = WithFreshness(ctx, r.fresh)
	}
	*r.fresh = Freshness{}
	r.advance(options.After)

	for {
		err := r.read(ctx)
		stop, stops := errors.AsType[callbackError](err)
		switch {
		case stops:
			return stop.error
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil && !options.Live:
			return nil
		case err == nil:
			err = registry.Errorf(registry.Unavailable, "the registry ended the stream")
		}

		if r.rewind(err) {
			continue
		}
		if err := r.resume(ctx, err); err != nil {
			return err
		}
	}
}

// A reader holds the state of one call of Events. It advances its After field to the Cursor of each event that it reads.
type reader struct {
	Follow
	client   *Client
	each     func(wire.Event) error
	nodes    failover
	fresh    *Freshness    // freshness of the last response
	begun    bool          // a node has responded
	waits    bool          // the request has a min_index for this client's own writes
	pause    time.Duration // backoff before the next attempt
	deadline time.Time     // when to give up, unless a live stream has begun
}

// The method read consumes one stream to its end.
func (r *reader) read(ctx context.Context) error {
	path := wire.EventsPath
	if r.Seals {
		path = wire.SealsPath
	}

	limit := 0
	if r.Before > 0 {
		if r.After.Next >= r.Before {
			return nil
		}
		limit = int(min(r.Before-r.After.Next, math.MaxInt32))
	}

	ask := r.client.read(path(r.After, limit, r.Live))
	ask.accept = wire.TypeNDJSON
	ask.live = r.Live
	r.waits = ask.minIndex != nil
	ask.opened = func() { r.begun = true }
	err := r.client.stream(ctx, &r.nodes, ask, formEvent, r.event)

	// A Cursor without a timeline number means the current timeline. Store that number, so that a later restore is detected.
	if r.After.Next > 0 && r.After.Epoch == 0 {
		r.After.Epoch = r.fresh.Index.Epoch
	}
	return err
}

func (r *reader) event(line []byte) error {
	var e wire.Event
	if err := wire.Decode(line, &e); err != nil {
		return err
	}
	if e.Position < r.After.Next {
		return registry.Errorf(registry.Unverifiable, "the registry sent events out of order: position %d came after %d",
			e.Position, r.After.Number())
	}

	// The client asks the node for a number of events, not for a range of positions. Seals take up positions, so a stream that
	// omits them can run past r.Before.
	if r.Before > 0 && e.Position >= r.Before {
		return nil
	}

	if e.Cursor.Next != e.Position+1 {
		return registry.Errorf(registry.Unverifiable, "the registry sent the event at position %d with the cursor %s", e.Position, e.Cursor)
	}
	r.advance(e.Cursor)
	if err := r.each(e); err != nil {
		return callbackError{err}
	}
	return nil
}

// The method advance notes that all events up to a Cursor were read. It resets the backoff and the retry deadline.
func (r *reader) advance(to wire.Cursor) {
	r.After = to
	r.pause = firstPause
	r.nodes.broken = 0
	r.deadline = now().Add(r.client.options.Retry)
}

// rewind moves the cursor back to the last event that is still in the log, and calls Parted. It returns false if err names no
// such event, or if Parted is nil.
func (r *reader) rewind(err error) bool {
	refusal, _ := errors.AsType[*registry.Error](err)
	last, ok := partedAt(refusal)
	if !ok || r.Parted == nil {
		return false
	}
	if last.Next == 0 || last.Next >= r.After.Next {
		return false
	}

	r.Parted(last, err)
	r.After = last
	return true
}

// resume waits until it is time to reconnect after err, and returns nil. It returns an error if the call must end.
func (r *reader) resume(ctx context.Context, err error) error {
	refusal, _ := errors.AsType[*registry.Error](err)
	// If the registry has lost this client's writes, retry at once: the next request will not wait for those writes.
	lostWrites := refusal != nil && refusal.MinIndex != ""
	lost := r.Live && r.waits && lostWrites
	again := r.nodes.next(err) || lost

	wait := max(jitter(r.pause), min(retryAfter(err), lastPause))
	patient := r.begun && r.Live || now().Add(wait).Before(r.deadline)
	if !again && !(isRetryable(err) && patient) {
		return err
	}

	wasConnected := r.begun || lost
	if r.Disconnected != nil && r.Live && wasConnected {
		r.Disconnected(err)
	}
	if again {
		return nil
	}
	r.pause = min(2*r.pause, lastPause)
	timeutil.Sleep(ctx, wait)
	return ctx.Err()
}

// partedAt returns the cursor in err.After, if there is one. After a restore, a registry uses that field to name the last event
// that the client has read and that the log still contains.
func partedAt(err *registry.Error) (last wire.Cursor, ok bool) {
	if err == nil || err.After == "" {
		return last, false
	}
	last, parseErr := wire.ParseCursor(err.After)
	return last, parseErr == nil
}

// The function now is used only for backoff, deadlines and Retry-After dates. Nothing that is signed or stored depends on it.
func now() time.Time { return time.Now() }
