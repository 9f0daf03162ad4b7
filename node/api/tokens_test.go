package api

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// takeAllTokens takes all tokens of a semaphore that limits one kind of work. The returned function gives them back.
func takeAllTokens(tokens chan struct{}) (free func()) {
	for range cap(tokens) {
		tokens <- struct{}{}
	}
	return func() {
		for range cap(tokens) {
			<-tokens
		}
	}
}

// A CPU-heavy request must wait for a token of its semaphore. Ordinary lookups must succeed meanwhile.
func TestCPUHeavyRequestsHaveConcurrencyLimit(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		p, _ := f.passport()
		events := wire.EventsPath(wire.Cursor{}, 0, false)
		forged := p.sign(nil).Bytes() // the server rejects this operation as soon as the request gets a token
		copy(forged[bytes.LastIndexByte(forged, '.')+1:], "AAAA")

		// Each row has a semaphore, a request that needs one of its tokens, and the response status once the request gets a
		// token.
		for _, c := range []struct {
			tokens                    chan struct{}
			method, path, contentType string
			body                      []byte
			status                    int
		}{
			{tokens: f.PageTokens, method: http.MethodGet, path: wire.PathOrganisations, status: http.StatusOK},
			{tokens: f.PageTokens, method: http.MethodGet, path: wire.HistoryPath(p.id, nil, 0), status: http.StatusOK},
			{tokens: f.CompressTokens, method: http.MethodGet, path: wire.HistoryPath(p.id, nil, 0), status: http.StatusOK},
			{tokens: f.Server.events.renderTokens, method: http.MethodGet, path: events, status: http.StatusOK},
			{
				tokens: f.writes.parseTokens,
				method: http.MethodPost, path: wire.PathOperations, contentType: wire.TypeOperation,
				body: []byte("no operation"), status: http.StatusBadRequest,
			},
			{
				tokens: f.writes.lineTokens,
				method: http.MethodPost, path: wire.PathBatch, contentType: wire.TypeNDJSON,
				body: fmt.Appendf(nil, "%q\n", forged), status: http.StatusOK,
			},
		} {
			free := takeAllTokens(c.tokens)
			req, err := http.NewRequestWithContext(t.Context(), c.method, f.url+c.path, bytes.NewReader(c.body))
			if err != nil {
				t.Fatal(err)
			}

			req.Header.Set("Content-Type", c.contentType)
			req.Header.Set("Accept-Encoding", "gzip")
			answered := make(chan int, 1)
			go func() {
				res, err := f.client.Do(req)
				if err != nil {
					answered <- 0
					return
				}
				defer res.Body.Close()
				_, _ = io.Copy(io.Discard, res.Body)
				answered <- res.StatusCode
			}()

			// The server reserves memory as soon as it starts handling the request.
			testkit.Eventually(t, "the request", func() bool { return len(answered) > 0 || f.Limits.Memory.Used() >= lookup.RequestBytes })

			for range 10 { // long enough for the request to finish if it were not blocked
				f.get(wire.RecordPath(p.id)).want(t, http.StatusOK)
			}
			select {
			case status := <-answered:
				t.Fatalf("%s %s: got status %d while all tokens were taken, want the request to wait", c.method, c.path, status)
			default:
			}

			free()
			if status := <-answered; status != c.status {
				t.Errorf("%s %s: status %d, want %d", c.method, c.path, status, c.status)
			}
			testkit.Eventually(t, "the end of the request", func() bool { return f.Limits.Memory.Used() == 0 })
		}
	})
}

// A long batch may have at most maxLinesPerBatch lines in flight, so that other batches can still get lineTokens.
func TestOperationBatchLimitsLinesInFlight(t *testing.T) {
	t.Parallel()
	key := testkit.Key()
	op, err := registry.Content{Act: registry.Create, Country: country, Iat: time.Now().Unix(), Record: &registry.Record{
		Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()}, Strands: registry.PadStrands(nil)}}.Sign(key)
	if err != nil {
		t.Fatal(err)
	}

	const all = 2 * maxLinesPerBatch
	body := bytes.Repeat(fmt.Appendf(nil, "%q\n", op.Bytes()), all)
	synctest.Test(t, func(t *testing.T) {
		leaderless := &faultyCluster{fault: registry.Errorf(registry.Unavailable, "no leader")}
		s := newWriteHandlers(newLocalState(Config{}, leaderless, nil, slog.New(slog.DiscardHandler)))

		// While no parse token is free, every line that the server has started to process stays in flight.
		free := takeAllTokens(s.parseTokens)
		c := echo.New().NewContext(httptest.NewRequest(http.MethodPost, wire.PathBatch, bytes.NewReader(body)), httptest.NewRecorder())
		answered := make(chan int)
		go func() {
			items, err := s.submitLines(c, &limit.Reservation{Budget: s.Limits.Memory, From: limit.ClientSource{Exempt: true}})
			if err != nil {
				t.Error(err)
			}
			answered <- len(items)
		}()
		synctest.Wait()
		if n := len(s.lineTokens); n != maxLinesPerBatch {
			t.Errorf("%d lines of one batch are in flight, want %d", n, maxLinesPerBatch)
		}

		free()
		if n := <-answered; n != all {
			t.Errorf("%d lines have a result, want %d", n, all)
		}
	})
}

// An event stream that waits for a token sends heartbeats, and ends when the server closes.
func TestQueuedEventStreamSendsHeartbeats(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) { c.Heartbeat = 5 * time.Millisecond }})
		takeAllTokens(f.Server.events.renderTokens)
		w := f.followEvents(wire.PathEvents)
		w.next(func(line string) bool { return line == "" }) // a heartbeat
		go f.Server.Close()
		w.drain()
	})
}

// One address can queue at most wire.MaxPagesPerAddress page requests. Another address can still queue its own.
func TestQueuedPageRequestsAreLimitedPerAddress(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) { c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")} }})
		free := takeAllTokens(f.PageTokens)
		const (
			header = "X-Forwarded-For"
			one    = "192.0.2.1"
			other  = "192.0.2.2"
		)

		answered := make(chan int)
		ask := func(addr string) { answered <- f.get(wire.PathOrganisations, header, addr).StatusCode }
		for range wire.MaxPagesPerAddress {
			go ask(one)
		}

		waiting := func(n int64) func() bool { return func() bool { return f.Limits.Pages.Used() == n } }
		testkit.Eventually(t, "the pages of one", waiting(wire.MaxPagesPerAddress))
		f.get(wire.PathOrganisations, header, one).problem(t, registry.Quota)
		go ask(other)
		testkit.Eventually(t, "the page of another", waiting(wire.MaxPagesPerAddress+1))

		free()
		for range wire.MaxPagesPerAddress + 1 {
			if status := <-answered; status != http.StatusOK {
				t.Errorf("a page that waited got status %d, want 200", status)
			}
		}
	})
}

// TestBulkReadsAreThrottled checks that organisation pages, events and batch lookups each consult the throttle.
func TestBulkReadsAreThrottled(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})

		// The throttle calls InFlight whenever it is consulted, so the test counts these calls.
		var throttleCalls atomic.Int64
		f.Throttle.InFlight = func() int64 {
			throttleCalls.Add(1)
			return 1
		}

		eventsPath := wire.EventsPath(wire.Cursor{}, 0, false)
		for _, c := range []struct{ work, method, path, body string }{
			{"a page of organisations", "GET", wire.PathOrganisations, ""},
			{"events", "GET", eventsPath, ""},
			{"a batch of identifiers", "POST", wire.PathResolve, `["did:example:1"]`},
		} {
			before := throttleCalls.Load()
			f.doUnchecked(c.method, c.path, []byte(c.body), "Content-Type", "application/json", "Accept-Encoding", "identity").want(t, http.StatusOK)
			if throttleCalls.Load() == before {
				t.Errorf("rendering %s did not consult the throttle", c.work)
			}
		}
	})
}
