package cluster

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit/jsonlog"
)

// Raft's messages reach slog with their attributes, one level lower: error as WARN, warn as INFO, and info as DEBUG.
func TestRaftMessagesAreForwardedToSlog(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	l := RaftLogger(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelInfo})))
	l.Info("entering leader state")
	l.With("peer", "b").Warn("failed to contact", "servers", hclog.Fmt("%d of %d", 1, 3))
	l.Error("failed to commit logs", "error", "disk")
	got := out.String()
	for _, want := range []string{
		`level=INFO msg="failed to contact" component=raft peer=b servers="1 of 3"`,
		`level=WARN msg="failed to commit logs"`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("log is\n%s\nexpected it to contain %s", got, want)
		}
	}

	if strings.Contains(got, "entering leader state") {
		t.Errorf("Raft's info message was logged at info level, want debug:\n%s", got)
	}
}

func TestDeadPeerIsLoggedOncePerMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		l := RaftLogger(slog.New(slog.NewTextHandler(&out, nil)))
		for range 120 {
			for _, address := range []raft.ServerAddress{"b:7500", "c:7500"} {
				l.Error("failed to heartbeat to", "peer", address)
				l.Error("failed to appendEntries to", "peer", raft.Server{Address: address})
			}
			l.Error("failed to commit logs")
			time.Sleep(time.Second)
		}

		for text, want := range map[string]int{"b:7500": 2, "c:7500": 2, "commit": 120} {
			if got := strings.Count(out.String(), text); got != want {
				t.Errorf("%d lines in two minutes have %q, want %d", got, text, want)
			}
		}
	})
}

func TestOnlyExpectedRaftErrorsAreLoggedAtInfoLevel(t *testing.T) {
	t.Parallel()
	tests := []struct {
		msg  string
		args []any
		want string
	}{
		{"failed to heartbeat to", []any{"peer", raft.ServerAddress("removed:7500")}, "INFO"},
		{"failed to appendEntries to", []any{"peer", raft.Server{Address: "removed:7500"}}, "INFO"},
		{"failed to heartbeat to", []any{"peer", raft.ServerAddress("dead:7500")}, "WARN"},
		{"failed to decode incoming command", []any{"error", &net.OpError{Op: "read", Err: net.ErrClosed}}, "INFO"},
		{"failed to decode incoming command", []any{"error", io.ErrUnexpectedEOF}, "WARN"},
		{"Error when computing next state", []any{"error", context.Canceled}, "INFO"}, // autopilot logs this when a leader steps down
	}
	for _, tc := range tests {
		var out bytes.Buffer
		l := newRaftLogger(slog.New(slog.NewTextHandler(&out, nil)), func(peer string) bool { return peer == "removed:7500" })
		l.Error(tc.msg, tc.args...)
		if !strings.Contains(out.String(), "level="+tc.want) {
			t.Errorf("got %s, want level %s", &out, tc.want)
		}
	}
}

func TestRaftMessagesFollowJSONLogFormat(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	l := RaftLogger(slog.New(slog.NewJSONHandler(&out, nil)))
	l.Warn("failed to contact", "server-id", raft.ServerID("b"), "time", time.Second)
	l.Error("failed to heartbeat to", "peer", raft.ServerAddress("b:7500"))
	l.Error("failed to appendEntries to", "peer", raft.Server{ID: "c", Address: "c:7500"})
	l.Warn("clearing log suffix", "from", uint64(3), "to", uint64(5))
	l.Warn("rejecting vote request since we have a leader", "from", raft.ServerAddress("b:7500"))

	if err := jsonlog.ValidateLines(out.String()); err != nil {
		t.Error(err)
	}
	if want := `"peer":"c:7500","member":"c"`; !strings.Contains(out.String(), want) {
		t.Errorf("got the log\n%s\nwant %s", &out, want)
	}
}
