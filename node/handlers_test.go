package node

import (
	"bytes"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// Run waits for the handler of a request that was cut off after Config.ShutdownGrace. Close could otherwise close the state while
// the handler uses it.
func TestStoppingNodeWaitsForHandlersOfAbortedRequests(t *testing.T) {
	t.Parallel()
	n := runNode(t, func(c *Config) { c.ShutdownGrace = time.Millisecond })
	body, w := io.Pipe() // a batch request body that never ends
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, n.URL()+wire.PathBatch, body)
	if err != nil {
		t.Fatal(err)
	}

	req.Header.Set("Content-Type", wire.TypeNDJSON)
	answered := make(chan struct{})
	go func() {
		defer close(answered)
		if res, err := http.DefaultClient.Do(req); err == nil {
			res.Body.Close()
		}
	}()
	if _, err := w.Write(bytes.Repeat([]byte("1\n"), 100)); err != nil {
		t.Fatal(err)
	}
	testkit.Eventually(t, "the request is being handled", func() bool { return n.busy() })

	n.stop()
	n.wait(t)
	if n.busy() {
		t.Fatal("a handler still runs")
	}
	w.Close()
	<-answered
}

// busy reports whether any request handler is running.
func (r *running) busy() bool { return r.current.Load().handlers.HasRunningHandlers() }
