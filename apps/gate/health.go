package gate

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/storage"
)

// A gate keeps its data in a database, and its files possibly in a bucket or at an upstream (a storage server behind the
// gate). Each of these servers is checked at most once per checkEvery, because a bucket charges for requests.
const (
	checkEvery   = 10 * time.Second
	checkTimeout = 5 * time.Second
)

// storeHealth checks the database, the bucket and the upstream for Gate.Ready, and caches the warnings.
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
			checkStore(ctx, c.Blobs, c.Log, "the bucket does not serve, so files cannot be read or stored"),
			checkStore(ctx, h.upstream, c.Log, "the upstream does not serve, so files cannot be read or stored"))
	}
	return h.warnings
}

// checkStore returns the store's warnings, or failureWarning with the cause if the check fails.
func checkStore(ctx context.Context, store any, log *slog.Logger, failureWarning string) []string {
	checker, ok := store.(storage.Checker)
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
