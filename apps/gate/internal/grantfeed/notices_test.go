package grantfeed

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"code.dny.dev/ssrf"

	"github.com/dcann/dcann/apps/gate/internal/tasks"
	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

const frenchShop = "did:dcann:fr:shop"

// notifierFor returns a notifier whose registry lookups give every company this domain and status.
func notifierFor(domain string, orgStatus registry.OrgStatus, transport http.RoundTripper) *Notifier {
	c := NotifierOptions{
		Provider:  "did:dcann:fr:vault",
		Now:       time.Now,
		Log:       slog.New(slog.DiscardHandler),
		Transport: transport,
	}
	return NewNotifier(c, func(context.Context, registry.ID) grant.Party {
		return grant.Party{Record: &registry.Record{Domain: domain}, OrgStatus: orgStatus}
	})
}

// fakeDomain is an in-memory transport that responds to notices, so that tests can run on virtual time.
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

// Events that closely follow a notice are coalesced into the next one. A failed notice is retried with backoff for a day.
func TestNoticesAreBatchedAndRetried(t *testing.T) {
	type step struct {
		status int // the company's response from now on
		news   int // the number of events to trigger now
		wait   time.Duration
		posts  int // the number of notices expected during the wait
	}

	const instant = time.Millisecond
	for name, c := range map[string]struct {
		retryAfter string
		steps      []step
	}{
		"events are batched": {
			steps: []step{
				{status: 202, news: 1, wait: instant, posts: 1},
				{status: 202, news: 1000, wait: time.Second, posts: 1},
				{status: 202, news: 0, wait: day, posts: 0},
			},
		},
		"retries end after a day": {
			steps: []step{
				// The pause doubles from a second, so the attempts are at 0, 1, 3 and 7 seconds.
				{status: 503, news: 1, wait: 8 * time.Second, posts: 4},
				// Seven more attempts follow before the pause reaches its limit of 15 minutes, and then 95 attempts at that
				// interval.
				{status: 503, news: 0, wait: day + time.Hour, posts: 102},
				{status: 503, news: 0, wait: day, posts: 0},
			},
		},
		"a new event skips the backoff": {
			steps: []step{
				// The first eleven attempts take 17 minutes, and two more follow at 15-minute intervals.
				{status: 503, news: 1, wait: time.Hour, posts: 13},
				{status: 202, news: 1, wait: instant, posts: 1},
				{status: 202, news: 0, wait: day, posts: 0},
			},
		},
		"404 pauses notices for a day": {
			steps: []step{
				{status: 404, news: 1, wait: 23 * time.Hour, posts: 1},
				{status: 202, news: 1, wait: 2 * time.Hour, posts: 0},
				{status: 202, news: 1, wait: instant, posts: 1},
			},
		},
		"Retry-After is honoured": {
			retryAfter: "60",
			steps: []step{
				{status: 429, news: 1, wait: instant, posts: 1},
				{status: 202, news: 1, wait: 59 * time.Second, posts: 0},
				{status: 202, news: 0, wait: day, posts: 1},
			},
		},
		"a redirect is not followed": {
			steps: []step{
				{status: 307, news: 1, wait: instant, posts: 1},
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &fakeDomain{header: http.Header{"Retry-After": {c.retryAfter}, "Location": {"/elsewhere"}}}
				n := notifierFor("example.com", registry.OrgActive, d)
				ts := tasks.NewQueue()
				defer n.Close()
				go ts.RunTasks(t.Context(), n.DeliverNotice)

				for i, s := range c.steps {
					d.mu.Lock()
					d.status = s.status
					d.posts = 0
					d.mu.Unlock()
					for range s.news {
						ts.RequestRun(frenchShop)
					}
					time.Sleep(s.wait)
					synctest.Wait()
					if d.posts != s.posts {
						t.Fatalf("step %d: %d notices, want %d", i, d.posts, s.posts)
					}
				}
			})
		})
	}
}

// A company chooses its own domain, so the gate posts no notice to a local address, or to a domain that no accreditation has
// verified.
func TestNoticesGoOnlyToAccreditedPublicDomains(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("got a notice, want none") }))
	defer server.Close()
	port := server.Listener.Addr().(*net.TCPAddr).Port

	for host, want := range map[string]error{"localhost": fetch.ErrNotHTTPS, "127.0.0.1": ssrf.ErrProhibitedIP} {
		n := notifierFor(fmt.Sprint(host, ":", port), registry.OrgActive, fetch.NewTransport(nil))
		if _, err := n.send(t.Context(), frenchShop); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", host, err, want)
		}
		n.Close()
	}

	// A company that is not accredited yet, and a reserved domain.
	unproved := map[string]registry.OrgStatus{"example.com": registry.OrgPending, "shop.example": registry.OrgActive}
	for domain, orgStatus := range unproved {
		d := &fakeDomain{status: 202}
		n := notifierFor(domain, orgStatus, d)
		if _, err := n.send(t.Context(), frenchShop); err != nil || d.posts != 0 {
			t.Errorf("%s, %s: %d notices and the error %v, want neither", domain, orgStatus, d.posts, err)
		}
		n.Close()
	}
}
