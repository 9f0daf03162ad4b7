package clitest

import (
	"math/rand/v2"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
)

// cutWriter truncates a response: it writes the first bytes of the body, and drops the rest.
type cutWriter struct {
	http.ResponseWriter
	left int               // bytes still allowed; negative once the body is truncated
	edit func(http.Header) // modifies the response headers; may be nil
}

func (w *cutWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *cutWriter) WriteHeader(status int) {
	if w.edit != nil {
		w.edit(w.Header())
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *cutWriter) Write(p []byte) (int, error) {
	n, err := w.ResponseWriter.Write(p[:min(len(p), max(w.left, 0))])
	w.left -= len(p)
	if w.left < 0 {
		_ = http.NewResponseController(w).Flush()
		return n, os.ErrDeadlineExceeded
	}
	return n, err
}

// flakyDownload aborts each response for the file "scan" after cutAfter bytes.
type flakyDownload struct {
	cutAfter int
	edit     func(http.Header)   // modifies each response's headers; may be nil
	onResume func(*http.Request) // called for each Range request; may be nil
	requests atomic.Int32
}

func (l *flakyDownload) serve(w http.ResponseWriter, r *http.Request, backend http.Handler) {
	if r.Method != http.MethodGet || !strings.HasSuffix(r.URL.Path, "/scan") {
		backend.ServeHTTP(w, r)
		return
	}

	l.requests.Add(1)
	if l.onResume != nil && r.Header.Get("Range") != "" {
		l.onResume(r)
	}
	cut := &cutWriter{w, l.cutAfter, l.edit}
	backend.ServeHTTP(cut, r)
	if cut.left < 0 {
		panic(http.ErrAbortHandler)
	}
}

func randomText(seed byte, size int) string {
	text := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(text) // never fails
	return string(text)
}
