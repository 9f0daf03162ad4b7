package cosigner

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/registry/proof"
)

// An assignment is a function that selects the logs which the cosigner with the given public key must cosign under the current
// zone. Its result has the format of proof.ParseLogs. Any goroutines that it starts must run in the WaitGroup, and stop when ctx
// is done.
type assignment func(ctx context.Context, work *sync.WaitGroup, zone *federation.Follower, key string) ([]byte, error)

// The function witnessed is the assignment for a country's witness. It returns the logs of the countries that it witnesses.
func witnessed(_ context.Context, _ *sync.WaitGroup, zone *federation.Follower, key string) ([]byte, error) {
	return zone.Zone().Witnessed(key), nil
}

// OpenZoneAuditor returns a server that audits every country in the root zone, except those that have left. env.Cosigner must be
// set.
func OpenZoneAuditor(ctx context.Context, env AuditEnv) (*server.Parts, error) {
	p := &cosigning{Env: env.Env}
	p.watched.isAuditor = true

	var all sync.Map // *AuditRunner by country
	approve := func(ctx context.Context, signed string) error {
		origin, _, _ := strings.Cut(signed, "\n")
		country, _ := proof.SplitOrigin(origin)
		// The runner exists, because the "assign" function stores a runner for each country that it returns.
		a, _ := all.Load(country)
		return a.(*AuditRunner).auditor.AuditCheckpoint(ctx, signed)
	}

	assign := func(ctx context.Context, work *sync.WaitGroup, zone *federation.Follower, _ string) (logs []byte, _ error) {
		z := zone.Zone()
		p.budget.SetLogCount(len(z.Countries.Countries))
		for _, c := range z.Countries.Countries {
			if c.Status.Status == federation.Left {
				continue
			}
			a := &AuditRunner{server: p, env: env, country: c.Code}
			trust, err := z.Signers(&c)
			nodes, other := a.nodes(strings.Join(c.Endpoints, ","), zone.Transport())
			err = cmp.Or(err, other)
			if err != nil {
				return nil, err
			}

			a.auditor = p.newAuditor(trust, nodes)
			if running, ok := all.LoadOrStore(c.Code, a); ok {
				running.(*AuditRunner).auditor.SetTrustAndNodes(trust, nodes)
			} else {
				p.watched.watch(c.Code, a.auditor.Progress)
				work.Go(func() { _ = a.follow(ctx) }) // a.follow reports its own errors
				work.Go(func() { a.reportRegularly(ctx) })
			}
			logs = append(logs, c.LogLines()...)
		}
		return logs, nil
	}

	parts, err := p.underZone(ctx, witness.Config{Approve: approve}, assign)
	if err == nil {
		parts.Close = func() error {
			all.Range(func(_, a any) bool {
				// Ignore errors, because the auditor's leaves are already synced, and its state is only a cache.
				_ = a.(*AuditRunner).auditor.Close()
				return true
			})
			return nil
		}
	}
	return parts, err
}

var errNoZone = errors.New("this witness has no root zone yet")

// zoneWitness is a witness whose logs come from the root zone.
type zoneWitness struct {
	*cosigning
	witness  *witness.Witness
	follower *federation.Follower
	assign   assignment
	assigned atomic.Pointer[federation.Zone] // the zone in effect; nil until the first one is applied
	unused   atomic.Bool                     // the zone unexpectedly assigns no logs to this key
	work     sync.WaitGroup                  // the goroutines that the "assign" function has started
}

// underZone opens a witness whose logs come from the root zone. The server stops with an error if a zone cannot be applied.
func (p *cosigning) underZone(ctx context.Context, c witness.Config, assign assignment) (parts *server.Parts, err error) {
	z := &zoneWitness{cosigning: p, assign: assign}
	p.Zone.Dir = federation.Dir(filepath.Join(p.Data, "zone"))
	if z.follower, err = federation.NewFollower(p.Zone); err != nil {
		return nil, err
	}

	c.Trust = new(proof.Trust)
	c.OnUntrusted = z.follower.Hurry
	if z.witness, parts, err = p.open(c); err != nil {
		z.follower.Close()
		return nil, err
	}

	p.Metrics.MustRegister(zonewatch.NewMetricsCollector(z.follower))
	parts.Public = z.onceAssigned(parts.Public)
	p.following = z
	parts.Run = z.start(ctx)
	return parts, nil
}

// The method start applies the stored zone, so that the zone is in effect before the first request. It returns a function that
// keeps refreshing the zone.
func (z *zoneWitness) start(parent context.Context) (run func(context.Context) error) {
	ctx, end := context.WithCancel(parent)
	var failure error
	warned := false
	update := func(err error) {
		err = cmp.Or(err, errors.Join(z.follower.SourceErrors()...))
		if err != nil && !warned {
			z.Log.Warn("the root zone cannot be refreshed", "error", err)
		}
		warned = err != nil
		if err := z.applyZone(ctx); err != nil {
			failure = err
			end()
		}
	}

	update(z.follower.Load())
	return func(context.Context) error {
		defer z.follower.Close()
		z.follower.Run(ctx, federation.DefaultRefresh, update)
		end()
		z.work.Wait()
		return failure
	}
}

// applyZone updates the set of cosigned logs from the follower's zone, if the zone version has changed.
func (z *zoneWitness) applyZone(ctx context.Context) error {
	zone := z.follower.Zone()
	before := z.assigned.Load()
	if zone == nil || before != nil && before.Version == zone.Version {
		return nil
	}

	logs, err := z.assign(ctx, &z.work, z.follower, z.witness.Key())
	if err != nil {
		return err
	}
	if err := z.cosign(z.witness, logs); err != nil {
		return err
	}

	unused := logs == nil && !awaitsCountries(zone.Countries, z.witness.Key())
	z.unused.Store(unused)
	if unused {
		z.Log.Warn(unusedKey)
	}
	z.assigned.Store(zone)
	return nil
}

const unusedKey = "the root zone has no log that this key is to cosign"

// awaitsCountries reports whether the key belongs to the witness of the zone's only active or leaving country. Such a witness has
// no logs to cosign, which is not a misconfiguration.
func awaitsCountries(cs federation.Countries, key string) bool {
	serving := slices.DeleteFunc(slices.Clone(cs.Countries), func(c federation.Country) bool { return !c.Serves() })
	return len(serving) == 1 && serving[0].Cosigner.Key == key
}

// onceAssigned wraps a handler so that it responds with 503 until a zone has been applied. A 404 would wrongly tell a registry
// that its log has never been cosigned.
func (z *zoneWitness) onceAssigned(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if z.assigned.Load() == nil {
			server.WriteText(w, http.StatusServiceUnavailable, "not ready: "+errNoZone.Error())
			return
		}
		next.ServeHTTP(w, r)
	})
}

// cosign sets the logs that w cosigns. They are given in the format of proof.ParseLogs, or as nil for none.
func (p *cosigning) cosign(w *witness.Witness, logs []byte) (err error) {
	trust := new(proof.Trust)
	if logs != nil {
		if trust, err = proof.ParseLogs(logs); err != nil {
			return err
		}
		p.Log.Info("cosigning the logs that the root zone lists", "logs", len(trust.Logs()))
	}
	if err = w.SetTrust(trust); err == nil {
		p.recordLogs(trust)
	}
	return err
}
