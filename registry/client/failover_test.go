package client

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// These tests cover a client with several base URLs, and its failover between them.

// fakeNode is a fake registry node that counts its requests. Its handler can be replaced.
type fakeNode struct {
	*httptest.Server
	calls  atomic.Int32
	handle atomic.Pointer[http.HandlerFunc]
}

func (n *fakeNode) setHandler(f http.HandlerFunc) { n.handle.Store(&f) }

// startNodes starts nodes that accept every operation, and returns a client that lists all of them.
func startNodes(t *testing.T, count int, o Options) ([]*fakeNode, *Client) {
	t.Helper()
	var nodes []*fakeNode
	var urls []string
	for range count {
		n := &fakeNode{}
		n.setHandler(acceptOperation)
		n.Server = memnet.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			n.calls.Add(1)
			(*n.handle.Load())(w, r)
		}))
		nodes = append(nodes, n)
		urls = append(urls, n.URL+"/")
	}

	o.Transport = memnet.Transport()
	c, err := New(strings.Join(urls, ", "), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return nodes, c
}

// acceptOperation accepts the operation "op~" at position 7, and refuses any other body.
func acceptOperation(w http.ResponseWriter, r *http.Request) {
	if body, _ := io.ReadAll(r.Body); string(body) != "op~" {
		writeProblem(w, registry.Errorf(registry.Invalid, "sent %q", body))
		return
	}
	io.WriteString(w, `{"id":"x","op":"y","seq":0,"position":7}`)
}

func refuseWith(kind registry.Kind) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) { writeProblem(w, registry.Errorf(kind, "no")) }
}

func abortConnection(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

// callCounts returns the number of requests that each node has received.
func callCounts(nodes []*fakeNode) (n []int32) {
	for _, node := range nodes {
		n = append(n, node.calls.Load())
	}
	return n
}

// If a node is unavailable, the client tries the next one at once, even without Options.Retry. Later calls start with the node
// that responded.
func TestClientTriesNextNodeIfOneIsUnavailable(t *testing.T) {
	t.Parallel()
	cases := []struct {
		name     string
		first    http.HandlerFunc // the first node's handler; nil if that node is down
		calls    []int32          // requests per node, after two submissions
		wantKind registry.Kind    // kind of the first submission's error
	}{
		{name: "gone", first: nil, calls: []int32{0, 2, 0}},
		{name: "hangs up", first: abortConnection, calls: []int32{1, 2, 0}},
		{name: "unavailable", first: refuseWith(registry.Unavailable), calls: []int32{1, 2, 0}},
		{
			name:  "503 from a proxy",
			first: func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
			calls: []int32{1, 2, 0},
		},
		// These errors are final, so no other node is tried.
		{name: "quota", first: refuseWith(registry.Quota), calls: []int32{2, 0, 0}, wantKind: registry.Quota},
		{name: "conflict", first: refuseWith(registry.Conflict), calls: []int32{2, 0, 0}, wantKind: registry.Conflict},
		{name: "internal", first: refuseWith(registry.Internal), calls: []int32{2, 0, 0}, wantKind: registry.Internal},
	}

	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				nodes, c := startNodes(t, 3, Options{})
				if c.Base() != nodes[0].URL {
					t.Errorf("Base() = %s, want the first node, %s", c.Base(), nodes[0].URL)
				}
				if tt.first == nil {
					nodes[0].Server.Close()
				} else {
					nodes[0].setHandler(tt.first)
				}

				for range 2 {
					done, err := c.Submit(t.Context(), []byte("op~"))
					if tt.wantKind == "" && (err != nil || done.Position != 7) {
						t.Errorf("got %+v, %v, want position 7", done, err)
					}
					if tt.wantKind != "" && !errors.Is(err, tt.wantKind) {
						t.Errorf("got %+v, %v, want kind %q", done, err, tt.wantKind)
					}
				}

				if got := callCounts(nodes); !slices.Equal(got, tt.calls) {
					t.Errorf("calls %v, want %v", got, tt.calls)
				}
				if tt.wantKind == "" && c.Base() != nodes[1].URL {
					t.Errorf("after the failover, Base() = %s, want %s", c.Base(), nodes[1].URL)
				}
			})
		})
	}
}

// If all nodes are unavailable, each is tried once. With Options.Retry, they are all tried again until one succeeds.
func TestEachUnavailableNodeIsTriedOncePerRound(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		nodes, c := startNodes(t, 3, Options{})
		for _, n := range nodes {
			n.setHandler(refuseWith(registry.Unavailable))
		}

		if _, err := c.Submit(t.Context(), []byte("op~")); !errors.Is(err, registry.Unavailable) {
			t.Errorf("got %v, want unavailable", err)
		}
		if got := callCounts(nodes); !slices.Equal(got, []int32{1, 1, 1}) {
			t.Errorf("calls %v, want each once", got)
		}

		// With retries, the third node accepts in the third round.
		nodes, c = startNodes(t, 3, Options{Retry: time.Minute})
		for _, n := range nodes {
			n.setHandler(refuseWith(registry.Unavailable))
		}

		nodes[2].setHandler(func(w http.ResponseWriter, r *http.Request) {
			if nodes[2].calls.Load() < 3 {
				writeProblem(w, &registry.Error{Kind: registry.Unavailable})
				return
			}
			acceptOperation(w, r)
		})

		if done, err := c.Submit(t.Context(), []byte("op~")); err != nil || done.Position != 7 {
			t.Errorf("with retries: got %+v, %v, want position 7", done, err)
		}
		if got := callCounts(nodes); !slices.Equal(got, []int32{3, 3, 3}) {
			t.Errorf("calls %v, want each three times", got)
		}
	})
}

// The type transport adapts a function to http.RoundTripper.
type transport func(*http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestFailoverStopsWhenContextIsDone(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ctx, stop := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer stop()
		asked := 0

		c, err := New("http://a.example,http://b.example", Options{
			Retry: time.Minute,
			Transport: transport(func(*http.Request) (*http.Response, error) {
				asked++
				<-ctx.Done()
				return nil, ctx.Err()
			}),
		})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Submit(ctx, []byte("op~")); err == nil || asked != 1 {
			t.Errorf("got %v after %d requests, want an error after 1", err, asked)
		}
	})
}

// Many calls fail at one node at the same time. They must all switch to the next node, and not skip it.
func TestConcurrentCallsSwitchToSameNode(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		const many = 16
		nodes, c := startNodes(t, 3, Options{})
		var arrived sync.WaitGroup
		arrived.Add(many)

		nodes[0].setHandler(func(w http.ResponseWriter, r *http.Request) {
			arrived.Done()
			arrived.Wait()
			writeProblem(w, &registry.Error{Kind: registry.Unavailable})
		})

		var calls sync.WaitGroup
		for range many {
			calls.Go(func() {
				if _, err := c.Submit(t.Context(), []byte("op~")); err != nil {
					t.Errorf("Submit: %v", err)
				}
			})
		}

		calls.Wait()
		if got := callCounts(nodes); !slices.Equal(got, []int32{many, many, 0}) {
			t.Errorf("calls %v, want %v", got, []int32{many, many, 0})
		}
	})
}

// If a node returns results for only the start of a batch, only the remaining operations are sent to the next node.
func TestBatchResumesOnNextNode(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		nodes, c := startNodes(t, 2, Options{})

		// The helper "answer" returns a handler that breaks the connection after the given number of lines.
		answer := func(most int) http.HandlerFunc {
			return func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set(wire.HeaderIndex, "7.42")
				in := bufio.NewScanner(r.Body)
				for n := 0; in.Scan(); n++ {
					if n == most {
						panic(http.ErrAbortHandler)
					}
					fmt.Fprintf(w, `{"status":201,"op":%s,"index":%d}`+"\n", in.Text(), 40+n)
					w.(http.Flusher).Flush()
				}
			}
		}

		nodes[0].setHandler(answer(3))
		nodes[1].setHandler(answer(99))
		sent := []string{"a", "b", "c", "d", "e"}

		var got []string
		operations := func(yield func([]byte) bool) {
			for _, op := range sent {
				if !yield([]byte(op)) {
					return
				}
			}
		}

		err := c.SubmitBatch(t.Context(), operations, func(l wire.BatchLine) error {
			got = append(got, string(l.Op))
			return nil
		})

		if err != nil || !slices.Equal(got, sent) {
			t.Errorf("SubmitBatch: got %v, %v, want answers for %v", got, err, sent)
		}

		// A later read waits for the highest index of the batch.
		nodes[1].setHandler(func(w http.ResponseWriter, r *http.Request) {
			if index := r.URL.Query().Get(wire.ParamMinIndex); index != "7.42" {
				t.Errorf("the read waits for %q, want 7.42", index)
			}
			io.WriteString(w, `{"id":"`+string(someID)+`"}`)
		})

		if _, err := c.Record(t.Context(), someID); err != nil {
			t.Errorf("Record: %v", err)
		}
	})
}

// A broken live stream resumes on another node. Likewise, a new stream starts on another node if the first is unavailable.
func TestEventsResumeOnNextNode(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		nodes, c := startNodes(t, 3, Options{})

		// twoEventsThenAbort sends the two events after the cursor, and breaks the connection.
		twoEventsThenAbort := func(w http.ResponseWriter, r *http.Request) {
			from := 0
			if after := r.URL.Query().Get(wire.ParamAfter); after != "" {
				fmt.Sscan(after, &from)
				from++
			}

			for n := range 2 {
				fmt.Fprintf(w, eventLine, from+n, n)
			}

			w.(http.Flusher).Flush()
			panic(http.ErrAbortHandler)
		}

		nodes[0].setHandler(refuseWith(registry.Unavailable))
		nodes[1].setHandler(twoEventsThenAbort)
		nodes[2].setHandler(twoEventsThenAbort)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()

		var got []uint64
		disconnects := 0
		err := c.Events(ctx, Follow{Live: true, Disconnected: func(error) { disconnects++ }}, func(e wire.Event) error {
			got = append(got, e.Position)
			if len(got) == 8 {
				stop()
			}
			return nil
		})

		switch {
		case !errors.Is(err, context.Canceled):
			t.Errorf("stream over several nodes: err = %v, want %v", err, context.Canceled)
		case !slices.Equal(got, []uint64{0, 1, 2, 3, 4, 5, 6, 7}):
			t.Errorf("stream over several nodes: got = %v, want %v", got, []uint64{0, 1, 2, 3, 4, 5, 6, 7})
		case nodes[2].calls.Load() == 0:
			t.Error("stream over several nodes: the third node was never asked")
		case disconnects < 3:
			t.Errorf("stream over several nodes: got %v disconnections, want at least 3", disconnects)
		}

		// If all nodes are unavailable, the stream never begins.
		nodes, c = startNodes(t, 3, Options{})
		for _, n := range nodes {
			n.setHandler(refuseWith(registry.Unavailable))
		}

		err = c.Events(t.Context(), Follow{
			Live:         true,
			Disconnected: func(error) { t.Error("Disconnected was called before any connection") },
		}, func(wire.Event) error { return nil })

		if !errors.Is(err, registry.Unavailable) || !slices.Equal(callCounts(nodes), []int32{1, 1, 1}) {
			t.Errorf("no node available: got %v and calls %v, want unavailable and one call each", err, callCounts(nodes))
		}
	})
}

// Every kind of read stores its response's Freshness if the caller uses WithFreshness.
func TestFreshnessIsTakenFromResponseHeaders(t *testing.T) {
	t.Parallel()
	var header atomic.Value
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(wire.HeaderIndex, "7.42")
		if value := header.Load().(string); value != "" {
			w.Header().Set(wire.HeaderStaleness, value)
		}
		switch {
		case r.URL.Path == wire.PathResolve:
			io.WriteString(w, `{"id":"`+string(someID)+`","status":404}`+"\n")
		case strings.HasPrefix(r.URL.Path, wire.PathIdentifiers):
			w.Header().Set("Content-Type", wire.TypeResolution)
			io.WriteString(w, `{"didDocument":null,"didResolutionMetadata":{},"didDocumentMetadata":{}}`)
		case strings.HasPrefix(r.URL.Path, wire.PathEvents):
		default:
			io.WriteString(w, `{"id":"`+string(someID)+`","operations":[]}`)
		}
	})

	reads := map[string]func(context.Context) error{
		"record":  func(ctx context.Context) error { _, err := c.Record(ctx, someID); return err },
		"history": func(ctx context.Context) error { _, err := c.History(ctx, someID, nil, 0); return err },
		"resolve": func(ctx context.Context) error {
			return c.Resolve(ctx, []registry.ID{someID}, func(wire.ResolveLine) error { return nil })
		},
		"did":    func(ctx context.Context) error { _, err := c.ResolveDID(ctx, string(someID)); return err },
		"events": func(ctx context.Context) error { return c.Events(ctx, Follow{}, func(wire.Event) error { return nil }) },
	}

	at := wire.CursorAt(7, 42)

	// Each map key is a value of the staleness header, in seconds. Anything but a plausible number leaves the staleness unknown.
	cases := map[string]Freshness{
		"0":                       {at, 0, true},
		"7":                       {at, 7 * time.Second, true},
		"unknown":                 {Index: at},
		"":                        {Index: at},
		"-1":                      {Index: at},
		"soon":                    {Index: at},
		"99999999999999999999999": {Index: at},
	}

	for value, want := range cases {
		header.Store(value)
		for name, read := range reads {
			// Start with non-zero values, to check that the read overwrites every field.
			got := Freshness{wire.CursorAt(0, 1), time.Hour, true}
			if err := read(WithFreshness(t.Context(), &got)); err != nil || got != want {
				t.Errorf("%s with staleness header %q: got %+v, %v, want %+v", name, value, got, err, want)
			}
		}
	}
}

func TestSubmitResultIncludesIndexFromHeader(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(wire.HeaderIndex, "42")
		io.WriteString(w, `{"id":"x","op":"y","seq":0,"position":7}`)
	})
	if done, err := c.Submit(t.Context(), []byte("op~")); err != nil || done.Index != wire.CursorAt(0, 42) {
		t.Errorf("got %+v, %v, want index 42", done, err)
	}
}
