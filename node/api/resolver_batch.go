package api

import (
	"context"
	"net/http"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
)

// This file answers POST /v1/resolve at a resolver, which fetches each record from the registry of its country. The response
// has one line of NDJSON for each identifier.
//
// A resolver groups the identifiers of a batch by country, and gives each country its own goroutines. So a slow country
// delays only the writing of the response, which keeps the order of the request, and not the lookups in other countries.
const (
	batchFetches   = 64      // goroutines of a batch; with more countries than that, each country still gets one
	countryFetches = 16      // the most goroutines for one country
	bufferPerID    = 2 << 10 // bytes for each identifier, to buffer lines until they are written

	// flushEvery is how long finished lines are collected at most. On a slow line, a client would take the wait for a full
	// buffer for silence.
	flushEvery = time.Second
)

// pendingLine is a line of a batch. It is ready when done is closed. If text is nil then, the buffer had no room for it.
type pendingLine struct {
	text []byte
	done chan struct{}
}

// fetchedBatch is a batch that a resolver is answering.
type fetchedBatch struct {
	batchResolver
	request   *http.Request // its context ends when the handler returns
	requestID string
	ids       []string
	how       lookup // the options for each lookup

	lines    []pendingLine // one for each of ids
	buffered atomic.Int64  // bytes in lines that are not written yet
}

// lines implements recordSource.
func (p *resolverRecords) lines(
	b batchResolver, c *echo.Context, ids []string, how lookup, w lineWriter, memory *limit.Reservation,
) error {
	if err := memory.Resize(int(memory.Size()) + len(ids)*bufferPerID); err != nil {
		return err
	}

	how.batch = p.Resolver.NewBatch(ids) // tells the resolver all identifiers, so that it can prefetch their proofs
	var fetching, closing sync.WaitGroup
	defer closing.Wait()
	ctx, stop := context.WithCancel(c.Request().Context())
	defer stop()

	batch := &fetchedBatch{batchResolver: b, request: c.Request().WithContext(ctx), requestID: requestID(c), ids: ids, how: how}
	batch.start(&fetching)
	// Close the resolver's batch as soon as all is fetched. Otherwise a slow client would keep other batches from prefetching.
	closing.Go(func() {
		fetching.Wait()
		how.batch.Close()
	})
	return batch.writeTo(w)
}

// start starts the goroutines that fetch the lines.
func (b *fetchedBatch) start(fetching *sync.WaitGroup) {
	b.lines = make([]pendingLine, len(b.ids))
	byCountry := map[registry.Country][]int{} // indexes in b.ids; invalid identifiers have the empty country
	for i, did := range b.ids {
		var country registry.Country
		if id, err := registry.ParseID(did); err == nil {
			country = id.Country()
		}
		b.lines[i].done = make(chan struct{})
		byCountry[country] = append(byCountry[country], i)
	}

	for _, indexes := range byCountry {
		var taken atomic.Int64 // how many of indexes the goroutines have claimed
		goroutines := min(len(indexes), countryFetches, max(1, batchFetches/len(byCountry)))
		for range goroutines {
			fetching.Go(func() {
				for n := int(taken.Add(1)); n <= len(indexes); n = int(taken.Add(1)) {
					b.fetch(indexes[n-1])
					runtime.Gosched() // let short requests go first
				}
			})
		}
	}
}

// fetch renders line i, and buffers it if there is room.
func (b *fetchedBatch) fetch(i int) {
	line := &b.lines[i]
	defer close(line.done)
	if b.request.Context().Err() != nil {
		return
	}

	text := b.appendResolved(nil, b.request, b.ids[i], b.how, b.requestID)
	size := int64(len(text))
	if b.buffered.Add(size) > int64(len(b.ids)*bufferPerID) {
		b.buffered.Add(-size)
		return
	}
	line.text = text
}

// writeTo writes the lines in order, as they become ready.
func (b *fetchedBatch) writeTo(w lineWriter) error {
	ctx := b.request.Context()
	var out []byte
	flushed := time.Now()
	for i := range b.lines {
		line := &b.lines[i]
		w.withoutDeadline(func() {
			<-line.done
			if line.text == nil { // it was not buffered. The cache has its record by now, but an outdated one if the lookup has failed
				alone := b.how
				alone.batch = nil
				out = b.appendResolved(out, b.request, b.ids[i], alone, b.requestID)
			}
		})
		out = append(out, line.text...)
		b.buffered.Add(-int64(len(line.text)))
		line.text = nil

		isLast := i == len(b.lines)-1
		flushDue := time.Since(flushed) >= flushEvery
		if len(out) < chunkBytes/2 && !isLast && !flushDue { // collect more lines for one write
			continue
		}
		if ctx.Err() != nil || w.write(out) != nil {
			return ctx.Err() // nil if only the write has failed: the client has disconnected
		}
		out = out[:0]

		if flushDue {
			if w.flush() != nil {
				return nil
			}
			flushed = time.Now()
		}
	}

	_ = w.end()
	return nil
}
