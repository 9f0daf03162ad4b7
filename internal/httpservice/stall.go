package httpservice

import (
	"fmt"
	"io"
	"net/http"
	"time"
)

// WithStallTimeout wraps w so that a write fails if it blocks for longer than timeout because the client is not reading. It never
// extends the connection's deadline.
func WithStallTimeout(w http.ResponseWriter, timeout time.Duration) io.Writer {
	return stallWriter{w, timeout}
}

type stallWriter struct {
	response http.ResponseWriter
	limit    time.Duration
}

func (w stallWriter) Write(p []byte) (int, error) {
	interrupted := make(chan struct{})
	timer := time.AfterFunc(w.limit, func() {
		defer close(interrupted)
		_ = http.NewResponseController(w.response).SetWriteDeadline(time.Now()) // fails only if the connection is closed
	})

	n, err := w.response.Write(p)
	if timer.Stop() {
		return n, err
	}

	<-interrupted
	return n, fmt.Errorf("the client has read nothing for %s", w.limit)
}
