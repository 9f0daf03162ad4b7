package customers

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

const (
	// maxSkipped limits how many old, undelivered events one call of PruneEvents examines per application. An application that
	// has been down for months can have millions.
	maxSkipped = 10 * page

	prunePause = 5 * time.Millisecond // the pause between batches lets logins and webhooks get the write lock
)

// PruneEvents removes the events older than Options.Retention. It skips undelivered events if the application still has a
// webhook. It stops early after skipping maxSkipped events. The next call resumes at that point, even after a restart.
func (s *Store) PruneEvents(ctx context.Context) error {
	var applications []string
	err := s.db.view(ctx, func(t *tx) { applications = t.keySegments(events) })
	if err != nil {
		return err
	}

	for _, application := range applications {
		if err := s.pruneApplication(ctx, application); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) pruneApplication(ctx context.Context, application string) error {
	var next string
	for total := 0; total < maxSkipped; {
		var skipped int
		err := s.db.update(ctx, func(t *tx) { next, skipped = t.pruneBatch(application) })
		if err != nil || next == "" {
			return err
		}

		total += skipped
		if !timeutil.Sleep(ctx, prunePause) {
			return ctx.Err()
		}
	}

	s.db.options.Log.Info("many old events wait for a webhook, so their check goes on later",
		"application", application, "checked_until", PendingEvent{ID: next}.Time())
	return nil
}

// pruneBatch prunes one batch, starting at the stored position. It stores and returns the next position, which is empty after the
// last batch.
func (t *tx) pruneBatch(application string) (next string, skipped int) {
	a, _ := t.application(application)
	var after, removed string
	t.Get(pruning+application, &after)
	t.Get(pruned+application, &removed)

	old := 0
	for _, r := range scan[Event](t, events+application+"/", after, batch) {
		if t.now.Sub(r.Value.Timestamp) < t.options.Retention {
			break
		}
		old++
		next = r.Key

		if a.WebhookURL != "" && t.has(outbox+application+"/"+r.Key) {
			skipped++
			continue
		}
		t.dropEvent(application, r.Value.Data.Customer, r.Key)
		t.Put(pruned+application, max(removed, r.Key))
	}

	if old == batch {
		t.Put(pruning+application, next)
		return next, skipped
	}
	if after != "" {
		t.Delete(pruning + application)
	}
	return "", skipped
}
