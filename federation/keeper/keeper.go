// Package keeper is the server that re-signs the root zone's snapshot and timestamp, so that the zone does not expire. It also
// serves the zone, and replaces an outdated directory with a newer zone from the registries.
package keeper

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// Env holds the settings and dependencies of a keeper.
type Env struct {
	Dir  federation.Dir // the directory from which the zone is published
	Root []byte         // the zone's first root file
	Data string         // the keeper's data directory
	Key  jws.Signer     // the online key
	Once bool           // sign once and exit, without querying any registry

	// DirectTransport connects to the endpoints of a test zone, and GuardedTransport to those of a production zone. Neither is
	// used if Once is set.
	DirectTransport, GuardedTransport http.RoundTripper

	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer
}

// ZoneCopyDir returns the subdirectory of a keeper's data directory (Env.Data) that holds its private copy of the zone.
func ZoneCopyDir(dataDir string) string { return filepath.Join(dataDir, "followed") }

type keeper struct {
	Env
	follower *federation.Follower  // the keeper's private copy of the zone, used to detect rollbacks
	failure  atomic.Pointer[error] // result of the last attempt to sign

	asked      time.Time   // when the zone's endpoints were last queried
	unanswered bool        // true if no endpoint served a valid zone in the last query
	newer      *servedZone // a newer zone from an endpoint, not yet written to Dir
}

const (
	keepEvery = time.Hour
	askEvery  = time.Minute     // how often to query the zone's endpoints for a newer zone
	lookEvery = 5 * time.Second // how often to check Dir for changes, and to retry after a failure
)

// Open signs the zone once, and returns the keeper's server. It fails if Env.Key is not the zone's online key, or if the keeper
// has no permission to write to one of its directories. After other errors, the server retries.
func Open(ctx context.Context, env Env) (_ *server.Parts, err error) {
	k := &keeper{Env: env}
	copied := federation.Dir(ZoneCopyDir(k.Data))
	if k.follower, err = federation.NewFollower(federation.Config{Root: k.Root, Dir: copied, Now: k.Now}); err != nil {
		return nil, err
	}

	if !k.Once {
		k.askEndpoints(ctx)
	}
	switch err := k.sign(ctx); {
	case k.Once:
		return &server.Parts{Run: func(context.Context) error { return err }}, nil
	case errors.Is(err, registry.Forbidden), errors.Is(err, fs.ErrPermission):
		return nil, err
	}

	k.Metrics.MustRegister(zonewatch.NewMetricsCollector(k.follower))
	look := func() {
		if k.Now().Sub(k.asked).Abs() >= askEvery {
			k.askEndpoints(ctx)
		}
		if k.due(ctx) && ctx.Err() == nil {
			_ = k.sign(ctx) // k.sign logs the error, and the next tick retries
		}
	}
	return &server.Parts{Public: k.handler(), Checks: k.checks,
		Run: server.JobThatCannotFail(func(ctx context.Context) { timeutil.RunPeriodically(ctx, lookEvery, look) }),
		Describe: func(ready *server.Addresses) {
			if ready.HTTP != "" {
				ready.Zone = ready.HTTP + wire.PathZone
			}
		}}, nil
}

// askEndpoints queries the registries for a zone that is newer than the one in Dir. The next keeper.sign installs that zone.
func (k *keeper) askEndpoints(ctx context.Context) {
	k.asked = k.Now()
	own, err := board.OpenPublishedZone(k.Dir, k.Root)
	if err != nil { // k.sign reports this error
		return
	}

	transport := k.GuardedTransport
	if own.Test {
		transport = k.DirectTransport
	}
	newer, err := findNewerZone(ctx, k.Root, own, transport)
	if newer != nil {
		k.newer = newer
	}

	// Log this failure, but leave it out of /readyz: when a network is first set up, the keeper runs before any registry.
	if err != nil && !k.unanswered && ctx.Err() == nil {
		k.Log.Warn("no registry has served a root zone that verifies, so the keeper cannot tell whether its own is the newest: "+
			"if the registries run, check the settings ca and proxy-all", "error", err)
	}
	k.unanswered = err != nil
}

// takeNewer writes the zone that askEndpoints has found, if any, to the directory.
func (k *keeper) takeNewer() error {
	if k.newer == nil {
		return nil
	}
	if err := k.newer.writeTo(k.Dir); err != nil {
		return err
	}

	k.Log.Warn("the directory had an old root zone, so a newer one was taken from a registry",
		"endpoint", k.newer.url, "version", k.newer.Version.Targets.Version)
	k.newer = nil
	return nil
}

// The method due refreshes the keeper's private copy from Dir, and reports whether it is time to sign.
func (k *keeper) due(ctx context.Context) bool {
	if k.follower.RefreshFrom(ctx, k.Dir) != nil || *k.failure.Load() != nil || k.newer != nil {
		return true
	}
	return k.follower.Zone().Timestamp().Expires.Sub(k.Now()) <= federation.TimestampValidity-keepEvery
}

func (k *keeper) sign(ctx context.Context) error {
	err := k.takeNewer()
	if err == nil {
		err = board.RenewTimestamp(ctx, k.Dir, k.follower, k.Key, k.Now())
	}

	switch before := k.failure.Swap(&err); {
	case err == nil:
		k.Log.Info("signed", "valid_until", k.follower.Zone().Timestamp().Expires)
		for _, warning := range k.follower.Zone().Warnings(k.Now()) {
			k.Log.Warn("root zone", "what", warning)
		}
	case !k.Once && (before == nil || *before == nil):
		k.Log.Error("the root zone cannot be signed", "error", err)
	}
	return err
}

func (k *keeper) checks() readiness.CheckList {
	if err := *k.failure.Load(); err != nil {
		return readiness.CheckList{readiness.Fail.NewCheckFromMessages("signing", "the root zone cannot be signed: "+errtext.PublicCauseOrLogHint(err))}
	}
	return readiness.CheckList{readiness.Fail.NewCheck("signing"), readiness.Warn.NewCheckFromMessages("zone-expiry", k.follower.Zone().Warnings(k.Now())...)}
}

func (k *keeper) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+wire.PathZone+"{file}", func(w http.ResponseWriter, r *http.Request) {
		switch f, err := k.Dir.Open(r.Context(), r.PathValue("file")); {
		case errors.Is(err, fs.ErrNotExist):
			http.NotFound(w, r)
		case err != nil:
			requestlog.SetFailureReason(w, errtext.PublicCause(err))
			http.Error(w, "the server cannot read this file of the root zone from its disk", http.StatusInternalServerError)
		default:
			defer f.Close()
			w.Header().Set("Content-Type", wire.TypeJSON)
			_, _ = io.Copy(w, f) // ignore errors, because clients detect a truncated file
		}
	})
	return mux
}
