// Package cosigner runs a witness or an auditor as a server. It gives the packages witness and auditor their logs, from a trust
// file or the root zone, keeps those current, and adds the checks for /readyz and the metrics.
//
// Start at [OpenWitness]. audit.go follows one registry, and countries.go the root zone.
package cosigner

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/proof"
)

// Env is what a witness or an auditor needs from its caller.
type Env struct {
	Data     string            // its directory
	Cosigner *witness.Cosigner // nil for an auditor of one registry that does not cosign
	Marker   server.Marker     // is written once it cosigns the log of a real country

	// The logs come from TrustFile, or from Zone if that is nil. Zone needs no Dir.
	TrustFile *pemfile.Watched[*proof.Trust]
	Zone      federation.Config

	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer
}

// cosigning is what a witness and an auditor share: the logs to cosign, and what is known of them.
type cosigning struct {
	Env
	trust   *proof.Trust          // the content of the trust file that is in use
	refused atomic.Pointer[error] // why the file's new content is not in use

	following *zoneWitness // nil with a trust file
	watched   watchedLogs
	budget    auditstore.Budget // of an auditor's states
}

// OpenWitness returns the server of a witness.
func OpenWitness(ctx context.Context, env Env) (*server.Parts, error) {
	p := &cosigning{Env: env}
	if env.TrustFile == nil {
		return p.underZone(ctx, witness.Config{}, witnessed)
	}

	p.trust = env.TrustFile.Value()
	w, parts, err := p.open(witness.Config{Trust: p.trust})
	if err != nil {
		return nil, err
	}
	parts.Run = server.Runs(func(ctx context.Context) { p.followTrust(ctx, w.SetTrust) })
	return parts, nil
}

// open opens the witness. c needs only Trust, Approve and Untrusted.
func (p *cosigning) open(c witness.Config) (*witness.Witness, *server.Parts, error) {
	c.Data = p.Data
	c.Now = p.Now
	c.Log = p.Log
	c.Cosigner = p.Cosigner
	w, err := witness.Open(c)
	if err != nil {
		return nil, nil, err
	}
	p.tookUp(c.Trust)
	p.Metrics.MustRegister(metric.Func(w.Collect), metric.Func(p.watched.collect))
	return w, &server.Parts{Public: w.Handler(), Checks: p.checks,
		Describe: func(r *server.Addresses) { r.Key = w.Key() }}, nil
}

// tookUp records that the witness cosigns these logs, each of which has its directory by now.
func (p *cosigning) tookUp(trust *proof.Trust) {
	p.watched.setLogs(trust)
	if p.Cosigner != nil && slices.ContainsFunc(trust.Logs(), func(log proof.Log) bool { return !log.Country.UserAssigned() }) {
		p.Marker.Write(p.Log)
	}
}

// followTrust calls use with each new content of the trust file, until ctx ends. So a key rotation needs no restart.
func (p *cosigning) followTrust(ctx context.Context, use func(*proof.Trust) error) {
	timeutil.Every(ctx, time.Second, func() {
		trust := p.TrustFile.Value()
		if trust == p.trust {
			return
		}

		if err := use(trust); err != nil {
			before := p.refused.Swap(&err)
			if before == nil {
				p.Log.Error("the logs of the new trust file cannot be cosigned", "error", err)
			}
			return
		}

		p.trust = trust
		p.refused.Store(nil)
		p.tookUp(trust)
		p.Log.Info("using the new trust file", "logs", len(trust.Logs()))
	})
}
