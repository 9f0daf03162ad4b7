package gate

import (
	"context"
	"errors"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/internal/accounts"
	"github.com/dcann/dcann/resolver/gate/internal/files"
	"github.com/dcann/dcann/resolver/gate/internal/grants"
	"github.com/dcann/dcann/resolver/gate/internal/journal"
	"github.com/dcann/dcann/resolver/gate/internal/parties"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
	"github.com/dcann/dcann/resolver/gate/internal/trash"
)

// eraser erases customers at the provider's request, and finishes an erase that has failed.
type eraser struct {
	store    rows.Store
	parties  *parties.Resolver
	provider *parties.Provider
	grants   *grants.Set
	trash    *trash.Bin
	deleter  *files.Deleter
	orphans  *files.Orphans
	cleanup  *eraseCleanup
	now      func() time.Time
	runJobs  func(context.Context) error // runs the jobs that are due, which delete the customer's blobs
}

// eraseResult converts to gate.Erased, which explains its fields.
type eraseResult struct {
	Known     bool
	Searching bool
	Held      error
}

// erase erases a customer. Without searchNow, it leaves the search for the customer's remains to the background.
func (er *eraser) erase(ctx context.Context, passport registry.ID, searchNow bool) (done eraseResult, _ error) {
	deleter := er.deleter.OnRequest()

	err := er.markErasing(ctx, passport)
	switch {
	case err == nil:
		done.Known = true
		err = er.finishErase(ctx, deleter, passport)
	case errors.Is(err, vault.NotFound):
		done.Known, err = er.eraseUnknown(ctx, passport, searchNow)
	}
	if err != nil {
		return done, err
	}

	// Blobs are deleted by jobs, which a copy holds back. At an upstream, the operator's request deletes directly.
	done.Held = deleter.Hold(ctx)
	done.Searching = !searchNow

	failures := []error{er.parties.Forget(passport)}
	failures = append(failures, er.runJobs(ctx))
	if searchNow && done.Held == nil {
		failures = append(failures, er.cleanup.with(deleter).finish(ctx, rows.PrefixErasedFiles))
	}
	if searchNow {
		failures = append(failures, er.cleanup.finish(ctx, rows.PrefixErasedRows))
	}
	return done, errors.Join(failures...)
}

// eraseUnknown queues the search for the orphans of a passport that the store does not know, as after a rollback. With
// searchNow it reports whether there are any.
func (er *eraser) eraseUnknown(ctx context.Context, passport registry.ID, searchNow bool) (found bool, _ error) {
	if searchNow {
		orphans, err := er.orphans.Find(ctx, files.Origin{Provider: er.provider.ID, Customer: rows.PassportAlias(passport)}.Matches)
		if errors.Is(err, errors.ErrUnsupported) {
			return false, nil
		}
		if len(orphans) == 0 {
			return false, err
		}
		found = true
	}

	return found, er.store.Update(ctx, passport, func(t *rows.Txn) error {
		queueErasure(t, rows.PrefixErasedFiles, waitingErasure{Customer: rows.PassportAlias(passport)}, er.now())
		return nil
	})
}

// markErasing blocks a customer, and writes her erase to the journal.
func (er *eraser) markErasing(ctx context.Context, passport registry.ID) error {
	return accounts.UpdateCustomer(ctx, er.store, passport, func(t *rows.Txn, a rows.Account) error {
		if a.Erasing {
			return nil
		}

		now := er.now()

		// The journal may have a block of this passport. Cancel it, or a replay would block the customer after they join
		// again.
		if a.BlockAct != 0 {
			journal.RecordEntry(t, passport, now, journal.Entry{Kind: journal.EntryUnblock, Subject: rows.Alias(string(passport))})
		}
		counter := journal.RecordEntry(t, passport, now, journal.Entry{Kind: journal.EntryErase, Subject: accounts.ReadCustomer(t, passport).Alias(passport)})

		a.Blocked = true
		a.Erasing = true
		a.Counter = counter
		a.BlockAct = counter
		t.PutAccount(passport, a)
		t.Schedule(now.Add(10*time.Minute), rows.JobErase, string(passport)) // resumes the erase after a failure
		return nil
	})
}

// resume is the job that finishes an erase after a failure.
func (er *eraser) resume(ctx context.Context, passport registry.ID) error {
	return er.finishErase(ctx, er.deleter, passport)
}

// finishErase removes the data of a customer whom Erase has marked as erasing. For any other passport it does nothing.
func (er *eraser) finishErase(ctx context.Context, deleter *files.Deleter, passport registry.ID) error {
	var a rows.Account
	var ownPlaces []rows.Place
	err := er.store.View(ctx, func(t *rows.Txn) error {
		a = t.Account(passport)
		ownPlaces = t.PlacesOf(passport)
		return nil
	})
	if err != nil || !a.Erasing {
		return err
	}

	if err := er.provider.RequireIdentity(ctx); err != nil { // receipts need the id of the gate's key
		return err
	}
	const anyPlace = ""
	if err := er.grants.RevokeAll(ctx, passport, anyPlace); err != nil {
		return err
	}

	for _, p := range ownPlaces {
		if err := deleter.DeleteFolder(ctx, p.Path); err != nil {
			return err
		}
	}

	e := erasure{store: er.store, trash: er.trash, now: er.now, holder: passport}
	if err := e.run(ctx); err != nil {
		return err
	}
	return er.parties.Forget(passport)
}
