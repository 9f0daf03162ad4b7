package lookup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file reads request bodies, with limits on their media type, size and speed. The memory budget limits how much memory all
// requests in flight may hold together. Each request uses a limit.Reservation to reserve memory for its body from that budget.

// CheckContentType returns a 415 error if the request body's media type is not in allowedTypes, or if the body has a content
// coding. Browsers let any web page send text/plain and forms without a preflight request, so such a body must never cause a
// write.
func CheckContentType(r *http.Request, allowedTypes ...string) error {
	got := r.Header.Get("Content-Type")
	if !slices.ContainsFunc(allowedTypes, func(want string) bool { return wire.IsMediaType(got, want) }) {
		return unsupported("content-type "+quoted(got)+": expected "+strings.Join(allowedTypes, " or "),
			"Accept", strings.Join(allowedTypes, ", "))
	}

	for _, got := range r.Header["Content-Encoding"] {
		if got != "" && !strings.EqualFold(got, "identity") {
			return unsupported("content-encoding "+quoted(got)+": expected none", "Accept-Encoding", "identity")
		}
	}
	return nil
}

// unsupported returns a 415 error. header and value say what the server accepts (RFC 9110, section 15.5.16).
func unsupported(detail, header, value string) error {
	return &httpError{problem: wire.BlankProblem(http.StatusUnsupportedMediaType, detail), header: header, value: value}
}

// timedBody reads a request body, and times out if the sender is too slow.
//
// The sender has a time allowance of maxSilence. Waiting for the sender uses up the allowance, and each byte received adds
// 1/wire.BodyRate seconds to it. A sender therefore runs out of time if it stalls, or if it sends more slowly than wire.BodyRate.
// Time between reads does not count.
type timedBody struct {
	body        io.Reader
	control     *http.ResponseController
	maxSilence  time.Duration
	silenceLeft time.Duration // remaining allowance, at most maxSilence
	timeout     time.Duration // for the whole body
	timeLeft    time.Duration // remaining part of timeout
	// memory, if not nil, grows by two bytes for each byte that is read: one for the buffer, and one for the parsed form.
	memory *limit.Reservation
}

// BodyWithTimeout returns the request body for a handler that streams it. A read fails if the sender is too slow.
func (s *Resources) BodyWithTimeout(c *echo.Context) io.Reader { return newTimedBody(c, &s.config) }

func newTimedBody(c *echo.Context, config *Config) *timedBody {
	return &timedBody{
		body: c.Request().Body, control: http.NewResponseController(ResponseOf(c).ResponseWriter),
		maxSilence: config.BodySilence, silenceLeft: config.BodySilence,
		timeout: config.BodyTimeout, timeLeft: config.BodyTimeout,
	}
}

// Read implements io.Reader. It clears the read deadline before it returns. After the body, net/http keeps reading to detect a
// disconnect, and would treat an expired deadline as a disconnect.
//
// Read also renews the write deadline. net/http starts that deadline when the request's headers arrive. When it expires, HTTP/2
// resets the stream, even if nothing is being written.
func (b *timedBody) Read(p []byte) (int, error) {
	start := time.Now()
	_ = b.control.SetReadDeadline(start.Add(min(b.silenceLeft, b.timeLeft))) // best effort: tests have no connection
	n, err := b.body.Read(p)
	_ = b.control.SetReadDeadline(time.Time{})
	_ = b.control.SetWriteDeadline(time.Now().Add(wire.AnswerTimeout))

	took := time.Since(start)
	b.timeLeft -= took
	refill := time.Duration(n) * time.Second / wire.BodyRate
	b.silenceLeft = min(b.silenceLeft-took+refill, b.maxSilence)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		detail := fmt.Sprintf("the request body arrived too slowly: expected at least %d bytes a second, no pause of %v, "+
			"and the whole body within %v. Retry, or send a smaller request", wire.BodyRate, b.maxSilence, b.timeout)
		err = &httpError{problem: wire.BlankProblem(http.StatusRequestTimeout, detail)}
	}

	if b.memory != nil && n > 0 {
		if budgetErr := b.memory.Resize(int(b.memory.Size()) + 2*n); budgetErr != nil {
			return n, budgetErr
		}
	}
	return n, err
}

// ReadBody reads a whole body of up to maxBytes. It rejects a longer body without reading all of it, because 413 takes precedence
// over errors in the content. The "memory" reservation grows as bytes arrive. It may be nil if the body fits in RequestBytes,
// which every request reserves anyway.
//
// The error's kind is TooLarge or Invalid, unless the memory budget is exhausted.
func (s *Resources) ReadBody(c *echo.Context, maxBytes int, memory *limit.Reservation) ([]byte, error) {
	r := c.Request()
	if r.ContentLength > int64(maxBytes) {
		return nil, registry.Errorf(registry.TooLarge, "the request body has %d bytes: expected at most %d",
			r.ContentLength, maxBytes)
	}

	var buf bytes.Buffer
	if r.ContentLength > 0 {
		const maxPreallocated = 4 << 10 // Content-Length may be a lie
		buf.Grow(min(int(r.ContentLength), maxPreallocated) + bytes.MinRead)
	}
	body := newTimedBody(c, &s.config)
	body.memory = memory
	n, err := buf.ReadFrom(io.LimitReader(body, int64(maxBytes)+1))
	switch {
	case n > int64(maxBytes):
		return nil, registry.Errorf(registry.TooLarge, "the request body has more than %d bytes", maxBytes)
	case err != nil:
		return nil, ClassifyBodyReadError(err)
	}

	// While the body was arriving, Server.withBody reserved only a small amount of memory for the request. Reserve the full
	// amount now.
	if h, ok := c.Get(announcedKey).(*limit.Reservation); ok {
		if err := h.Resize(RequestBytes); err != nil {
			return nil, err
		}
	}
	return buf.Bytes(), nil
}

// ClassifyBodyReadError converts an error from reading a request body into the error to send to the client.
func ClassifyBodyReadError(err error) error {
	if _, isHTTP := errors.AsType[*httpError](err); isHTTP || registry.KindOf(err) != registry.Internal {
		return err
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return InvalidRequestf("the request body ends before its announced length")
	}
	return InvalidRequestf("the request body could not be read: the connection failed")
}

// The function quoted prepares a client's input for an error message: it truncates the input to 80 bytes, and adds quotes.
func quoted(s string) string {
	if len(s) > 80 {
		return strconv.Quote(s[:80]) + "…"
	}
	return strconv.Quote(s)
}
