package api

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

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// expectType answers 415 to a body whose media type is not expected. Browsers let any web page send some
// types without asking (text/plain, forms), and such a body must never write. expectType also refuses a body
// with a content coding.
func expectType(r *http.Request, expected ...string) error {
	got := r.Header.Get("Content-Type")
	if !slices.ContainsFunc(expected, func(want string) bool { return wire.IsMediaType(got, want) }) {
		return unsupported("content-type "+quoted(got)+": expected "+strings.Join(expected, " or "),
			"Accept", strings.Join(expected, ", "))
	}
	for _, got := range r.Header["Content-Encoding"] {
		if got != "" && !strings.EqualFold(got, "identity") {
			return unsupported("content-encoding "+quoted(got)+": expected none", "Accept-Encoding", "identity")
		}
	}
	return nil
}

// unsupported refuses the form of a body with 415. The header says which form is accepted (RFC 9110, section
// 15.5.16).
func unsupported(detail, header, value string) error {
	return &httpError{problem: wire.BlankProblem(http.StatusUnsupportedMediaType, detail), header: header, value: value}
}

// sentBody reads the body of a request as long as the sender is fast enough. The sender may be silent for the
// time in patience. Waiting for the sender uses this time up, and each byte that arrives gives some of it
// back. So a sender slower than wire.BodyRate uses it up, too. The time between reads does not count.
type sentBody struct {
	body     io.Reader
	control  *http.ResponseController
	patience time.Duration
	left     time.Duration // what is left of patience
	whole    time.Duration // the limit for the whole body
	rest     time.Duration // what is left of whole
	memory   *limit.Hold   // twice the bytes received (buffer and what is made from it); nil: not counted
}

func newSentBody(c echo.Context, config *Config) *sentBody {
	return &sentBody{
		body: c.Request().Body, control: http.NewResponseController(c.Response().Writer),
		patience: config.BodySilence, left: config.BodySilence,
		whole: config.BodyTimeout, rest: config.BodyTimeout,
	}
}

// Read implements io.Reader. It removes the read deadline before it returns. After the body, net/http goes on
// reading to notice when the client goes away, and would mistake a deadline for that.
//
// Each read also renews the deadline for the answer. net/http counts it from the headers on, and HTTP/2
// resets a stream when it has passed, even if nothing is being written.
func (b *sentBody) Read(p []byte) (int, error) {
	start := time.Now()
	_ = b.control.SetReadDeadline(start.Add(min(b.left, b.rest))) // best effort: tests have no connection
	n, err := b.body.Read(p)
	_ = b.control.SetReadDeadline(time.Time{})
	_ = b.control.SetWriteDeadline(time.Now().Add(wire.AnswerTimeout))
	took := time.Since(start)
	b.rest -= took
	b.left = min(b.left-took+time.Duration(n)*time.Second/wire.BodyRate, b.patience)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		detail := fmt.Sprintf("the body came too slowly: expected %d bytes a second, no silence of %v, and all of it within %v. "+
			"Send it again, or less at a time", wire.BodyRate, b.patience, b.whole)
		err = &httpError{problem: wire.BlankProblem(http.StatusRequestTimeout, detail)}
	}
	if b.memory != nil && n > 0 {
		if budgetErr := b.memory.Resize(int(b.memory.Size()) + 2*n); budgetErr != nil {
			return n, budgetErr
		}
	}
	return n, err
}

// readBody reads a whole body of up to most bytes. It refuses a longer one without reading the rest
// (DESIGN 6: 413 comes first). memory counts what has arrived; it is nil if requestBytes covers the body. The
// error's kind is TooLarge or Invalid, or that of the budget.
func (s *frame) readBody(c echo.Context, most int, memory *limit.Hold) ([]byte, error) {
	r := c.Request()
	if r.ContentLength > int64(most) {
		return nil, registry.Errorf(registry.TooLarge, "the request body has %d bytes: expected at most %d",
			r.ContentLength, most)
	}
	var buf bytes.Buffer
	if r.ContentLength > 0 {
		buf.Grow(min(int(r.ContentLength), 4<<10) + bytes.MinRead) // the announced bytes may never come
	}
	body := newSentBody(c, &s.config)
	body.memory = memory
	n, err := buf.ReadFrom(io.LimitReader(body, int64(most)+1))
	switch {
	case n > int64(most):
		return nil, registry.Errorf(registry.TooLarge, "the request body has more than %d bytes", most)
	case err != nil:
		return nil, unread(err)
	}
	if h, ok := c.Get(announcedKey).(*limit.Hold); ok {
		if err := h.Resize(requestBytes); err != nil {
			return nil, err
		}
	}
	return buf.Bytes(), nil
}

// unread returns the error for a body that could not be read to its end.
func unread(err error) error {
	if _, isHTTP := errors.AsType[*httpError](err); isHTTP || registry.KindOf(err) != registry.Internal {
		return err
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return invalid("the request body ends before its announced length")
	}
	return invalid("the request body could not be read: the connection failed")
}

// quoted returns the beginning of a client's text for a message, with unusual characters escaped.
func quoted(s string) string {
	if len(s) > 80 {
		return strconv.Quote(s[:80]) + "…"
	}
	return strconv.Quote(s)
}

// readSigned reads the body of a signed object.
func (s *frame) readSigned(c echo.Context, mediaType string, limit int, memory *limit.Hold) ([]byte, error) {
	if err := expectType(c.Request(), mediaType); err != nil {
		return nil, err
	}
	if err := untagged(c.Request()); err != nil {
		return nil, err
	}
	return s.readBody(c, limit, memory)
}
