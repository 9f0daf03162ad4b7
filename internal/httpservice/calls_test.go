package httpservice

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/fileowner"
	"github.com/dcann/dcann/internal/testkit"
)

// operatorsHandler is a fake admin API. The query parameter "act" selects the outcome.
func operatorsHandler(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Query().Get("act") {
	case "note":
		AddLogAttrs(r, "member", "n3")
		w.WriteHeader(http.StatusNoContent)
	case "refuse":
		MarkRequestFailed(r, errors.New("no such member"))
		w.WriteHeader(http.StatusNotFound)
	case "fail late":
		_, _ = io.WriteString(w, "half")
		MarkRequestFailed(r, errors.New("disk"))
	case "cut":
		panic(http.ErrAbortHandler)
	case "stranger":
		MarkRequestUnauthorised(r)
		w.WriteHeader(http.StatusUnauthorized)
	}
}

// loggedCalls returns a server that logs its admin requests to the returned buffer.
func loggedCalls() (s *http.Server, lines *bytes.Buffer) {
	s = &http.Server{Handler: http.HandlerFunc(operatorsHandler)}
	lines = new(bytes.Buffer)
	LogAdminRequests(s, slog.New(slog.NewTextHandler(lines, nil)))
	return s, lines
}

// Each admin request produces one short log line, without its query, body or token. Metrics scrapes and health probes are not
// logged, unless the caller is unauthenticated. An empty "want" means that no line is expected.
func TestAdminRequestsAreLoggedWithoutSecrets(t *testing.T) {
	t.Parallel()
	tests := []struct{ method, target, level, want string }{
		{method: "POST", target: "/remove?act=note", level: "INFO", want: `call="POST /remove" member=n3 outcome=done status=204 took=`},
		{method: "GET", target: "/backup?token=secret", level: "INFO", want: `call="GET /backup" outcome=done status=200`},
		{method: "POST", target: "/remove?act=refuse", level: "WARN", want: `error="no such member"`},
		{method: "GET", target: "/backup?act=fail+late", level: "ERROR", want: `outcome=failed status=200`},
		{method: "GET", target: "/backup?act=cut", level: "ERROR", want: `outcome=failed`},
		{method: "GET", target: "/metrics?act=stranger", level: "WARN", want: `call="GET /metrics" outcome=refused status=401`},
		{method: "POST", target: "/metrics", level: "INFO", want: `call="POST /metrics"`},
		{method: "GET", target: "/a%0Atime=forged", level: "INFO", want: `call="GET /a\ntime=forged"`},
		{method: "GET", target: "/" + strings.Repeat("a", 5000), level: "INFO", want: `aaa" outcome=done`},
		{method: "GET", target: "/metrics", want: ""},
		{method: "GET", target: "/livez", want: ""},
		{method: "GET", target: "/readyz?act=refuse", want: ""},
	}

	for _, tt := range tests {
		s, lines := loggedCalls()
		r := httptest.NewRequest(tt.method, tt.target, strings.NewReader("secret"))
		r.Header.Set("Authorization", "Bearer secret")
		func() {
			defer func() { _ = recover() }()
			s.Handler.ServeHTTP(httptest.NewRecorder(), r)
		}()

		line := lines.String()
		if tt.want == "" {
			if line != "" {
				t.Errorf("%s %s: got the log %q, want none", tt.method, tt.target, line)
			}
			continue
		}
		if strings.Count(line, "\n") != 1 || len(line) > 300 || strings.Contains(line, "secret") {
			t.Errorf("%s %.40s: got the log %q, want one short line without the secret", tt.method, tt.target, line)
		}
		if !strings.Contains(line, "level="+tt.level) || !strings.Contains(line, tt.want) {
			t.Errorf("%s %.40s: got the log %q, want %s %s", tt.method, tt.target, line, tt.level, tt.want)
		}
	}
}

func TestAdminRequestLogIdentifiesCaller(t *testing.T) {
	t.Parallel()
	short := testkit.SocketDir(t)

	for _, address := range []string{"unix:" + filepath.Join(short, "s"), "127.0.0.1:0"} {
		l, err := ListenAdmin(address)
		if err != nil {
			t.Fatal(err)
		}
		s, lines := loggedCalls()
		served := make(chan error)
		go func() { served <- Serve(s, l) }()
		conn, err := net.Dial(l.Addr().Network(), l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}

		fmt.Fprint(conn, "GET /cluster HTTP/1.0\r\n\r\n")
		_, err = io.ReadAll(conn)
		if err := errors.Join(err, conn.Close(), s.Shutdown(context.Background()), <-served); err != nil {
			t.Fatal(err)
		}
		want := "from=socket"
		if l.Addr().Network() == "tcp" {
			want = "from=" + conn.LocalAddr().String()
		} else if runtime.GOOS == "linux" {
			want = fmt.Sprintf("uid=%d user=%s pid=%d", os.Geteuid(), fileowner.UserName(os.Geteuid()), os.Getpid())
		}
		if !strings.Contains(lines.String(), " "+want+" ") {
			t.Errorf("%s: the log has %q, want %s", address, lines, want)
		}
	}
}

// In each minute, only 20 unauthenticated calls (401) are logged, and then one line that counts the rest.
// The operator's refused calls (404) are all logged.
func TestUnauthenticatedCallsDoNotFloodTheLog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, lines := loggedCalls()
		for range 2 {
			lines.Reset()
			for range 100 {
				s.Handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/backup?act=stranger", nil))
				s.Handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/backup?act=refuse", nil))
			}
			synctest.Sleep(time.Minute)
			for text, want := range map[string]int{"status=401": 20, "not_logged_before=80": 1, "status=404": 100} {
				if got := strings.Count(lines.String(), text); got != want {
					t.Errorf("%d lines have %q, want %d", got, text, want)
				}
			}
		}
	})
}
