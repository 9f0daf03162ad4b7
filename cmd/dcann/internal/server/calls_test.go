package server

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/service"
	"github.com/dcann/dcann/internal/testkit"
)

// Each call to the operator's socket is logged with its outcome, but without its query, which may name a person.
func TestOperatorsCallsAreLogged(t *testing.T) {
	dir := testkit.SocketDir(t)
	operator := &Operator{name: "attestor", socket: filepath.Join(dir, "s")}
	l, err := service.ListenAdmin("unix:" + operator.socket)
	if err != nil {
		t.Fatal(err)
	}

	var lines strings.Builder
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error)
	handler := Answer(func(*http.Request) (int, error) { return 0, errors.New("no such account") })
	go func() { served <- servePrivate(ctx, l, handler, slog.New(slog.NewTextHandler(&lines, nil))) }()

	refusal := operator.Call(ctx, "/release?who=alice", new(int))
	stop()
	if err := <-served; err != nil || refusal == nil {
		t.Fatalf("the server ended with %v, and the call with %v: expected only the call to fail", err, refusal)
	}

	want := regexp.MustCompile(`call="POST /release" outcome=refused status=409 .* error="no such account"`)
	if log := lines.String(); !want.MatchString(log) || strings.Contains(log, "alice") {
		t.Errorf("the log is %q: expected %s, without the query", log, want)
	}
}
