package server

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// maxQueuedLog is how many bytes of log lines may wait in the queue.
const maxQueuedLog = 1 << 20

// finalFlushTimeout is how long an exiting process waits for the queued lines to be written.
const finalFlushTimeout = time.Second

// LogQueue keeps a slow consumer of the server log from blocking the server. The Write method only queues a line, and one
// goroutine writes the queued lines to the output. A full queue drops its oldest lines. A line is also dropped if writing it
// fails. The number of dropped lines is logged before the next line.
type LogQueue struct {
	out  io.Writer
	done chan struct{} // closed when the goroutine has ended

	mu      sync.Mutex
	changed *sync.Cond   // signalled when a line is queued or the "ended" field is set
	direct  slog.Handler // writes straight to the output, bypassing the queue
	lines   [][]byte
	size    int    // the total size of the queued lines, in bytes
	dropped uint64 // lines lost since the start
	ended   bool
}

// NewLogQueue starts a queue that writes to out. It also makes the process ignore SIGPIPE, so that the process does not exit if
// the reader of the output goes away.
func NewLogQueue(out io.Writer) *LogQueue {
	signal.Ignore(syscall.SIGPIPE)
	q := &LogQueue{out: out, done: make(chan struct{}), direct: slog.NewTextHandler(out, nil)}
	q.changed = sync.NewCond(&q.mu)
	go q.run()
	return q
}

// queuedHandler is the slog.Handler of a server's logger. The node's metrics call its DroppedLines method.
type queuedHandler struct {
	slog.Handler
	*LogQueue
}

// Logger returns a logger that writes to the queue. newHandler creates the slog.Handler for a given writer.
func (q *LogQueue) Logger(newHandler func(io.Writer) slog.Handler) *slog.Logger {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.direct = newHandler(q.out)
	return slog.New(queuedHandler{newHandler(q), q})
}

// Write queues one line, or several that belong together. It never blocks and never returns an error.
func (q *LogQueue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.lines = append(q.lines, bytes.Clone(line))
	q.size += len(line)
	for q.size > maxQueuedLog {
		q.take()
		q.dropped++
	}
	q.changed.Signal()
	return len(line), nil
}

// The method take removes and returns the oldest line. The caller holds q.mu.
func (q *LogQueue) take() []byte {
	line := q.lines[0]
	q.lines[0] = nil // frees its memory
	q.lines = q.lines[1:]
	q.size -= len(line)
	return line
}

// The method next waits for a line and returns it, with the number of lines dropped so far. It returns nil when the queue has
// ended and is empty.
func (q *LogQueue) next() (line []byte, dropped uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.lines) == 0 {
		if q.ended {
			return nil, 0
		}
		q.changed.Wait()
	}
	return q.take(), q.dropped
}

func (q *LogQueue) run() {
	defer close(q.done)
	told := uint64(0)
	for {
		line, dropped := q.next()
		if line == nil {
			return
		}
		if dropped > told && q.logDropped(dropped-told) == nil {
			told = dropped
		}
		if _, err := q.out.Write(line); err != nil {
			q.mu.Lock()
			q.dropped++
			q.mu.Unlock()
		}
	}
}

// logDropped logs how many lines were dropped, in the same format as other lines.
func (q *LogQueue) logDropped(lines uint64) error {
	q.mu.Lock()
	direct := q.direct
	q.mu.Unlock()
	r := slog.NewRecord(time.Now(), slog.LevelWarn, "log lines are missing here: the reader of the log was slow or gone", 0)
	r.Add("lines", lines)
	return direct.Handle(context.Background(), r)
}

// DroppedLines returns how many lines were lost since the start. It is safe for concurrent use.
func (q *LogQueue) DroppedLines() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped
}

// Close waits up to finalFlushTimeout for all queued lines to be written. Call it just before the process exits: later lines may
// be lost.
func (q *LogQueue) Close() {
	q.mu.Lock()
	q.ended = true
	q.changed.Signal()
	q.mu.Unlock()
	select {
	case <-q.done:
	case <-time.After(finalFlushTimeout):
	}
}
