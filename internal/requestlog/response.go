package requestlog

import (
	"crypto/rand"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/httpheader"
)

// The type response wraps the handler's http.ResponseWriter, to intercept the moment when the headers are written.
type response struct {
	http.ResponseWriter
	handler *handler
	request *http.Request
	body    *timedBody // nil without a body
	began   time.Duration
	begun   bool
	id      string // empty until the ID is first needed

	// The handler sets these fields through the functions in notes.go.
	route        string
	reason       string
	claimed      bool
	skipped      bool
	slowExpected bool
	isPlanned    func() bool // may be nil
}

// find returns the response that w is or wraps, or nil.
func find(w http.ResponseWriter) *response {
	for {
		switch outer := w.(type) {
		case *response:
			return outer
		case interface{ Unwrap() http.ResponseWriter }:
			w = outer.Unwrap()
		default:
			return nil
		}
	}
}

// requestID returns the client's ID if it is valid, and otherwise a random one.
func (res *response) requestID() string {
	if res.id == "" {
		res.id = httpheader.ParseRequestID(res.request.Header)
	}
	if res.id == "" {
		res.id = rand.Text()
	}
	return res.id
}

// begin runs just before the headers are written. It logs a slow or failed request, and adds the request ID header if needed.
// That header is not set earlier, because handlers clear the headers after an error.
func (res *response) begin(status int) {
	if res.begun || status < http.StatusOK {
		return
	}
	res.begun = true

	res.handler.report(res, status)
	if status >= http.StatusInternalServerError || res.id != "" || httpheader.ParseRequestID(res.request.Header) != "" {
		res.Header()[httpheader.RequestIDHeader] = []string{res.requestID()}
	}
}

func (res *response) Unwrap() http.ResponseWriter { return res.ResponseWriter }

func (res *response) WriteHeader(status int) {
	res.begin(status)
	res.ResponseWriter.WriteHeader(status)
}

func (res *response) Write(p []byte) (int, error) {
	res.begin(http.StatusOK)
	return res.ResponseWriter.Write(p)
}

// ReadFrom implements io.ReaderFrom, so that net/http can still send files with sendfile(2).
func (res *response) ReadFrom(r io.Reader) (int64, error) {
	res.begin(http.StatusOK)
	return io.Copy(res.ResponseWriter, r)
}

// FlushError supports http.ResponseController.Flush.
func (res *response) FlushError() error {
	res.begin(http.StatusOK)
	return http.NewResponseController(res.ResponseWriter).Flush()
}

// Flush implements http.Flusher, which cannot return an error.
func (res *response) Flush() { _ = res.FlushError() }

// duration returns how long the request has taken so far, excluding time spent waiting for the request body.
func (res *response) duration() time.Duration {
	took := res.handler.now() - res.began
	if res.body != nil {
		took -= time.Duration(res.body.waited.Load())
	}
	return took
}

// timeBody replaces the request with a copy whose body is a timedBody. The original request must stay unchanged, because net/http
// checks the type of that request's body.
func (res *response) timeBody() {
	res.body = &timedBody{ReadCloser: res.request.Body}
	request := *res.request
	request.Body = res.body
	res.request = &request
}

// timedBody measures how long a handler waits for the client's upload. The body may be read from any goroutine.
type timedBody struct {
	io.ReadCloser
	waited atomic.Int64
}

func (b *timedBody) Read(p []byte) (int, error) {
	began := time.Now()
	n, err := b.ReadCloser.Read(p)
	b.waited.Add(int64(time.Since(began)))
	return n, err
}
