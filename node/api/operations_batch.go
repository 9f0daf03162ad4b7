package api

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net/http"
	"strconv"
	"sync"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// This file serves batches of operations (signed changes of records). The request and the response are NDJSON, with one line
// for each operation.

// These constants limit the number of batch lines in flight. The limits are high enough to fill a Raft entry, and keep the lines'
// memory below about 128 MiB. A line is in flight from when it has been read completely until the cluster responds. A line that
// is still arriving does not count, so a slow sender cannot block other batches.
const (
	maxLinesInFlight = 1024 // for all batches on this node
	maxLinesPerBatch = 256  // for one batch
)

// linesInFlight returns the limit on lines in flight across all batches. The limit scales down with memoryBytes, the node's
// memory budget for requests.
func linesInFlight(memoryBytes int64) int64 {
	lines := maxLinesInFlight * min(memoryBytes, lookup.DefaultMemoryBytes) / lookup.DefaultMemoryBytes
	return max(lines, maxLinesPerBatch)
}

// A batch's results stay in memory until the response is written. Each result counts as resultBytes towards the memory budget.
// Memory is reserved for resultStep results at a time.
const (
	resultBytes = 1 << 10
	resultStep  = 1024
)

// batchItem is one line of a batch. Once the channel "done" is closed, the other fields are final.
type batchItem struct {
	done   chan struct{}
	result state.Result
	err    error
}

// operationBatch handles POST /v1/operations/batch. Lines for different identifiers are submitted in parallel. Lines for the same
// identifier are submitted in order. If a line fails, the later lines for its identifier are skipped.
//
// The results are written only after the last line was read, because a client may send its whole body before it reads the
// response.
func (s *writeHandlers) operationBatch(c *echo.Context) error {
	r := c.Request()
	if _, err := lookup.ParseQuery(r); err != nil {
		return err
	}
	if err := lookup.CheckContentType(r, wire.TypeNDJSON); err != nil {
		return err
	}
	if r.ContentLength > wire.MaxBatchBytes {
		return registry.Errorf(registry.TooLarge, "the request body has %d bytes: expected at most %d",
			r.ContentLength, wire.MaxBatchBytes)
	}
	if err := lookup.CheckPreconditions(r); err != nil {
		return err
	}

	from := s.Limits.Identify(r)
	if err := s.Limits.Batches.Acquire(from, 1); err != nil {
		return err
	}
	defer s.Limits.Batches.Release(from, 1)
	results := limit.Reservation{Budget: s.Limits.Memory, From: from}
	defer results.Release()

	items, err := s.submitLines(c, &results)
	if err != nil {
		c.Set(lookup.ContextKeyUnreadBody, true)
		if len(items) > 0 {
			return cause.OutcomeUnknown.Attach(err)
		}
		return err
	}

	w := s.NewCompressedStream(c)
	defer w.Close()
	lookup.SetCommonHeaders(w.Header())
	w.Header()["Content-Type"] = lookup.ValueNDJSON
	w.Header()["Cache-Control"] = lookup.ValueNoStore
	w.Header()["Dcann-Index"] = s.writtenValue(highestCursor(items))

	const writeBytes = 32 << 10 // output is buffered until it reaches this length
	var line []byte
	for _, item := range items {
		line = s.appendItem(line, item, lookup.RequestID(c))
		if len(line) >= writeBytes {
			if w.Write(line) != nil {
				return nil // the client has disconnected
			}
			line = line[:0]
		}
	}
	if w.Write(line) == nil {
		_ = w.FinishResponse()
	}
	return nil
}

// highestCursor returns the highest Raft index among the results. A node that has applied that index has all writes of the batch.
func highestCursor(items []*batchItem) (index wire.Cursor) {
	for _, item := range items {
		if at := cursorOf(item.result); index.Before(at) {
			index = at
		}
	}
	return index
}

// submitLines reads and submits all lines, and returns when every line has a result. It returns an error only for a problem with
// the whole body. The lines before that problem have already been submitted, and the client can safely send them again.
func (s *writeHandlers) submitLines(c *echo.Context, results *limit.Reservation) ([]*batchItem, error) {
	var (
		items   []*batchItem
		order   = newLineOrder()
		window  = make(chan struct{}, maxLinesPerBatch) // the semaphore of this batch alone (s.lineTokens limits all batches)
		running sync.WaitGroup
	)
	defer running.Wait()

	r := c.Request()
	lines := newLineReader(s.BodyWithTimeout(c))
	for {
		text, err := lines.next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return items, err
		}

		if len(items) == wire.MaxBatch {
			return items, registry.Errorf(registry.TooLarge, "the request body has more than %d lines", wire.MaxBatch)
		}
		if len(items)%resultStep == 0 {
			if err := results.Resize((len(items) + resultStep) * resultBytes); err != nil {
				return items, err
			}
		}

		s.Limits.ChargeForExtraWork(results.From, wire.BatchCost)
		window <- struct{}{}
		item := &batchItem{done: make(chan struct{})}
		items = append(items, item)
		raw, err := batchLine(text)
		if err != nil {
			item.err = err
			close(item.done)
			<-window
			continue
		}

		place := order.next(item)
		s.lineTokens <- struct{}{}
		running.Go(func() {
			defer func() {
				<-s.lineTokens
				<-window
			}()
			defer close(item.done)
			s.submitItem(r, item, place, raw)
		})
	}

	running.Wait()
	return items, nil
}

// batchLine decodes a line's JSON string, and returns the operation in it. The operation is parsed later, in parallel with
// others.
func batchLine(text []byte) ([]byte, error) {
	var operation string
	if err := jws.DecodeJSON(text, &operation); err != nil {
		return nil, lookup.InvalidRequestf("a line of the batch is invalid: %v: expected a JSON string of an operation", err)
	}
	return []byte(operation), nil
}

// parseLine parses a line's operation, and returns the preceding line for the same identifier, or nil.
func (s *writeHandlers) parseLine(raw []byte, place placeLine) (op *registry.Operation, previous *batchItem, _ error) {
	var id registry.ID
	// Record the line's identifier even after a panic, because later lines are blocked until it is recorded.
	defer func() { previous = place(id) }()

	object, err := s.parse(state.OperationCommand, raw)
	if err != nil {
		if refused, err := registry.ReplayOperation(raw); err == nil { // the ID is still needed, to skip later lines for this record
			id = refused.ID
		}
		return nil, nil, err
	}
	op = object.(*registry.Operation)
	id = op.ID
	return op, nil, nil
}

// submitItem submits one line, and stores the result in item. It first waits for the preceding line with the same identifier. It
// turns a panic into the line's error, because a panic outside the handler's goroutine would end the process.
func (s *writeHandlers) submitItem(r *http.Request, item *batchItem, place placeLine, raw []byte) {
	defer func() {
		if p := recover(); p != nil {
			item.err = lookup.NewPanicError(p)
		}
	}()

	op, previous, err := s.parseLine(raw, place)
	if err != nil {
		item.err = err
		return
	}

	if previous != nil {
		<-previous.done
		if previous.err != nil {
			item.err = registry.Errorf(registry.Conflict, "this line was skipped, "+
				"because an earlier line of this batch for %s failed", op.ID)
			item.result = state.Result{ID: op.ID, Op: op.Name}
			return
		}
	}

	item.result, item.err = s.submit(r, op)
	if item.err != nil {
		item.result = state.Result{ID: op.ID, Op: op.Name}
	}
}

// appendItem writes one line of the response (wire.BatchLine). The argument "request" is the request ID, for the server log.
func (s *writeHandlers) appendItem(dst []byte, item *batchItem, request string) []byte {
	status := http.StatusCreated
	var problem wire.Problem
	switch {
	case item.err != nil:
		problem = s.ProblemForBatchLine(request, item.err)
		status = problem.Status
	case item.result.Duplicate: // the operation had been accepted earlier
		status = http.StatusOK
	}

	dst = append(dst, `{"status":`...)
	dst = strconv.AppendInt(dst, int64(status), 10)
	if item.result.ID != "" {
		dst = lookup.AppendStringMember(dst, "id", item.result.ID)
		dst = lookup.AppendStringMember(dst, "op", item.result.Op)
	}
	if item.err != nil {
		dst = lookup.AppendProblem(lookup.AppendMemberName(dst, "problem"), problem)
	} else {
		dst = lookup.AppendUintMember(dst, "seq", item.result.Seq)
		dst = lookup.AppendUintMember(dst, "position", item.result.Position)
		dst = lookup.AppendUintMember(dst, "index", item.result.Index)
	}
	return append(dst, '}', '\n')
}

// lineReader reads NDJSON. It limits the length of each line, the number of empty lines, and the length of the whole body.
type lineReader struct {
	in     *bufio.Reader
	left   int64 // how many more bytes the body may have
	number int   // the number of the last line read
	empty  int   // how many lines were empty
}

func newLineReader(body io.Reader) *lineReader {
	return &lineReader{in: bufio.NewReaderSize(body, wire.MaxBatchLine+2), left: wire.MaxBatchBytes}
}

// next returns the next non-empty line, which is valid until the next call. After the last line, the error is io.EOF. Any other
// error has the kind TooLarge or Invalid.
func (l *lineReader) next() ([]byte, error) {
	for {
		line, err := l.in.ReadSlice('\n')
		l.number++
		l.left -= int64(len(line))
		if l.left < 0 {
			return nil, registry.Errorf(registry.TooLarge, "the request body has more than %d bytes", wire.MaxBatchBytes)
		}
		switch {
		case errors.Is(err, bufio.ErrBufferFull), len(bytes.TrimRight(line, "\r\n")) > wire.MaxBatchLine:
			return nil, registry.Errorf(registry.TooLarge, "line %d has more than %d bytes", l.number, wire.MaxBatchLine)
		case err != nil && err != io.EOF:
			return nil, lookup.ClassifyBodyReadError(err)
		}

		line = bytes.TrimRight(line, "\r\n")
		if len(line) > 0 {
			return line, nil
		}
		if err == io.EOF {
			return nil, io.EOF
		}

		l.empty++
		if l.empty > wire.MaxBatch {
			return nil, registry.Errorf(registry.TooLarge, "the request body has more than %d empty lines", wire.MaxBatch)
		}
	}
}
