package lookup

import (
	"errors"
	"net/http"
	"time"

	"github.com/labstack/echo/v5"
)

// ErrClientGone means that the client has disconnected, or has stopped reading.
var ErrClientGone = errors.New("the client disconnected")

// MinClientBytesPerSecond is the lowest average rate at which a client may read a long response. The limit exists because the
// response stays in memory until it is read. A client is cut off once it has fallen one write timeout behind this rate. Time that
// the server spends on compression is not counted.
const MinClientBytesPerSecond = 16 << 10

// Stream writes a long response. Each piece has its own write deadline, so that a client that stops reading is cut off.
type Stream struct {
	response *echo.Response
	control  *http.ResponseController
	timeout  time.Duration
	// The callback begin runs before the first write, and decides whether to compress. If it is nil, the response is never
	// compressed.
	begin           func(length int)
	chunkCompressor *chunkCompressor // nil if the response is not compressed
}

// NewResponseStream returns a stream that is never compressed. writeTimeout is how long the client may take to read each piece.
func NewResponseStream(c *echo.Context, writeTimeout time.Duration) *Stream {
	w := ResponseOf(c)
	return &Stream{response: w, control: http.NewResponseController(w.ResponseWriter), timeout: writeTimeout}
}

// Vary header values. ValueVaryCoding is for a response that may be compressed, and ValueVaryAcceptAndCoding for one whose media
// type is also negotiated.
var (
	ValueVaryCoding          = []string{"Accept-Encoding"}
	ValueVaryAcceptAndCoding = []string{"Accept, Accept-Encoding"}
)

// NewCompressedStream returns a stream that is compressed if the client asks for it, and if the first write is long enough.
// The caller calls FinishResponse after the last write, and defers Close.
func (s *Resources) NewCompressedStream(c *echo.Context) *Stream {
	w := NewResponseStream(c, s.config.WriteTimeout)
	r := c.Request()
	h := w.Header()
	h["Vary"] = ValueVaryCoding
	coding := codingOf(r.Header["Accept-Encoding"])
	if coding == "" {
		return w
	}

	w.begin = func(length int) {
		if length < MinCompressBytes {
			return
		}
		// The compressed length is unknown, so remove Content-Length. Do so for HEAD too, whose headers must match GET.
		delete(h, "Content-Length")
		if r.Method != http.MethodHead {
			w.chunkCompressor = s.newChunkCompressor(coding, s.Limits.Identify(r))
		}
		if w.chunkCompressor != nil {
			h["Content-Encoding"] = []string{coding}
		}
		w.response.WriteHeader(http.StatusOK) // send the headers now, so that a later error aborts the connection
	}
	return w
}

func (s *Stream) HeadersSent() bool { return s.response.Committed }

func (s *Stream) Header() http.Header { return s.response.Header() }

// Write writes all of b, in pieces small enough for a slow connection to carry within the timeout.
func (s *Stream) Write(b []byte) error {
	const piece = 64 << 10
	if s.begin != nil && len(b) > 0 {
		s.begin(len(b))
		s.begin = nil
	}

	timeLeft := s.timeout + time.Duration(len(b))*time.Second/MinClientBytesPerSecond
	for len(b) > 0 {
		part := b[:min(piece, len(b))]
		b = b[len(part):]
		compress := func(to compressor) error {
			_, err := to.Write(part)
			return err
		}
		took, err := s.send(part, compress, timeLeft)
		if err != nil {
			return err
		}
		timeLeft -= took
	}
	return nil
}

// send writes "part", and returns how long the write took. The deadline is timeLeft or the per-piece timeout, whichever is
// shorter.
//
// If the stream is compressed, send ignores "part". Instead, it calls "step" and writes the compressor's output. The "step"
// callback writes to the compressor, flushes it or closes it.
func (s *Stream) send(part []byte, step func(compressor) error, timeLeft time.Duration) (took time.Duration, err error) {
	if s.chunkCompressor != nil {
		s.RunWithoutDeadline(func() { part, err = s.chunkCompressor.compress(step) })
	}
	if err != nil || len(part) == 0 {
		return 0, err
	}

	began := time.Now()
	_ = s.control.SetWriteDeadline(began.Add(min(timeLeft, s.timeout)))
	_, err = s.response.Write(part)
	return time.Since(began), err
}

// RunWithoutDeadline calls the given function with the write deadline cleared. Nothing is written during the call, but HTTP/2
// would still reset the stream if the deadline expired.
func (s *Stream) RunWithoutDeadline(work func()) {
	_ = s.control.SetWriteDeadline(time.Time{})
	defer s.renewDeadline()
	work()
}

// Flush sends the client everything that was written so far, including what the compressor holds.
func (s *Stream) Flush() error {
	if _, err := s.send(nil, compressor.Flush, s.timeout); err != nil {
		return err
	}
	return s.FlushConnection()
}

// FinishResponse completes the response, and flushes any remaining data.
func (s *Stream) FinishResponse() error {
	if _, err := s.send(nil, compressor.Close, s.timeout); err != nil {
		return err
	}
	s.Close()
	return s.FlushConnection()
}

// Close returns the stream's memory to the budget.
func (s *Stream) Close() {
	if s.chunkCompressor != nil {
		s.chunkCompressor.memory.Release()
		s.chunkCompressor = nil
	}
}

// FlushConnection sends what net/http has buffered.
func (s *Stream) FlushConnection() error {
	s.renewDeadline()
	if !s.response.Committed { // nothing was written yet, but the headers must arrive
		s.response.WriteHeader(http.StatusOK)
	}
	return s.control.Flush()
}

// renewDeadline renews the write deadline. It ignores errors, because a response in a test may have no deadlines.
func (s *Stream) renewDeadline() { _ = s.control.SetWriteDeadline(time.Now().Add(s.timeout)) }
