package lookup

import (
	"errors"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/labstack/echo/v5"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/registry/wire"
)

// slowReader is a ResponseWriter whose writes each take readTime, like a connection with full buffers. Like an HTTP/2 stream, it
// fails permanently once a deadline has passed, even if nothing was being written.
type slowReader struct {
	*httptest.ResponseRecorder
	readTime time.Duration
	deadline time.Time
	expired  bool
}

func (r *slowReader) SetWriteDeadline(t time.Time) error {
	if !r.deadline.IsZero() && !time.Now().Before(r.deadline) {
		r.expired = true
	}
	r.deadline = t
	return nil
}

func (r *slowReader) Write(b []byte) (int, error) {
	time.Sleep(min(r.readTime, time.Until(r.deadline)))
	if r.expired || !time.Now().Before(r.deadline) {
		return 0, os.ErrDeadlineExceeded
	}
	return len(b), nil
}

// newBusyServer returns the minimal Resources for compressing responses and rendering batches. Each step of that work is followed
// by a sleep of length "pause".
func newBusyServer(pause time.Duration) *Resources {
	return &Resources{
		config:         Config{WriteTimeout: wire.WriteTimeout, Clock: machineClock{}},
		CompressTokens: make(chan struct{}, 1),
		WorkerTokens:   make(chan struct{}, 1),
		Limits:         newLimits(Config{MemoryBytes: DefaultMemoryBytes}, newMetrics(prometheus.NewRegistry())),
		Throttle: Throttle{InFlight: func() int64 {
			time.Sleep(pause)
			return 1
		}},
	}
}

// A client that reads each piece just before its deadline must not keep a long response in memory for many minutes. The node's
// compression time is not counted against the client.
func TestSlowReaderIsCutOffBelowMinimumRate(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name      string
		bytes     int
		readTime  time.Duration // per piece
		nodePause time.Duration // the node's pause after compressing each piece; 0 means no compression
		cut       bool
	}{
		// A piece has 64 KiB. 29 seconds is just within wire.WriteTimeout.
		{name: "a line of 16 KiB a second", bytes: 1 << 20, readTime: 4 * time.Second, cut: false},
		{name: "a short answer, slowly", bytes: 64 << 10, readTime: 29 * time.Second, cut: false},
		{name: "a long answer, each piece just in time", bytes: 1 << 20, readTime: 29 * time.Second, cut: true},
		{name: "compressed by a busy node", bytes: 1 << 20, readTime: 4 * time.Second, nodePause: 2 * wire.WriteTimeout, cut: false},
		{name: "compressed, each piece just in time", bytes: 1 << 20, readTime: 29 * time.Second, nodePause: time.Second, cut: true},
		{name: "nothing is read", bytes: 64 << 10, readTime: time.Hour, cut: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				reader := &slowReader{ResponseRecorder: httptest.NewRecorder(), readTime: test.readTime}
				r := httptest.NewRequest(http.MethodGet, "/", nil)
				if test.nodePause > 0 {
					r.Header.Set("Accept-Encoding", "gzip")
				}

				w := newBusyServer(test.nodePause).NewCompressedStream(echo.New().NewContext(r, reader))
				defer w.Close()
				text := make([]byte, test.bytes)
				_, _ = rand.NewChaCha8([32]byte{}).Read(text) // random data does not compress
				err := w.Write(text)
				if err == nil {
					err = w.FinishResponse()
				}
				if coding := reader.Header().Get("Content-Encoding"); (coding == "gzip") != (test.nodePause > 0) {
					t.Errorf("got Content-Encoding %q, want gzip = %t", coding, test.nodePause > 0)
				}
				if cut := errors.Is(err, os.ErrDeadlineExceeded); cut != test.cut || !cut && err != nil {
					t.Errorf("cut off %t, %v, want %t", cut, err, test.cut)
				}
			})
		})
	}
}

// The write deadline must not expire while the node is rendering the next lines of a batch.
func TestBatchReaderIsNotCutOffWhileNodeIsBusy(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newBusyServer(2 * wire.WriteTimeout)
		reader := &slowReader{ResponseRecorder: httptest.NewRecorder()}
		c := echo.New().NewContext(httptest.NewRequest(http.MethodPost, "/", nil), reader)

		// The batch has two chunks. The second is ready only after ten times the write time-out.
		order := make(chan *chunk, 2)
		for i := range cap(order) {
			text := []byte("the first line\n")
			part := &chunk{ids: []string{"the second"}, out: &text, done: make(chan struct{})}
			time.AfterFunc(time.Duration(i)*10*wire.WriteTimeout, func() { close(part.done) })
			order <- part
		}

		close(order)
		batch := &Batch{Out: NewResponseStream(c, wire.WriteTimeout), handlers: &resolveHandlers{Resources: s}}
		err := batch.writeInOrder(t.Context(), order, nil)
		if err != nil || reader.expired {
			t.Errorf("got %v, deadline expired = %t, want the whole batch written in time", err, reader.expired)
		}
	})
}
