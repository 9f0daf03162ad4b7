// Package cosigner runs a witness or an auditor as a server. It takes the list of logs from a trust file or the root zone, and
// keeps the list up to date. It passes the list to package witness and package auditor. It also adds metrics and the checks for
// /readyz.
//
// Start at [OpenWitness]. audit.go audits a single registry, and countries.go follows the root zone.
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

// Env holds the settings and dependencies of a witness or auditor server.
type Env struct {
	Data     string                  // data directory
	Cosigner *witness.Cosigner       // nil for an auditor that audits one registry and does not cosign
	Marker   server.FirstStartMarker // written when the server first cosigns for a non-test country

	// The logs to cosign come from TrustFile, or from Zone if TrustFile is nil. Zone.Dir is set automatically.
	TrustFile *pemfile.WatchedFile[*proof.Trust]
	Zone      federation.Config

	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer
}

// The type cosigning holds the state common to a witness and an auditor: the logs to cosign, and their status.
type cosigning struct {
	Env
	trust   *proof.Trust          // the trust file version currently in use
	refused atomic.Pointer[error] // why the changed trust file was rejected

	following *zoneWitness // nil if a trust file is used
	watched   watchedLogs
	budget    auditstore.MemoryBudget // shared by the auditor's state databases
}

// OpenWitness sets up a witness, and returns the server that runs it.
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
	parts.Run = server.JobThatCannotFail(func(ctx context.Context) { p.followTrust(ctx, w.SetTrust) })
	return parts, nil
}

// The method open opens the witness. In the Config, the caller sets only Trust, Approve and OnUntrusted; this method fills in the
// rest.
func (p *cosigning) open(c witness.Config) (*witness.Witness, *server.Parts, error) {
	c.Data = p.Data
	c.Now = p.Now
	c.Log = p.Log
	c.Cosigner = p.Cosigner
	w, err := witness.Open(c)
	if err != nil {
		return nil, nil, err
	}
	p.recordLogs(c.Trust)
	p.Metrics.MustRegister(metric.CollectorFunc(w.Collect), metric.CollectorFunc(p.watched.collect))
	return w, &server.Parts{Public: w.Handler(), Checks: p.checks,
		Describe: func(r *server.Addresses) { r.Key = w.Key() }}, nil
}

// recordLogs makes the readiness checks and metrics cover the logs in the given trust file, whose directories must already exist.
// If the server cosigns for a country that is not a test country, recordLogs also writes the marker file (Env.Marker).
func (p *cosigning) recordLogs(trust *proof.Trust) {
	p.watched.setLogs(trust)
	if p.Cosigner != nil && slices.ContainsFunc(trust.Logs(), func(log proof.Log) bool { return !log.Country.UserAssigned() }) {
		p.Marker.Write(p.Log)
	}
}

// followTrust runs the callback whenever the trust file changes, so that a key rotation needs no restart. It returns when ctx
// ends.
func (p *cosigning) followTrust(ctx context.Context, use func(*proof.Trust) error) {
	timeutil.RunPeriodically(ctx, time.Second, func() {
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
		p.recordLogs(trust)
		p.Log.Info("using the new trust file", "logs", len(trust.Logs()))
	})
}
