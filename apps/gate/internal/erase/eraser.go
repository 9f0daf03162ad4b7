package erase

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/trash"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// Eraser implements the steps of erasing a customer, and resumes erasures that failed. gate.CustomerManager calls the steps in order.
type Eraser struct {
	Store    rows.Store
	Lookups  *lookups.Resolver
	Provider *lookups.Provider
	Grants   *grants.Service
	Trash    *trash.Bin
	Deleter  *files.Deleter
	Orphans  *files.OrphanFinder
	Upstream files.UpstreamFolders
	Cleanup  *LeftoverDataCleaner
	Now      func() time.Time
}

// Erase blocks a customer, ends their grants, and removes their rows and upstream folders. It schedules jobs that delete their
// blobs, and queues the scan for residual data. The first result is false if the store has no such customer.
//
// If the error is grants.ErrUndecided, the files are deleted, but the grants and the empty folders remain until a job can verify
// the passport with its registry.
func (er *Eraser) Erase(ctx context.Context, passport registry.ID) (wasCustomer bool, _ error) {
	err := er.MarkErasureStarted(ctx, passport)
	if errors.Is(err, vault.NotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	ending := er.removeData(ctx, er.Deleter.ForOperatorRequest(), passport)
	if !errors.Is(ending, grants.ErrUndecided) {
		return true, ending
	}

	err = er.Store.Update(ctx, passport, func(t *rows.Txn) error {
		t.ScheduleJob(er.Provider.NowLowerBound().Add(time.Minute), rows.JobErase, string(passport))
		return nil
	})
	return true, cmp.Or(err, ending)
}

// MarkErasureStarted blocks a customer, and records the erasure in the revocation journal.
func (er *Eraser) MarkErasureStarted(ctx context.Context, passport registry.ID) error {
	return accounts.UpdateCustomer(ctx, er.Store, passport, func(t *rows.Txn, a rows.Account) error {
		if a.Erasing {
			return nil
		}

		now := er.Now()

		// The journal may contain an entry that blocks this passport. If the customer joins again, a replay of that entry would
		// block them. Record an unblock entry to prevent that.
		if a.BlockAct != 0 {
			journal.QueueEntryWithNextCounter(t, passport, now, journal.Entry{Kind: journal.EntryUnblock, Subject: rows.HashedAlias(string(passport))})
		}

		// A customer who joins again gets a new pseudonym in the journal, so replaying this entry does not erase their new data.
		alias := accounts.ReadCustomer(t, passport).JournalAlias(passport)
		counter := journal.QueueEntryWithNextCounter(t, passport, now, journal.Entry{Kind: journal.EntryErase, Subject: alias})

		a.Blocked = true
		a.Erasing = true
		a.Counter = counter
		a.BlockAct = counter
		t.PutAccount(passport, a)

		// This job resumes the erasure after a failure. NowLowerBound keeps a fast local clock from postponing it.
		t.ScheduleJob(er.Provider.NowLowerBound().Add(10*time.Minute), rows.JobErase, string(passport))
		return nil
	})
}

// removeData ends the grants and removes the data of a customer who is marked as erasing. For any other passport it does nothing.
func (er *Eraser) removeData(ctx context.Context, deleter *files.Deleter, passport registry.ID) error {
	var a rows.Account
	var ownFolders []rows.Folder
	err := er.Store.View(ctx, func(t *rows.Txn) error {
		a = t.Account(passport)
		ownFolders = append(t.FoldersOf(passport), t.UnusedLeftoverFolders(passport)...)
		return nil
	})
	if err != nil || !a.Erasing {
		return err
	}

	ending := er.Grants.EndGrantsBeforeFolderRemoval(ctx, passport, grants.AllFolders)
	undecided := errors.Is(ending, grants.ErrUndecided)
	if ending != nil && !undecided {
		return ending
	}

	for _, p := range ownFolders {
		if err := er.deleteFolder(ctx, deleter, p); err != nil {
			return err
		}
	}
	if _, err := er.deleteReservedFolders(ctx, deleter, passport); err != nil {
		return err
	}

	e := erasure{store: er.Store, trash: er.Trash, now: er.Now, holder: passport}
	if undecided {
		return cmp.Or(e.dropFiles(ctx), ending)
	}
	if err := e.run(ctx); err != nil {
		return err
	}
	return er.Lookups.RemoveFromCaches(passport)
}

// EraseNonCustomer erases a passport that is not a customer in the store, for example after a rollback. It deletes the passport's
// reserved folders, and queues the passport's orphaned files for deletion. If scanForOrphans is set, EraseNonCustomer first scans
// for such files, and queues nothing if there are none.
func (er *Eraser) EraseNonCustomer(ctx context.Context, passport registry.ID, scanForOrphans bool) (hadData bool, _ error) {
	hadData, err := er.deleteReservedFolders(ctx, er.Deleter.ForOperatorRequest(), passport)
	if err != nil {
		return hadData, err
	}

	if scanForOrphans && !hadData {
		origin := files.StorageOwner{Provider: er.Provider.ID, Customer: rows.PassportAlias(passport)}
		orphans, err := er.Orphans.FindMatching(ctx, origin.OwnsBlob)
		if errors.Is(err, errors.ErrUnsupported) { // orphans cannot be found at an upstream that cannot be listed
			return false, nil
		}
		if len(orphans) == 0 {
			return false, err
		}
		hadData = true
	}

	return hadData, er.Store.Update(ctx, passport, func(t *rows.Txn) error {
		QueueErasureCleanup(t, rows.PrefixErasedFiles, QueuedErasure{Customer: rows.PassportAlias(passport)}, er.Now())
		return nil
	})
}

// CheckDeletionAllowed returns an error if an erased customer's files cannot be deleted now. Blobs are deleted by jobs, which a
// gate suspends while it may be running on a copy of its database. With an upstream the result is always nil, because the
// provider's request deletes the files directly.
func (er *Eraser) CheckDeletionAllowed(ctx context.Context) error {
	return er.Deleter.ForOperatorRequest().CheckDeletionAllowed(ctx)
}

// DeleteOrphansOfErasedCustomers deletes the orphans of all erased customers now.
func (er *Eraser) DeleteOrphansOfErasedCustomers(ctx context.Context) error {
	return er.Cleanup.with(er.Deleter.ForOperatorRequest()).CleanQueuedErasuresNow(ctx, rows.PrefixErasedFiles)
}

// DeleteRowsOfErasedCustomers removes the residual data of all erased customers from the store now.
func (er *Eraser) DeleteRowsOfErasedCustomers(ctx context.Context) error {
	return er.Cleanup.CleanQueuedErasuresNow(ctx, rows.PrefixErasedRows)
}

// ResumeErasure finishes an erasure that failed or returned grants.ErrUndecided. It is the handler for rows.JobErase.
func (er *Eraser) ResumeErasure(ctx context.Context, passport registry.ID) error {
	return er.removeData(ctx, er.Deleter, passport)
}
