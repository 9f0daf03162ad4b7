package gate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// Erased is the result of BeginErase.
type Erased struct {
	Known     bool  // the gate has found data of the customer
	Searching bool  // the search for her remains goes on in the background: see Backlog.Erasures
	Held      error // why the contents of her files are not deleted yet, or nil
}

// Erase ends a customer's grants, and permanently removes their places, files, trash, grants, receipts, profile and usage.
// It also deletes their orphans (stored contents that no row refers to), and their folders at an upstream. A restore with
// the journal erases the customer again. After a failure the customer stays blocked, and Sweep finishes the erase.
//
// Each gate has its own cache of records, so call Erase at every gate. known is false if the stores had no data of the
// customer.
//
// Erase searches the whole vault before it returns. For a large vault, use BeginErase.
func (cs *Customers) Erase(ctx context.Context, passport registry.ID) (known bool, _ error) {
	const searchNow = true
	done, err := cs.erase(ctx, passport, searchNow)
	if err == nil && done.Held != nil {
		err = fmt.Errorf("the customer's files are still in the bucket: %w", done.Held)
	}
	return done.Known, err
}

// BeginErase is like Erase, but its cost does not grow with the vault. Unless SearchesAtOnce, it leaves the search for the
// customer's orphans, invitations and other remains to the background, where one pass serves all waiting erasures.
func (cs *Customers) BeginErase(ctx context.Context, passport registry.ID) (Erased, error) {
	small, _ := cs.SearchesAtOnce(ctx) // a bucket that is down must not keep her grants alive
	return cs.erase(ctx, passport, small)
}

// SearchesAtOnce reports whether the vault is so small that a search of it takes no noticeable time.
func (cs *Customers) SearchesAtOnce(ctx context.Context) (bool, error) {
	return cs.orphans.isSmall(ctx)
}

func (cs *Customers) erase(ctx context.Context, passport registry.ID, searchNow bool) (done Erased, _ error) {
	err := cs.markErasing(ctx, passport)
	switch {
	case err == nil:
		done.Known = true
		err = cs.finishErase(ctx, passport)
	case errors.Is(err, vault.NotFound):
		done.Known, err = cs.eraseUnknown(ctx, passport, searchNow)
	}
	if err != nil {
		return done, err
	}

	// Blobs are deleted by jobs, which a copy holds back. At an upstream, the operator's request deletes directly.
	if cs.orphans.blobs != nil {
		done.Held = cs.cleanup.ownership.hold(ctx)
	}
	done.Searching = !searchNow

	failures := []error{cs.parties.forget(passport)}
	failures = append(failures, cs.runJobs(ctx))
	if searchNow && done.Held == nil {
		failures = append(failures, cs.cleanup.finish(ctx, prefixErasedFiles))
	}
	if searchNow {
		failures = append(failures, cs.cleanup.finish(ctx, prefixErasedRows))
	}
	return done, errors.Join(failures...)
}

// eraseUnknown queues the search for the orphans of a passport that the store does not know, as after a rollback. With
// searchNow it reports whether there are any.
func (cs *Customers) eraseUnknown(ctx context.Context, passport registry.ID, searchNow bool) (found bool, _ error) {
	if searchNow {
		orphans, err := cs.orphans.find(ctx, nameOrigin{provider: cs.provider.id, customer: passportAlias(passport)}.matches)
		if errors.Is(err, errors.ErrUnsupported) {
			return false, nil
		}
		if len(orphans) == 0 {
			return false, err
		}
		found = true
	}

	return found, cs.store.update(ctx, passport, func(t *txn) error {
		t.queueErasure(prefixErasedFiles, waitingErasure{Customer: passportAlias(passport)}, cs.now())
		return nil
	})
}

// markErasing blocks a customer, and writes her erase to the journal.
func (cs *Customers) markErasing(ctx context.Context, passport registry.ID) error {
	return cs.update(ctx, passport, func(t *txn, a account) error {
		if a.Erasing {
			return nil
		}

		now := cs.now()

		// The journal may have a block of this passport. Cancel it, or a replay would block the customer after they join
		// again.
		if a.BlockAct != 0 {
			t.recordEntry(passport, now, journalEntry{kind: entryUnblock, subject: alias(string(passport))})
		}
		counter := t.recordEntry(passport, now, journalEntry{kind: entryErase, subject: t.customer(passport).alias(passport)})

		a.Blocked = true
		a.Erasing = true
		a.Counter = counter
		a.BlockAct = counter
		t.putAccount(passport, a)
		t.schedule(now.Add(10*time.Minute), jobErase, string(passport)) // resumes the erase after a failure
		return nil
	})
}

// finishErase removes the data of a customer whom Erase has marked as erasing. For any other passport it does nothing.
func (cs *Customers) finishErase(ctx context.Context, passport registry.ID) error {
	var a account
	var ownPlaces []place
	err := cs.store.view(ctx, func(t *txn) error {
		a = t.account(passport)
		ownPlaces = t.placesOf(passport)
		return nil
	})
	if err != nil || !a.Erasing {
		return err
	}

	if err := cs.provider.requireIdentity(ctx); err != nil { // receipts need the id of the gate's key
		return err
	}
	const anyPlace = ""
	if err := cs.grants.revokeAll(ctx, passport, anyPlace); err != nil {
		return err
	}

	for _, p := range ownPlaces {
		if err := cs.backend.clearPlace(ctx, p.Path); err != nil {
			return err
		}
	}

	e := erasure{store: cs.store, trash: cs.trash, now: cs.now, holder: passport}
	if err := e.run(ctx); err != nil {
		return err
	}
	return cs.parties.forget(passport)
}
