package server

import (
	"context"
	"net/url"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// This file handles POST /v1/resolve at a resolver, which fetches each record from the registry of the record's country. The
// response has one NDJSON line for each identifier.
//
// A resolver groups the identifiers of a batch by country, and gives each country its own goroutines. A slow country therefore
// does not delay the lookups in other countries. It still delays the response, because the lines are written in request order.
const (
	// batchFetches is the number of goroutines per batch. Every country gets at least one, even if that exceeds this number.
	batchFetches   = 64
	countryFetches = 16      // maximum goroutines per country
	bufferPerID    = 2 << 10 // size of the output buffer, in bytes per identifier

	// flushEvery is the longest time for which finished lines are buffered. If the link to a registry is slow, waiting for a full
	// buffer would look like a stall to the client.
	flushEvery = time.Second
)

// pendingLine is one response line of a batch. The line is ready when its "done" channel is closed. If the line is ready but its
// text is nil, the text did not fit in the buffer.
type pendingLine struct {
	text []byte
	done chan struct{}
}

// fetchedBatch is a batch request in progress. Its Request's context is cancelled when the handler returns.
type fetchedBatch struct {
	*lookup.Batch
	lookups *batchLookups

	lines    []pendingLine // one for each of IDs
	buffered atomic.Int64  // total size in bytes of the lines that are not written yet
}

func (p *resolverRecords) BatchHandler(q url.Values) (lookup.BatchHandler, error) {
	after, err := changesCursor(q)
	if err != nil {
		return nil, err
	}
	return func(b *lookup.Batch) error { return p.answerBatch(b, after) }, nil
}

func (p *resolverRecords) answerBatch(b *lookup.Batch, after *resolver.Cursor) error {
	if err := b.Memory.Resize(int(b.Memory.Size()) + len(b.IDs)*bufferPerID); err != nil {
		return err
	}

	// Pass all identifiers to the resolver up front, so that it can prefetch their proofs.
	lookups := &batchLookups{records: p, batch: p.Resolver.NewBatch(b.IDs), after: after}
	var fetching, closing sync.WaitGroup
	defer closing.Wait()
	ctx, stop := context.WithCancel(b.Request.Context())
	defer stop()
	b.Request = b.Request.WithContext(ctx)
	b.BypassCache = after != nil // cached responses lack the change feed's watch tokens

	batch := &fetchedBatch{Batch: b, lookups: lookups}
	batch.start(&fetching)
	// Close the resolver's batch as soon as all records are fetched. Otherwise a slow client would keep other batches from
	// prefetching.
	closing.Go(func() {
		fetching.Wait()
		lookups.batch.Close()
	})
	return batch.writeTo(b.Out)
}

// start launches the goroutines that fetch the lines.
func (b *fetchedBatch) start(fetching *sync.WaitGroup) {
	b.lines = make([]pendingLine, len(b.IDs))
	byCountry := map[registry.Country][]int{} // indexes into b.IDs; invalid identifiers are listed under ""
	for i, did := range b.IDs {
		var country registry.Country
		if id, err := registry.ParseID(did); err == nil {
			country = id.Country()
		}
		b.lines[i].done = make(chan struct{})
		byCountry[country] = append(byCountry[country], i)
	}

	for _, indexes := range byCountry {
		var taken atomic.Int64 // number of indexes that the goroutines have claimed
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
	if b.Request.Context().Err() != nil {
		return
	}

	text := b.ResolveAndAppendLine(nil, b.IDs[i], b.lookups)
	size := int64(len(text))
	if b.buffered.Add(size) > int64(len(b.IDs)*bufferPerID) {
		b.buffered.Add(-size)
		return
	}
	line.text = text
}

// writeTo writes the lines in order, as they become ready.
func (b *fetchedBatch) writeTo(w lookup.LineWriter) error {
	ctx := b.Request.Context()
	var out []byte
	flushed := time.Now()
	for i := range b.lines {
		line := &b.lines[i]
		w.RunWithoutDeadline(func() {
			<-line.done
			if line.text == nil { // the line was not buffered: look it up again, usually from the cache
				alone := *b.lookups
				alone.batch = nil
				out = b.ResolveAndAppendLine(out, b.IDs[i], alone)
			}
		})
		out = append(out, line.text...)
		b.buffered.Add(-int64(len(line.text)))
		line.text = nil

		isLast := i == len(b.lines)-1
		flushDue := time.Since(flushed) >= flushEvery
		if len(out) < lookup.ChunkBytes/2 && !isLast && !flushDue { // collect more lines for one write
			continue
		}
		if ctx.Err() != nil || w.Write(out) != nil {
			// A failed write means that the client has disconnected. In that case, ctx.Err() may be nil.
			return ctx.Err()
		}
		out = out[:0]

		if flushDue {
			if w.Flush() != nil {
				return nil
			}
			flushed = time.Now()
		}
	}

	_ = w.FinishResponse()
	return nil
}
