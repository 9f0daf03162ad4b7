package api

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

type eventReader struct {
	t      testing.TB
	lines  chan string
	cancel context.CancelFunc
	ended  chan struct{}
}

// followEvents opens a stream of events. The header arguments are alternating names and values.
func (f *fixture) followEvents(path string, header ...string) *eventReader {
	f.Helper()
	ctx, cancel := context.WithCancel(f.Context())
	req, err := http.NewRequestWithContext(ctx, "GET", f.url+path, nil)
	if err != nil {
		f.Fatal(err)
	}

	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	late := time.AfterFunc(patience, cancel)
	res, err := f.client.Do(req)
	late.Stop()
	if err != nil || res.StatusCode != 200 {
		f.Fatalf("opening the stream: got %v, %v, want status 200", res, err)
	}

	w := &eventReader{t: f, lines: make(chan string), cancel: cancel, ended: make(chan struct{})}
	go func() {
		defer close(w.ended)
		defer res.Body.Close()
		for in := bufio.NewScanner(res.Body); in.Scan(); {
			select {
			case w.lines <- in.Text():
			case <-ctx.Done():
				return
			}
		}
	}()

	f.Cleanup(func() {
		cancel()
		<-w.ended
	})
	return w
}

// next skips lines until the predicate matches one, and returns that line.
func (w *eventReader) next(ok func(string) bool) string {
	w.t.Helper()
	deadline := time.After(patience)
	for {
		select {
		case line := <-w.lines:
			if ok(line) {
				return line
			}
		case <-w.ended:
			w.t.Fatal("the stream ended")
		case <-deadline:
			w.t.Fatal("timed out waiting for an event")
		}
	}
}

// drain reads until the server ends the stream.
func (w *eventReader) drain() {
	w.t.Helper()
	deadline := time.After(patience)
	for {
		select {
		case <-w.lines:
		case <-w.ended:
			return
		case <-deadline:
			w.t.Fatal("the stream does not end")
		}
	}
}

// event returns the next event, and skips heartbeats.
func (w *eventReader) event() wire.Event {
	w.t.Helper()
	var e wire.Event
	decode(w.t, []byte(w.next(func(s string) bool { return s != "" })), &e)
	return e
}

// The events list every change in order. An organisation's events carry its identifier and the signed object. A passport's events
// reveal only a hashed subject.
func TestEventStreamDeliversChangesInOrder(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, provider, d := f.passportWithProvider("https://v.example/")
		holder.update(nil)

		// EventsPath takes the cursor, a limit (0 for none), and whether to wait for new events.
		all := ndjson[wire.Event](t, f.get(wire.EventsPath(wire.Cursor{}, 0, false)).want(t, 200).body)
		want := []struct {
			kind    string
			subject registry.SubjectKey
			org     bool
		}{
			// passportWithProvider causes the first five events.
			{registry.EntryCreate.String(), provider.id.Subject(), true},
			{registry.EntryPending.String(), provider.id.Subject(), true},
			{registry.EntryActive.String(), provider.id.Subject(), true},
			{registry.EntryCreate.String(), holder.id.Subject(), false},
			{registry.EntryAccepted.String(), d.Subject(holder.id), false},
			{registry.EntryUpdate.String(), holder.id.Subject(), false},
		}
		if len(all) < len(want) {
			t.Fatalf("got %d events %+v, want at least %d", len(all), all, len(want))
		}

		all = all[len(all)-len(want):]
		for i, e := range all {
			if e.Type != want[i].kind || registry.SubjectKey(e.Subject) != want[i].subject || (e.ID != "") != want[i].org || e.Time == 0 {
				t.Errorf("event %d: got %+v, want %+v", i, e, want[i])
			}
			if i > 0 && e.Position <= all[i-1].Position {
				t.Errorf("event %d has position %d after %d", i, e.Position, all[i-1].Position)
			}
			if (e.Operation+e.Statement != "") != want[i].org {
				t.Errorf("event %d: got the operation %q and statement %q, want one only for an organisation", i, e.Operation, e.Statement)
			}
		}

		if op, err := registry.ParseOperation([]byte(all[0].Operation)); err != nil || op.Name != all[0].Op || op.ID != provider.id {
			t.Errorf("the first event does not carry the provider's create (parse error: %v)", err)
		}
		if st, err := registry.ParseStatus([]byte(all[2].Statement)); err != nil || st.Name != all[2].Op {
			t.Errorf("the third event does not carry the provider's status (parse error: %v)", err)
		}

		raw := string(f.get(wire.EventsPath(wire.Cursor{}, 0, false)).body)
		if strings.Contains(raw, string(holder.id)) || strings.Contains(raw, d.Text) || strings.Contains(raw, string(d.Digest)) {
			t.Error("events name a passport, or disclose a strand")
		}

		// The events can also be read in pages, each starting after the previous page's last cursor.
		var paged []wire.Event
		after := wire.Cursor{}
		for {
			page := ndjson[wire.Event](t, f.get(wire.EventsPath(after, 2, false)).want(t, 200).body)
			paged = append(paged, page...)
			if len(page) < 2 {
				break
			}
			after = page[1].Cursor
		}

		if len(paged) < len(want) || paged[len(paged)-1].Cursor != all[len(all)-1].Cursor {
			t.Errorf("read in pages: got %d events, want at least %d, up to the last one", len(paged), len(want))
		}

		for _, q := range []string{"after=x", "after=-1", "limit=0", "follow=maybe", "follow=", "seals=", "seals=1", "hello=1"} {
			f.get(wire.PathEvents+"?"+q).problem(t, registry.Invalid)
		}
		f.get(wire.PathEvents, "Last-Event-ID", "x").problem(t, registry.Invalid)
	})
}

// A cursor may be past the end of this node's log. If the node is merely lagging, it catches up and accepts the cursor. If no
// node has reached that position, the cursor cannot come from this log, and is rejected.
func TestFutureCursorIsRejectedUnlessNodeLags(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		p, _ := f.passport()
		const ahead = 5
		beyond := wire.CursorAt(0, p.update(nil).Position+ahead)
		if problem := f.get(wire.EventsPath(beyond, 0, false)).problem(t, registry.Conflict); problem.After != wire.CursorStart {
			t.Errorf("cursor beyond the journal: got %+v, want the advice to begin at the start", problem)
		}

		cl.read = registry.Errorf(registry.Unavailable, "no leader")
		f.get(wire.EventsPath(beyond, 0, false)).problem(t, registry.Unavailable) // without a leader, the node cannot validate the cursor

		cl.read = nil
		var ops []*registry.Operation
		for range ahead {
			ops = append(ops, f.newPassport())
		}

		cl.onReadIndex = func() { // simulates a lagging node that catches up while the request waits
			for i := 0; f.store.NextLogPosition() < beyond.Next; i++ {
				if _, err := cl.Cluster.Submit(t.Context(), ops[i]); err != nil {
					t.Error(err)
				}
			}
		}

		for _, e := range ndjson[wire.Event](t, f.get(wire.EventsPath(beyond, 0, false)).want(t, 200).body) {
			if e.Position < beyond.Next {
				t.Errorf("got the event %+v, want none before position %d", e, beyond.Next)
			}
		}
	})
}

// A live stream sends heartbeats and new events, both as NDJSON (w) and as server-sent events (s).
func TestLiveEventStreamSendsHeartbeatsAndNewEvents(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, _ := f.passport()
		present := f.store.Timelines().Current().Number
		start := wire.CursorAt(present, f.store.NextLogPosition()-1)
		w := f.followEvents(wire.EventsPath(start, 0, true))
		s := f.followEvents(wire.EventsPath(start, 0, true), "Accept", "text/html, text/event-stream")
		w.next(func(line string) bool { return line == "" })  // a heartbeat
		s.next(func(line string) bool { return line == ":" }) // a heartbeat
		done := holder.update(nil)
		if e := w.event(); e.Position != done.Position || e.Type != registry.EntryUpdate.String() {
			t.Errorf("live: got %+v, want %+v", e, done)
		}

		starts := func(p string) func(string) bool { return func(line string) bool { return strings.HasPrefix(line, p) } }
		if id := s.next(starts("id: ")); id != "id: "+wire.CursorAt(present, done.Position).String() {
			t.Errorf("SSE: got %q, want the cursor of position %d", id, done.Position)
		}
		if kind := s.next(starts("event: ")); kind != "event: update" {
			t.Errorf("SSE: got %q, want the event type update", kind)
		}

		var e wire.Event
		decode(t, []byte(strings.TrimPrefix(s.next(starts("data: ")), "data: ")), &e)
		if e.Position != done.Position {
			t.Errorf("SSE: got %+v, want position %d", e, done.Position)
		}

		s.cancel()
		<-s.ended

		// A browser that lost its connection requests the original URL again, with the last cursor that it saw in Last-Event-ID.
		second := holder.update(nil)
		third := holder.update(nil)
		s = f.followEvents(wire.EventsPath(start, 0, true), "Accept", "text/event-stream", "Last-Event-ID", wire.CursorAt(present, second.Position).String())
		if id := s.next(starts("id: ")); id != "id: "+wire.CursorAt(present, third.Position).String() {
			t.Errorf("resumed at %s, want %d", id, third.Position)
		}

		// A live stream with a limit ends after that many events.
		limited := f.followEvents(wire.EventsPath(start, 2, true))
		for range 2 {
			limited.event()
		}

		limited.drain()

		f.Close()
		w.drain()
		s.drain()
	})
}

// A node that has lost contact with its leader must end its streams instead of sending heartbeats. A heartbeat implies that there
// are no new events. Without a leader, the node cannot know whether that is true.
func TestEventStreamEndsWhenNodeLosesLeader(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})

		path := wire.PathEvents + "?follow=true"
		bounded := f.followEvents(path)
		linearizable := f.followEvents(path+"&consistency=linearizable", "Accept", wire.TypeEventStream)
		stale := f.followEvents(path + "&consistency=stale")
		beat := func(line string) bool { return line == "" || line == ":" }
		for _, w := range []*eventReader{bounded, linearizable, stale} {
			w.next(beat)
			w.next(beat) // the stream must last beyond the first heartbeat
		}

		cl.cutOff.Store(true)
		bounded.drain()
		linearizable.drain()
		stale.next(beat)
		stale.next(beat)
		f.get(path).problem(t, registry.Unavailable)
	})
}

// A stream ends after Config.StreamLife. The client reconnects, and misses no event.
func TestEventStreamEndsAfterMaxLifetime(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) { c.StreamLife, c.Heartbeat = 100*time.Millisecond, time.Hour }})
		f.followEvents(wire.PathEvents).drain()
		c, err := client.New(f.url, client.Options{Transport: memnet.Transport()})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()

		holder, _ := f.passport()

		// Each time the stream ends, one update is written. It must arrive on the next stream.
		const streamCount = 3
		var ended int
		var written []uint64
		err = c.Events(t.Context(), client.Follow{
			After: wire.CursorAt(0, f.store.NextLogPosition()-1), Live: true,
			Disconnected: func(error) {
				ended++
				if ended <= streamCount {
					written = append(written, holder.update(nil).Position)
				}
			},
		}, func(e wire.Event) error {
			if len(written) == 0 || e.Position != written[0] {
				t.Fatalf("event %d came, want %d", e.Position, written)
			}
			written = written[1:]
			if ended == streamCount {
				return io.EOF
			}
			return nil
		})
		if err != io.EOF || ended != streamCount {
			t.Errorf("Events returned after %d streams with %v, want io.EOF after %d", ended, err, streamCount)
		}
	})
}

// A stream beyond MaxStreams is refused, until one of the open streams ends.
func TestConcurrentEventStreamsAreLimited(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) { c.MaxStreams = 2 }})
		f.followEvents(wire.PathEvents)
		w := f.followEvents(wire.PathEvents)
		f.get(wire.PathEvents).problem(t, registry.Unavailable)
		w.cancel()
		testkit.Eventually(t, "the place of a stream that ended", func() bool {
			return f.get(wire.EventsPath(wire.Cursor{}, 0, false)).StatusCode == 200
		})
	})
}

// The method passports creates the given number of passports, without strands.
func (f *fixture) passports(many int) {
	f.Helper()
	var body []byte
	for range many {
		body = fmt.Appendf(body, "%q\n", f.newPassport().Bytes())
	}
	f.post(wire.PathBatch, wire.TypeNDJSON, body).want(f, http.StatusOK)
}

// newPassport returns an operation that creates a passport without strands.
func (f *fixture) newPassport() *registry.Operation {
	f.Helper()
	k := testkit.Key()
	p := &party{f: f, rotation: []jws.PrivateKey{k}}
	p.record = registry.Record{
		Kind:     registry.Passport,
		Rotation: []jws.Multikey{k.Public().Multikey()},
		Strands:  registry.PadStrands(nil),
	}
	return p.sign(nil)
}

// lineCounter is a ResponseWriter that discards the body and counts its lines.
type lineCounter struct {
	header http.Header
	lines  *atomic.Int64
}

func (w lineCounter) Header() http.Header { return w.header }
func (w lineCounter) WriteHeader(int)     {}
func (w lineCounter) Flush()              {}
func (w lineCounter) Write(b []byte) (int, error) {
	w.lines.Add(int64(bytes.Count(b, []byte("\n"))))
	return len(b), nil
}

// A stream that is waiting for events must not retain a buffer or its last page. In this test, a page has about 30 KiB. The test
// is not parallel, because it measures the memory of the process.
func TestIdleStreamsHoldNoBuffers(t *testing.T) {
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) { c.Heartbeat = time.Hour }})
		f.passports(130)
		eventCount := len(ndjson[wire.Event](t, f.get(wire.EventsPath(wire.Cursor{}, 0, false)).want(t, http.StatusOK).body))
		heap := func() int {
			runtime.GC()
			runtime.GC() // collect twice, because a sync.Pool frees its items only in the second collection
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			return int(m.HeapAlloc)
		}

		before := heap()
		const streams = 200
		var lines atomic.Int64
		var running sync.WaitGroup
		t.Cleanup(func() {
			f.Close()
			running.Wait()
		})

		for range streams {
			// A query with a limit bypasses the page cache, so each stream renders its own page (see eventPages.get).
			r := httptest.NewRequest(http.MethodGet, f.url+wire.EventsPath(wire.Cursor{}, 1000, true), nil)
			r.RemoteAddr = "127.0.0.1:1" // loopback is exempt from the per-address limit
			running.Go(func() { f.Handler().ServeHTTP(lineCounter{http.Header{}, &lines}, r) })
		}

		all := streams * int64(eventCount)
		testkit.Eventually(t, "all streams have sent all events", func() bool { return lines.Load() == all })
		held := 0
		defer func() { t.Logf("an idle stream holds %d bytes", held) }()
		testkit.Eventually(t, "the streams hold less than 12 KiB each", func() bool {
			held = (heap() - before) / streams
			return held < 12<<10
		})
	})
}

// Close must also end a stream that is so far behind that it never waits for new events. If the request has follow=false, the
// client must get a read error, because a clean end would imply that it has received all events.
func TestLaggingStreamEndsWhenServerCloses(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		f.passports(300) // the events of these passports do not fit into one buffer
		f.Close()
		if a := f.get(wire.PathEvents).want(t, http.StatusOK); len(a.body) < eventBytes || len(a.body) > eventBytes+1024 {
			t.Errorf("%d events after Close, of %d bytes, want one buffer", len(ndjson[wire.Event](t, a.body)), len(a.body))
		}

		for _, coding := range []string{"identity", "gzip"} {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, f.url+wire.EventsPath(wire.Cursor{}, 0, false), nil)
			if err != nil {
				t.Fatal(err)
			}

			r.Header.Set("Accept-Encoding", coding)
			res, err := f.client.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			defer res.Body.Close()
			if n, err := io.Copy(io.Discard, res.Body); err == nil {
				t.Errorf("a truncated stream (%d bytes, %s) ended cleanly, want a read error", n, coding)
			}
		}
	})
}

// The server must disconnect a client that stops reading a batch response, however much is left to send. The batch's goroutines
// must then end.
func TestStalledBatchReaderIsDisconnected(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) { c.WriteTimeout = 200 * time.Millisecond }})
		p, _ := f.passport()
		body := []byte("[" + strings.Repeat(`"`+string(p.id)+`",`, wire.MaxResolve-1) + `"` + string(p.id) + `"]`)
		req, err := http.NewRequestWithContext(t.Context(), "POST", f.url+wire.PathResolve, bytes.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}

		req.Header.Set("Content-Type", wire.TypeJSON)
		res, err := f.client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if _, err := io.ReadFull(res.Body, make([]byte, 10)); err != nil {
			t.Fatal(err)
		}
		testkit.Eventually(t, "the end of the request of a reader that stopped", func() bool {
			return strings.Contains(string(f.get(wire.PathMetrics).body), `dcann_http_requests_total{route="/v1/resolve",status="200"} 1`)
		})
		if n, err := io.Copy(io.Discard, res.Body); err == nil {
			t.Errorf("the stalled reader got the whole response (%d bytes), want a read error", n)
		}
	})
}
