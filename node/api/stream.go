package api

import (
	"errors"
	"net/http"
	"time"

	"github.com/labstack/echo/v4"
)

// errGone means that the reader went away or stopped reading.
var errGone = errors.New("the client disconnected")

// leastRate is how fast a reader must take a long answer on average, in bytes a second. The time-out for one
// piece is added to that time. Only the time of the writes counts, not the time in which the node compresses.
// The node holds the answer in memory until it was read.
const leastRate = 16 << 10

// stream writes a long answer. Each piece has its own deadline, so that a reader that stops reading is cut
// off.
type stream struct {
	response *echo.Response
	control  *http.ResponseController
	timeout  time.Duration
	begin    func(length int) // called before the first write, if the answer may be compressed
	packer   *packer          // nil: the answer is sent as it is
}

func newStream(c echo.Context, timeout time.Duration) *stream {
	w := c.Response()
	return &stream{response: w, control: http.NewResponseController(w.Writer), timeout: timeout}
}

var (
	valueVaryCoding = []string{"Accept-Encoding"}
	valueVaryBoth   = []string{"Accept, Accept-Encoding"}
)

// newPackedStream returns a stream that is compressed if the client asks for it, and if the first write is
// long enough to be worth it. The caller calls end after the last write, and defers close.
func (s *frame) newPackedStream(c echo.Context) *stream {
	w := newStream(c, s.config.WriteTimeout)
	r := c.Request()
	h := w.header()
	h["Vary"] = valueVaryCoding
	coding := codingOf(r.Header["Accept-Encoding"])
	if coding == "" {
		return w
	}
	w.begin = func(length int) {
		if length < packedFrom {
			return
		}
		delete(h, "Content-Length") // also for HEAD: only GET finds out the compressed length
		if r.Method != http.MethodHead {
			w.packer = s.newPacker(coding, s.limits.Source(r))
		}
		if w.packer != nil {
			h["Content-Encoding"] = []string{coding}
		}
		w.response.WriteHeader(http.StatusOK) // at once, so that a later error cuts the answer off
	}
	return w
}

func (s *stream) header() http.Header { return s.response.Header() }

// write writes all of b, in pieces that a slow connection can carry within the time-out.
func (s *stream) write(b []byte) error {
	const piece = 64 << 10
	if s.begin != nil && len(b) > 0 {
		s.begin(len(b))
		s.begin = nil
	}
	left := s.timeout + time.Duration(len(b))*time.Second/leastRate
	for len(b) > 0 {
		part := b[:min(piece, len(b))]
		b = b[len(part):]
		compress := func(to compressor) error {
			_, err := to.Write(part)
			return err
		}
		took, err := s.send(part, compress, left)
		if err != nil {
			return err
		}
		left -= took
	}
	return nil
}

// send writes part. If the answer is compressed, it calls step instead, and writes what comes out of the
// compressor. The reader may take as long as left, but never longer than the time-out for one piece. send
// returns how long the reader took.
func (s *stream) send(part []byte, step func(compressor) error, left time.Duration) (took time.Duration, err error) {
	if s.packer != nil {
		s.untimed(func() { part, err = s.packer.pack(step) })
	}
	if err != nil || len(part) == 0 {
		return 0, err
	}
	began := time.Now()
	_ = s.control.SetWriteDeadline(began.Add(min(left, s.timeout)))
	_, err = s.response.Write(part)
	return time.Since(began), err
}

// untimed calls work without a write deadline, because the reader has nothing to read meanwhile. HTTP/2
// resets a stream when its deadline passes, even if nothing is being written.
func (s *stream) untimed(work func()) {
	_ = s.control.SetWriteDeadline(time.Time{})
	defer s.extend()
	work()
}

// flush sends the reader everything that was written so far.
func (s *stream) flush() error {
	if _, err := s.send(nil, compressor.Flush, s.timeout); err != nil {
		return err
	}
	return s.push()
}

// end completes the answer and sends the rest of it.
func (s *stream) end() error {
	if _, err := s.send(nil, compressor.Close, s.timeout); err != nil {
		return err
	}
	s.close()
	return s.push()
}

// close returns the stream's memory to the budget.
func (s *stream) close() {
	if s.packer != nil {
		s.packer.memory.Release()
		s.packer = nil
	}
}

// push makes the connection send what it has buffered.
func (s *stream) push() error {
	s.extend()
	if !s.response.Committed { // nothing was written yet, but the headers must arrive
		s.response.WriteHeader(http.StatusOK)
	}
	return s.control.Flush()
}

// extend renews the write deadline. It ignores errors, because a response in a test may have no deadlines.
func (s *stream) extend() { _ = s.control.SetWriteDeadline(time.Now().Add(s.timeout)) }
