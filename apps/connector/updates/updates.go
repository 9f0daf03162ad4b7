// Package updates keeps a connector's customers up to date. It reads each vault's grant feed on every notice and at a slow
// polling interval (vaults.go). It follows the registries' event streams for changes to customers' keys (feeds.go). The readers
// of these feeds and streams add jobs to a queue, and jobs.go runs the jobs. The package also publishes the company's offers
// (offers.go).
//
// Each vault and each country has its own goroutines, so none blocks another. Every connector handles notices. If several
// connectors share a store, only the leader polls, follows registries and runs jobs.
package updates

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

const DefaultPollInterval = 5 * time.Minute

type Config struct {
	Store    *customers.Store
	Company  *company.Company
	ID       registry.ID // the company's ID
	Resolver *resolver.Resolver

	// Admissions verifies the grant of a holder who accepts an offer. It must reject stale proofs. Default: Company.
	Admissions *company.Company

	// Trust is the resolver's trust configuration, which lists the nodes whose events are followed. If
	// it is nil, no registry is followed.
	Trust resolver.Trust
	// Transport is used for requests to registry nodes, like resolver.Options.Transport. It may be nil.
	Transport http.RoundTripper

	Poll    time.Duration           // how often each vault is polled if no notice arrives; default DefaultPollInterval
	Clients *limit.ClientIdentifier // identifies the sender of a notice; default: no proxy is trusted

	Offers []Offer
	URL    string // the connector's public address; needed for offers

	Log *slog.Logger // default: none
}

// Updater runs the connector's background work, and provides the HTTP handlers that trigger it.
type Updater struct {
	config  Config
	vaults  *vaults
	feeds   *feeds
	offers  *offers
	notices *notices
	counts  counts
}

type counts struct{ notices, noticesRefused, fetches, fetchFailures, jobFailures atomic.Uint64 }

// New validates the offers and returns an Updater. It does no I/O.
func New(c Config) (*Updater, error) {
	c.Poll = cmp.Or(c.Poll, DefaultPollInterval)
	c.Clients = cmp.Or(c.Clients, new(limit.ClientIdentifier))
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))

	n := &Updater{config: c}
	n.vaults = newVaults(c, &n.counts)
	n.feeds = &feeds{config: c}
	n.notices = newNotices(c, n.vaults, &n.counts)
	var err error
	if n.offers, err = newOffers(c, n.notices); err != nil {
		return nil, err
	}
	return n, nil
}

// RegisterRoutes adds the public routes for notices, and for offers if there are any.
func (n *Updater) RegisterRoutes(mux *http.ServeMux) {
	mux.Handle("POST "+vault.PathNotices, n.notices)
	n.offers.mount(mux)
}

// Run does the background work until ctx is canceled.
func (n *Updater) Run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	all.Go(func() { n.vaults.run(ctx) })
	n.config.Store.RunAsLeader(ctx, "news", func(ctx context.Context) {
		var leading sync.WaitGroup
		defer leading.Wait()
		leading.Go(func() { n.vaults.poll(ctx) })
		leading.Go(func() { n.feeds.run(ctx) })
		leading.Go(func() { n.prune(ctx) })
		(&runner{config: n.config, offers: n.offers, counts: &n.counts}).run(ctx)
	})
}

func (n *Updater) prune(ctx context.Context) {
	for again := true; again; again = timeutil.Sleep(ctx, time.Hour) {
		if err := n.config.Store.PruneEvents(ctx); err != nil && ctx.Err() == nil {
			n.config.Log.Warn("cannot remove old events", why(err))
		}
	}
}

// Stats holds the values that the connector exports as metrics. Counters start at zero when the process starts.
type Stats struct {
	// Notices counts the notices received. NoticesRefused counts the notices that were rejected with 429 or 503.
	Notices, NoticesRefused uint64
	Fetches, FetchFailures  uint64 // all grant feed requests, and the failed requests among them
	JobFailures             uint64

	VaultsFailing int // number of vaults that hold grants and could not be read at the last fetch
	FeedsFailing  int // registries whose event stream is currently failing
}

func (n *Updater) Stats() Stats {
	c := &n.counts
	return Stats{c.notices.Load(), c.noticesRefused.Load(), c.fetches.Load(), c.fetchFailures.Load(), c.jobFailures.Load(),
		n.vaults.failing.count(), n.feeds.failing.count()}
}

// VaultFailureCauses lists the distinct errors of the vaults counted in Stats.VaultsFailing.
func (n *Updater) VaultFailureCauses() string {
	var causes []string
	for _, stored := range n.vaults.failing.names.Range {
		err := stored.(error)
		causes = append(causes, cmp.Or(errtext.PublicCause(err), string(grant.ReasonOf(err)), "the server log says why"))
	}

	slices.Sort(causes)
	return strings.Join(slices.Compact(causes), "; ")
}

// The "why" helper returns a log attribute for an error. If the error has a reason, the attribute holds only the reason, because
// the message may name a passport or a file.
func why(err error) slog.Attr {
	if reason := grant.ReasonOf(err); reason != "" {
		return slog.String("reason", string(reason))
	}
	return slog.Any("error", err)
}

// failures holds the last error of each server that is currently failing.
type failures struct{ names sync.Map }

// The method set records a server's result, and reports whether the server has started or stopped failing.
func (f *failures) set(name string, err error) bool {
	if err != nil {
		_, was := f.names.Swap(name, err)
		return !was
	}
	_, was := f.names.LoadAndDelete(name)
	return was
}

func (f *failures) count() (n int) {
	for range f.names.Range {
		n++
	}
	return n
}
