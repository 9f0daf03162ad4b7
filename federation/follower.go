package federation

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// This file keeps a verified copy of the root zone up to date. The root zone is the signed list of all countries' registries,
// published as a repository of The Update Framework (TUF). TUF root files list the keys that may sign the zone. Each root is
// signed by the keys of the previous root. The user supplies ("pins") the first root to trust. The zone's timestamp file is
// signed again regularly, to show that the zone is current.

// Config says which zone a Follower follows.
type Config struct {
	Root []byte // the pinned root file, obtained from a trusted party; required
	// Dir is required, and holds the local copy of all verified files. Several processes may share it.
	Dir     Dir
	Sources []string // URLs or directories to fetch the zone from; they need not be trusted

	TLS *tls.Config      // used for the sources and the zone's addresses; nil selects the system's CAs
	Now func() time.Time // nil: time.Now

	// CurrentTLS, if set, is used instead of TLS, for settings that can change at run time. It is called for each request, and
	// must return the same pointer while the settings are unchanged.
	CurrentTLS func() *tls.Config

	// ProxyAll also uses the HTTPS_PROXY proxy for the addresses in the zone. By default, only Sources use the proxy.
	ProxyAll bool

	// ProxyByName is like ProxyAll, but leaves DNS to the proxy. The proxy must then block names that resolve to
	// private addresses.
	ProxyByName bool

	// Transport and GuardedTransport, if set, replace the transports that would be built from the fields above. Transport is used
	// for Sources, and for the addresses in a test zone. GuardedTransport is used for the addresses in any other zone.
	// GuardedTransport must reject private addresses, as the transports of package fetch do.
	Transport, GuardedTransport http.RoundTripper

	Timeout time.Duration // the time limit for a whole refresh from one source; 0 selects DefaultTimeout
}

// Follower keeps the newest zone that it has verified, and never goes back to an older one. It implements
// resolver.Trust, and is safe for concurrent use.
type Follower struct {
	config    Config
	unguarded http.RoundTripper // can reach any address; used for Config.Sources and test networks
	guarded   http.RoundTripper // can reach only public addresses; used for the addresses in the zone

	zone        atomic.Pointer[Zone]    // written only while mu is held
	wake        chan struct{}           // Hurry sends on this channel to wake Run
	outdated    atomic.Bool             // Hurry was called since the last refresh began
	copyErr     atomic.Pointer[error]   // see CopyError
	sourceErrs  atomic.Pointer[[]error] // see SourceErrors
	missingKeys missingKeys
	refusals    []atomic.Pointer[refusal] // each source's last 429 response, in the order of Config.Sources

	// mu is held together with the directory's lock. It is never held during a fetch from a source.
	mu sync.Mutex
	// The field "roots" holds every root from the pinned one to the newest trusted one. The directory may lack some of them.
	roots memorySource
}

// NewFollower returns a Follower without a zone. It does no I/O: call Load or Refresh next. The error's kind is Invalid.
func NewFollower(c Config) (*Follower, error) {
	if _, err := Roots(context.Background(), c.Root, memorySource(nil)); err != nil {
		return nil, invalid("%v", err)
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.CurrentTLS == nil {
		c.CurrentTLS = func() *tls.Config { return c.TLS }
	}

	guarded := fetch.NewTransport
	if c.ProxyByName {
		guarded = fetch.NewProxiedByNameTransport
	} else if c.ProxyAll {
		guarded = fetch.NewProxiedTransport
	}

	if c.Transport == nil {
		c.Transport = outbound.NewReloadingTransport(c.CurrentTLS, outbound.NewFailoverTransport)
	}
	if c.GuardedTransport == nil {
		c.GuardedTransport = outbound.NewReloadingTransport(c.CurrentTLS, guarded)
	}

	return &Follower{
		config:      c,
		unguarded:   c.Transport,
		guarded:     c.GuardedTransport,
		wake:        make(chan struct{}, 1),
		refusals:    make([]atomic.Pointer[refusal], len(c.Sources)),
		missingKeys: missingKeys{sem: make(chan struct{}, 1)},
	}, nil
}

// Zone returns the current zone, which may have expired. It returns nil until a zone has been verified.
func (f *Follower) Zone() *Zone { return f.zone.Load() }

// Dir returns the directory of the local copy.
func (f *Follower) Dir() Dir { return f.config.Dir }

// Transport returns the transport for addresses that the zone names. Outside test networks it reaches only
// public addresses, by HTTPS.
func (f *Follower) Transport() http.RoundTripper {
	if z := f.Zone(); z != nil && z.Test {
		return f.unguarded
	}
	return f.guarded
}

// Close closes the idle connections.
func (f *Follower) Close() {
	outbound.CloseIdleConnections(f.unguarded)
	outbound.CloseIdleConnections(f.guarded)
}

// DefaultTimeout is the default of Config.Timeout.
const DefaultTimeout = 10 * time.Second

// maxFallbackSources is how many registry nodes are tried if the configured sources have no fresh zone.
const maxFallbackSources = 3

// Refresh fetches the zone from all configured sources. If none serves a zone with a fresh timestamp, Refresh also tries a few of
// the registries in the zone. It returns nil if any source served a valid zone, with one exception: ErrSplit from any source is
// always returned. After a failure, the Follower keeps its last valid zone.
func (f *Follower) Refresh(ctx context.Context) error {
	const stopAtFresh = false
	return f.refresh(ctx, stopAtFresh)
}

// RefreshQuickly is like Refresh, for a caller that is waiting for the result. It abandons a source after 2 s if another source
// has a fresh zone.
func (f *Follower) RefreshQuickly(ctx context.Context) error {
	const stopAtFresh = true
	return f.refresh(ctx, stopAtFresh)
}

// pollSources refreshes from the configured sources in order, and returns one result for each. If a source takes longer
// than stall.HedgeDelay (2 s), the next one is started concurrently. If stopAtFresh is set, the first fresh zone cancels
// the sources that are still running.
func (f *Follower) pollSources(ctx context.Context, stopAtFresh bool) []error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	errs := make([]error, len(f.config.Sources))
	ended := make(chan error, len(f.config.Sources))
	for i := range f.config.Sources {
		done := make(chan struct{})
		go func() {
			errs[i] = f.pollSource(ctx, i)
			close(done)
			ended <- errs[i]
		}()
		select {
		case <-done:
		case <-time.After(stall.HedgeDelay):
		}
	}

	for range errs {
		err := <-ended
		if stopAtFresh && isGood(err) && f.isFresh(f.Zone()) {
			cancel()
		}
	}
	return errs
}

// A refusal is a source's response with status 429.
type refusal struct {
	err error
	at  time.Time
}

// pollSource refreshes from Config.Sources[i]. After a 429 response, it sends no request for sourceRetryInterval, and returns the
// same error again.
func (f *Follower) pollSource(ctx context.Context, i int) error {
	if last := f.refusals[i].Load(); last != nil && time.Since(last.at) < sourceRetryInterval {
		return last.err
	}

	err := f.RefreshFrom(ctx, SourceAt(f.config.Sources[i], f.unguarded))
	if cause.Of(err) == cause.FromHTTPStatus(http.StatusTooManyRequests) {
		f.refusals[i].Store(&refusal{err, time.Now()})
	}
	return err
}

// isFresh reports whether the timestamp of z has at least half of its validity period left.
func (f *Follower) isFresh(z *Zone) bool { return z.Timestamp().Warning(f.config.Now()) == "" }

func (f *Follower) refresh(ctx context.Context, stopAtFresh bool) error {
	before := f.Zone()
	expectsNewer := f.outdated.Swap(false)
	errs := f.pollSources(ctx, stopAtFresh)
	if !stopAtFresh && ctx.Err() == nil { // a cancelled request must not mark its source as unusable
		f.recordSources(errs)
	}

	// Also ask registry nodes if all sources have failed, the timestamp is old, or the zone has not changed after a call to
	// Hurry.
	if z := f.Zone(); z != nil {
		stillOutdated := expectsNewer && before != nil && before.Version == z.Version
		allFailed := !slices.ContainsFunc(errs, isGood)
		if stillOutdated || allFailed || !f.isFresh(z) {
			errs = append(errs, f.pollRegistries(ctx, z)...)
		}
	}
	return combineResults(errs)
}

// SourceErrors returns the result of the last Refresh for each of Config.Sources: an error if the source was unusable, and nil
// otherwise. Refresh itself succeeds as long as any source or registry node serves the zone.
func (f *Follower) SourceErrors() []error {
	if errs := f.sourceErrs.Load(); errs != nil {
		return slices.Clone(*errs)
	}
	return nil
}

func (f *Follower) recordSources(results []error) {
	errs := make([]error, len(results))
	for i, err := range results {
		localFault := errors.Is(err, registry.Invalid) && f.CopyFails()
		if !isGood(err) && !localFault {
			errs[i] = err
		}
	}
	f.sourceErrs.Store(&errs)
}

// pollRegistries refreshes from a few random nodes of the registries in z, and returns one result for each. Every node
// serves its own copy of the zone.
func (f *Follower) pollRegistries(ctx context.Context, z *Zone) (errs []error) {
	var nodes []string
	for _, c := range z.Countries.Countries {
		if c.Serves() {
			nodes = append(nodes, c.Endpoints...)
		}
	}

	order := rand.Perm(len(nodes))
	for _, i := range order[:min(len(nodes), maxFallbackSources)] {
		errs = append(errs, f.RefreshFrom(ctx, f.sourceAtNode(nodes[i])))
	}
	return errs
}

// sourceAtNode returns a Source for the copy of the zone that the registry node at baseURL serves.
func (f *Follower) sourceAtNode(baseURL string) Source {
	return SourceAt(strings.TrimSuffix(baseURL, "/")+wire.PathZone, f.Transport())
}

// combineResults returns the most significant of the results from several sources. ErrSplit ranks first, because it means that
// two conflicting zones were signed. Success ranks second, and ErrNotStored (valid, but not on disk) third. If none of those
// occurred, the result is the first error.
func combineResults(errs []error) error {
	if i := slices.IndexFunc(errs, func(err error) bool { return errors.Is(err, ErrSplit) }); i >= 0 {
		return errs[i]
	}
	if slices.Contains(errs, nil) {
		return nil
	}
	if i := slices.IndexFunc(errs, isGood); i >= 0 {
		return errs[i]
	}
	if len(errs) > 0 {
		return errs[0]
	}
	return invalid("no address is known from which to fetch the root zone")
}

// RefreshFrom fetches the zone from one source. An error has the kind Invalid if the local copy is damaged, and otherwise
// Unavailable or Unverifiable. If the error is ErrNotStored, the new zone is in use nevertheless.
func (f *Follower) RefreshFrom(ctx context.Context, source Source) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(f.config.Timeout, DefaultTimeout))
	defer cancel()

	err := f.refreshOnce(ctx, source)
	for err == errConcurrentRefresh && ctx.Err() == nil {
		err = f.refreshOnce(ctx, source)
	}
	if err != nil {
		return fmt.Errorf("cannot use the root zone at %v: %w", source, err)
	}
	return nil
}

// isGood reports whether a result of RefreshFrom means that the source had a valid zone, whether or not the zone could be stored.
func isGood(err error) bool { return err == nil || errors.Is(err, ErrNotStored) }

type memorySource []File

func (all memorySource) Open(_ context.Context, name string) (io.ReadCloser, error) {
	if i := slices.IndexFunc(all, func(f File) bool { return f.Name == name }); i >= 0 {
		return io.NopCloser(bytes.NewReader(all[i].Text)), nil
	}
	return nil, fs.ErrNotExist
}

// cachingSource serves countries.json from the current zone if that file has not changed. The requested file name contains the
// file's hash, and so reveals any change. All other requests go to Source.
type cachingSource struct {
	current *Zone
	Source
}

func (c cachingSource) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if c.current != nil && c.current.files[0].Name == name { // files[0] is countries.json
		return memorySource(c.current.files).Open(ctx, name)
	}
	return c.Source.Open(ctx, name)
}

// DefaultRefresh is the usual interval between refreshes. A country's suspension can take that long to take effect.
const DefaultRefresh = time.Minute

// sourceRetryInterval caps the refresh interval while a source is unusable. It is also how long a source is skipped after it
// responds with status 429.
const sourceRetryInterval = 20 * time.Second

// Run refreshes the zone at the given interval until ctx is done, and calls onRefresh with each result. It refreshes sooner if
// there is no zone, if a source is unusable, or if Hurry was called. These early refreshes are at least 5 s apart. A source that
// responds with status 429 is skipped for 20 s.
func (f *Follower) Run(ctx context.Context, refreshInterval time.Duration, onRefresh func(error)) {
	for {
		err := f.Refresh(ctx)
		if ctx.Err() != nil {
			return
		}
		onRefresh(err)

		if f.Zone() == nil {
			f.Hurry()
		}

		// Wait for the interval or for Hurry, but no less than minRefreshInterval.
		due := time.After(f.interval(refreshInterval))
		earliest := time.After(min(refreshInterval, minRefreshInterval))
		select {
		case <-due:
		case <-f.wake:
		case <-ctx.Done():
		}
		select {
		case <-earliest:
		case <-ctx.Done():
			return
		}
	}
}

// The method interval returns the delay before the next refresh: the given duration, but at most sourceRetryInterval while a
// source is unusable.
func (f *Follower) interval(every time.Duration) time.Duration {
	if errors.Join(f.SourceErrors()...) != nil {
		return min(every, sourceRetryInterval)
	}
	return every
}

// Hurry makes Run refresh soon. Call it when there is a sign of a newer zone, for example when a registry reports a higher
// version of the zone. It does not block.
func (f *Follower) Hurry() {
	f.outdated.Store(true)
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Registry implements resolver.Trust. The error's kind is Untrusted if the country is not in the zone, Suspended if it
// is suspended or has left, Stale if the zone has expired, and Unreachable if there is no zone yet.
func (f *Follower) Registry(_ context.Context, code registry.Country) (r resolver.Registry, err error) {
	z := f.Zone()
	now := f.config.Now()
	if z == nil {
		return r, &resolver.Error{Kind: resolver.Unreachable, Detail: "the root zone has not been fetched yet"}
	}

	// Reject the zone if root, targets or snapshot has expired. An expired timestamp only marks results as stale.
	for _, role := range z.Roles[:timestampIndex] {
		if !role.Expires.After(now) {
			return r, &resolver.Error{Kind: resolver.Stale, Detail: role.Warning(now)}
		}
	}

	c := z.Find(code)
	if c == nil {
		return r, &resolver.Error{Kind: resolver.Untrusted, Detail: fmt.Sprintf("the root zone has no country %s", code)}
	}
	if !c.Serves() {
		return r, &resolver.Error{Kind: resolver.Suspended, Detail: fmt.Sprintf("country %s: %s", code, c.Status)}
	}

	r.Nodes = c.Endpoints
	r.Transport = f.Transport()
	r.Zone = &resolver.Zone{
		Version:  z.Version,
		Stale:    !z.Timestamp().Expires.After(now),
		Behind:   f.Hurry,    // called if the registry may have a newer zone
		IsNewest: f.isNewest, // the resolver calls this function if the registry uses a key that z does not list
	}
	r.Signers, err = z.Signers(c)
	return r, err
}

// Remaining implements resolver.Federation. If the departed country has the status Left, Remaining returns the codes of all
// countries that are active or leaving. Otherwise it returns nil.
func (f *Follower) Remaining(departedCountry registry.Country) (memberCountries []registry.Country) {
	z := f.Zone()
	if z == nil || z.Find(departedCountry) == nil || z.Find(departedCountry).Status.Status != Left {
		return nil
	}

	for _, c := range z.Countries.Countries {
		if c.Serves() {
			memberCountries = append(memberCountries, c.Code)
		}
	}
	return memberCountries
}
