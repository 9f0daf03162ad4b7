package api

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// ResolverConfig is what the Server of a resolver needs beside its Config. Zero numbers mean the defaults.
type ResolverConfig struct {
	Resolver *resolver.Resolver

	// Ready returns what /readyz says: why the resolver cannot work, or else a warning, which may be empty.
	Ready func() (warning string, err error)

	// Deadline is how long one identifier may wait for registries.
	Deadline time.Duration

	// MissesPerSecond is how often one address may make the resolver ask a registry, in the long run. A whole
	// batch may miss at once. Negative: no limit.
	MissesPerSecond int
}

// The defaults of ResolverConfig.
const (
	DefaultDeadline        = 3 * time.Second
	DefaultMissesPerSecond = 100
)

// NewResolver returns the server of a resolver (DESIGN 14). It has a node's routes for DID Resolution,
// records, their keys and bundles, batches and monitoring.
func NewResolver(config Config, rc ResolverConfig, log *slog.Logger) (*Server, error) {
	positive(&rc.Deadline, DefaultDeadline)
	p := &provedRecords{frame: newFrame(config, log), ResolverConfig: rc}
	positive(&rc.MissesPerSecond, DefaultMissesPerSecond)
	if rc.MissesPerSecond > 0 {
		p.misses = limit.NewRates(float64(rc.MissesPerSecond), float64(missesAtOnce*rc.MissesPerSecond))
	}
	s, err := newBase(p.frame, p, p.ready)
	if err != nil {
		return nil, err
	}
	s.metrics.limited.WithLabelValues("misses")
	s.metrics.inUse("lines", func() float64 { return 0 }) // it takes no writes
	s.route([]string{http.MethodGet, http.MethodHead}, wire.PathRecords+":did"+wire.SuffixBundle, p.bundle).vary = valueVaryCoding
	for _, path := range []string{"/v1/*", wire.PathRecords + ":did/*"} {
		s.echo.RouteNotFound(path, func(echo.Context) error {
			return &httpError{problem: wire.BlankProblem(http.StatusNotFound, "a resolver serves only the paths that "+
				"/openapi.yaml marks with x-dcann-resolver: ask a node for histories, searches and writes")}
		})
	}
	return s, nil
}

// missesAtOnce is the burst of misses, in seconds of their rate. By default it is a batch with its providers.
const missesAtOnce = 120

// provedRecords are those of a resolver.
type provedRecords struct {
	ResolverConfig
	frame  *frame
	misses *limit.Rates
}

func (p *provedRecords) ready(c echo.Context) error {
	switch warning, err := p.Ready(); {
	case err != nil:
		return notReady(err)
	case warning != "":
		return text(c, "ok, but "+warning+"\n")
	}
	return text(c, "ok\n")
}

func (p *provedRecords) readBarrier(_ context.Context, f freshness) (asOf, error) {
	if f.minIndex != (wire.Cursor{}) {
		return asOf{}, invalid("min_index: a resolver has no Raft index to wait for: ask with consistency=linearizable, " +
			"which bypasses its cache")
	}
	return asOf{}, nil
}

func (p *provedRecords) open() (asOf, bool)       { return asOf{}, true }
func (p *provedRecords) asOf() asOf               { return asOf{} }
func (p *provedRecords) now() registry.Millis     { return registry.MillisOf(p.frame.config.Clock.Now()) }
func (p *provedRecords) current(a *rendered) bool { return a.proof.Current() }

func (p *provedRecords) view(r *http.Request, w wanted) (*state.View, error) {
	ctx, cancel := context.WithTimeout(r.Context(), p.Deadline)
	defer cancel()
	stamp := new(resolver.Stamp)
	found, err := p.Resolver.Find(ctx, string(w.id), p.query(r, w, stamp))
	if e, failed := errors.AsType[*resolver.Error](err); failed && e.Kind == resolver.Gone {
		found = e.Result
	} else if err != nil {
		return nil, resolverRefusal(w.id, err)
	}
	v := viewOf(found)
	v.Proof = &state.ProofView{AsOf: found.Proof.AsOf.Millis(), Stale: found.Proof.Stale, Incomplete: incomplete(v),
		Current: func() bool { return p.Resolver.Current(stamp) }}
	v.Proof.JSON, err = wire.Encode(found.Proof)
	return v, err
}

func (p *provedRecords) query(r *http.Request, w wanted, stamp *resolver.Stamp) resolver.Query {
	return resolver.Query{Version: w.version, Time: w.time, Fresh: w.fresh, Hint: w.hint, Stamp: stamp, Batch: w.batch,
		Miss: func(registry.Country) error { return p.miss(r) }}
}

// resolverRefusal returns an error of the resolver as the server tells it.
func resolverRefusal(id registry.ID, err error) error {
	e, ok := errors.AsType[*resolver.Error](err)
	if !ok {
		return err
	}
	refusal := e.Refusal()
	if e.Kind == resolver.Untrusted {
		refusal.Country = id.Country()
	}
	return refusal
}

// miss counts a question to a registry. The error's kind is Quota.
func (p *provedRecords) miss(r *http.Request) error {
	wait := p.misses.Take(p.frame.limits.Source(r), 1, time.Now())
	if wait == 0 {
		return nil
	}
	p.frame.metrics.limited.WithLabelValues("misses").Inc()
	return &registry.Error{Kind: registry.Quota, RetryAfter: wait,
		Detail: "this address has asked for too many identifiers that are not in the resolver's cache"}
}

// viewOf returns a proved record as a node would see it. An erased one has only ID, Kind and Status.
func viewOf(r *resolver.Result) *state.View {
	v := &state.View{
		ID: r.ID, Kind: cmp.Or(r.Kind, registry.Passport), Status: r.Status, To: r.To, Head: r.Head, Seq: r.Seq,
		Created: r.Created.Millis(), Updated: r.Updated.Millis(), FinalAt: r.FinalAt.Millis(),
		Version: r.Head, VersionSeq: r.Seq, VersionTime: r.Updated.Millis(), Keys: r.Keys(), RecordJSON: r.Record,
		AccreditedUses: r.AccreditedUses,
	}
	if old := r.Version; old != nil {
		v.Version, v.VersionSeq, v.VersionTime, v.Undone = old.Op, old.Seq, old.Time.Millis(), old.Undone
		v.NextVersion, v.NextUpdate = old.Next, old.NextTime.Millis()
	}
	if o := r.Organisation; o != nil {
		v.Organisation = &state.OrganisationView{Standing: o.Status, Epoch: o.Epoch, Reason: o.Reason,
			Record: &registry.Record{Endpoints: r.Endpoints()}}
		v.Keys = withoutStolen(v.Keys, r.Keyring)
	}
	for _, s := range r.Strands {
		shown := state.StrandView{Acceptance: &registry.AcceptanceState{Accepted: s.Accepted}, Withheld: s.Withheld}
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

// Resolution returns the result of DID Resolution for a proved record, as a node sends it.
func Resolution(r *resolver.Result) []byte {
	if r.Status != registry.Active {
		return deactivated(new(resolution), viewOf(r), r.Proof.AsOf.Millis()).body
	}
	return renderResolution(asResolution, viewOf(r), r.Proof.AsOf.Millis()).body
}

// A resolver's batch is grouped by country. Each has goroutines of its own, so a slow country holds up only
// the writing, which keeps the order of the request.
const (
	batchFetches   = 64      // goroutines of a batch, unless it has more countries
	countryFetches = 16      // of these for one country, at most
	batchKeeps     = 2 << 10 // bytes for each identifier, for lines that wait to be written
)

// line is a line of a batch. It is ready when done is closed. If text is nil then, there was no room for it.
type line struct {
	text []byte
	done chan struct{}
}

func (p *provedRecords) lines(b batchResolver, c echo.Context, ids []string, how wanted, w lineWriter, memory *limit.Hold) error {
	if err := memory.Resize(int(memory.Size()) + len(ids)*batchKeeps); err != nil {
		return err
	}
	how.batch = p.Resolver.NewBatch(ids)
	var running, closing sync.WaitGroup
	defer closing.Wait()
	ctx, stop := context.WithCancel(c.Request().Context())
	defer stop()
	r := c.Request().WithContext(ctx)
	request := requestID(c)
	lines := make([]line, len(ids))
	groups := map[registry.Country][]int{}
	for i, did := range ids {
		var country registry.Country
		if id, err := registry.ParseID(did); err == nil {
			country = id.Country()
		}
		lines[i].done, groups[country] = make(chan struct{}), append(groups[country], i)
	}
	var kept atomic.Int64
	for _, group := range groups {
		var taken atomic.Int64
		for range min(len(group), countryFetches, max(1, batchFetches/len(groups))) {
			running.Go(func() {
				for n := int(taken.Add(1)); n <= len(group); n = int(taken.Add(1)) {
					i := group[n-1]
					if ctx.Err() == nil {
						lines[i].text = b.appendResolved(nil, r, ids[i], how, request)
					}
					if size := int64(len(lines[i].text)); kept.Add(size) > int64(len(ids)*batchKeeps) {
						lines[i].text = nil
						kept.Add(-size)
					}
					close(lines[i].done)
					runtime.Gosched() // short requests go first
				}
			})
		}
	}
	closing.Go(func() { // at once, or a client that reads slowly would keep other batches from fetching ahead
		running.Wait()
		how.batch.Close()
	})
	var out []byte
	for i := range lines {
		w.untimed(func() {
			<-lines[i].done
			if lines[i].text == nil { // it is in the cache now
				out = b.appendResolved(out, r, ids[i], wanted{hint: how.hint}, request)
			}
		})
		kept.Add(-int64(len(lines[i].text)))
		if out, lines[i].text = append(out, lines[i].text...), nil; len(out) < chunkBytes/2 && i < len(lines)-1 {
			continue
		}
		if ctx.Err() != nil || w.write(out) != nil {
			return ctx.Err() // nil if the client has gone
		}
		out = out[:0]
	}
	_ = w.end()
	return nil
}
