package requestlog

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/httpheader"
)

const passport = "did:dcann:xa:bsecret"

// server is a test server with one route, whose path contains a passport ID.
type server struct {
	http.Handler
	log lockedBuffer
}

func newServer(handle http.HandlerFunc) *server {
	mux := http.NewServeMux()
	mux.Handle("/records/{did}", handle)

	s := new(server)
	log := slog.New(slog.NewTextHandler(&s.log, nil))
	s.Handler = Handler(Handler(mux, log), log) // nested, as when a gate runs inside a server
	return s
}

// request sends a request, and returns the ID in the response.
func (s *server) request(id string, body io.Reader) string {
	r := httptest.NewRequest(http.MethodPost, "/records/"+passport+"?hint="+passport, body)
	if id != "" {
		r.Header.Set(httpheader.RequestIDHeader, id)
	}

	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w.Result().Header.Get(httpheader.RequestIDHeader)
}

func respond(status int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		clear(w.Header())
		w.WriteHeader(status)
	}
}

func TestResponseEchoesOrGeneratesRequestID(t *testing.T) {
	const random = "a random one"
	tests := []struct {
		status     int
		sent, want string
	}{
		{200, "", ""},
		{200, "mine.1", "mine.1"},
		{404, "a b", ""},
		{500, "", random},
		{502, "mine.1", "mine.1"},
		{503, "a\" level=ERROR", random},
		{507, strings.Repeat("a", 65), random},
	}
	for _, tc := range tests {
		s := newServer(respond(tc.status))
		id := s.request(tc.sent, nil)

		got := id
		if id != tc.sent && httpheader.ValidRequestID(id) {
			got = random
		}
		if got != tc.want {
			t.Errorf("status %d for the ID %q: got %q, want %s", tc.status, tc.sent, id, tc.want)
		}
		if logged := strings.Contains(s.log.String(), "request_id="+id); logged != (tc.status >= 500) {
			t.Errorf("status %d with the ID %q: the log is %q", tc.status, id, &s.log)
		}
	}
}

// slowUpload is a body that takes two seconds to arrive.
type slowUpload struct{}

func (slowUpload) Read([]byte) (int, error) {
	time.Sleep(2 * time.Second)
	return 0, io.EOF
}

func TestSlowAndFailedRequestsAreLogged(t *testing.T) {
	const slow = `level=WARN msg="slow request" route=/records/{did} method=POST status=200 duration=3s request_id=mine`
	tests := map[string]struct {
		handle http.HandlerFunc
		want   string
	}{
		"slow": {func(http.ResponseWriter, *http.Request) { time.Sleep(3 * time.Second) }, slow},
		"fast": {func(http.ResponseWriter, *http.Request) { time.Sleep(slowAfter - 1) }, ""},
		"long stream": {func(w http.ResponseWriter, _ *http.Request) {
			_ = http.NewResponseController(w).Flush()
			time.Sleep(time.Minute)
			_, _ = io.WriteString(w, "event")
		}, ""},
		"slow upload": {func(_ http.ResponseWriter, r *http.Request) { _, _ = io.ReadAll(r.Body) }, ""},
		"slow after an upload": {func(_ http.ResponseWriter, r *http.Request) {
			_, _ = io.ReadAll(r.Body)
			time.Sleep(3 * time.Second)
		}, slow},
		"requested wait": {func(w http.ResponseWriter, _ *http.Request) {
			SuppressSlowRequestLog(w)
			time.Sleep(time.Minute)
		}, ""},
		"internal error": {respond(500), `level=ERROR msg="request failed" route=/records/{did} method=POST status=500`},
		"outage": {func(w http.ResponseWriter, _ *http.Request) {
			SetRoute(w, "data")
			SetFailureReason(w, "unreachable")
			w.WriteHeader(503)
		}, `level=WARN msg="request not answered" route=data method=POST status=503 duration=0s request_id=mine reason=unreachable`},
		"logged by the handler": {func(w http.ResponseWriter, _ *http.Request) {
			SuppressFailureLog(w)
			w.WriteHeader(500)
		}, ""},
		"readiness probe": {func(w http.ResponseWriter, _ *http.Request) {
			SetRoute(w, "/readyz")
			w.WriteHeader(503)
		}, ""},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newServer(tc.handle)
				s.request("mine", slowUpload{})

				got := s.log.String()
				if !strings.Contains(got, tc.want) || strings.Count(got, "\n") != min(len(tc.want), 1) {
					t.Errorf("got the log %q, want %q", got, tc.want)
				}
				if strings.Contains(got, "secret") || strings.Contains(got, "192.0.2.1") {
					t.Errorf("the log names the passport or the client: %s", got)
				}
			})
		})
	}
}

func TestLoggingIsRateLimitedExceptForInternalErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for status, want := range map[int]int{200: linesPerPeriod, 503: linesPerPeriod, 500: linesPerPeriod + 7} {
			s := newServer(func(w http.ResponseWriter, _ *http.Request) {
				time.Sleep(slowAfter)
				w.WriteHeader(status)
			})
			for range linesPerPeriod + 7 {
				s.request("", nil)
			}
			if got := strings.Count(s.log.String(), "\n"); got != want {
				t.Errorf("status %d: got %d lines, want %d", status, got, want)
			}

			time.Sleep(linePeriod) // the summary must appear without another request
			synctest.Wait()
			if status != 500 && !strings.HasSuffix(s.log.String(), "not_logged_before=7\n") {
				t.Errorf("status %d: the last line does not count 7 dropped ones:\n%s", status, &s.log)
			}
		}
	})
}

// fileSender is a fake of net/http's ResponseWriter, whose ReadFrom uses sendfile(2).
type fileSender struct {
	http.ResponseWriter
	source io.Reader
}

func (*fileSender) WriteHeader(int) {}

func (w *fileSender) ReadFrom(r io.Reader) (int64, error) {
	w.source = r
	return 0, nil
}

func TestHandlerKeepsSendfileAndAllocatesOnce(t *testing.T) {
	file := &io.LimitedReader{R: strings.NewReader("")}
	h := Handler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		SetRoute(w, "data")
		w.WriteHeader(http.StatusOK)
		_, _ = io.Copy(w, file)
	}), slog.New(slog.DiscardHandler))

	w := new(fileSender)
	r := httptest.NewRequest(http.MethodGet, "/", nil)
	if n := testing.AllocsPerRun(100, func() { h.ServeHTTP(w, r) }); n > 1 {
		t.Errorf("got %v allocations for a request, want 1 for its response", n)
	}
	if w.source != file {
		t.Errorf("ReadFrom got %T, want the file's own reader", w.source)
	}
}

// lockedBuffer is a log that a timer may write to while the test reads it.
type lockedBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}
