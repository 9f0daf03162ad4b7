package watchers

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/node/auditor"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// assignment returns the logs that are to be cosigned under the present zone, as a file for proof.ParseLogs.
// key is the cosigner's own. What it starts runs in work, until ctx is done.
type assignment func(ctx context.Context, work *sync.WaitGroup, zone *federation.Follower, key string) ([]byte, error)

// witnessCountries runs the witness of a country.
func (p *post) witnessCountries(ctx context.Context, config federation.Config) error {
	return p.underZone(ctx, config, witness.Config{},
		func(_ context.Context, _ *sync.WaitGroup, zone *federation.Follower, key string) ([]byte, error) {
			return zone.Zone().Witnessed(key), nil
		})
}

// auditCountries runs an auditor of all countries that have not left.
func (p *post) auditCountries(ctx context.Context, config federation.Config) error {
	var all sync.Map                                                                        // *auditing by country
	defer all.Range(func(_, a any) bool { _ = a.(*auditing).auditor.Close(); return true }) // all was synced
	approve := func(ctx context.Context, signed string) error {
		origin, _, _ := strings.Cut(signed, "\n")
		country, _ := proof.SplitOrigin(origin)
		a, _ := all.Load(country) // it was stored before its logs were assigned
		return a.(*auditing).auditor.Audit(ctx, signed)
	}
	assign := func(ctx context.Context, work *sync.WaitGroup, zone *federation.Follower, _ string) (logs []byte, _ error) {
		z := zone.Zone()
		for _, c := range z.Countries.Countries {
			if c.Status.Status == federation.Left {
				continue
			}
			a := &auditing{post: p, country: c.Code}
			trust, err := z.Signers(&c)
			nodes, other := a.nodes(strings.Join(c.Endpoints, ","), zone.Transport())
			if err = cmp.Or(err, other); err != nil {
				return nil, err
			}
			a.auditor = auditor.New(auditor.Config{Data: p.service.Data, Trust: trust, Nodes: nodes, Now: p.Now})
			if running, ok := all.LoadOrStore(c.Code, a); ok {
				running.(*auditing).auditor.SetRegistry(trust, nodes)
			} else {
				work.Go(func() { _ = a.follow(ctx) }) // it reports its errors
				work.Go(func() { a.reportRegularly(ctx) })
			}
			logs = append(logs, c.LogLines()...)
		}
		return logs, nil
	}
	return p.underZone(ctx, config, witness.Config{Approve: approve}, assign)
}

// underZone runs a witness whose logs come from the root zone. It ends if it cannot take them up.
func (p *post) underZone(parent context.Context, config federation.Config, c witness.Config, assign assignment) error {
	config.Dir = federation.Dir(filepath.Join(p.service.Data, "zone"))
	zone, err := federation.NewFollower(config)
	if err != nil {
		return cli.Usagef("--zone-root: %w", err)
	}
	defer zone.Close()
	c.Trust, c.Untrusted = new(proof.Trust), zone.Hurry
	service, w, err := p.open(c)
	if err != nil {
		return err
	}
	ctx, end := context.WithCancelCause(parent)
	var work sync.WaitGroup
	var assigned atomic.Pointer[federation.Zone]
	failed := false
	update := func(err error) {
		if err != nil && !failed {
			p.log.Warn("the root zone cannot be refreshed", "error", err)
		}
		z, before := zone.Zone(), assigned.Load()
		if failed = err != nil; z == nil || before != nil && before.Version == z.Version {
			return
		}
		logs, err := assign(ctx, &work, zone, w.Key())
		if err = cmp.Or(err, p.cosign(w, logs)); err != nil {
			end(err)
			return
		}
		assigned.Store(z)
	}
	update(zone.Load())
	work.Go(func() { zone.Run(ctx, federation.DefaultRefresh, update) })
	handler := p.handler(service, w, zone)
	end(service.Serve(ctx, http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		// 404 would tell a log that nothing of it was cosigned.
		if assigned.Load() == nil && r.URL.Path != wire.PathMetrics && r.URL.Path != wire.PathLive {
			http.Error(out, "not ready: "+errNoZone.Error(), http.StatusServiceUnavailable)
			return
		}
		handler.ServeHTTP(out, r)
	})))
	if work.Wait(); parent.Err() == nil {
		err = cli.ConfigError(context.Cause(ctx))
	}
	return errors.Join(err, service.Close())
}

// cosign has a witness cosign these logs from now on.
func (p *post) cosign(w *witness.Witness, logs []byte) (err error) {
	trust := new(proof.Trust)
	if logs == nil {
		p.log.Warn("the root zone has no log that this key is to cosign")
	} else if trust, err = proof.ParseLogs(logs); err != nil {
		return err
	} else {
		p.log.Info("cosigning for the root zone", "logs", len(trust.Logs()))
	}
	if err = w.SetTrust(trust); err == nil {
		p.readiness.setLogs(trust)
	}
	return err
}
