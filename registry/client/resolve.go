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

// Resolve resolves any number of identifiers, up to wire.MaxResolve in one request. It calls each with every
// answer, in the order of ids. A refused identifier is an answer, not an error. Resolve ends at the first
// error of the connection, of each, or of a whole request.
//
// A resolver may refuse single identifiers with status 429. Resolve asks for these again after their Retry-After, for as
// long as Options.Retry allows for each request. When that time is over, the refusal is the answer.
//
// It also asks again for identifiers whose country the resolver cannot reach (status 503), or whose provider's country.
// There, Options.Retry counts once for each country and outage, across calls, and the last try may come up to a quarter of that time,
// plus 2 s, later. If ctx has a deadline, the retries of an outage take at most half of the time that is left when Resolve meets it,
// and less if other countries have stayed down. Resolve then delivers those identifiers with their last answers. After a
// cancellation, it delivers none that were waiting.
func (c *Client) Resolve(ctx context.Context, ids []registry.ID, each func(wire.ResolveLine) error) error {
	down := outageDeadlines{}
	for some := range slices.Chunk(ids, wire.MaxResolve) {
		b := &resolveBatch{client: c, ids: some, each: each, began: time.Now(), down: down,
			held: map[int]heldLine{}, unreachable: map[registry.ID]bool{}}
		err := b.run(ctx)
		if s, ok := err.(stopped); ok {
			return s.error
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// maxHeldBytes limits the text of the answers that wait behind one that is retried. Later identifiers are asked for again.
const maxHeldBytes = 32 << 20

// resolveBatch is one request of Resolve, with its retries.
type resolveBatch struct {
	client *Client
	ids    []registry.ID
	each   func(wire.ResolveLine) error

	delivered int              // how many answers each has received
	held      map[int]heldLine // by index in ids: the answers that each has not received yet
	heldBytes int
	began     time.Time

	unreachable map[registry.ID]bool // providers whose outage is being retried
	down        outageDeadlines      // shared by all requests of the call
}

// heldLine is an answer that waits for its turn.
type heldLine struct {
	wire.ResolveLine
	size int

	retried    bool             // it also waits for a better answer
	outage     registry.Country // whose outage this answer or an earlier one for the identifier has met
	retryUntil time.Time        // when the retries of that outage end; zero without an outage, or if the caller has no deadline
	awaits     registry.ID      // the unreachable provider for which a record is retried

	// These are of the latest response, which may be a refusal that has not replaced the record.
	lastStatus int
	retryAfter time.Duration
}

// errHeldFull ends a request whose answers find no more room.
var errHeldFull = errors.New("too many answers are held")

// run delivers all answers, or returns an error. An error of each has the type stopped.
func (b *resolveBatch) run(ctx context.Context) error {
	err := b.askUntilFinal(ctx)
	if _, isStopped := err.(stopped); isStopped {
		return err
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) { // a response that has stalled may have left answers behind an outage
		return cmp.Or(b.deliver(ctx, false), err)
	}
	if !passing(err) || ctx.Err() != nil {
		return err
	}

	// The time for retries is over.
	if err := b.deliver(ctx, true); err != nil {
		return err
	}
	if b.delivered < len(b.ids) {
		return err
	}
	return nil
}

// askUntilFinal repeats the request for the lines that are retried.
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

// askOnce gets one response for the unanswered identifiers. If it retries outages, it gives up when their time is over, without
// an error.
func (b *resolveBatch) askOnce(ctx context.Context) error {
	request := ctx
	if deadline := b.beginOutageRetry(); !deadline.IsZero() {
		var cancel context.CancelFunc
		request, cancel = context.WithDeadline(ctx, deadline)
		defer cancel()
	}

	err := b.client.retry(request, func(nodes *turns) error { return b.ask(ctx, request, nodes) })
	_, isStopped := err.(stopped)
	if !isStopped && request.Err() != nil && ctx.Err() == nil {
		return nil
	}
	return err
}

// classify decides whether a line is retried, which it is if its failure may end within the retry time. It also tracks the outages
// of countries.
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
		held.retried = held.outage != "" && c.outages.Failed(string(held.outage), line.ID, held.retryAfter)
	}
	return held
}

// awaitedProvider returns a provider whose endpoint a resolver's record lacks because of an outage that may end within the retry
// time. It returns "" if there is none.
func (c *Client) awaitedProvider(r *wire.Record) (awaited registry.ID) {
	fresh := r.Proof != nil && !r.Proof.Stale
	if fresh {
		country, _ := proof.SplitOrigin(r.Proof.Origin)
		c.outages.Succeeded(string(country), string(r.ID))
	}

	for _, s := range r.Strands {
		provider, err := registry.ParseID(string(s.Provider))
		if err != nil {
			continue
		}

		country := string(provider.Country())
		if fresh && s.Withheld == "" {
			c.outages.Succeeded(country, string(provider))
		}
		if s.Withheld == registry.CountryUnreachable && c.outages.Failed(country, string(provider), listretry.UnknownWait) {
			awaited = provider
		}
	}
	return awaited
}

// failedCountry returns the country of a line with status 503. If the line names none, it is that of the identifier.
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

// unanswered returns the identifiers to ask for next, and their indexes in b.ids.
//
// Of the records that wait for an unreachable provider, it returns only the first, as a probe. A resolver counts each as a cache
// miss, so asking for all of them in each round would use up the caller's rate limit.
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

// ask makes one request for the unanswered identifiers. The context request may end before the caller's ctx.
func (b *resolveBatch) ask(ctx, request context.Context, nodes *turns) error {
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
		if len(indexes) == 0 || !answers(line, string(b.ids[indexes[0]])) {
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

// receive takes the answer for b.ids[index], and delivers all answers whose turn has come.
func (b *resolveBatch) receive(ctx context.Context, index int, line heldLine) error {
	before := b.held[index]
	delete(b.unreachable, before.awaits)

	// A record that only lacks an endpoint is better than a temporary refusal.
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

// deliver passes the held answers to each, in order, up to the first that is missing. Unless lastTry is true, it also stops
// at one that is retried.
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
		if err := b.each(b.client.followed(ctx, line.ResolveLine)); err != nil {
			return stopped{err}
		}
	}
}

// pendingRefusal summarises the lines that are retried. Rate-limited lines set the wait if there are any, so that the long pauses of a
// dead country do not use up their retry time.
func (b *resolveBatch) pendingRefusal() *registry.Error {
	waits := map[int]time.Duration{} // the longest, by status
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

// answers reports whether a line is about id. If id is not a valid identifier, the registry repeats only the
// beginning of it.
func answers(l wire.ResolveLine, id string) bool {
	if l.ID == id {
		return true
	}
	return l.Status == http.StatusBadRequest && l.ID != "" && strings.HasPrefix(id, l.ID)
}
