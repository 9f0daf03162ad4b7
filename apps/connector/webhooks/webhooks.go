// Package webhooks posts a connector's events to its applications, signed as specified by Standard Webhooks.
//
// An event stays in the store's outbox until the application responds with a 2xx status, so after a crash it may be
// delivered twice with the same ID. Each customer's events are delivered in order, one at a time: see queue.go.
package webhooks

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry/vault"
)

const (
	timeout       = 15 * time.Second // for one delivery
	secretPrefix  = "whsec_"
	maxRetryAfter = time.Hour
	failingAfter  = 5 * time.Minute // Stats.Failing is set once an event has been failing for this long
	minSecret     = 24              // the minimum length in bytes, as required by Standard Webhooks
)

type Config struct {
	// Transport is used for requests to the applications. The default transport allows private addresses, because the operator
	// configures the webhook URLs.
	Transport http.RoundTripper

	Log *slog.Logger // default: none
}

// Sender delivers the events of all applications that have a webhook.
type Sender struct {
	store     *customers.Store
	client    *http.Client
	endpoints []*endpoint
}

// endpoint is the webhook of one application.
type endpoint struct {
	application, url string
	signers          []*standardwebhooks.Webhook
	outbox           customers.WebhookOutbox
	client           *http.Client
	log              *slog.Logger
	lastError        atomic.Value // the last error's message, as a string

	queue             atomic.Pointer[queue] // nil unless this connector is the leader
	delivered, failed atomic.Uint64
	warned            atomic.Int64 // when a failure was last logged, in seconds since 1970
}

// NewSigningSecret returns a random secret for signing webhooks.
func NewSigningSecret() string {
	var key [32]byte
	rand.Read(key[:])
	return secretPrefix + base64.StdEncoding.EncodeToString(key[:])
}

// New validates the webhook URL and secret of each application in the store, and returns a Sender. It does no I/O.
func New(store *customers.Store, c Config) (*Sender, error) {
	if c.Transport == nil {
		t := outbound.NewTransport(nil)
		t.MaxIdleConnsPerHost = 2 * workers
		c.Transport = outbound.WrapWithFailover(t)
	}

	s := &Sender{store: store, client: &http.Client{Transport: c.Transport, Timeout: timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}
	for _, a := range store.Applications() {
		if a.WebhookURL == "" {
			continue
		}

		u, err := url.Parse(a.WebhookURL)
		web := err == nil && (u.Scheme == "https" || u.Scheme == "http")
		if !web || u.Host == "" {
			return nil, fmt.Errorf("application %s: the webhook's URL must begin with https:// or http://, and name a host", a.ID)
		}
		signers, ok := signersOf(a.WebhookSecret)
		if !ok {
			return nil, fmt.Errorf("application %s: the webhook's secret must be %s and at least %d random bytes in base64, "+
				`such as those of "openssl rand -base64 32"`, a.ID, secretPrefix, minSecret)
		}

		s.endpoints = append(s.endpoints, &endpoint{application: a.ID, url: a.WebhookURL, signers: signers,
			outbox: store.WebhookOutbox(a.ID), client: s.client, log: cmp.Or(c.Log, slog.New(slog.DiscardHandler))})
	}
	return s, nil
}

// signersOf returns a signer for each secret. ok is false if there is no secret, or any is invalid.
func signersOf(secrets string) (signers []*standardwebhooks.Webhook, ok bool) {
	for secret := range strings.FieldsSeq(secrets) {
		key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, secretPrefix))
		if err != nil || len(key) < minSecret {
			return nil, false
		}
		signer, err := standardwebhooks.NewWebhookRaw(key)
		if err != nil {
			return nil, false
		}
		signers = append(signers, signer)
	}
	return signers, signers != nil
}

// Run delivers events until ctx ends. If several connectors share a store, only one delivers at a time.
func (s *Sender) Run(ctx context.Context) {
	defer s.client.CloseIdleConnections()
	s.store.RunAsLeader(ctx, "webhooks", func(ctx context.Context) {
		var all sync.WaitGroup
		for _, e := range s.endpoints {
			all.Go(func() { e.run(ctx, s.store) })
		}
		all.Wait()
		<-ctx.Done()
	})
}

// The method run reads the application's outbox into a queue, and delivers the events until ctx ends.
func (e *endpoint) run(ctx context.Context, store *customers.Store) {
	q := newQueue(e.deliver)
	e.queue.Store(q)
	defer e.queue.Store(nil)

	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { q.run(ctx) })

	after := ""
	store.WatchForWork(ctx, func() {
		for {
			some, err := e.outbox.PendingEventsAfter(ctx, after)
			if err != nil || len(some) == 0 { // the "updates" package logs store errors
				return
			}
			q.add(some)
			after = some[len(some)-1].ID
		}
	})
}

// The method deliver posts one event, and reports whether the event needs no further attempts. If the event must be retried, the
// method also returns the delay that the application requested.
func (e *endpoint) deliver(ctx context.Context, id string) (done bool, wait time.Duration) {
	event, err := e.outbox.Event(ctx, id)
	if errors.Is(err, customers.ErrNotFound) { // the customer has been deleted
		return true, 0
	}
	if err == nil {
		wait, err = e.post(ctx, event)
	}
	if err == nil {
		e.delivered.Add(1)
		err = e.outbox.MarkDelivered(context.WithoutCancel(ctx), id)
	}

	if err != nil && ctx.Err() == nil {
		e.failed.Add(1)
		e.lastError.Store(err.Error())
		now := time.Now().Unix()
		last := e.warned.Load()
		if now-last >= 60 && e.warned.CompareAndSwap(last, now) {
			e.log.Warn("a webhook was not accepted by the application, and will be sent again",
				"application", e.application, "event", id, "error", err)
		}
	}
	return err == nil, wait
}

func (e *endpoint) post(ctx context.Context, event customers.Event) (wait time.Duration, _ error) {
	body, err := json.Marshal(event)
	if err != nil {
		return 0, err
	}

	now := time.Now() // each attempt needs a new timestamp, because receivers reject old ones
	signatures := make([]string, len(e.signers))
	for i, signer := range e.signers {
		if signatures[i], err = signer.Sign(event.ID, now, body); err != nil {
			return 0, err
		}
	}

	r, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set(standardwebhooks.HeaderWebhookID, event.ID)
	r.Header.Set(standardwebhooks.HeaderWebhookTimestamp, strconv.FormatInt(now.Unix(), 10))
	r.Header.Set(standardwebhooks.HeaderWebhookSignature, strings.Join(signatures, " "))

	answer, err := e.client.Do(r)
	if err != nil {
		return 0, cmp.Or(errors.Unwrap(err), err) // strip the URL, which may contain a secret
	}
	defer answer.Body.Close()
	_, _ = io.CopyN(io.Discard, answer.Body, 4096) // drain the body, so that the connection can be reused
	if answer.StatusCode/100 != 2 {
		return min(vault.RetryAfter(answer.Header), maxRetryAfter),
			fmt.Errorf("the application answered with status %d: expected 2xx", answer.StatusCode)
	}
	return 0, nil
}

// Stats holds the webhook metrics of one application. Counters start at zero when the process starts.
type Stats struct {
	Delivered, Failed uint64 // successful and failed delivery attempts

	// The number of pending events, and the age of the oldest. Both are 0 unless this connector is the leader.
	Pending int
	Oldest  time.Duration

	Failing bool   // a pending event has been failing for at least five minutes
	Cause   string // the error of the last failed attempt; set only if Failing is true
}

// Stats returns the metrics of each application that has a webhook, by application ID.
func (s *Sender) Stats() map[string]Stats {
	all := map[string]Stats{}
	for _, e := range s.endpoints {
		stats := Stats{Delivered: e.delivered.Load(), Failed: e.failed.Load()}
		if q := e.queue.Load(); q != nil {
			var oldest customers.PendingEvent
			stats.Pending, oldest, stats.Failing = q.backlog()
			if stats.Pending > 0 {
				stats.Oldest = s.store.Now().Sub(oldest.Time())
			}
		}
		if stats.Failing {
			stats.Cause, _ = e.lastError.Load().(string)
		}
		all[e.application] = stats
	}
	return all
}
