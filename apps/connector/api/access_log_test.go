package api_test

import (
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/apps/connector/api"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry/vault"
)

// logLines is a log writer that sends each line to the channel.
type logLines chan string

func (l logLines) Write(p []byte) (int, error) {
	l <- string(p)
	return len(p), nil
}

// take returns the lines logged since the last call.
func (l logLines) take() (text string) {
	synctest.Wait()
	for len(l) > 0 {
		text += <-l
	}
	return text
}

func newLoggingFixture(t *testing.T) (*fixture, logLines) {
	s := newFixtureIn(gatetest.NewWithHTTPS(t))
	lines := make(logLines, 1000)
	log := slog.New(slog.NewTextHandler(lines, nil))
	s.url = s.StartServer(api.New(api.Config{Store: s.store, Rows: s.rows, Company: s.company, Resolver: s.NewResolver(), ScopeRequest: scopes.BuildGrantRequest, Log: log})).URL
	return s, lines
}

func TestEveryCallIsLoggedWithoutPrivateData(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s, lines := newLoggingFixture(t)
		alice := s.newHolder(s.vault, nil)
		s.admit(alice, "shop", "files")
		s.put(alice, "private.txt", "private content")
		intercept(s.vault, "private-cut.txt", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(vault.HeaderGate, "1")
			w.Header().Set("Content-Length", "100")
			_, _ = io.WriteString(w, "private part")
		})

		// The manual documents this formula for a customer's log ID.
		id := fmt.Sprintf("%.16x", sha256.Sum256([]byte("customer "+alice.ID)))
		s.get(alice.apiPath).expect(200, `"logId":"`+id+`"`)
		lines.take()

		get := "GET " + alice.apiPath + "/files/"
		file := `route="GET /v1/customers/{did}/files/{name...}" customer=` + id
		for _, c := range []struct{ secret, request, want string }{
			{"shop", get + "private.txt", "application=shop " + file + " status=200 outcome=done"},
			{"shop", get + "private-cut.txt", file + " status=200 outcome=failed"},
			{"shop", get + "private-absent.txt", file + " status=404 outcome=refused reason=not-found"},
			{"blog", get + "private.txt", "application=blog " + file + " status=404 outcome=refused reason=no-customer"},
			{"private-secret", get + "private.txt", file + " status=401 outcome=refused reason=wrong-secret"},
			{"shop", "GET /v1/customers/private?private=1", `route="GET /v1/customers/{did}" status=400`},
			{"shop", "GET /private", "route=unknown status=404"},
			{"shop", "DELETE " + alice.apiPath, "customer=" + id + " status=204 outcome=done"},
		} {
			s.send(c.secret, c.request, "")
			got := lines.take()
			if strings.Count(got, "\n") != 1 || !strings.Contains(got, c.want) {
				t.Errorf("%s logs %q, want one line with %q", c.request, got, c.want)
			}
			if strings.Contains(got, "private") || strings.Contains(got, string(alice.ID)) {
				t.Errorf("%s logs something private: %s", c.request, got)
			}
		}
	})
}

func TestOnlyRejectedCallsAreThrottledInAccessLog(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s, lines := newLoggingFixture(t)
		for range 70 {
			s.send("wrong", "GET /v1/events", "")
			s.get("/v1/events")
		}
		s.get("/v1/events?limit=0")

		log := lines.take()
		for part, want := range map[string]int{"reason=wrong-secret": 60, "outcome=done": 70, "reason=invalid": 1} {
			if got := strings.Count(log, part); got != want {
				t.Errorf("got %d lines with %s, want %d", got, part, want)
			}
		}

		time.Sleep(time.Second)
		s.send("wrong", "GET /v1/events", "")
		if got := lines.take(); !strings.Contains(got, "skipped=10") {
			t.Errorf("the next refusal logs %q, want skipped=10", got)
		}
	})
}
