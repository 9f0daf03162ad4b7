package node

import (
	"context"
	"log/slog"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// heldAnnouncement is a slog.Handler that blocks on the "ready" log line until the node stops, so the node never finishes
// announcing that it is ready.
type heldAnnouncement struct {
	slog.Handler
	stopping chan struct{}
	drained  atomic.Bool
}

func (h *heldAnnouncement) Handle(ctx context.Context, r slog.Record) error {
	switch r.Message {
	case "ready":
		<-h.stopping
	case "draining: /readyz fails, and the port closes after the delay":
		h.drained.Store(true)
	case "stopping":
		close(h.stopping)
	}
	return h.Handler.Handle(ctx, r)
}

// A load balancer relies on /readyz, which can pass before the node has written its marker file and logged "ready". The shutdown
// delay must apply from the moment that /readyz passes.
func TestShutdownDelayAppliesRightAfterNodeBecomesReady(t *testing.T) {
	t.Parallel()
	log := &heldAnnouncement{Handler: slog.NewTextHandler(t.Output(), nil), stopping: make(chan struct{})}
	config := Config{Data: t.TempDir(), HTTP: "127.0.0.1:0", Admin: AdminSocketDisabled, Dev: true, MinFree: 1 << 20,
		ShutdownDelay: time.Millisecond}
	n, err := Open(t.Context(), config, "test", slog.New(log))
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	testkit.RetryUntilOK(t, testkit.ConditionAsErrorFunc("/readyz passes", func() bool {
		res, err := http.Get(n.URL() + wire.PathReady)
		if err != nil {
			return false
		}
		defer res.Body.Close()
		return res.StatusCode == http.StatusOK
	}))

	stop()
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	if !log.drained.Load() {
		t.Error("the node closed its port without the shutdown delay")
	}
}
