package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/explorer"
)

// This file adapts package resolver to package lookup, so that a resolver serves the same reads as a node. A node reads its own
// country's database, but a resolver has no such database. It fetches each record from the registry of the record's country,
// verifies the accompanying proof, and caches the result.

// APIConfig holds the settings that an API needs in addition to lookup.Config. Numeric fields that are zero use their defaults.
type APIConfig struct {
	Resolver *resolver.Resolver

	// FollowsLogs reports whether the Resolver follows any country's log. If it is false, GET /v1/changes is rejected.
	FollowsLogs bool

	// Countries returns the countries that the home page lists. It may be nil.
	Countries func(context.Context) []registry.Country

	// Deadline is the timeout for looking up one identifier at the registries. In a batch, it is instead an idle timeout: a
	// lookup fails once the identifier's country has sent no data for this long.
	Deadline time.Duration

	// NodeTimeout is the Resolver's Options.Silence. If it is set, timeout errors mention it.
	NodeTimeout time.Duration

	// MaxStaleKeyAge is the maximum age at which a stale JWK set or DID document is served. The limit exists because standard
	// clients ignore the stale flag. The default is proof.MaxAge.
	MaxStaleKeyAge time.Duration

	// MissesPerSecond is the sustained rate of cache misses that one client address may cause. The burst is large enough for a
	// whole batch. A single identifier may use a tenth of the rate and a tenth of the burst. A negative value means no limit.
	MissesPerSecond int
}

// The defaults of APIConfig.
const (
	DefaultDeadline        = 3 * time.Second
	DefaultMissesPerSecond = 100
)

// API is a resolver's HTTP server. It serves the same routes as a node for DID Resolution, records, keys, bundles, batches and
// monitoring. It also serves the change feed. An API is safe for concurrent use.
type API struct {
	*lookup.Server
	records *resolverRecords
}

// NewAPI returns the HTTP server for apiConfig.Resolver. It opens no files and no ports.
func NewAPI(lookupConfig lookup.Config, apiConfig APIConfig, log *slog.Logger) (*API, error) {
	lookup.ApplyDefault(&apiConfig.Deadline, DefaultDeadline)
	lookup.ApplyDefault(&apiConfig.MaxStaleKeyAge, proof.MaxAge)
	p := &resolverRecords{resources: lookup.NewResources(lookupConfig, log), APIConfig: apiConfig}
	p.clock = p.resources.Config().Clock
	lookup.ApplyDefault(&apiConfig.MissesPerSecond, DefaultMissesPerSecond)
	if apiConfig.MissesPerSecond > 0 {
		rate := float64(apiConfig.MissesPerSecond)
		burst := missBurstSeconds * rate
		p.misses = limit.NewRateLimiter(rate, burst)
		p.missesByID = limit.NewTokenBuckets[missedID](rate/missShares, burst/missShares)
	}

	// Leave Options.CacheIdleTime at 0, so that idle responses stay cached. Rendering a response again may require reading and
	// decoding a stored proof.
	shared, err := lookup.NewServer(p.resources, p, lookup.Options{})
	if err != nil {
		return nil, err
	}

	s := &API{Server: shared, records: p}
	s.RejectionCounter("misses") // export the counter as 0 before the first rejection
	// A resolver accepts no writes. It has this gauge only so that it exports the same metrics as a node.
	s.RegisterBudgetGauge("lines", func() float64 { return 0 })

	get := []string{http.MethodGet, http.MethodHead}
	s.AddRoute(get, wire.PathRecords+":did"+wire.SuffixBundle, p.bundle).Vary = lookup.ValueVaryCoding
	s.AddRoute(get, wire.PathChangeFeed, p.changes).Vary = lookup.ValueVaryCoding
	s.RegisterHomePage(explorer.TemplateFuncs, p.index)
	for _, path := range []string{"/v1/*", wire.PathRecords + ":did/*"} {
		s.Echo.RouteNotFound(path, s.notServedByResolver)
	}
	return s, nil
}

// notServedByResolver handles requests for routes that only a node serves. It is mounted on wildcard routes, so it also receives
// requests for a valid path with a wrong method, and answers those with a 405.
func (s *API) notServedByResolver(c *echo.Context) error {
	var allowed []string
	for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost} {
		other := s.Echo.NewContext(&http.Request{Method: method, URL: c.Request().URL}, nil)
		s.Echo.Router().Route(other)
		if !strings.HasSuffix(other.Path(), "*") {
			allowed = append(allowed, method)
		}
	}

	if allowed != nil {
		c.Set(echo.ContextKeyHeaderAllow, strings.Join(allowed, ", "))
		return echo.ErrMethodNotAllowed
	}
	return lookup.NewRouteNotFoundError("a resolver serves only the paths that " +
		"/openapi.yaml marks with x-dcann-resolver: use a registry node for histories, searches and writes")
}

// missBurstSeconds is the allowed burst of cache misses, as a multiple of MissesPerSecond. By default it covers the largest batch
// of passports, plus the lookups of their providers.
const missBurstSeconds = 120

// Each identifier may use 1/missShares of a client address's cache-miss limit. An attacker can make a company look up one
// passport repeatedly, for example by sending tokens with an unknown key. Those lookups must not block the company's lookups of
// its other customers.
const missShares = 10

// missedID is the key for rate-limiting cache misses by client address and identifier.
type missedID struct {
	from netip.Prefix
	id   registry.ID
}

// resolverRecords is the lookup.RecordSource of a resolver: it fetches records from their countries, and verifies their proofs.
type resolverRecords struct {
	APIConfig
	resources *lookup.Resources
	clock     interface{ Now() time.Time }

	// These are the rate limits on cache misses. The first applies to each client address, and the second to each pair of address
	// and identifier. Both are nil if misses are unlimited.
	misses     *limit.RateLimiter
	missesByID *limit.TokenBuckets[missedID]
}

// ReadBarrier never waits, and returns empty freshness headers, because a resolver derives those headers from each record's
// proof.
func (p *resolverRecords) ReadBarrier(_ context.Context, f lookup.RequiredFreshness) (lookup.FreshnessHeaders, error) {
	if f.MinIndex != (wire.Cursor{}) {
		return lookup.FreshnessHeaders{}, lookup.InvalidRequestf("min_index: a resolver has no Raft index to wait for: use consistency=linearizable, " +
			"which includes every acknowledged write")
	}
	return lookup.FreshnessHeaders{}, nil
}

func (p *resolverRecords) TryBarrier() (lookup.FreshnessHeaders, bool) {
	return lookup.FreshnessHeaders{}, true
}

func (p *resolverRecords) AsOf() lookup.FreshnessHeaders { return lookup.FreshnessHeaders{} }

func (p *resolverRecords) Now() registry.Millis {
	return registry.MillisOf(p.clock.Now())
}

func (p *resolverRecords) Current(_ *view.ChangeStamp, proved *view.Proof) bool {
	return proved.Current()
}

func (p *resolverRecords) View(r *http.Request, w lookup.Query) (*view.Record, error) {
	return batchLookups{records: p}.View(r, w)
}

// batchLookups is the state that the lookups of one batch share. For a single lookup, only the "records" field is set.
type batchLookups struct {
	records *resolverRecords
	batch   *resolver.Batch  // can be nil
	after   *resolver.Cursor // if not nil, each result includes the tokens to watch in the change feed
}

func (b batchLookups) View(r *http.Request, w lookup.Query) (*view.Record, error) {
	p := b.records
	// The stamp collects the result's dependencies, so that Resolver.Current can detect a change.
	stamp := new(resolver.Stamp)
	q := p.query(r, w, stamp)
	q.Batch = b.batch
	q.After = b.after

	began := time.Now()
	ctx := r.Context()
	// On a slow link, a batch's lookups queue behind each other. They therefore get an idle timeout instead of a deadline.
	if b.batch != nil {
		q.Silence = p.Deadline
	} else {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, p.Deadline)
		defer cancel()
	}

	found, err := p.Resolver.Find(ctx, string(w.ID), q)
	if e, failed := errors.AsType[*resolver.Error](err); failed && e.Kind == resolver.Gone {
		found = e.Result // a deactivated or erased record is a proved result too
	} else if err != nil {
		return nil, resolverRefusal(w.ID, p.withLimit(err, began))
	}
	if w.KeysOnly {
		found.Strands = nil // otherwise a strand at a foreign provider would mark the response as incomplete
	}
	if w.HidesStaleness {
		if err := p.dropOutdated(found, w.NoMetadata); err != nil {
			return nil, err
		}
	}

	v := viewOf(found)
	v.Proof = &view.Proof{AsOf: found.Proof.AsOf.Millis(), Stale: found.Proof.Stale, Incomplete: lookup.MissingServiceReason(v),
		LastEndpoints: found.LastEndpoints, Watch: found.Watch, Current: func() bool { return p.Resolver.Current(stamp) }}
	v.Proof.JSON, err = wire.Encode(found.Proof)
	return v, err
}

// dropOutdated enforces MaxStaleKeyAge. It returns an error if an active record is stale and exceeds that age. Set the parameter
// "bare" if the response has no metadata that could mark it as stale. dropOutdated then also withholds the endpoints of foreign
// providers whose stale proofs exceed that age.
func (p *resolverRecords) dropOutdated(found *resolver.Result, bare bool) error {
	isOutdated := func(proved resolver.Proof) bool {
		return proved.Stale && time.Duration(p.Now()-proved.AsOf.Millis())*time.Millisecond > p.MaxStaleKeyAge
	}

	own, hasForeign := found.Proofs[found.ID]
	if !hasForeign {
		own = found.Proof
	}
	if isOutdated(own) && found.Status == registry.Active {
		return &registry.Error{Kind: registry.Unavailable, RetryAfter: time.Second, Detail: fmt.Sprintf(
			"the registry of %s has served no proof for over %v, so its keys may be outdated: "+
				"try again, or read the record, which shows that it is stale", found.ID, p.MaxStaleKeyAge)}
	}

	for i := range found.Strands {
		if s := &found.Strands[i]; bare && isOutdated(found.Proofs[s.Provider]) {
			s.Accepted = false
			s.Endpoint = nil
			s.Withheld = registry.CountryUnreachable
		}
	}
	return nil
}

// The method query converts a lookup.Query into a resolver.Query. The stamp may be nil. The new query's Miss callback applies the
// client's rate limit before the resolver contacts a registry.
func (p *resolverRecords) query(r *http.Request, w lookup.Query, stamp *resolver.Stamp) resolver.Query {
	return resolver.Query{Version: w.Version, Time: w.Time, Linearizable: w.Fresh, Hint: w.Hint, Stamp: stamp,
		RecordOnly: w.KeysOnly, Miss: func(registry.Country) error { return p.miss(r, w.ID) }}
}

// withLimit extends a timeout error's message with the name and value of the setting that caused the timeout. The parameter
// "began" is the time at which the lookup started.
func (p *resolverRecords) withLimit(err error, began time.Time) error {
	e, ok := errors.AsType[*resolver.Error](err)
	if !ok || cause.Of(e) != cause.Timeout {
		return err
	}

	named := *e // copy the error, because other lookups share it
	switch {
	case time.Since(began) >= p.Deadline:
		named.Detail += fmt.Sprintf(" (this resolver's setting 'deadline' is %s)", p.Deadline)
	case p.NodeTimeout > 0:
		named.Detail += fmt.Sprintf(" (this resolver's setting 'node-timeout' is %s)", p.NodeTimeout)
	}
	return &named
}

// resolverRefusal converts an error of package resolver into a registry.Error, which has an HTTP status.
func resolverRefusal(id registry.ID, err error) error {
	e, ok := errors.AsType[*resolver.Error](err)
	if !ok {
		return err
	}
	refusal := e.Refusal()
	if e.Kind == resolver.Untrusted { // this resolver does not serve the identifier's country
		refusal.Country = id.Country()
	}
	return refusal
}

// The method miss charges the client's rate limits for one cache miss of the given identifier. The error's kind is Quota.
func (p *resolverRecords) miss(r *http.Request, id registry.ID) error {
	from := p.resources.Limits.Identify(r)
	if p.misses == nil || from.Exempt {
		return nil
	}

	now := time.Now()
	key := missedID{from.Address, registry.ID(strings.Clone(string(id)))} // id may be a substring of a large request
	if wait := p.missesByID.Take(key, 1, now); wait > 0 {
		return p.tooManyMisses(wait, "this address has made the resolver fetch this identifier too often. "+
			"Other identifiers, and cached answers for this one, are still served")
	}
	if wait := p.misses.Take(from, 1, now); wait > 0 {
		p.missesByID.Refund(key, 1, now)
		return p.tooManyMisses(wait, "this address has asked for too many identifiers that are not in the resolver's cache")
	}
	return nil
}

func (p *resolverRecords) tooManyMisses(wait time.Duration, detail string) error {
	p.resources.RejectionCounter("misses").Inc()
	return &registry.Error{Kind: registry.Quota, RetryAfter: wait, Detail: detail, Cause: cause.RateLimit}
}

// viewOf converts a verified record into the view.Record that a node's state would return. An erased record has only ID, Kind and
// Status.
func viewOf(r *resolver.Result) *view.Record {
	v := &view.Record{
		ID: r.ID, Kind: cmp.Or(r.Kind, registry.Passport), Status: r.Status, To: r.To, Head: r.Head, Seq: r.Seq,
		Created: r.Created.Millis(), Updated: r.Updated.Millis(), FinalAt: r.FinalAt.Millis(),
		Version: r.Head, VersionSeq: r.Seq, VersionTime: r.Updated.Millis(), Keys: r.Keys(), RecordJSON: r.Record,
		AccreditedUses: r.AccreditedUses,
	}

	if old := r.Version; old != nil {
		v.Version = old.Op
		v.VersionSeq = old.Seq
		v.VersionTime = old.Time.Millis()
		v.Undone = old.Undone
		v.NextVersion = old.Next
		v.NextUpdate = old.NextTime.Millis()
	}
	if o := r.Organisation; o != nil {
		v.Organisation = &view.Organisation{OrgStatus: o.Status, Epoch: o.Epoch, Reason: o.Reason, Record: rolesAndEndpoints(r)}
		v.Keys = lookup.KeysExcludingStolen(v, r.Keyring)
	}

	// A strand points to data in a provider's vault. The resolver's result holds the strand's full URLs. A view must hold only
	// the provider's base URLs, because rendering appends the strand's path. Remove that path from each URL here.
	for _, s := range r.Strands {
		shown := view.Strand{Acceptance: &registry.AcceptanceState{Accepted: s.Accepted}, Withheld: s.Withheld}
		shown.Digest = s.Digest
		shown.Strand = registry.Strand{ID: s.ID, Provider: s.Provider, Path: s.Path, Visibility: s.Visibility,
			Class: s.Class, Tags: s.Tags}
		for _, url := range s.Endpoint {
			shown.Endpoints = append(shown.Endpoints, registry.Endpoint{URL: strings.TrimSuffix(url, s.Path+"/")})
		}
		v.Strands = append(v.Strands, shown)
	}
	return v
}

// rolesAndEndpoints decodes only the fields of an organisation's record that DID documents need. Result.Content would also parse
// the keys.
func rolesAndEndpoints(r *resolver.Result) *registry.Record {
	var members struct {
		Roles     []registry.Role     `json:"roles"`
		Endpoints []registry.Endpoint `json:"endpoints"`
	}
	_ = wire.Decode(r.Record, &members) // verification has already parsed the record; without a record, the fields stay empty
	return &registry.Record{Roles: members.Roles, Endpoints: members.Endpoints}
}

// DIDResolutionJSON returns the DID Resolution result for a verified record, in the form that a node sends.
func DIDResolutionJSON(r *resolver.Result) []byte {
	return lookup.RenderResolutionResult(viewOf(r), r.Proof.AsOf.Millis())
}

// index returns the content of a resolver's home page.
func (p *resolverRecords) index(ctx context.Context) lookup.HomePage {
	page := lookup.HomePage{Resolver: true}
	if p.Countries != nil {
		page.Countries = p.Countries(ctx)
	}
	return page
}

// FindRecord looks up and verifies a record for a handler that was added with Handle. If bypassCache is true, it bypasses the
// resolver's cache. The resolver's deadline and the client's rate limit apply. A deactivated or erased record is a result, not an
// error.
func (s *API) FindRecord(r *http.Request, id registry.ID, bypassCache bool) (*resolver.Result, error) {
	p := s.records
	ctx, cancel := context.WithTimeout(r.Context(), p.Deadline)
	defer cancel()
	query := p.query(r, lookup.Query{ID: id, Fresh: bypassCache}, nil)
	query.RecordOnly = true
	found, err := p.Resolver.Find(ctx, string(id), query)
	if e, failed := errors.AsType[*resolver.Error](err); failed && e.Kind == resolver.Gone {
		return e.Result, nil
	}
	return found, resolverRefusal(id, err)
}
