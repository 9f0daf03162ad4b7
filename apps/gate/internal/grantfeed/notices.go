package grantfeed

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"fmt"
	"log/slog"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/bounded"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

const (
	// noticeGap is the minimum time between two notices to one company. The first notice is sent immediately.
	noticeGap            = 250 * time.Millisecond
	noticeTimeout        = 10 * time.Second // for one request
	longestRetry         = 15 * time.Minute // the longest pause between two attempts
	day                  = 24 * time.Hour   // how long a notice is retried, and how long a 404 suspends notices
	maxConcurrentNotices = 256
	maxSkipped           = 100_000 // the maximum number of addresses in skipUntil
)

// Notifier posts a notice to a company when the company's grant feed has new events, such as a revocation (apps/DESIGN.md,
// section 7). The notice names only the provider, and the company then fetches the feed. The notifier keeps nothing in the store,
// so a restart loses the queued notices. A company still learns of those events at its next poll.
type Notifier struct {
	record   func(context.Context, registry.ID) grant.Party
	provider registry.ID
	now      func() time.Time
	log      *slog.Logger

	public, local http.RoundTripper              // the local transport also reaches localhost, for test countries
	sending       chan struct{}                  // a semaphore for requests
	skipUntil     bounded.Map[string, time.Time] // maps each address that returned a 404 to the time when notices may resume
}

type NotifierOptions struct {
	Provider  registry.ID
	Transport http.RoundTripper // gate.Config.NoticeTransport
	Now       func() time.Time
	Log       *slog.Logger
}

// NewNotifier returns a notifier. The given function looks up a company's registry record, which has the company's domain. The
// caller must call Close.
func NewNotifier(c NotifierOptions, lookUpCompany func(context.Context, registry.ID) grant.Party) *Notifier {
	return &Notifier{
		record:    lookUpCompany,
		provider:  c.Provider,
		now:       c.Now,
		log:       c.Log,
		public:    c.Transport,
		local:     fetch.WithLocalhost(c.Transport),
		sending:   make(chan struct{}, maxConcurrentNotices),
		skipUntil: bounded.NewMap[string, time.Time](maxSkipped),
	}
}

// Close closes the notifier's idle connections.
func (n *Notifier) Close() {
	(&http.Client{Transport: n.local}).CloseIdleConnections()
}

// DeliverNotice sends a notice to a company, and retries with exponential backoff for a day. A signal on newEvents restarts the one-day
// limit and triggers an early retry. A company that has recovered from an outage thus learns of the next revocation at once.
func (n *Notifier) DeliverNotice(ctx context.Context, company string, newEvents <-chan struct{}) {
	until := n.now().Add(day)
	for pause := time.Second; ; pause = min(2*pause, longestRetry) {
		select {
		case <-newEvents: // this attempt also covers the new event
			until = n.now().Add(day)
		default:
		}

		retryAfter, err := n.send(ctx, registry.ID(company))
		if err == nil {
			timeutil.Sleep(ctx, noticeGap)
			return
		}
		if n.now().After(until) {
			n.log.Info("a company has not accepted any notification for a day", "company", company, "error", err)
			return
		}

		// Always wait for the company's Retry-After. A new event can cut short only the rest of the backoff.
		minPause := min(max(retryAfter, time.Second), longestRetry)
		if !timeutil.Sleep(ctx, minPause) {
			return
		}
		select {
		case <-newEvents:
			until = n.now().Add(day)
		case <-time.After(pause - minPause):
		case <-ctx.Done():
			return
		}
	}
}

// The method send makes one attempt to deliver a notice. After an error, the caller may retry once retryAfter has passed.
func (n *Notifier) send(ctx context.Context, company registry.ID) (retryAfter time.Duration, _ error) {
	p := n.record(ctx, company)
	if p.Unproved != nil { // the registry gave no proof of the company's record
		return p.Unproved.RetryAfter, p.Unproved
	}
	address := noticeAddress(p)
	if until, _ := n.skipUntil.Get(address); address == "" || n.now().Before(until) {
		return 0, nil
	}

	select {
	case n.sending <- struct{}{}:
		defer func() { <-n.sending }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}

	answer, err := n.post(ctx, company, address)
	switch {
	case err != nil:
		return 0, err
	case answer.StatusCode == http.StatusNotFound:
		n.skipUntil.Set(address, n.now().Add(day))
	case answer.StatusCode/100 != 2:
		return vault.RetryAfter(answer.Header), fmt.Errorf("the notice was not delivered: %s answered with HTTP status %d",
			address, answer.StatusCode)
	}
	return 0, nil
}

// The method post sends the request. It follows no redirect, and does not read the response body.
func (n *Notifier) post(ctx context.Context, company registry.ID, address string) (*http.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, noticeTimeout)
	defer cancel()
	body, err := json.Marshal(vault.Notice{Provider: n.provider})
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", wire.TypeJSON)

	transport := n.public
	if n.provider.Country().UserAssigned() && company.Country().UserAssigned() { // both are test countries
		transport = n.local
	}

	answer, err := transport.RoundTrip(r)
	if err == nil {
		answer.Body.Close()
	}
	return answer, err
}

// noticeAddress returns the URL for a company's notices, or "". The company must be active, because only its accreditation proves
// its domain. Domains reserved by RFC 2606 have no public address, so they are skipped without a DNS query.
func noticeAddress(p grant.Party) string {
	if p.Record == nil || p.OrgStatus != registry.OrgActive {
		return ""
	}

	switch domain := p.Record.Domain; {
	case domain == "" || slices.Contains([]string{".example", ".invalid", ".test"}, path.Ext(domain)):
		return ""
	case strings.HasPrefix(domain, "localhost:"):
		return "http://" + domain + vault.PathNotices
	default:
		return "https://" + domain + vault.PathNotices
	}
}
