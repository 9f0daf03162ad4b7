package server

import (
	"context"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/httpservice"
)

// TestMain initializes the runtime's signal channels, which must be created outside any synctest bubble.
func TestMain(m *testing.M) {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	m.Run()
}

// Run ends the process when any step of a shutdown hangs, but lets a slow one finish.
func TestHangingShutdownEndsTheProcess(t *testing.T) {
	const delay, grace = time.Minute, 2 * time.Minute
	const afterStop = delay + grace + stopGrace
	for _, row := range []struct {
		name, hangs string
		fails       bool // a job fails, and the server gets no stop signal
		watched     bool
		// The field "takes" is how long the step blocks. The field "want" is when Exit is expected, or 0 for never.
		takes, want time.Duration
	}{
		{name: "opening", hangs: "open", takes: time.Hour, want: afterStop},
		{name: "a job", hangs: "run", takes: time.Hour, want: afterStop},
		{name: "closing", hangs: "close", takes: time.Hour, want: afterStop},
		{name: "a job after a failure", hangs: "run", fails: true, watched: true, takes: time.Hour, want: grace + brokenGrace},
		{name: "closing after a failure", hangs: "close", fails: true, takes: time.Hour, want: afterStop},
		{name: "slow closing after a failure", hangs: "close", fails: true, takes: afterStop - time.Second},
		{name: "slow closing", hangs: "close", takes: afterStop - time.Second},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				step := func(name string) {
					if name == row.hangs {
						time.Sleep(row.takes)
					}
				}
				parts := &Parts{
					Run: JobThatCannotFail(func(ctx context.Context) {
						<-ctx.Done()
						step("run")
					}),
					Close: func() error {
						step("close")
						return nil
					},
				}
				ctx, stop := context.WithTimeout(t.Context(), time.Nanosecond)
				defer stop()
				if row.fails {
					ctx = t.Context()
					parts.Jobs = append(parts.Jobs, func(context.Context) error { return io.ErrUnexpectedEOF })
				}

				start := time.Now()
				var exited time.Duration
				var log strings.Builder
				p := &Process{Log: slog.New(slog.NewTextHandler(&log, nil)), Delay: delay, Grace: grace, NotifyRequired: row.watched,
					OnReady: func(Addresses) {}}
				p.Exit = sync.OnceFunc(func() { exited = time.Since(start).Round(time.Second) })
				err := Run(ctx, p, func(ctx context.Context) (Server, error) {
					return OpenHTTPServer(ctx, p, httpservice.Config{Data: t.TempDir()}, func(context.Context, *HTTP) (*Parts, error) {
						step("open")
						return parts, nil
					})
				})
				if exited != row.want || (err != nil) != row.fails {
					t.Errorf("the process was ended after %s, and Run returned %v: want %s", exited, err, row.want)
				}
				if row.fails && row.want == afterStop && !strings.Contains(log.String(), io.ErrUnexpectedEOF.Error()) {
					t.Errorf("the log lacks the error that stopped the server:\n%s", &log)
				}
			})
		})
	}
}

// A second server in the same directory must not remove the first server's ready file.
func TestSecondInstanceDoesNotRemoveReadyFile(t *testing.T) {
	data := filepath.Join(t.TempDir(), "data")
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	run := func(onReady func(Addresses)) error {
		p := &Process{Log: slog.New(slog.DiscardHandler), ReadyFile: filepath.Join(data, "ready"), OnReady: onReady}
		return Run(ctx, p, func(ctx context.Context) (Server, error) {
			return OpenHTTPServer(ctx, p, httpservice.Config{Data: data}, func(context.Context, *HTTP) (*Parts, error) { return new(Parts), nil })
		})
	}

	err := run(func(Addresses) {
		defer stop()
		refusal := run(func(Addresses) { stop() })
		if _, err := os.Stat(filepath.Join(data, "ready")); refusal == nil || err != nil {
			t.Errorf("the second server ended with %v, and the ready file has %v: want a refusal, and the file", refusal, err)
		}
	})
	if _, gone := os.Stat(filepath.Join(data, "ready")); err != nil || gone == nil {
		t.Errorf("the first server ended with %v: want no error, and no ready file", err)
	}
}
