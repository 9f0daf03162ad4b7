package adminrpc

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// serve starts an in-memory server that accepts connections only after the given delay, and returns a client for it.
func serve(t *testing.T, startsIn time.Duration, handler http.Handler) Client {
	starts := time.Now().Add(startsIn)
	dial := outbound.Dial
	t.Cleanup(func() { outbound.Dial = dial })
	outbound.Dial = func(_ *net.Dialer, ctx context.Context, network, address string) (net.Conn, error) {
		if time.Now().Before(starts) {
			return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
		}
		return memnet.Dial(ctx, network, address)
	}
	return Client{Server: "server", Address: memnet.Serve(t, handler).Listener.Addr().String(), Retry: time.Second}
}

func refusing(err error) http.Handler {
	return JSONHandler(func(*http.Request) (any, error) { return nil, err })
}

func TestRequestIsRetriedOnlyIfItHadNoEffect(t *testing.T) {
	busy := refusing(registry.Errorf(registry.Unavailable, "busy"))
	unsure := refusing(cause.OutcomeUnknown.Attach(registry.Errorf(registry.Unavailable, "unsure")))
	hangsUp := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	silent := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "<html>") })

	for name, c := range map[string]struct {
		handler           http.Handler
		method            string
		gate              bool
		repeated, unknown bool
	}{
		"refused for now":       {handler: busy, method: "POST", repeated: true},
		"refused by a gate":     {handler: busy, method: "POST", gate: true},
		"server is unsure":      {handler: unsure, method: "POST", unknown: true},
		"connection is lost":    {handler: hangsUp, method: "POST", unknown: true},
		"timeout":               {handler: silent, method: "POST", unknown: true},
		"redirect":              {handler: http.RedirectHandler("/other", http.StatusTemporaryRedirect), method: "POST", unknown: true},
		"page in gate's place":  {handler: page, method: "POST", gate: true, unknown: true},
		"read loses connection": {handler: hangsUp, method: "GET", repeated: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var requests atomic.Int32
				client := serve(t, 300*time.Millisecond, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					requests.Add(1)
					c.handler.ServeHTTP(w, r)
				}))
				client.IsGate = c.gate
				client.Timeout = 50 * time.Millisecond

				err := client.Call(t.Context(), c.method, "/", nil, nil)
				if n := requests.Load(); n == 0 || (n > 1) != c.repeated || WasRetried(err) != c.repeated {
					t.Errorf("the server got %d requests, and WasRetried is %t: want a repetition: %t", n, WasRetried(err), c.repeated)
				}
				if !errors.Is(err, registry.Unavailable) || (cause.Of(err) == cause.OutcomeUnknown) != c.unknown {
					t.Errorf("got %v with the cause %q, want the kind unavailable, and outcome-unknown: %t",
						err, string(cause.Of(err)), c.unknown)
				}
			})
		})
	}
}

// Each error is sent both as a problem document and as plain text. The listener uses plain text when it enforces its own limits.
func TestClientParsesProblemAndPlainTextErrors(t *testing.T) {
	for _, c := range []struct {
		err    error
		status int
		text   string
		// The error kinds expected from a problem document and from plain text. Internal means that the error has no kind.
		kind, plain registry.Kind
	}{
		{registry.Errorf(registry.Conflict, "held"), 409, "held", registry.Conflict, registry.Internal},
		{grant.Errorf(vault.Invalid, "bad path"), 400, "bad path", registry.Invalid, registry.Invalid},
		{cause.DiskFull.Attach(grant.Errorf(vault.Full, "full")), 507, "full", registry.Unavailable, registry.Unavailable},
		{cause.NoLeader.Attach(registry.Errorf(registry.Unavailable, "wait")), 503, "wait", registry.Unavailable, registry.Unavailable},
		{errtext.AddPrivateDetails(errors.New("broken"), "/var/x"), 500, "broken; /var/x", registry.Internal, registry.Internal},
	} {
		synctest.Test(t, func(t *testing.T) {
			err := serve(t, 0, refusing(c.err)).Call(t.Context(), "POST", "/", nil, nil)
			if err.Error() != c.text || registry.KindOf(err) != c.kind || cause.Of(err) != cause.Of(c.err) {
				t.Errorf("%s: got %v, of kind %s, with the cause %q", c.text, err, registry.KindOf(err), string(cause.Of(err)))
			}

			w := httptest.NewRecorder()
			refusing(c.err).ServeHTTP(w, httptest.NewRequest("POST", "/", nil))
			if w.Code != c.status || !wire.IsMediaType(w.Header().Get("Content-Type"), wire.TypeProblem) {
				t.Errorf("%s: without Accept, got %d, %v and %q", c.text, w.Code, w.Header(), w.Body)
			}

			plain := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, c.text, c.status) })
			err = serve(t, 0, plain).Call(t.Context(), "POST", "/", nil, nil)
			if err.Error() != c.text || registry.KindOf(err) != c.plain {
				t.Errorf("%s: as text, got %v, of kind %s", c.text, err, registry.KindOf(err))
			}
		})
	}
}

func TestClientDetectsStreamThatFailsMidway(t *testing.T) {
	for trailer, want := range map[string]string{ErrorTrailer: "the disk failed", "": "was cut off"} {
		synctest.Test(t, func(t *testing.T) {
			client := serve(t, 0, StreamHandler(StallTimeout, func(w http.ResponseWriter, _ *http.Request) error {
				if trailer != "" {
					w.Header().Set("Trailer", trailer)
				}
				_, _ = w.Write(make([]byte, 64<<10))
				return errors.New("the disk\nfailed")
			}))

			var body []byte
			if err := client.Call(t.Context(), "POST", "/", nil, &body); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("with the trailer %q, got %d bytes and %v, want the error %q", trailer, len(body), err, want)
			}
		})
	}
}
