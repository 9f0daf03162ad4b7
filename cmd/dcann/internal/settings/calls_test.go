package settings

import (
	"context"
	"log/slog"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// The query must stay out of the server log, because it may name a person.
func TestAdminSocketCallsAreLoggedWithoutQuery(t *testing.T) {
	dir := testkit.SocketDir(t)
	operator := adminrpc.Client{Server: "attestor", Address: "unix:" + filepath.Join(dir, "s")}
	l, err := httpservice.ListenAdmin(operator.Address)
	if err != nil {
		t.Fatal(err)
	}

	var lines strings.Builder
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error)
	handler := adminrpc.JSONHandler(func(*http.Request) (int, error) { return 0, registry.Errorf(registry.NotFound, "no such account") })
	log := slog.New(slog.NewTextHandler(&lines, nil))
	socket := httpservice.NewHTTPServer(handler, log)
	httpservice.LogAdminRequests(socket, log)
	go func() { served <- httpservice.ServeUntilCancelled(ctx, socket, l, 0, log) }()

	refusal := operator.Call(ctx, http.MethodPost, "/release?who=alice", nil, nil)
	stop()
	if err := <-served; err != nil || refusal == nil {
		t.Fatalf("the server ended with %v, and the call with %v: expected only the call to fail", err, refusal)
	}

	want := regexp.MustCompile(`call="POST /release" outcome=refused status=404 .* error="no such account"`)
	if log := lines.String(); !want.MatchString(log) || strings.Contains(log, "alice") {
		t.Errorf("the log is %q: expected %s, without the query", log, want)
	}
}
