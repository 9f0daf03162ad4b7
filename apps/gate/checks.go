package gate

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/readiness"
)

// Health checks of the gate's database, bucket and upstream run at most once per checkEvery, because a bucket charges for
// requests.
const (
	checkEvery   = 10 * time.Second
	checkTimeout = 5 * time.Second
)

// ReadinessChecks runs the gate's readiness checks, which do I/O. A check fails if the gate cannot serve requests at all, or cannot store
// a revocation. After a failure, the remaining checks are skipped. A gate that has only warnings should stay in service, because
// holders can still revoke their grants there. The messages are meant for the operator, and can contain internal addresses.
func (g *Gate) ReadinessChecks(ctx context.Context) readiness.CheckList {
	journalWarnings, err := g.guard.Check(ctx)
	list := readiness.CheckList{readiness.Fail.NewCheck("store", cmp.Or(err, g.CheckGrantsNotSuspended()))}
	if list.Err() != nil {
		return list
	}

	p, err := g.provider.LookUpRecord(ctx)
	if err == nil && p.PartyIfFresh(lookups.MaxProofAge, g.now()).Unproved != nil {
		err = p.PartyIfFresh(lookups.MaxProofAge, g.now()).Unproved
	}
	if err != nil {
		err = g.parties.AddRegistryErrorDetails(g.provider.ID, err)
	}
	if g.provider.Identity() == nil {
		return append(list, readiness.Fail.NewCheck("record", err))
	}

	var credential []string
	if g.config.Upstream != nil {
		credential = g.config.Upstream.AuthFileWarnings()
	}
	return append(list,
		readiness.Fail.NewCheck("record"),
		readiness.Warn.NewCheckFromMessages("journal", journalWarnings...),
		readiness.Warn.NewCheck("record-proof", err),
		readiness.Warn.NewConditionalCheck("rotation-keys", g.RotationKeysChangedRecently(), lookups.RotationKeysChangedWarning),
		readiness.Warn.NewCheckFromMessages("damage", g.damages.ReadinessWarnings()...),
		readiness.Warn.NewCheckFromMessages("storage", g.health.check(ctx, g.config, g.now())...),
		readiness.Warn.NewCheckFromMessages("ownership", g.ownership.ReadinessWarnings(ctx)...),
		readiness.Warn.NewCheckFromMessages("acceptances", g.reacceptor.ReadinessWarnings(ctx, p)...),
		readiness.Warn.NewCheckFromMessages("backlog", backlogWarnings(ctx, g.store, g.config.ScrubEvery, g.now())...),
		readiness.Warn.NewCheckFromMessages("upstream-auth", credential...),
		readiness.Warn.NewConditionalCheck("read-only", g.config.ReadOnly, "the gate is read-only: holders can only read and revoke"),
		readiness.Warn.NewConditionalCheck("disk-space", !g.config.HasRoom(), "the disk is nearly full: uploads are refused"))
}

// storeHealth checks the database, the bucket and the upstream for Gate.ReadinessChecks, and caches the warnings.
type storeHealth struct {
	upstream files.UpstreamFolders

	mu        sync.Mutex // held during a check, so that concurrent callers share its result
	checkedAt time.Time
	warnings  []string
}

func (h *storeHealth) check(ctx context.Context, c Config, now time.Time) []string {
	h.mu.Lock()
	defer h.mu.Unlock()

	if now.Sub(h.checkedAt).Abs() >= checkEvery {
		h.checkedAt = now
		h.warnings = slices.Concat(
			checkStore(ctx, c.Rows, c.Log, "the gate cannot check the database's replication"),
			checkStore(ctx, c.Blobs, c.Log, "the bucket is unavailable, so files cannot be read or stored"),
			checkStore(ctx, h.upstream, c.Log, "the upstream is unavailable, so files cannot be read or stored"))
	}
	return h.warnings
}

// checkStore returns the store's warnings. If the check itself fails, it returns failureWarning with the cause.
func checkStore(ctx context.Context, store any, log *slog.Logger, failureWarning string) []string {
	checker, ok := store.(storage.HealthChecker)
	if !ok {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	warnings, err := checker.Check(ctx)
	if err != nil {
		log.Error("the check of a store failed", "error", err)
		return []string{failureWarning + ": " + err.Error()}
	}
	return warnings
}
