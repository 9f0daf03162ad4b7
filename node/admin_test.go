package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// POST /level raises the cluster version. The test's node is already at the highest version, so every request must be refused
// with a reason, and must leave the cluster version unchanged.
func TestAdminRejectsInvalidClusterVersion(t *testing.T) {
	t.Parallel()
	n := runNode(t, nil)
	admin := n.adminServer().Handler
	for _, tt := range []struct {
		name, body string
		want       registry.Kind
		says       string
	}{
		{
			"the one in force", fmt.Sprintln(state.MaxClusterVersion),
			registry.Conflict, fmt.Sprintf("it is %d already", state.MaxClusterVersion),
		},
		{
			"one that this release does not know",
			fmt.Sprint(state.MaxClusterVersion + 1),
			registry.Invalid,
			fmt.Sprintf("supports cluster versions up to %d", state.MaxClusterVersion),
		},
		{"no number", "newest", registry.Invalid, "expected a number"},
		{"nothing", "", registry.Invalid, "expected a number"},
		{"larger than any cluster version", "4294967297", registry.Invalid, "expected a number"},
		{"too long", strings.Repeat(" ", maxClusterVersionBody) + "1", registry.Invalid, "expected a number"},
	} {
		w := httptest.NewRecorder()
		admin.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/level", strings.NewReader(tt.body)))
		err := wire.ReadProblem(w.Code, w.Header(), w.Body.Bytes(), time.Now())
		if registry.KindOf(err) != tt.want || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("%s: got %v, want %s, and %q", tt.name, err, tt.want, tt.says)
		}
	}

	if got := n.current.Load().store.ClusterVersion(); got != state.MaxClusterVersion {
		t.Errorf("the cluster version is %d, want %d", got, state.MaxClusterVersion)
	}
}

// The admin API on TCP requires the token, and rejects browsers and foreign Host headers. Without these checks, any user of the
// machine could download a backup. So could a web page that points its own host name at 127.0.0.1 (DNS rebinding).
func TestAdminOverTCPRequiresTokenAndRejectsBrowsers(t *testing.T) {
	t.Parallel()
	n := runNode(t, func(c *Config) { c.Admin = "127.0.0.1:0" })
	path := filepath.Join(n.config.Data, AdminTokenFile)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the token's file: got %v, %v, want mode 0600", info.Mode(), err)
	}

	token := "Bearer " + strings.TrimSpace(string(text))
	for _, call := range []struct{ method, path string }{
		{http.MethodPost, "/scrub"}, {http.MethodPost, "/cluster/transfer"}, {http.MethodPost, "/policy"},
		{http.MethodGet, "/backup"}, {http.MethodGet, "/metrics"}, {http.MethodGet, "/debug/pprof/cmdline"},
	} {
		// Each row sets one header of an otherwise valid request. Origin and Sec-Fetch-Site identify a browser.
		for _, tt := range []struct {
			header, value string
			refused       int // expected error status; 0 if the request is allowed
		}{
			{"Origin", "https://page.example", http.StatusForbidden},
			{"Origin", "null", http.StatusForbidden},
			{"Sec-Fetch-Site", "cross-site", http.StatusForbidden},
			{"Sec-Fetch-Site", "none", http.StatusForbidden},
			{"Host", "evil.example", http.StatusForbidden},
			{"Host", "127.0.0.1.evil.example:80", http.StatusForbidden},
			{"Authorization", "", http.StatusUnauthorized},
			{"Authorization", "Bearer x", http.StatusUnauthorized},
			{"Authorization", strings.ToLower(token), http.StatusUnauthorized},
			{"Host", "localhost:80", 0},
			{"Authorization", token, 0},
		} {
			r, err := http.NewRequestWithContext(t.Context(), call.method, "http://"+n.AdminAddress()+call.path, strings.NewReader("{}"))
			if err != nil {
				t.Fatal(err)
			}

			r.Header.Set("Authorization", token)
			r.Header.Set(tt.header, tt.value)
			if tt.header == "Host" {
				r.Host = tt.value
			}

			res, err := http.DefaultClient.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			res.Body.Close()
			got := res.StatusCode
			if got != http.StatusForbidden && got != http.StatusUnauthorized {
				got = 0
			}
			if got != tt.refused {
				t.Errorf("%s %s with %s %q: got status %d, want the refusal %d (0: none)",
					call.method, call.path, tt.header, tt.value, res.StatusCode, tt.refused)
			}
		}
	}
}

// The unix socket's file mode keeps other users out, so the socket needs no token. The Host header may have any value, because
// "curl --unix-socket" sends whatever host the URL has.
func TestAdminOverUnixSocketNeedsNoToken(t *testing.T) {
	t.Parallel()
	n := runNode(t, func(c *Config) { c.Admin = "" })
	path, _ := strings.CutPrefix(n.AdminAddress(), "unix:")
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the socket: got %v, %v, want mode 0600", info, err)
	}

	for header, want := range map[string]int{"X-Nothing": http.StatusOK, "Origin": http.StatusForbidden} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://any/cluster", nil)
		r.Header.Set(header, "https://page.example")
		w := httptest.NewRecorder()
		n.adminServer().Handler.ServeHTTP(w, r)
		if w.Code != want {
			t.Errorf("with %s: status %d, want %d: %s", header, w.Code, want, w.Body)
		}
	}
}

// Admin calls are logged with their outcome, but never with a token. An authorised read of the metrics is not logged.
func TestAdminCallsAreLogged(t *testing.T) {
	t.Parallel()
	var lines strings.Builder
	running := runNode(t, nil)
	n := &Node{log: slog.New(slog.NewTextHandler(&lines, nil)), adminToken: "the-secret"} // a server log without other writers
	n.lastBackup = running.lastBackup
	n.current.Store(running.current.Load())
	admin := n.adminServer().Handler

	for _, tt := range []struct{ method, path, body, token, want string }{
		{method: "POST", path: "/scrub", token: "the-secret", want: `call="POST /scrub" outcome=done status=204`},
		{method: "GET", path: "/backup", token: "the-secret", want: `call="GET /backup" outcome=done status=200`},
		{
			method: "POST",
			path:   "/cluster/remove", body: `{"name":"n9"}`, token: "the-secret",
			want: `arguments="{\"name\":\"n9\"}" outcome=refused`,
		},
		{method: "POST", path: "/level", body: "1", token: "the-secret", want: `state_level=1 outcome=refused`},
		{method: "GET", path: "/metrics", token: "another-secret", want: `call="GET /metrics" outcome=refused status=401`},
		{method: "GET", path: "/metrics", token: "the-secret", want: ""},
	} {
		lines.Reset()
		r := httptest.NewRequestWithContext(t.Context(), tt.method, "http://localhost"+tt.path, strings.NewReader(tt.body))
		r.Header.Set("Authorization", "Bearer "+tt.token)
		admin.ServeHTTP(httptest.NewRecorder(), r)
		if got := lines.String(); !strings.Contains(got, tt.want) || tt.want == "" && got != "" || strings.Contains(got, "secret") {
			t.Errorf("%s %s: the log has %q, want %q", tt.method, tt.path, got, tt.want)
		}
	}
}

// "dcann cluster found --retry" repeats its call until all founding members are running. Such failed calls are expected, so the
// node logs them at INFO.
func TestBootstrapCallAwaitingPeersIsLoggedAtInfoLevel(t *testing.T) {
	t.Parallel()
	var lines strings.Builder
	n := &Node{log: slog.New(slog.NewTextHandler(&lines, nil)), adminToken: "the-secret", config: Config{Data: t.TempDir()}}

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	r := httptest.NewRequestWithContext(ended, http.MethodPost, "http://localhost"+wire.PathFound, nil)
	r.Header.Set("Authorization", "Bearer the-secret")
	n.adminServer().Handler.ServeHTTP(httptest.NewRecorder(), r)
	if got := lines.String(); !strings.Contains(got, "level=INFO") || !strings.Contains(got, "outcome=waiting status=503") {
		t.Errorf("the log has %q, want a call that is waiting, at INFO", got)
	}
}

// A session can end although admin clients have stalled. One client has stopped reading a backup, and another never sends the
// rest of its request.
func TestStalledAdminClientDoesNotBlockClosingOfState(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		n, s := new(Node), new(session)
		s.ended, s.end = context.WithCancel(t.Context())
		n.current.Store(s)
		begun := make(chan struct{}, 2)
		finished := make(chan error, 2)
		for name, handle := range map[string]func(w http.ResponseWriter, r *http.Request) error{
			"not read": func(w http.ResponseWriter, r *http.Request) error {
				begun <- struct{}{}
				_, err := io.Copy(w, zeroReader{})
				return err
			},
			"not sent": func(_ http.ResponseWriter, r *http.Request) error {
				begun <- struct{}{}
				_, err := io.Copy(io.Discard, r.Body)
				return err
			},
		} {
			server := memnet.Serve(t, n.adminStream(func(_ *session, w http.ResponseWriter, r *http.Request) error {
				finished <- fmt.Errorf("%s: %w", name, handle(w, r))
				return nil
			}))
			conn, err := memnet.Dial(t.Context(), "tcp", server.Listener.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if _, err := fmt.Fprintf(conn, "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\n{"); err != nil {
				t.Fatal(err)
			}
		}

		<-begun
		<-begun
		s.end()
		for range 2 {
			select {
			case err := <-finished:
				if !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, context.Canceled) {
					t.Errorf("got %v, want a deadline or cancellation error", err)
				}
			case <-time.After(time.Minute):
				t.Fatal("a handler still waits for its stalled client a minute after the session ended")
			}
		}
		s.handlers.Shutdown()
	})
}

func TestBackupEndsWhenItsReaderStalls(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ended := make(chan error, 1)
		n, s := new(Node), &session{ended: t.Context()}
		n.current.Store(s)
		server := memnet.Serve(t, n.adminStream(func(_ *session, w http.ResponseWriter, _ *http.Request) error {
			_, err := io.Copy(w, zeroReader{})
			ended <- err
			return err
		}))

		conn, err := memnet.Dial(t.Context(), "tcp", server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()

		fmt.Fprint(conn, "GET / HTTP/1.1\r\nHost: x\r\n\r\n")

		// If the reader pauses for just under the limit, the backup continues.
		for range 3 {
			time.Sleep(backupStallLimit - time.Second)
			if _, err := io.CopyN(io.Discard, conn, 8<<20); err != nil {
				t.Fatalf("a slow reader gets %v, want more of the backup", err)
			}
		}

		// Now the reader stops permanently.
		select {
		case err := <-ended:
			if !strings.Contains(err.Error(), "has read nothing") {
				t.Errorf("the backup ends with %v, want an error that its client has read nothing", err)
			}
		case <-time.After(backupStallLimit + time.Second):
			t.Error("the backup still waits for its reader")
		}
	})
}

// zeroReader is an endless stream of zeros.
type zeroReader struct{}

func (zeroReader) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}
