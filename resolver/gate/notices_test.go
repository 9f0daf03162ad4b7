package gate

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"code.dny.dev/ssrf"

	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
)

const frenchShop = "did:dcann:fr:shop"

func notifierFor(domain string, standing registry.OrgStatus, transport http.RoundTripper) *notifier {
	c := Config{Provider: "did:dcann:fr:vault", Resolver: resolver.Options{Now: time.Now}, Log: slog.New(slog.DiscardHandler),
		NoticeTransport: transport}
	return newNotifier(c, func(context.Context, registry.ID) grant.Party {
		return grant.Party{Record: &registry.Record{Domain: domain}, Standing: standing}
	})
}

// fakeDomain answers notices without a network, so that a day passes at once.
type fakeDomain struct {
	mu     sync.Mutex
	status int
	header http.Header
	posts  int
}

func (d *fakeDomain) RoundTrip(*http.Request) (*http.Response, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.posts++
	return &http.Response{StatusCode: d.status, Header: d.header, Body: http.NoBody}, nil
}

func TestNoticesAreBatchedAndRetried(t *testing.T) {
	type step struct {
		status, news int // the domain's answer from now on, and the receipts that come now
		wait         time.Duration
		posts        int // in that time
	}
	const instant = time.Millisecond
	for name, c := range map[string]struct {
		retryAfter string
		steps      []step
	}{
		"gathered":        {"", []step{{202, 1, instant, 1}, {202, 1000, time.Second, 1}, {202, 0, day, 0}}},
		"for a day":       {"", []step{{503, 1, 8 * time.Second, 4}, {503, 0, day + time.Hour, 102}, {503, 0, day, 0}}},
		"back again":      {"", []step{{503, 1, time.Hour, 13}, {202, 1, instant, 1}, {202, 0, day, 0}}},
		"a rest":          {"", []step{{404, 1, 23 * time.Hour, 1}, {202, 1, 2 * time.Hour, 0}, {202, 1, instant, 1}}},
		"Retry-After":     {"60", []step{{429, 1, instant, 1}, {202, 1, 59 * time.Second, 0}, {202, 0, day, 1}}},
		"not to redirect": {"", []step{{307, 1, instant, 1}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &fakeDomain{header: http.Header{"Retry-After": {c.retryAfter}, "Location": {"/elsewhere"}}}
				n, ts := notifierFor("example.com", registry.OrgActive, d), newTaskQueue()
				defer n.close()
				go ts.serve(t.Context(), n.deliver)
				for i, s := range c.steps {
					d.mu.Lock()
					d.status, d.posts = s.status, 0
					d.mu.Unlock()
					for range s.news {
						ts.trigger(frenchShop)
					}
					time.Sleep(s.wait)
					synctest.Wait()
					if d.posts != s.posts {
						t.Fatalf("step %d: %d notices: expected %d", i, d.posts, s.posts)
					}
				}
			})
		})
	}
}

func TestNoticesGoOnlyToProvedPublicDomains(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a notice came") }))
	defer server.Close()
	port := server.Listener.Addr().(*net.TCPAddr).Port
	for host, want := range map[string]error{"localhost": fetch.ErrNotHTTPS, "127.0.0.1": ssrf.ErrProhibitedIP} {
		n := notifierFor(fmt.Sprint(host, ":", port), registry.OrgActive, fetch.NewTransport(nil))
		if _, err := n.send(t.Context(), frenchShop); !errors.Is(err, want) {
			t.Errorf("%s: got %v: expected %v", host, err, want)
		}
		n.close()
	}
	unproved := map[string]registry.OrgStatus{"example.com": registry.OrgPending, "shop.example": registry.OrgActive}
	for domain, standing := range unproved {
		d := &fakeDomain{status: 202}
		n := notifierFor(domain, standing, d)
		if _, err := n.send(t.Context(), frenchShop); err != nil || d.posts != 0 {
			t.Errorf("%s, %s: %d notices and the error %v: expected neither", domain, standing, d.posts, err)
		}
		n.close()
	}
}

func TestTasksAreBounded(t *testing.T) {
	ts := newTaskQueue()
	for i := range 2 * maxTasks {
		ts.trigger(strconv.Itoa(i))
	}
	if len(ts.pending) != maxTasks {
		t.Errorf("%d tasks wait: expected %d", len(ts.pending), maxTasks)
	}
}
