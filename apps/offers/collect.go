package offers

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
)

// DefaultRefreshInterval is the default interval between two fetches of a company's offers.
const DefaultRefreshInterval = 10 * time.Minute

const (
	// pace is the delay between the starts of two fetches in one country. Fetches run concurrently, so a domain that hangs does
	// not delay the others. This delay and FetchTimeout together limit the number of fetches in flight.
	pace = 20 * time.Millisecond

	outage     = time.Hour        // the last valid offers stay listed for this long after their refresh becomes overdue
	retryAfter = 30 * time.Second // the delay before retrying, if listing a country's companies has failed
)

// CompanySource is where a Collector finds companies. Its methods are called concurrently.
type CompanySource interface {
	// Countries returns the countries that are currently trusted.
	Countries(context.Context) []registry.Country

	// Companies returns the companies that a country lists as active.
	Companies(context.Context, registry.Country) ([]registry.ID, error)

	// Prove returns a company's current, verified record.
	Prove(context.Context, registry.ID) (*resolver.Result, error)

	// Transport returns the HTTP transport for companies' domains. It must guard against SSRF: see package fetch.
	Transport(context.Context) http.RoundTripper
}

// Collector periodically fetches and caches the valid offers of all accredited companies. It is safe for concurrent use.
type Collector struct {
	source  CompanySource
	refresh time.Duration
	log     *slog.Logger
	changed chan struct{}

	fetches *prometheus.CounterVec
	refused prometheus.Counter
	listed  prometheus.Gauge

	mu   sync.Mutex
	held map[registry.ID]*held
	busy map[registry.ID]bool // companies with a fetch in flight
}

// The type "held" is the cache entry for one company's valid offers. It is immutable.
type held struct {
	Company
	expires []time.Time // parallel to Company.Offers
	fetched time.Time
}

// NewCollector returns a Collector that fetches each company's offers once per refresh interval. It does no I/O.
func NewCollector(source CompanySource, refreshInterval time.Duration, metrics prometheus.Registerer, log *slog.Logger) *Collector {
	c := &Collector{source: source, refresh: refreshInterval, log: log, changed: make(chan struct{}, 1),
		held: map[registry.ID]*held{}, busy: map[registry.ID]bool{},
		fetches: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_offer_fetches_total",
			Help: "Times that a company was asked for its offers, by result: ok, none, refused, unreachable or unproved."},
			[]string{"result"}),
		refused: prometheus.NewCounter(prometheus.CounterOpts{Name: "dcann_offers_refused_total",
			Help: "Lines of companies' files that were left out: forged, expired, beyond the company's uses, or no offers."}),
		listed: prometheus.NewGauge(prometheus.GaugeOpts{Name: "dcann_offers", Help: "Offers in the list."})}
	metrics.MustRegister(c.fetches, c.refused, c.listed)
	return c
}

// Run collects offers until ctx is done. It calls publish() with each new ListResponse, one call at a time.
func (c *Collector) Run(ctx context.Context, publish func(ListResponse)) {
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { c.publishChanges(ctx, publish) })

	followed := map[registry.Country]context.CancelFunc{}
	for tick := time.Tick(time.Second); ; {
		countries := c.source.Countries(ctx)
		for _, country := range countries {
			if followed[country] == nil {
				own, stop := context.WithCancel(ctx)
				followed[country] = stop
				work.Go(func() { c.follow(own, country) })
			}
		}
		for country, stop := range followed {
			if !slices.Contains(countries, country) { // the country was suspended, or has left the root zone
				stop()
				delete(followed, country)
			}
		}

		if !wait(ctx, tick) {
			return
		}
	}
}

func wait[T any](ctx context.Context, event <-chan T) bool {
	select {
	case <-event:
		return true
	case <-ctx.Done():
		return false
	}
}

// The follow method polls the companies of one country until ctx is done, and then drops their offers.
func (c *Collector) follow(ctx context.Context, country registry.Country) {
	defer c.keepOnly(country, nil)
	var work sync.WaitGroup
	defer work.Wait()
	for failing := false; ; {
		next := time.After(c.refresh)
		ids, err := c.source.Companies(ctx, country)
		if err == nil {
			c.keepOnly(country, ids)
		} else {
			next = time.After(min(c.refresh, retryAfter))
			if !failing && ctx.Err() == nil {
				c.log.Warn("a country's companies could not be listed", "country", country, "error", err)
			}
		}
		failing = err != nil

		for _, id := range ids {
			work.Go(func() { c.refreshCompany(ctx, id) })
			if !wait(ctx, time.After(pace)) {
				return
			}
		}
		if !wait(ctx, next) {
			return
		}
	}
}

// keepOnly drops the cached offers of a country's companies, except for the companies in ids.
func (c *Collector) keepOnly(country registry.Country, ids []registry.ID) {
	listed := map[registry.ID]bool{}
	for _, id := range ids {
		listed[id] = true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	before := len(c.held)
	maps.DeleteFunc(c.held, func(id registry.ID, _ *held) bool { return id.Country() == country && !listed[id] })
	if len(c.held) != before {
		c.announce()
	}
}

func (c *Collector) announce() {
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

// refreshCompany updates a company's cached offers, unless a fetch for it is already in flight.
func (c *Collector) refreshCompany(ctx context.Context, id registry.ID) {
	c.mu.Lock()
	old := c.held[id]
	busy := c.busy[id]
	c.busy[id] = true
	c.mu.Unlock()
	if busy {
		return
	}

	now, result := c.fetch(ctx, id, old)
	c.fetches.WithLabelValues(result).Inc()

	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.busy, id)
	old = c.held[id]
	switch {
	case now == nil || len(now.Offers) == 0:
		delete(c.held, id)
		if old != nil {
			c.announce()
		}
	default:
		c.held[id] = now
		if old == nil || !reflect.DeepEqual(old.Company, now.Company) {
			c.announce()
		}
	}
}

// fetch returns a company's new cache entry, and the "result" label for the fetch metric. A nil entry means that the company's
// offers must be dropped.
func (c *Collector) fetch(ctx context.Context, id registry.ID, old *held) (_ *held, result string) {
	proved, err := c.source.Prove(ctx, id)
	party := resolver.Party(proved, err)
	switch {
	case party.Unproved != nil && party.Unproved.Reason == grant.CountryUnreachable:
		return old, "unproved"
	case party.Unproved != nil:
		return nil, "unproved"
	case party.Record == nil || party.OrgStatus != registry.OrgActive:
		return nil, "none"
	case !party.Record.HasRole(registry.RoleRecipient) || party.Record.Domain == "":
		return nil, "none"
	}

	h := &held{fetched: time.Now(),
		Company: Company{ID: id, Record: proved.Record, Organisation: *proved.Organisation, AccreditedUses: party.Uses}}
	file, err := FetchOffersFile(ctx, c.source.Transport(ctx), party.Record.Domain)
	if err != nil {
		c.log.Debug("a company gives no offers", "error", err)
	}
	result = "ok"
	switch {
	case errors.Is(err, registry.NotFound):
		return nil, "none"
	case errors.Is(err, registry.Unavailable) && old == nil:
		return nil, "unreachable"
	case errors.Is(err, registry.Unavailable): // the domain is down: keep the cached offers, but verify them again
		h.fetched = old.fetched
		result = "unreachable"
		for _, text := range old.Offers {
			file = append(file, text...)
			file = append(file, '\n')
		}
	case err != nil:
		return nil, "refused"
	}

	for _, line := range grant.CheckOffers(file, id, party, time.Now()) {
		if line.Err != nil {
			c.refused.Inc()
			c.log.Debug("an offer is left out", "domain", party.Record.Domain, "line", line.Number)
			continue
		}
		h.Offers = append(h.Offers, line.Offer.Text())
		h.expires = append(h.expires, line.Offer.Expires)
	}
	return h, result
}
