package node

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// eventSource imitates a browser's EventSource (HTML standard, section 9.2), but reconnects a hundred times faster.
type eventSource struct {
	url          string
	lastID       string
	reconnection time.Duration
	answers      atomic.Int32 // successful responses
	events       chan string  // IDs of the received events
}

// run keeps reconnecting until ctx is done. It returns an error if a browser would give up permanently.
func (s *eventSource) run(ctx context.Context) error {
	for ctx.Err() == nil {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url, nil)
		if err != nil {
			return err
		}

		req.Header.Set("Accept", "text/event-stream")
		req.Header.Set("Cache-Control", "no-store")
		if s.lastID != "" {
			req.Header.Set("Last-Event-ID", s.lastID)
		}
		if res, err := http.DefaultClient.Do(req); err == nil { // a network error only causes a reconnect
			typ := res.Header.Get("Content-Type")
			origin := res.Header.Get("Access-Control-Allow-Origin")
			if res.StatusCode != http.StatusOK || typ != "text/event-stream" || origin != "*" {
				res.Body.Close()
				return fmt.Errorf("status %d with %q for %q: the EventSource gives up for ever", res.StatusCode, typ, origin)
			}
			s.answers.Add(1)
			s.read(res)
		}

		select {
		case <-time.After(s.reconnection / 100):
		case <-ctx.Done():
		}
	}
	return nil
}

// The method read parses one event stream response.
func (s *eventSource) read(res *http.Response) {
	defer res.Body.Close()
	data, id := "", s.lastID
	for lines := bufio.NewScanner(res.Body); lines.Scan(); {
		field, value, _ := strings.Cut(lines.Text(), ":")
		value = strings.TrimPrefix(value, " ")
		switch {
		case lines.Text() == "":
			s.lastID = id
			if data != "" {
				s.events <- id
			}
			data = ""
		case field == "data":
			data += value + "\n"
		case field == "id":
			id = value
		case field == "retry":
			if ms, err := strconv.ParseUint(value, 10, 31); err == nil {
				s.reconnection = time.Duration(ms) * time.Millisecond
			}
		}
	}
}

// A web page that follows a node's event stream misses no event when the node restarts, even if it reconnects while the node is
// still opening its data.
func TestEventSourceMissesNothingAcrossRestart(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	address := testkit.FreeAddress(t) // reserved, so the port stays free during the restart
	n := runNode(t, func(c *Config) { c.Data, c.HTTP = data, address })
	source := &eventSource{url: n.URL() + wire.PathEvents, reconnection: 3 * time.Second, events: make(chan string)}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- source.run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})

	var got []string
	next := func() {
		t.Helper()
		select {
		case id := <-source.events:
			got = append(got, id)
		case err := <-ended:
			ended <- nil
			t.Fatal(err)
		case <-time.After(waitTimeout):
			t.Fatalf("no event after %v", got)
		}
	}

	// The "create" helper writes a passport, and waits until the page has received the passport's event.
	create := func(n *running) {
		t.Helper()
		if _, err := n.client(t).Submit(t.Context(), newPassport(t).Bytes()); err != nil {
			t.Fatal(err)
		}
		next()
	}

	next() // the first policy's event
	create(n)
	n.stop()
	n.wait(t)
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	// During the restart, the page reconnects twice to a node that is still opening its data.
	opening := &Node{stopping: make(chan struct{})} // a node that has no session yet
	waits := errors.New("its data")
	opening.waiting.Store(&waits)
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}

	server := &http.Server{Handler: opening.publicHandler()}
	go func() { _ = server.Serve(l) }()
	before := source.answers.Load()
	testkit.Eventually(t, "two more answers", func() bool { return source.answers.Load() >= before+2 || len(ended) > 0 })
	if err := server.Close(); err != nil {
		t.Error(err)
	}

	n = runNode(t, func(c *Config) { c.Data, c.HTTP = data, address })
	create(n)
	create(n)

	// The page must have seen exactly the events in the registry's log.
	var want []string
	each := func(e wire.Event) error {
		want = append(want, e.Cursor.String())
		return nil
	}
	if err := n.client(t).Events(t.Context(), client.Follow{}, each); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(got, want) {
		t.Errorf("a page saw %v, and the journal has %v", got, want)
	}
}
