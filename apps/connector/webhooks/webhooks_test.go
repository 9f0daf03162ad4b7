package webhooks_test

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/connector/webhooks"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// fixture is a store, and an application that verifies each webhook. It runs on the clock of synctest.
type fixture struct {
	*testing.T
	store   *customers.Store
	sender  *webhooks.Sender
	secrets []string
	grants  int

	mu         sync.Mutex
	status     func(registry.ID) int
	retryAfter string
	delay      time.Duration // how long each response takes
	attempts   int
	delivered  []customers.Event
}

func openStore(t *testing.T, a customers.Application) *customers.Store {
	rows := rogue.Must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
	t.Cleanup(func() { rows.Close() })
	return rogue.Must(customers.Open(t.Context(), rows, nil,
		customers.Options{Applications: []customers.Application{a}, Retention: time.Hour}))
}

// withSender runs a test with a running Sender. The status function returns the application's HTTP status for each customer's
// webhooks.
func withSender(t *testing.T, status func(registry.ID) int, test func(*fixture)) {
	synctest.Test(t, func(t *testing.T) {
		s := &fixture{T: t, secrets: []string{webhooks.NewSigningSecret(), webhooks.NewSigningSecret()}, status: status}
		s.store = openStore(t, customers.Application{
			ID:            "shop",
			WebhookURL:    "http://application.test/hook",
			WebhookSecret: strings.Join(s.secrets, "\n") + "\n",
		})

		s.sender = rogue.Must(webhooks.New(s.store, webhooks.Config{Transport: s}))
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer func() {
			cancel()
			running.Wait()
		}()

		running.Go(func() { s.sender.Run(ctx) })
		test(s)
	})
}

// RoundTrip acts as the application that receives the webhooks.
func (s *fixture) RoundTrip(r *http.Request) (*http.Response, error) {
	body := rogue.Must(io.ReadAll(r.Body))
	e := customers.Event{}
	rogue.Must(0, json.Unmarshal(body, &e))
	for _, secret := range s.secrets {
		if err := rogue.Must(standardwebhooks.NewWebhook(secret)).Verify(body, r.Header); err != nil ||
			r.Header.Get("webhook-id") != e.ID {
			s.Errorf("webhook %s with the header id %s: got %v, want a valid signature and the event's ID", body, r.Header.Get("webhook-id"), err)
		}
	}

	s.mu.Lock()
	s.attempts++
	status := s.status(e.Data.Customer)
	retryAfter := s.retryAfter
	delay := s.delay
	if status/100 == 2 {
		s.delivered = append(s.delivered, e)
	}
	s.mu.Unlock()
	time.Sleep(delay)
	if status == hang {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}

	answer := httptest.NewRecorder()
	answer.Header().Set("Location", "http://application.test/login")
	answer.Header().Set("Retry-After", retryAfter)
	answer.WriteHeader(status)
	return answer.Result(), nil
}

// hang is a fake status that makes the application never respond.
const hang = 0

func passport(n int) registry.ID { return registry.ID(fmt.Sprintf("did:dcann:xz:%052d", n)) }

// raise adds an event about a customer.
func (s *fixture) raise(customer int) {
	s.grants++
	g := &grant.Grant{
		Name: grant.Name(fmt.Sprint(s.grants)),
		Content: grant.Content{
			Iss: passport(customer),
			Aud: passport(-1),
			Iat: time.Now().Unix(),
			Exp: time.Now().AddDate(1, 0, 0).Unix(),
		},
	}
	rogue.Must(s.store.AddCustomer(s.Context(), customers.AddCustomerParams{Application: "shop", Passport: g.Iss, Grant: g}))
}

// deliveredAfter advances the clock by d, and returns all events delivered so far.
func (s *fixture) deliveredAfter(d time.Duration) []customers.Event {
	time.Sleep(d)
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.delivered)
}

func (s *fixture) acceptAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status = func(registry.ID) int { return http.StatusNoContent }
}

// Four customers have five events each. No undelivered event may be pruned, although the store's retention is only an hour.
// Retries slow down to one every five minutes, which is 288 a day for each customer.
func TestWebhooksArriveInOrderAfterDayLongOutage(t *testing.T) {
	withSender(t, func(registry.ID) int { return http.StatusBadGateway }, func(s *fixture) {
		for i := range 20 {
			s.raise(i % 4)
		}
		s.deliveredAfter(24 * time.Hour)
		rogue.Must(0, s.store.PruneEvents(s.Context()))
		stats := s.sender.Stats()["shop"]
		if stats.Pending != 20 || stats.Oldest.Round(time.Hour) != 24*time.Hour || !stats.Failing {
			s.Errorf("after the outage: got %+v, want failing, with 20 events pending for a day", stats)
		}
		if stats.Failed > 4*300 {
			s.Errorf("got %d failed attempts, want at most 300 for each of 4 customers", stats.Failed)
		}

		s.acceptAll()
		delivered := s.deliveredAfter(5*time.Minute + time.Second)
		last := map[registry.ID]string{}
		for _, e := range delivered {
			if e.ID <= last[e.Data.Customer] {
				s.Errorf("%s came after %s", e.ID, last[e.Data.Customer])
			}
			last[e.Data.Customer] = e.ID
		}

		if got := s.sender.Stats()["shop"]; len(delivered) != 20 || got.Pending != 0 || got.Failing {
			s.Errorf("after the recovery: got %d events and %+v, want 20, none pending, and not failing", len(delivered), got)
		}
	})
}

// The webhooks of 100 customers keep failing. The webhook of customer 0 must still be delivered immediately.
func TestFailingWebhooksDoNotBlockOtherCustomers(t *testing.T) {
	for _, failure := range []int{hang, http.StatusFound, http.StatusGone} {
		status := func(id registry.ID) int {
			if id == passport(0) {
				return http.StatusOK
			}
			return failure
		}
		withSender(t, status, func(s *fixture) {
			for i := range 100 {
				s.raise(1 + i)
			}
			s.deliveredAfter(2 * time.Minute)
			s.raise(0)

			// The bound allows 100 first attempts, and 16 retries a second for just over two minutes.
			const maxAttempts = 100 + 16*121
			if delivered := s.deliveredAfter(0); len(delivered) != 1 || s.attempts > maxAttempts {
				s.Errorf("status %d: got %d deliveries in %d attempts, want 1 in at most %d", failure, len(delivered), s.attempts, maxAttempts)
			}
		})
	}
}

// acceptSlowly makes the application accept every webhook, with a delay of one second.
func (s *fixture) acceptSlowly() {
	s.acceptAll()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.delay = time.Second
}

// Each delivery takes one second, so 32 workers deliver 320 new webhooks in ten seconds. Retries may take three seconds longer,
// because their concurrency must first grow from 4 to 32.
func TestRetryConcurrencyGrowsAfterApplicationRecovers(t *testing.T) {
	withSender(t, func(registry.ID) int { return http.StatusBadGateway }, func(s *fixture) {
		const n = 320
		for i := range n {
			s.raise(i)
		}
		s.deliveredAfter(2 * time.Second)

		s.acceptSlowly()
		if got := len(s.deliveredAfter(13 * time.Second)); got != n {
			s.Errorf("got %d of %d webhooks in 13 seconds, want all", got, n)
		}
	})
}

// Each of 320 customers has an event in the queue, waiting for its first attempt or for a retry. The last customer then revokes a
// grant. That customer's events must be delivered ahead of the others.
func TestRevocationIsDeliveredWithPriority(t *testing.T) {
	for _, outage := range []bool{false, true} {
		withSender(t, func(registry.ID) int { return http.StatusBadGateway }, func(s *fixture) {
			if !outage {
				s.acceptSlowly()
			}
			const n = 320
			for i := range n {
				s.raise(i)
			}
			s.deliveredAfter(1500 * time.Millisecond)
			s.acceptSlowly()

			revoked := &grant.Receipt{ReceiptContent: grant.ReceiptContent{Grant: grant.Name(fmt.Sprint(n)), Event: grant.EventRevoked}}
			page := customers.FeedPage{Next: "a", Receipts: []*grant.Receipt{revoked}}
			rogue.Must(0, s.store.FeedCursorStore().ApplyFeedPage(s.Context(), passport(-1), page))

			var got []customers.EventType
			for _, e := range s.deliveredAfter(3 * time.Second) {
				if e.Data.Customer == passport(n-1) {
					got = append(got, e.Type)
				}
			}
			if want := []customers.EventType{customers.EventGranted, customers.EventRevoked}; !slices.Equal(got, want) {
				s.Errorf("outage %t: her webhooks after 3 seconds are %v, want %v", outage, got, want)
			}
		})
	}
}

// Each case maps a Retry-After header to the expected wait. After an invalid header, the sender uses its default first backoff of
// one second. The clock of synctest starts at midnight on 1 January 2000.
func TestRetryAfterIsHonouredUpToOneHour(t *testing.T) {
	for header, want := range map[string]time.Duration{
		"600":                           10 * time.Minute,
		"99999999999999999999":          time.Hour,
		"-5":                            time.Second,
		"Sat, 01 Jan 2000 00:20:00 GMT": 20 * time.Minute,
		"soon":                          time.Second,
	} {
		withSender(t, func(registry.ID) int { return http.StatusTooManyRequests }, func(s *fixture) {
			s.mu.Lock()
			s.retryAfter = header
			s.mu.Unlock()
			s.raise(0)
			s.deliveredAfter(0)
			if s.sender.Stats()["shop"].Failing {
				s.Errorf("Retry-After %s: Failing is true after one failure, want false", header)
			}
			s.acceptAll()
			if early, late := len(s.deliveredAfter(want-time.Millisecond)), len(s.deliveredAfter(time.Second)); early != 0 || late != 1 {
				s.Errorf("Retry-After %s: got %d deliveries before %v and %d after, want 0 and 1", header, early, want, late)
			}
		})
	}
}

// The word "hidden" marks the secret parts of the settings, which no error may repeat.
func TestInvalidWebhookURLOrSecretIsRejected(t *testing.T) {
	tests := []struct{ url, secret, wantErr string }{
		{"application.test/hook?key=hidden", webhooks.NewSigningSecret(), "must begin with"},
		{"http://application.test/", "", "whsec_"},
		{"http://application.test/", "whsec_c2hvcnQ=", "24 random bytes"},
		{"http://application.test/", "my hidden password, which is no base64", "base64"},
	}
	for _, c := range tests {
		_, err := webhooks.New(openStore(t, customers.Application{ID: "shop", WebhookURL: c.url, WebhookSecret: c.secret}),
			webhooks.Config{})
		if err == nil || !strings.Contains(err.Error(), c.wantErr) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("URL %q, secret %q: got %v, want an error with %q and no secret", c.url, c.secret, err, c.wantErr)
		}
	}
}

// Standard Webhooks says to stop after a 410. The sender keeps retrying, because an event may tell the application to delete
// data.
func TestWebhookIsRetriedAfterStatus410(t *testing.T) {
	var restored atomic.Bool
	status := func(registry.ID) int {
		if restored.Load() {
			return http.StatusOK
		}
		return http.StatusGone
	}
	withSender(t, status, func(s *fixture) {
		s.raise(0)
		if delivered := s.deliveredAfter(time.Minute); len(delivered) != 0 {
			s.Fatalf("got %d deliveries with status 410, want none", len(delivered))
		}
		restored.Store(true)
		if delivered := s.deliveredAfter(10 * time.Minute); len(delivered) != 1 {
			s.Errorf("got %d deliveries after the endpoint has come back, want 1", len(delivered))
		}
	})
}
