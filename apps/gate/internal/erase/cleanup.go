package erase

import (
	"context"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/storewalk"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
)

// LeftoverDataCleaner uses full scans to find and remove the data that erased customers leave behind. It has two passes:
//
//   - The pass through the store removes invitations and leftover jobs, and wipes the free pages of the store's file.
//   - The pass through the file storage removes orphans.
//
// Each run of a pass handles all erasures that were in the queue when the run began.
type LeftoverDataCleaner struct {
	Store    rows.Store
	Provider registry.ID
	Orphans  *files.OrphanFinder
	Deleter  *files.Deleter
	Wiper    storage.DeletedValueWiper // may be nil
	Now      func() time.Time
	Log      *slog.Logger
}

// cleanupRest is the pause after a pass through a large store. Erasures accumulate during the pause, so the next pass handles
// them in one batch.
const cleanupRest = time.Hour

// erasureBatch holds the queued erasures that one run of a pass handles, by row key.
type erasureBatch map[string]QueuedErasure

// cleanupStage is a storewalk.Stage that also receives the batch of erasures.
type cleanupStage func(ctx context.Context, batch erasureBatch, after string, step storewalk.ProgressFunc) error

func (c *LeftoverDataCleaner) stagesOf(queue string) []cleanupStage {
	if queue == rows.PrefixErasedRows {
		return []cleanupStage{c.dropInvitations, c.dropJobs, c.wipe}
	}
	return []cleanupStage{c.findOrphans, c.deleteOrphans}
}

// BackgroundScans returns the two cleanup passes: one scans the store, and the other scans the file storage.
func (c *LeftoverDataCleaner) BackgroundScans() []storewalk.Pass {
	inFiles := c.pass("erased-files", rows.PrefixErasedFiles)
	inFiles.Hold = c.Deleter.CheckDeletionAllowed
	return []storewalk.Pass{c.pass("erased-rows", rows.PrefixErasedRows), inFiles}
}

// The method pass returns the cleanup pass for the queue with this key prefix. Each run of the pass has a random ID, which
// package storewalk calls the run's goal. The run first tags all queued erasures with that ID, and then handles only those
// erasures.
func (c *LeftoverDataCleaner) pass(name, queue string) storewalk.Pass {
	p := storewalk.Pass{Name: name, Poll: time.Minute}
	p.Due = func(ctx context.Context, last storewalk.PassState) (string, error) {
		if last.Items >= files.SmallStoreThreshold && c.Now().Sub(time.Unix(last.Finished, 0)).Abs() < cleanupRest {
			return "", nil
		}
		if waiting, err := c.Store.HasRows(ctx, queue); !waiting {
			return "", err
		}
		return rows.RandomName(), nil
	}

	p.Stages = func(goal string) []storewalk.Stage {
		load := func(ctx context.Context) (erasureBatch, error) { return c.load(ctx, queue, goal) }
		return append([]storewalk.Stage{c.tag(queue, goal)}, c.bind(queue, load)...)
	}
	return p
}

// The "with" method returns a copy of c that uses another deleter.
func (c *LeftoverDataCleaner) with(deleter *files.Deleter) *LeftoverDataCleaner {
	other := *c
	other.Deleter = deleter
	return &other
}

// CleanQueuedErasuresNow handles all erasures in a queue immediately, without throttling.
func (c *LeftoverDataCleaner) CleanQueuedErasuresNow(ctx context.Context, queuePrefix string) error {
	batch, err := c.load(ctx, queuePrefix, "")
	if err != nil {
		return err
	}
	return storewalk.RunStages(ctx, c.bind(queuePrefix, func(context.Context) (erasureBatch, error) { return batch, nil }))
}

// The method bind returns a queue's cleanup stages as storewalk stages. Each stage gets its batch of erasures from the "load"
// callback.
func (c *LeftoverDataCleaner) bind(queue string, load func(context.Context) (erasureBatch, error)) (stages []storewalk.Stage) {
	for _, run := range append(c.stagesOf(queue), c.dequeue) {
		stages = append(stages, func(ctx context.Context, after string, step storewalk.ProgressFunc) error {
			batch, err := load(ctx)
			if err != nil || len(batch) == 0 {
				return err
			}
			return run(ctx, batch, after, step)
		})
	}
	return stages
}

func (c *LeftoverDataCleaner) tag(queue, goal string) storewalk.Stage {
	return storewalk.NewRowScanStage(c.Store, queue, func(ctx context.Context, page []rows.KeyValue[rows.RawValue]) error {
		return c.Store.Update(ctx, registry.ID(queue), func(t *rows.Txn) error {
			for _, e := range page {
				var w QueuedErasure
				if t.Get(queue+e.Key, &w) {
					w.Run = goal
					t.Put(queue+e.Key, w)
				}
			}
			return nil
		})
	})
}

// load returns the erasures in a queue that are tagged with the given goal, or all erasures if the goal is empty.
func (c *LeftoverDataCleaner) load(ctx context.Context, queue, goal string) (erasureBatch, error) {
	batch := erasureBatch{}
	err := rows.ForEachRow(ctx, c.Store, queue, func(key string, w QueuedErasure) error {
		if goal == "" || w.Run == goal {
			batch[queue+key] = w
		}
		return nil
	})
	return batch, err
}

func (c *LeftoverDataCleaner) dequeue(ctx context.Context, batch erasureBatch, _ string, _ storewalk.ProgressFunc) error {
	if err := c.Store.DeleteKeys(ctx, slices.Collect(maps.Keys(batch))); err != nil {
		return err
	}
	for key, w := range batch {
		c.Log.Info("a search for the remains of an erased customer has finished",
			"customer", w.Customer, "in", path.Base(path.Dir(key)))
	}
	return nil
}

// The "times" method maps each customer's alias to the time of their latest erasure.
func (b erasureBatch) times() map[string]int64 {
	times := map[string]int64{}
	for _, w := range b {
		times[w.Customer] = max(times[w.Customer], w.Time)
	}
	return times
}

// dropInvitations removes the invitations that the erased customers had redeemed.
func (c *LeftoverDataCleaner) dropInvitations(ctx context.Context, batch erasureBatch, after string, step storewalk.ProgressFunc) error {
	erased := batch.times()
	visit := func(ctx context.Context, page []rows.KeyValue[rows.RawValue]) error {
		for _, e := range page {
			var row accounts.InvitationRow
			if rows.DecodeRow("", e.Value, &row) != nil || erased[rows.PassportAlias(row.By)] == 0 {
				continue
			}

			err := c.Store.Update(ctx, row.By, func(t *rows.Txn) error {
				rejoined := t.Account(row.By).Customer && row.Redeemed > erased[rows.PassportAlias(row.By)]
				if !rejoined {
					accounts.DropInvitation(t, e.Key)
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	}
	return storewalk.NewRowScanStage(c.Store, rows.PrefixInvitationInfo, visit)(ctx, after, step)
}

// dropJobs removes the jobs that name an erased customer or their folders. It keeps the jobs of a customer who has joined again.
func (c *LeftoverDataCleaner) dropJobs(ctx context.Context, batch erasureBatch, after string, step storewalk.ProgressFunc) error {
	erased := batch.times()
	visit := func(ctx context.Context, page []rows.KeyValue[rows.RawValue]) error {
		var keys []string
		err := c.Store.View(ctx, func(t *rows.Txn) error {
			for _, e := range page {
				if isLeftOver(t, rows.ParseJobKey(e.Key), erased) {
					keys = append(keys, rows.PrefixJob+e.Key)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		return c.Store.DeleteKeys(ctx, keys)
	}
	return storewalk.NewRowScanStage(c.Store, rows.PrefixJob, visit)(ctx, after, step)
}

// isLeftOver reports whether a job has nothing left to do, and may identify an erased customer.
func isLeftOver(t *rows.Txn, j rows.Job, erased map[string]int64) bool {
	switch j.Kind {
	case rows.JobPurge:
		passport, _, _ := strings.Cut(j.Subject, "/")
		return erased[rows.HashedAlias(passport)] != 0 && !t.Get(rows.PrefixTrash+j.Subject, new(rows.RawValue))
	case rows.JobErase:
		return !t.Account(registry.ID(j.Subject)).Erasing
	case rows.JobDropUnused, rows.JobAccept:
		return !t.Get(rows.PrefixStrandFolder+j.Subject, new(rows.RawValue))
	}
	return false
}

func (c *LeftoverDataCleaner) wipe(ctx context.Context, _ erasureBatch, _ string, _ storewalk.ProgressFunc) error {
	if c.Wiper == nil {
		return nil
	}
	return c.Wiper.WipeDeletedValues(ctx)
}
