package client

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/listretry"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Resolve resolves any number of identifiers, in requests of up to wire.MaxResolve. It passes one result line per identifier to
// the callback, in the order of recordIDs. A failure for one identifier is a result, not an error. Resolve returns early if the
// connection, the callback or a whole request fails.
//
// A resolver may rate-limit individual identifiers with status 429. Resolve retries them after their Retry-After, for up to
// Options.Retry per request. After that, it delivers the 429 line.
//
// Resolve also retries an identifier during an outage. An outage means that the resolver cannot reach either the identifier's
// country (status 503), or the country of one of the record's providers. The retries for one outage last for Options.Retry in
// total, across all calls. The last attempt may come after that limit, by up to Options.Retry/4 + 2 s.
//
// If ctx has a deadline, an outage's retries take at most half of the time that remains when Resolve first sees the outage. They
// take less if other countries are still down. When the retries end, Resolve delivers the last result for each affected
// identifier. If ctx is cancelled, Resolve delivers none of the waiting results.
func (c *Client) Resolve(ctx context.Context, recordIDs []registry.ID, onResult func(wire.ResolveLine) error) error {
	down := outageDeadlines{}
	for some := range slices.Chunk(recordIDs, wire.MaxResolve) {
		b := &resolveBatch{client: c, ids: some, each: onResult, began: time.Now(), down: down,
			held: map[int]heldLine{}, unreachable: map[registry.ID]bool{}}
		err := b.run(ctx)
		if s, ok := err.(callbackError); ok {
			return s.error
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// maxHeldBytes limits the total size of the results that are buffered while an earlier identifier is being retried. Results that
// do not fit are requested again later.
const maxHeldBytes = 32 << 20

// resolveBatch holds the state for one batch of identifiers in a call of Resolve, across the first request and its retries.
type resolveBatch struct {
	client *Client
	ids    []registry.ID
	each   func(wire.ResolveLine) error

	delivered int              // number of results passed to the callback
	held      map[int]heldLine // results not yet passed to the callback, by index in ids
	heldBytes int
	began     time.Time

	unreachable map[registry.ID]bool // providers whose outage is being retried
	down        outageDeadlines      // outage deadlines, shared by all batches in this call of Resolve
}

// heldLine is a result that is buffered until all earlier results are delivered.
type heldLine struct {
	wire.ResolveLine
	size int

	retried bool             // the identifier will be requested again
	outage  registry.Country // the country whose outage affected this or an earlier result for the identifier
	// retryUntil is when the retries for that outage end. It is zero if there is no outage, or if the caller has no deadline.
	retryUntil time.Time
	awaits     registry.ID // the unreachable provider for which the record is being retried

	// These fields hold the status and Retry-After of the latest response for the identifier. If that response was an error,
	// ResolveLine may still hold the record from an earlier response.
	lastStatus int
	retryAfter time.Duration
}

// errHeldFull aborts a request when the buffered results exceed maxHeldBytes.
var errHeldFull = errors.New("too many answers are held")

// The method run delivers all results, or returns an error. If the callback fails, its error is wrapped in the type
// callbackError.
func (b *resolveBatch) run(ctx context.Context) error {
	err := b.askUntilFinal(ctx)
	if _, isStopped := err.(callbackError); isStopped {
		return err
	}
	// The caller's deadline has passed, for example because a response stalled. Finished results may still be buffered behind a
	// line whose outage retries have ended. Deliver those results before returning the error.
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return cmp.Or(b.deliver(ctx, false), err)
	}
	if !isRetryable(err) || ctx.Err() != nil {
		return err
	}

	// The time for retries is over, so deliver the latest result for each identifier, even if it is a temporary error.
	if err := b.deliver(ctx, true); err != nil {
		return err
	}
	if b.delivered < len(b.ids) {
		return err
	}
	return nil
}

// askUntilFinal repeats the request until no line needs a retry.
func (b *resolveBatch) askUntilFinal(ctx context.Context) error {
	for pause := firstPause; ; pause = min(2*pause, time.Second) {
		if err := b.askOnce(ctx); err != nil {
			return err
		}

		if ctx.Err() == nil {
			b.endOutageRetries(max(pause, b.pendingRefusal().RetryAfter))
			if err := b.deliver(ctx, false); err != nil {
				return err
			}
		}
		if b.delivered == len(b.ids) {
			return nil
		}

		refusal := b.pendingRefusal()
		if !timeutil.Sleep(ctx, max(jitter(pause), refusal.RetryAfter)) {
			return refusal
		}
	}
}

// askOnce gets one response for the identifiers that have no final result. If the retry deadline for outages passes during the
// request, it gives up and returns nil.
func (b *resolveBatch) askOnce(ctx context.Context) error {
	request := ctx
	if deadline := b.beginOutageRetry(); !deadline.IsZero() {
		var cancel context.CancelFunc
		request, cancel = context.WithDeadline(ctx, deadline)
		defer cancel()
	}

	err := b.client.retry(request, func(nodes *failover) error { return b.ask(ctx, request, nodes) })
	_, isStopped := err.(callbackError)
	if !isStopped && request.Err() != nil && ctx.Err() == nil {
		return nil
	}
	return err
}

// classify marks a line for retry if its failure may end within the retry time. It also tracks which countries have an outage.
func (b *resolveBatch) classify(line wire.ResolveLine, size int) heldLine {
	held := heldLine{ResolveLine: line, size: size, lastStatus: line.Status, retryAfter: retryAfterOf(line)}
	c := b.client
	if c.options.Retry <= 0 {
		return held
	}

	switch {
	case line.Status == http.StatusOK && line.Record != nil:
		held.awaits = c.awaitedProvider(line.Record)
		if held.awaits != "" {
			held.outage = held.awaits.Country()
			held.retried = true
		}
	case line.Status == http.StatusTooManyRequests:
		held.retried = time.Since(b.began)+held.retryAfter <= c.options.Retry
	case line.Status == http.StatusServiceUnavailable:
		held.outage = failedCountry(line)
		held.retried = held.outage != "" && c.outages.RecordFailure(string(held.outage), line.ID, held.retryAfter)
	}
	return held
}

// awaitedProvider returns a provider whose endpoint is missing from r because of an outage that may end within the retry time. It
// returns "" if there is no such provider.
func (c *Client) awaitedProvider(r *wire.Record) (awaited registry.ID) {
	fresh := r.Proof != nil && !r.Proof.Stale
	if fresh {
		country, _ := proof.SplitOrigin(r.Proof.Origin)
		c.outages.RecordSuccess(string(country), string(r.ID))
	}

	for _, s := range r.Strands {
		provider, err := registry.ParseID(string(s.Provider))
		if err != nil {
			continue
		}

		country := string(provider.Country())
		if fresh && s.Withheld == "" {
			c.outages.RecordSuccess(country, string(provider))
		}
		if s.Withheld == registry.CountryUnreachable && c.outages.RecordFailure(country, string(provider), listretry.UnknownWait) {
			awaited = provider
		}
	}
	return awaited
}

// failedCountry returns the unreachable country that a 503 line names, or else the country of the line's identifier.
func failedCountry(line wire.ResolveLine) registry.Country {
	if line.Problem != nil && line.Problem.Country != "" {
		return line.Problem.Country
	}
	if id, err := registry.ParseID(line.ID); err == nil {
		return id.Country()
	}
	return ""
}

func retryAfterOf(line wire.ResolveLine) time.Duration {
	if line.Problem == nil {
		return 0
	}
	return line.Problem.Err().RetryAfter
}

// unanswered returns the identifiers to request next, and their indexes in b.ids.
//
// If several records wait for the same unreachable provider, only the first record's identifier is returned, as a probe. A
// resolver counts each such record as a cache miss, so requesting them all in each round would use up the caller's rate limit.
func (b *resolveBatch) unanswered() (ids []registry.ID, indexes []int) {
	probed := map[registry.ID]bool{}
	for i := b.delivered; i < len(b.ids); i++ {
		line, isHeld := b.held[i]
		if isHeld && !line.retried {
			continue
		}
		if b.unreachable[line.awaits] && probed[line.awaits] {
			continue
		}

		probed[line.awaits] = true
		ids = append(ids, b.ids[i])
		indexes = append(indexes, i)
	}
	return ids, indexes
}

// ask sends one request for the identifiers that have no final result. The context named "request" may end before the caller's
// ctx.
func (b *resolveBatch) ask(ctx, request context.Context, nodes *failover) error {
	ids, indexes := b.unanswered()
	body, err := wire.Encode(ids)
	if err != nil {
		return err
	}
	r := b.client.read(wire.PathResolve)
	r.method = http.MethodPost
	r.typ = wire.TypeJSON
	r.body = body
	r.accept = wire.TypeNDJSON

	err = b.client.stream(request, nodes, r, formRecord, func(text []byte) error {
		var line wire.ResolveLine
		if err := wire.Decode(text, &line); err != nil {
			return err
		}
		if len(indexes) == 0 || !isResultFor(line, string(b.ids[indexes[0]])) {
			return registry.Errorf(registry.Unverifiable, "the registry's answer to a batch lookup is invalid: "+
				"the identifier %.80q is out of order or was not asked for", line.ID)
		}

		index := indexes[0]
		indexes = indexes[1:]
		return b.receive(ctx, index, b.classify(line, len(text)))
	})
	switch {
	case errors.Is(err, errHeldFull):
		return nil
	case err != nil:
		return err
	case len(indexes) > 0:
		return registry.Errorf(registry.Unavailable, "batch: the registry's response ended before it answered %d of "+
			"the identifiers", len(indexes))
	}
	return nil
}

// receive buffers the result for b.ids[index], and delivers all results that are now next in order.
func (b *resolveBatch) receive(ctx context.Context, index int, line heldLine) error {
	before := b.held[index]
	delete(b.unreachable, before.awaits)

	// If an earlier response had the record and lacked only an endpoint, keep that record instead of a temporary error.
	isTemporary := line.Status == http.StatusTooManyRequests || line.Status == http.StatusServiceUnavailable
	if before.awaits != "" && isTemporary {
		line.ResolveLine = before.ResolveLine
		line.size = before.size
		line.awaits = before.awaits
	}

	if before.outage != "" && !isTemporary && !lacksProvider(line.Record) {
		delete(b.down, before.outage)
	}

	line.outage = cmp.Or(line.outage, before.outage)
	line.retryUntil = before.retryUntil
	if line.outage != "" && line.retryUntil.IsZero() {
		line.retryUntil = b.down.deadline(ctx, line.outage)
	}
	if line.isTooLate(line.retryAfter) {
		line.retried = false
	}
	if line.retried && line.awaits != "" {
		b.unreachable[line.awaits] = true
	}

	b.heldBytes += line.size - before.size
	b.held[index] = line

	if err := b.deliver(ctx, false); err != nil {
		return err
	}
	isHeld := index >= b.delivered
	if isHeld && b.heldBytes > maxHeldBytes {
		return errHeldFull
	}
	return nil
}

// deliver passes the buffered results to the callback, in order, and stops at the first missing one. Unless lastTry is true, it
// also stops at a result that is being retried.
func (b *resolveBatch) deliver(ctx context.Context, lastTry bool) error {
	for {
		line, ok := b.held[b.delivered]
		if !ok {
			return nil
		}
		if line.retried && !lastTry && !line.isTooLate(0) {
			return nil
		}

		delete(b.held, b.delivered)
		b.heldBytes -= line.size
		b.delivered++
		if err := b.each(b.client.followReferral(ctx, line.ResolveLine)); err != nil {
			return callbackError{err}
		}
	}
}

// pendingRefusal returns an error that summarises the lines being retried. If any lines are rate-limited, the error's RetryAfter
// comes from those lines alone. The lines of an unreachable country have a long Retry-After, and waiting that long would leave no
// time to retry the rate-limited lines.
func (b *resolveBatch) pendingRefusal() *registry.Error {
	waits := map[int]time.Duration{} // the longest Retry-After for each HTTP status
	for _, line := range b.held {
		if line.retried {
			waits[line.lastStatus] = max(waits[line.lastStatus], line.retryAfter)
		}
	}

	if wait, limited := waits[http.StatusTooManyRequests]; limited {
		return &registry.Error{Kind: registry.Quota, RetryAfter: wait, Cause: cause.RateLimit,
			Detail: "batch: the server limits the rate of lookups from this address, and has not answered all identifiers"}
	}
	return &registry.Error{Kind: registry.Unavailable, RetryAfter: waits[http.StatusServiceUnavailable],
		Detail: "batch: the server cannot reach the countries of some identifiers"}
}

// isResultFor reports whether l is the result for id. If id is not a valid identifier, the registry echoes only a prefix of it.
func isResultFor(l wire.ResolveLine, id string) bool {
	if l.ID == id {
		return true
	}
	return l.Status == http.StatusBadRequest && l.ID != "" && strings.HasPrefix(id, l.ID)
}
