//go:build e2e

package server_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// A node starts, serves reads and writes, and shuts down while nothing reads its server log. A metric counts the dropped lines.
func TestNodeDoesNotBlockOnLogReader(t *testing.T) {
	t.Parallel()
	unread, w := io.Pipe()
	defer unread.Close()
	log := server.NewLogQueue(w).Logger(func(w io.Writer) slog.Handler { return slog.NewTextHandler(w, nil) })
	config := node.Config{
		Data: filepath.Join(t.TempDir(), "d"), HTTP: "127.0.0.1:0", Admin: node.AdminSocketDisabled, Dev: true, MinFree: 1 << 20,
	}
	n, err := node.Open(t.Context(), config, "test", log)
	if err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	<-n.Ready()

	// Log twice as much as the queue holds.
	for range 2 << 10 {
		log.Info("a line", "filling", strings.Repeat("x", 1<<10))
	}

	c, err := client.New(n.URL(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	key := testkit.Key()
	for range 4 {
		passport := wallet.Create("xz", &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()}})
		if err := passport.Pad(key); err != nil {
			t.Fatal(err)
		}
		op, err := passport.Sign(key, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Submit(ctx, op.Bytes()); err != nil {
			t.Error(err)
		}
	}

	res, err := http.Get(n.URL() + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	metrics, err := io.ReadAll(res.Body)
	if err != nil || !regexp.MustCompile(`(?m)^dcann_log_lines_dropped_total [1-9]`).Match(metrics) {
		t.Errorf("the metrics are\n%s\n%v: expected dcann_log_lines_dropped_total above 0", metrics, err)
	}

	stop()
	if err := errors.Join(<-ended, n.Close()); err != nil {
		t.Error(err)
	}
}
