package api

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// POST /v1/resolve splits a batch into chunks. Several goroutines render the chunks, because each may wait for the disk, and
// the handler writes them in order. Only a few finished chunks are buffered, so that a slow client costs little memory.
const (
	chunkSize  = 32       // identifiers
	chunkBytes = 64 << 10 // a chunk of this length is written before the rest of it is rendered
	batchWidth = 16       // goroutines of one batch
	chunkAhead = 4        // finished chunks that are buffered, in addition to those being rendered
	firstAhead = 2        // chunks that are rendered before the client has read one: some clients never read
)

// chunk is a part of a batch. When done is closed, out has the rendered lines, and ids the identifiers that did not fit.
type chunk struct {
	ids  []string
	out  *[]byte
	done chan struct{}
}

// buffers holds buffers for answers that are written piece by piece.
var buffers = sync.Pool{New: func() any {
	b := make([]byte, 0, 64<<10)
	return &b
}}

// putBuffer returns a buffer to the pool, unless it has grown large.
func putBuffer(b *[]byte) {
	if cap(*b) <= 4*chunkBytes {
		*b = (*b)[:0]
		buffers.Put(b)
	}
}

// batchResolver answers for many identifiers in one request.
type batchResolver struct {
	*resolveHandlers
	format format
}

// resolveBatch answers POST /v1/resolve and POST /v1/resolve.json.
func (s batchResolver) resolveBatch(c *echo.Context) error {
	r := c.Request()
	if err := expectType(r, wire.TypeJSON); err != nil {
		return err
	}
	q, fresh, err := readQuery(r, wire.ParamHint, wire.ParamAfter)
	if err != nil {
		return err
	}
	hint, err := parseHint(q)
	if err != nil {
		return err
	}
	after, err := s.records.changesCursor(q)
	if err != nil {
		return err
	}
	if err := checkPreconditions(r); err != nil {
		return err
	}

	from := s.limits.Source(r)
	if err := s.limits.resolves.Take(from, 1); err != nil { // before the body, which may arrive slowly
		return err
	}
	defer s.limits.resolves.Give(from, 1)
	memory := limit.Reservation{Of: s.limits.memory, From: from}
	defer memory.Release()

	body, err := s.readBody(c, wire.MaxResolveBytes, &memory)
	if err != nil {
		return err
	}
	ids, err := parseIdentifiers(body)
	if err != nil {
		return err
	}
	chunksInMemory := min(len(ids)/chunkSize, batchWidth+chunkAhead)
	bodyBytes := 2 * len(body) // the text and its parsed form
	if err := memory.Resize(bodyBytes + chunksInMemory*chunkBytes); err != nil {
		return err
	}

	at, err := s.records.readBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	s.limits.charge(from, len(ids)/wire.ResolveCost) // a long batch counts as several requests in the rate limit
	s.metrics.ids.Add(float64(len(ids)))

	w := s.newCompressedStream(c)
	defer w.close()
	setCommonHeaders(w.header())
	w.header()["Content-Type"] = valueNDJSON
	w.header()["Cache-Control"] = valueNoStore
	at.put(w.header())

	var out lineWriter = w
	if s.format == asPlainJSON {
		w.header()["Content-Type"] = valueJSON
		out = &arrayStream{stream: w}
	}
	// On a node, lines calls resolveAll below. A resolver has its own implementation (resolver_batch.go).
	return s.records.lines(s, c, ids, lookup{fresh: fresh.consistency == wire.Linearizable, hint: hint, after: after}, out, &memory)
}

// parseIdentifiers reads a JSON array of strings, at most wire.MaxResolve. Identifiers need no escapes, so it
// first tries a fast scan. A text with escapes, or one that is not a plain array of strings, goes to the
// strict parser. The error's kind is Invalid or TooLarge.
func parseIdentifiers(body []byte) ([]string, error) {
	ids, ok := scanStrings(string(body))
	if !ok {
		ids = nil
		if err := jws.DecodeJSON(body, &ids); err != nil {
			return nil, invalid("request body: %v: expected an array of identifiers", err)
		}
	}
	if len(ids) > wire.MaxResolve {
		return nil, registry.Errorf(registry.TooLarge, "the request body has %d identifiers: expected at most %d",
			len(ids), wire.MaxResolve)
	}
	return ids, nil
}

// scanStrings splits a text like ["a","b"] without unescaping. It returns false if the text is anything else,
// or contains escapes. The strings share the memory of text.
func scanStrings(text string) (list []string, ok bool) {
	i := skipSpace(text, 0)
	if i == len(text) || text[i] != '[' {
		return nil, false
	}
	const elementBytes = 72 // about the length of an identifier with its quotes and comma
	list = make([]string, 0, min(len(text)/elementBytes+1, wire.MaxResolve+1))
	i = skipSpace(text, i+1)
	if i < len(text) && text[i] == ']' {
		return list, skipSpace(text, i+1) == len(text)
	}

	for {
		i = skipSpace(text, i)
		if i == len(text) || text[i] != '"' {
			return nil, false
		}

		start := i + 1
		for i = start; i < len(text) && text[i] != '"'; i++ {
			if c := text[i]; c == '\\' || c < ' ' || c > '~' {
				return nil, false
			}
		}
		if i == len(text) {
			return nil, false
		}

		list = append(list, text[start:i])

		i = skipSpace(text, i+1)
		if i == len(text) {
			return nil, false
		}
		switch text[i] {
		case ',':
			i++
		case ']':
			return list, skipSpace(text, i+1) == len(text)
		default:
			return nil, false
		}
	}
}

// skipSpace returns the index of the first byte from i on that is not JSON whitespace, or len(s).
func skipSpace(s string, i int) int {
	for ; i < len(s); i++ {
		switch s[i] {
		case ' ', '\n', '\t', '\r':
		default:
			return i
		}
	}
	return i
}

// resolveAll renders the lines of all ids and writes them in order. It returns when all its goroutines have ended. An error
// means that the response is incomplete; a disconnected client is not an error. request is the request's ID, for the log.
func (s batchResolver) resolveAll(ctx context.Context, ids []string, w lineWriter, request string) error {
	// One goroutine cuts ids into chunks, and sends each chunk to two channels. From work, one of width goroutines takes it
	// and renders it. From order, writeInOrder takes it, waits until it is rendered, and writes it.
	width := min(batchWidth, (len(ids)+chunkSize-1)/chunkSize)
	work := make(chan *chunk)
	order := make(chan *chunk, width+chunkAhead)
	credits := make(chan struct{}, width+chunkAhead) // each allows one more chunk to start
	for range firstAhead {
		credits <- struct{}{}
	}

	ctx, stop := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		defer close(work)
		defer close(order)
		for len(ids) > 0 {
			n := min(chunkSize, len(ids))
			next := &chunk{ids: ids[:n], out: buffers.Get().(*[]byte), done: make(chan struct{})}
			ids = ids[n:]
			select {
			case <-credits:
			case <-ctx.Done():
				return
			}
			select {
			case order <- next: // blocks while the client is behind
			case <-ctx.Done():
				return
			}
			work <- next // one of the goroutines below always takes it
		}
	})

	for range width {
		running.Go(func() {
			for part := range work {
				s.renderChunk(part, request)
				close(part.done)
			}
		})
	}

	err := s.writeInOrder(ctx, order, credits, w, request)
	stop()
	running.Wait()
	switch {
	case err == nil:
		_ = w.end()
	case errors.Is(err, errClientGone):
		return nil
	}
	return err
}

// writeInOrder writes the chunks. Each written chunk earns two credits, so the read-ahead grows as in TCP's slow start.
func (s batchResolver) writeInOrder(ctx context.Context, order <-chan *chunk, credits chan<- struct{}, w lineWriter, request string) error {
	for part := range order {
		w.withoutDeadline(func() { <-part.done })
		err := w.write(*part.out)
		// A chunk that reached chunkBytes has identifiers left. Render and write these here.
		for err == nil && len(part.ids) > 0 && ctx.Err() == nil {
			*part.out = (*part.out)[:0]
			w.withoutDeadline(func() { s.renderChunk(part, request) })
			err = w.write(*part.out)
		}
		putBuffer(part.out)
		if err != nil {
			return errClientGone
		}

		for range 2 {
			select {
			case credits <- struct{}{}:
			default: // the read-ahead is at its maximum
			}
		}
	}
	return ctx.Err() // the last chunks may be missing
}

// renderChunk renders the next lines of part, up to chunkBytes.
func (s batchResolver) renderChunk(part *chunk, request string) {
	s.workerTokens <- struct{}{} // a semaphore for all batches, so that they leave processor time for other requests
	defer func() { <-s.workerTokens }()
	defer s.throttle.pauseAfter(time.Now())
	for len(part.ids) > 0 && len(*part.out) < chunkBytes {
		*part.out = s.appendResolved(*part.out, nil, part.ids[0], lookup{}, request)
		part.ids = part.ids[1:]
	}
}

// appendResolved looks did up, and writes its line (wire.ResolveLine). r and how are the HTTP request and the lookup's options,
// which only a resolver needs; a node passes zero values. request is the request's ID, for the log. A panic becomes the error
// of the line: outside the handler's goroutine, it would end the process.
func (s batchResolver) appendResolved(dst []byte, r *http.Request, did string, how lookup, request string) (out []byte) {
	start := len(dst)
	defer func() {
		if p := recover(); p != nil {
			out = s.appendRefused(dst[:start], did, request, newPanicError(p))
		}
	}()

	dst = append(dst, `{"id":`...)
	dst = appendString(dst, did)
	dst = append(dst, `,"status":200,"record":`...)
	bypassesCache := how.fresh || how.after != nil // a rendered record has no tokens
	if a, ok := s.cached(registry.ID(did), asRecord, bypassesCache); ok {
		dst = append(dst, a.body...)
		return append(dst, '}', '\n')
	}

	id, err := registry.ParseID(did)
	if err != nil {
		return s.appendRefused(dst[:start], did, request, err)
	}
	how.id = id
	v, err := s.records.view(r, how)
	if err != nil {
		return s.appendRefused(dst[:start], did, request, err)
	}

	from := len(dst)
	now := s.records.now()
	dst = appendRecord(dst, v, now)
	if s.shouldCache(id, asRecord) {
		s.putCached(id, asRecord, newRendered(http.StatusOK, valueJSON, nil, dst[from:], v, now))
	}
	if v.Proof != nil && v.Proof.Watch != nil {
		dst = appendJSON(append(dst, `,"watch":`...), v.Proof.Watch)
	}
	return append(dst, '}', '\n')
}

// appendRefused writes the line of an identifier whose lookup has failed with err.
func (s batchResolver) appendRefused(dst []byte, did, request string, err error) []byte {
	problem := s.lineProblem(request, err)
	if len(did) > maxEcho {
		did = did[:maxEcho]
	}
	dst = append(dst, `{"id":`...)
	dst = appendString(dst, did)
	dst = append(dst, `,"status":`...)
	dst = strconv.AppendInt(dst, int64(problem.Status), 10)
	dst = append(dst, `,"problem":`...)
	return append(appendProblem(dst, problem), '}', '\n')
}

// maxEcho is how many bytes of an invalid identifier an answer repeats.
const maxEcho = 128

func appendProblem(dst []byte, p wire.Problem) []byte {
	body, err := wire.Encode(p)
	if err != nil {
		return append(dst, `{"type":"about:blank","title":"Internal Server Error","status":500}`...)
	}
	return append(dst, body...)
}
