package server

import (
	"context"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// openAt starts a fake node for the registry r, and opens a resolver that is pinned to it.
func openAt(t *testing.T, r *rogue.Registry, config Config) (*Server, *rogue.Node) {
	node := rogue.NewNode()
	t.Cleanup(node.Close)
	node.SetHandler(r.SealAndSnapshot())

	config.Data = t.TempDir()
	config.Pinned = rogue.Must(resolver.Pinned([]byte("log "+r.VerifierKey()+"\nquorum none\n"), node.URL))
	s := rogue.Must(Open(config, slog.New(slog.DiscardHandler)))
	t.Cleanup(func() { s.Close() })
	return s, node
}

// following is the configuration of a resolver that follows the test registry's log, and polls it twice a second.
var following = Config{MinFree: 1, Refresh: time.Second, Follow: []registry.Country{rogue.DefaultCountry}}

func getFromLoopback(s *Server, path string) *httptest.ResponseRecorder {
	request := httptest.NewRequest(http.MethodGet, "http://127.0.0.1"+path, nil)
	request.RemoteAddr = "127.0.0.1:1"
	response := httptest.NewRecorder()
	s.ServeHTTP(response, request)
	return response
}

func TestShutdownInterruptsLongPoll(t *testing.T) {
	s, _ := openAt(t, rogue.New(), following)
	_, cursor := s.resolver.Changes(t.Context(), resolver.Cursor{})
	ctx, stop := context.WithCancel(t.Context())
	stop()
	s.Run(ctx)

	began := time.Now()
	got := getFromLoopback(s, wire.PathChangeFeed+"?after="+cursor.String())
	if took := time.Since(began); got.Code != http.StatusOK || took >= wire.MaxWait {
		t.Errorf("got %d after %s, want 200 without the wait", got.Code, took)
	}
}

// A change feed page takes about 500 KB. A request is not charged to the memory budget while it is queued, so the server must not
// build the page until the request has left the queue.
func TestQueuedChangeFeedRequestUsesLittleMemory(t *testing.T) {
	const requests, mostBytes = 100, 100 << 10
	r := rogue.New()
	s, node := openAt(t, r, following)
	_, cursor := s.resolver.Changes(t.Context(), resolver.Cursor{})
	r.AppendFillerLeaves(wire.MaxChanged)
	node.SetHandler(r.SealAndSnapshot())
	s.resolver.AwaitChanges(t.Context(), cursor)

	shared := s.api.Resources
	for range cap(shared.PageTokens) {
		shared.PageTokens <- struct{}{}
	}
	before := liveHeap()
	var all sync.WaitGroup
	for range requests {
		all.Go(func() { getFromLoopback(s, wire.PathChangeFeed+"?after="+cursor.String()) })
	}
	testkit.Eventually(t, "all requests are queued", func() bool { return shared.Limits.Pages.Used() == requests })
	if each := (liveHeap() - before) / requests; each > mostBytes {
		t.Errorf("each queued request holds %d bytes, want at most %d", each, mostBytes)
	}

	for range cap(shared.PageTokens) {
		<-shared.PageTokens
	}
	all.Wait()
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestLookupOnFullDiskReturns503(t *testing.T) {
	r := rogue.New()
	s, _ := openAt(t, r, Config{MinFree: math.MaxUint64})
	got := getFromLoopback(s, wire.RecordPath(r.Alice))

	body := got.Body.String()
	if got.Code != http.StatusServiceUnavailable || got.Header().Get("Retry-After") == "" ||
		!strings.Contains(body, `"disk-full"`) || strings.Contains(body, "cache") {
		t.Errorf("got %d with %s, want 503 with a Retry-After, the cause disk-full, and no path in the cache", got.Code, body)
	}
}
