package lookup

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// POST /v1/resolve splits a batch into chunks. Several goroutines render the chunks, because rendering may wait for the disk. The
// handler writes the chunks in order. Only a few finished chunks are buffered, so that a slow client costs little memory.
const (
	chunkSize  = 32       // identifiers per chunk
	ChunkBytes = 64 << 10 // a chunk's output is written once it reaches this size
	batchWidth = 16       // goroutines per batch
	chunkAhead = 4        // finished chunks that are buffered, in addition to those being rendered
	// firstAhead is how many chunks are rendered before the first write has succeeded. It is low, because some clients never read
	// the response.
	firstAhead = 2
)

// chunk is a part of a batch. Once the channel "done" is closed, "out" holds the rendered lines, and "ids" holds the identifiers
// whose lines did not fit in ChunkBytes.
type chunk struct {
	ids  []string
	out  *[]byte
	done chan struct{}
}

// The variable buffers is the pool of buffers for streamed responses.
var buffers = sync.Pool{New: func() any {
	b := make([]byte, 0, 64<<10)
	return &b
}}

// GetBuffer returns an empty buffer from the pool.
func GetBuffer() *[]byte { return buffers.Get().(*[]byte) }

// PutBuffer returns a buffer to the pool, unless it has grown large.
func PutBuffer(b *[]byte) {
	if cap(*b) <= 4*ChunkBytes {
		*b = (*b)[:0]
		buffers.Put(b)
	}
}

// Batch is a request to look up many records. Its response headers are already set.
type Batch struct {
	Request *http.Request
	IDs     []string           // as the client has sent them
	Query   Query              // only Fresh and Hint are set
	Out     LineWriter         // receives one line per identifier, in the order of IDs
	Memory  *limit.Reservation // the request's reservation; a handler adds the bytes that it buffers

	// BypassCache makes ResolveAndAppendLine look up a record even if its rendering is cached.
	BypassCache bool

	handlers  *resolveHandlers
	requestID string // for the log
}

// BatchHandler looks up the records of a batch, and writes their lines. An error means that the response is incomplete.
type BatchHandler func(*Batch) error

// batchResolver serves batch lookups in one response format.
type batchResolver struct {
	*resolveHandlers
	format ListFormat
}

// resolveBatch serves POST /v1/resolve and POST /v1/resolve.json.
func (s batchResolver) resolveBatch(c *echo.Context) error {
	r := c.Request()
	if err := CheckContentType(r, wire.TypeJSON); err != nil {
		return err
	}
	q, fresh, err := ParseReadQuery(r, wire.ParamHint, wire.ParamAfter)
	if err != nil {
		return err
	}
	hint, err := parseHint(q)
	if err != nil {
		return err
	}
	handle, err := s.records.BatchHandler(q)
	if err != nil {
		return err
	}
	if err := CheckPreconditions(r); err != nil {
		return err
	}

	from := s.Limits.Identify(r)
	if err := s.Limits.Resolves.Acquire(from, 1); err != nil { // acquire before reading the body, which may arrive slowly
		return err
	}
	defer s.Limits.Resolves.Release(from, 1)
	memory := limit.Reservation{Budget: s.Limits.Memory, From: from}
	defer memory.Release()

	body, err := s.ReadBody(c, wire.MaxResolveBytes, &memory)
	if err != nil {
		return err
	}
	ids, err := ParseBatchIdentifiers(body)
	if err != nil {
		return err
	}
	chunksInMemory := min(len(ids)/chunkSize, batchWidth+chunkAhead)
	bodyBytes := 2 * len(body) // one copy for the text, and one for its parsed form
	if err := memory.Resize(bodyBytes + chunksInMemory*ChunkBytes); err != nil {
		return err
	}

	at, err := s.records.ReadBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	s.Limits.ChargeForExtraWork(from, len(ids)/wire.ResolveCost) // a long batch counts as several requests in the rate limit
	s.metrics.ids.Add(float64(len(ids)))

	w := s.NewCompressedStream(c)
	defer w.Close()
	SetCommonHeaders(w.Header())
	w.Header()["Content-Type"] = ValueNDJSON
	w.Header()["Cache-Control"] = ValueNoStore
	at.SetHeaders(w.Header())

	var out LineWriter = w
	if s.format == AsPlainJSON {
		w.Header()["Content-Type"] = ValueJSON
		out = &arrayStream{Stream: w}
	}
	how := Query{Fresh: fresh.Consistency == wire.Linearizable, Hint: hint}
	return handle(&Batch{
		Request: r, IDs: ids, Query: how, Out: out, Memory: &memory, handlers: s.resolveHandlers, requestID: RequestID(c),
	})
}

// ParseBatchIdentifiers parses a JSON array of at most wire.MaxResolve strings. It first tries a fast scan that does not handle
// escapes, since DIDs need none. If that scan fails, it uses the strict parser. The error's kind is Invalid or TooLarge.
func ParseBatchIdentifiers(body []byte) ([]string, error) {
	ids, ok := scanStrings(string(body))
	if !ok {
		ids = nil
		if err := jws.DecodeJSON(body, &ids); err != nil {
			return nil, InvalidRequestf("request body: %v: expected an array of identifiers", err)
		}
	}
	if len(ids) > wire.MaxResolve {
		return nil, registry.Errorf(registry.TooLarge, "the request body has %d identifiers: expected at most %d",
			len(ids), wire.MaxResolve)
	}
	return ids, nil
}

// scanStrings splits a JSON array of strings, such as ["a","b"], without unescaping them. It returns false if the input is not
// such an array, if the array is empty, or if a string contains an escape or a comma. The returned strings share memory with the
// input.
func scanStrings(text string) (list []string, ok bool) {
	const space = " \t\r\n"
	elements, opened := strings.CutPrefix(strings.Trim(text, space), "[")
	elements, closed := strings.CutSuffix(elements, "]")
	if !opened || !closed {
		return nil, false
	}

	const elementBytes = 72 // about the length of an identifier with its quotes and comma
	list = make([]string, 0, min(len(text)/elementBytes+1, wire.MaxResolve+1))
	for element := range strings.SplitSeq(elements, ",") {
		id, opened := strings.CutPrefix(strings.Trim(element, space), `"`)
		id, closed := strings.CutSuffix(id, `"`)
		if !opened || !closed {
			return nil, false
		}
		for _, c := range []byte(id) {
			if c == '"' || c == '\\' || c < ' ' || c > '~' {
				return nil, false
			}
		}
		list = append(list, id)
	}
	return list, true
}

// RenderInChunks is the BatchHandler for a RecordSource whose records are stored locally. It returns after all its goroutines
// have exited. A client disconnect is not an error.
func (b *Batch) RenderInChunks() error {
	ids := b.IDs

	// A producer goroutine splits ids into chunks, and sends each chunk to two channels. A worker receives the chunk from "work",
	// and renders it. writeInOrder receives it from "order", waits until it is rendered, and writes it.
	width := min(batchWidth, (len(ids)+chunkSize-1)/chunkSize)
	work := make(chan *chunk)
	order := make(chan *chunk, width+chunkAhead)
	credits := make(chan struct{}, width+chunkAhead) // each credit allows one more chunk to start
	for range firstAhead {
		credits <- struct{}{}
	}

	ctx, stop := context.WithCancel(b.Request.Context())
	var running sync.WaitGroup
	running.Go(func() {
		defer close(work)
		defer close(order)
		for len(ids) > 0 {
			n := min(chunkSize, len(ids))
			next := &chunk{ids: ids[:n], out: GetBuffer(), done: make(chan struct{})}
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
			work <- next // needs no select, because a worker always receives the chunk
		}
	})

	for range width {
		running.Go(func() {
			for part := range work {
				b.renderChunk(part)
				close(part.done)
			}
		})
	}

	err := b.writeInOrder(ctx, order, credits)
	stop()
	running.Wait()
	switch {
	case err == nil:
		_ = b.Out.FinishResponse()
	case errors.Is(err, ErrClientGone):
		return nil
	}
	return err
}

// writeInOrder writes the chunks to the client. After each chunk it sends two credits, and each credit lets one more chunk start
// rendering. The number of chunks that are rendered ahead therefore grows like TCP's window in slow start.
func (b *Batch) writeInOrder(ctx context.Context, order <-chan *chunk, credits chan<- struct{}) error {
	w := b.Out
	for part := range order {
		w.RunWithoutDeadline(func() { <-part.done })
		err := w.Write(*part.out)
		// If a chunk reached ChunkBytes, some of its identifiers are still unrendered. Render and write them here.
		for err == nil && len(part.ids) > 0 && ctx.Err() == nil {
			*part.out = (*part.out)[:0]
			w.RunWithoutDeadline(func() { b.renderChunk(part) })
			err = w.Write(*part.out)
		}
		PutBuffer(part.out)
		if err != nil {
			return ErrClientGone
		}

		for range 2 {
			select {
			case credits <- struct{}{}:
			default: // the read-ahead is at its maximum
			}
		}
	}
	return ctx.Err() // after a cancellation, the last chunks may be missing
}

// renderChunk renders the next lines of part, up to ChunkBytes.
func (b *Batch) renderChunk(part *chunk) {
	s := b.handlers
	// All batches share these tokens, so that CPU time is left for other requests.
	s.WorkerTokens <- struct{}{}
	defer func() { <-s.WorkerTokens }()
	defer s.Throttle.PauseIfOverloaded(time.Now())
	var source RecordViewer = s.records // convert the interface once, not per line
	for len(part.ids) > 0 && len(*part.out) < ChunkBytes {
		*part.out = b.ResolveAndAppendLine(*part.out, part.ids[0], source)
		part.ids = part.ids[1:]
	}
}

// ResolveAndAppendLine looks up a DID in the cache, or in source on a cache miss. It appends the result as a wire.ResolveLine,
// and is safe for concurrent use. It turns a panic into an error line, because a panic outside the handler's goroutine would
// crash the process.
func (b *Batch) ResolveAndAppendLine(dst []byte, did string, source RecordViewer) (out []byte) {
	s := b.handlers
	start := len(dst)
	defer func() {
		if p := recover(); p != nil {
			out = b.appendRefused(dst[:start], did, NewPanicError(p))
		}
	}()

	dst = append(dst, `{"id":`...)
	dst = AppendString(dst, did)
	dst = append(dst, `,"status":200,"record":`...)
	if a, ok := s.cached(registry.ID(did), asRecord, b.Query.Fresh || b.BypassCache); ok {
		dst = append(dst, a.body...)
		return append(dst, '}', '\n')
	}

	id, err := registry.ParseID(did)
	if err != nil {
		return b.appendRefused(dst[:start], did, err)
	}
	how := b.Query
	how.ID = id
	v, err := source.View(b.Request, how)
	if err != nil {
		return b.appendRefused(dst[:start], did, err)
	}

	from := len(dst)
	now := s.records.Now()
	dst = AppendRecord(dst, v, now)
	if s.shouldCache(id, asRecord) {
		s.putCached(id, asRecord, newRendered(http.StatusOK, ValueJSON, nil, dst[from:], v, now))
	}
	if v.Proof != nil && v.Proof.Watch != nil {
		dst = AppendJSON(append(dst, `,"watch":`...), v.Proof.Watch)
	}
	return append(dst, '}', '\n')
}

// appendRefused writes the error line for an identifier whose lookup failed with err.
func (b *Batch) appendRefused(dst []byte, did string, err error) []byte {
	problem := b.handlers.ProblemForBatchLine(b.requestID, err)
	if len(did) > maxEcho {
		did = did[:maxEcho]
	}
	dst = append(dst, `{"id":`...)
	dst = AppendString(dst, did)
	dst = append(dst, `,"status":`...)
	dst = strconv.AppendInt(dst, int64(problem.Status), 10)
	dst = append(dst, `,"problem":`...)
	return append(AppendProblem(dst, problem), '}', '\n')
}

// maxEcho is how many bytes of an invalid identifier are echoed in the response.
const maxEcho = 128

// AppendProblem writes a problem document.
func AppendProblem(dst []byte, p wire.Problem) []byte {
	body, err := wire.Encode(p)
	if err != nil {
		return append(dst, `{"type":"about:blank","title":"Internal Server Error","status":500}`...)
	}
	return append(dst, body...)
}
