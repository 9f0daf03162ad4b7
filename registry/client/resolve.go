package client

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Resolve resolves any number of identifiers, up to wire.MaxResolve in one request. It calls each with every
// answer, in the order of ids. A refused identifier is an answer, not an error. Resolve ends at the first
// error of the connection, of each, or of a whole request.
//
// A resolver may refuse single identifiers with status 429. Resolve asks for these again after their Retry-After, for as
// long as Options.Retry allows for each request. When that time is over, the refusal is the answer.
func (c *Client) Resolve(ctx context.Context, ids []registry.ID, each func(wire.ResolveLine) error) error {
	for some := range slices.Chunk(ids, wire.MaxResolve) {
		b := &resolveBatch{client: c, ids: some, each: each, held: map[int]heldLine{}}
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

// maxHeldBytes limits the text of the answers that wait behind a rate-limited one. Later identifiers are asked for again.
const maxHeldBytes = 32 << 20

// resolveBatch is one request of Resolve, with its retries.
type resolveBatch struct {
	client *Client
	ids    []registry.ID
	each   func(wire.ResolveLine) error

	delivered int              // how many answers each has received
	held      map[int]heldLine // by index in ids: the answers that each has not received yet
	heldBytes int
}

// heldLine is an answer that waits for its turn. If it is rate-limited, it also waits for a better answer.
type heldLine struct {
	wire.ResolveLine
	size int
}

func rateLimited(l wire.ResolveLine) bool { return l.Status == http.StatusTooManyRequests }

// run delivers all answers, or returns an error. An error of each has the type stopped.
func (b *resolveBatch) run(ctx context.Context) error {
	err := b.client.retry(ctx, func(nodes *turns) error { return b.ask(ctx, nodes) })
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

// unanswered returns the identifiers that have no answer or a rate-limited one, and their indexes in b.ids.
func (b *resolveBatch) unanswered() (ids []registry.ID, indexes []int) {
	for i := b.delivered; i < len(b.ids); i++ {
		if line, ok := b.held[i]; !ok || rateLimited(line.ResolveLine) {
			ids = append(ids, b.ids[i])
			indexes = append(indexes, i)
		}
	}
	return ids, indexes
}

// ask makes one request for the unanswered identifiers. The error's kind is Quota if some are still rate-limited.
func (b *resolveBatch) ask(ctx context.Context, nodes *turns) error {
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

	err = b.client.stream(ctx, nodes, r, formRecord, func(text []byte) error {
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
		return b.receive(ctx, index, heldLine{line, len(text)})
	})
	switch {
	case err != nil:
		return err
	case len(indexes) > 0:
		return registry.Errorf(registry.Unavailable, "batch: the registry's response ended before it answered %d of "+
			"the identifiers", len(indexes))
	case b.delivered < len(b.ids):
		return b.quotaError()
	}
	return nil
}

// receive takes the answer for b.ids[index], and delivers all answers whose turn has come.
func (b *resolveBatch) receive(ctx context.Context, index int, line heldLine) error {
	b.heldBytes += line.size - b.held[index].size
	b.held[index] = line

	if err := b.deliver(ctx, b.client.options.Retry <= 0); err != nil {
		return err
	}
	isHeld := index >= b.delivered
	if isHeld && b.heldBytes > maxHeldBytes {
		return b.quotaError()
	}
	return nil
}

// deliver passes the held answers to each, in order, up to the first that is missing. Unless lastTry is true, it also stops
// at one that is rate-limited.
func (b *resolveBatch) deliver(ctx context.Context, lastTry bool) error {
	for {
		line, ok := b.held[b.delivered]
		if !ok {
			return nil
		}
		if rateLimited(line.ResolveLine) && !lastTry {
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

// quotaError makes Client.retry wait for the longest Retry-After of the rate-limited answers.
func (b *resolveBatch) quotaError() error {
	var wait time.Duration
	for _, line := range b.held {
		if rateLimited(line.ResolveLine) && line.Problem != nil {
			wait = max(wait, line.Problem.Err().RetryAfter)
		}
	}
	return &registry.Error{Kind: registry.Quota, RetryAfter: wait,
		Detail: "batch: the server limits the rate of lookups from this address, and has not answered all identifiers"}
}

// answers reports whether a line is about id. If id is not a valid identifier, the registry repeats only the
// beginning of it.
func answers(l wire.ResolveLine, id string) bool {
	if l.ID == id {
		return true
	}
	return l.Status == http.StatusBadRequest && l.ID != "" && strings.HasPrefix(id, l.ID)
}
