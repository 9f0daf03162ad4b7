package erase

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

// Eraser erases customers at the provider's request, and finishes an erase that has failed.
type Eraser struct {
	Store    rows.Store
	Parties  *parties.Resolver
	Provider *parties.Provider
	Grants   *grants.Set
	Trash    *trash.Bin
	Deleter  *files.Deleter
	Orphans  *files.Orphans
	Cleanup  *Cleanup
	Now      func() time.Time
	RunJobs  func(context.Context) error // runs the jobs that are due, which delete the customer's blobs
}

// Result converts to gate.Erased, which explains its fields.
type Result struct {
	Known     bool
	Searching bool
	Held      error
}

// Erase erases a customer. Without searchNow, it leaves the search for the customer's remains to the background.
func (er *Eraser) Erase(ctx context.Context, passport registry.ID, searchNow bool) (done Result, _ error) {
	deleter := er.Deleter.OnRequest()

	err := er.MarkErasing(ctx, passport)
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

	failures := []error{er.Parties.Forget(passport)}
	failures = append(failures, er.RunJobs(ctx))
	if searchNow && done.Held == nil {
		failures = append(failures, er.Cleanup.with(deleter).Finish(ctx, rows.PrefixErasedFiles))
	}
	if searchNow {
		failures = append(failures, er.Cleanup.Finish(ctx, rows.PrefixErasedRows))
	}
	return done, errors.Join(failures...)
}

// eraseUnknown queues the search for the orphans of a passport that the store does not know, as after a rollback. With
// searchNow it reports whether there are any.
func (er *Eraser) eraseUnknown(ctx context.Context, passport registry.ID, searchNow bool) (found bool, _ error) {
	if searchNow {
		orphans, err := er.Orphans.Find(ctx, files.Origin{Provider: er.Provider.ID, Customer: rows.PassportAlias(passport)}.Matches)
		if errors.Is(err, errors.ErrUnsupported) {
			return false, nil
		}
		if len(orphans) == 0 {
			return false, err
		}
		found = true
	}

	return found, er.Store.Update(ctx, passport, func(t *rows.Txn) error {
		Queue(t, rows.PrefixErasedFiles, Waiting{Customer: rows.PassportAlias(passport)}, er.Now())
		return nil
	})
}

// MarkErasing blocks a customer, and writes her erase to the journal.
func (er *Eraser) MarkErasing(ctx context.Context, passport registry.ID) error {
	return accounts.UpdateCustomer(ctx, er.Store, passport, func(t *rows.Txn, a rows.Account) error {
		if a.Erasing {
			return nil
		}

		now := er.Now()

		// The journal may have a block of this passport. Cancel it, or a replay would block the customer after they join
		// again.
		if a.BlockAct != 0 {
			journal.RecordEntry(t, passport, now, journal.Entry{Kind: journal.EntryUnblock, Subject: rows.Alias(string(passport))})
		}
		period := accounts.ReadCustomer(t, passport).Alias(passport)
		counter := journal.RecordEntry(t, passport, now, journal.Entry{Kind: journal.EntryErase, Subject: period})

		a.Blocked = true
		a.Erasing = true
		a.Counter = counter
		a.BlockAct = counter
		t.PutAccount(passport, a)
		t.Schedule(now.Add(10*time.Minute), rows.JobErase, string(passport)) // resumes the erase after a failure
		return nil
	})
}

// Resume is the job that finishes an erase after a failure.
func (er *Eraser) Resume(ctx context.Context, passport registry.ID) error {
	return er.finishErase(ctx, er.Deleter, passport)
}

// finishErase removes the data of a customer whom Erase has marked as erasing. For any other passport it does nothing.
func (er *Eraser) finishErase(ctx context.Context, deleter *files.Deleter, passport registry.ID) error {
	var a rows.Account
	var ownPlaces []rows.Place
	err := er.Store.View(ctx, func(t *rows.Txn) error {
		a = t.Account(passport)
		ownPlaces = t.PlacesOf(passport)
		return nil
	})
	if err != nil || !a.Erasing {
		return err
	}

	if err := er.Provider.RequireIdentity(ctx); err != nil { // receipts need the id of the gate's key
		return err
	}
	const anyPlace = ""
	if err := er.Grants.RevokeAll(ctx, passport, anyPlace); err != nil {
		return err
	}

	for _, p := range ownPlaces {
		if err := deleter.DeleteFolder(ctx, p.Path); err != nil {
			return err
		}
	}

	e := erasure{store: er.Store, trash: er.Trash, now: er.Now, holder: passport}
	if err := e.run(ctx); err != nil {
		return err
	}
	return er.Parties.Forget(passport)
}
