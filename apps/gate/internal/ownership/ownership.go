package ownership

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// This file keeps a copy of a gate from acting as the original (DESIGN.md, "Copies"). The two have different
// stores, but may have the same bucket or upstream. A file that is garbage in one store can be live in the other.

const (
	markInterval = 10 * time.Second // between two renewals of the mark
	markWatch    = 25 * time.Second // how long a mark must stay unchanged before its gates count as stopped
	rivalMemory  = 5 * time.Minute  // how long the mark of another store stops deletions
	listingWait  = 3 * time.Second  // how long an owner may take to list a new gate
)

// ErrBucketInUse says that a running gate with another store uses the bucket.
var ErrBucketInUse = errors.New("a running gate with another database uses this bucket")

var errNeedsPromotion = errors.New("its jobs delete nothing in the bucket or the upstream: " +
	`if it replaces the original gate for good, run "dcann gate promote"`)

// The reasons why a gate needs a promotion.
var (
	errUnpromoted = fmt.Errorf("this gate was restored from a backup, and %w", errNeedsPromotion)
	errBehindMark = fmt.Errorf("this gate's database lacks writes of the last gate that used the bucket, so %w", errNeedsPromotion)
	errNotOwner   = fmt.Errorf("this gate has a new journal, and none of the database's earlier gates has seen it. "+
		"It may run on a copy of the database, so %w", errNeedsPromotion)
)

// IsHold tells a reason of Claim.Hold from a failure to read the store or the bucket.
func IsHold(err error) bool {
	return errors.Is(err, errNeedsPromotion) || errors.Is(err, ErrBucketInUse)
}

// CopyRow says that a store is a copy, as after a restore, and is not yet promoted.
type CopyRow struct {
	// Heir is the id of the journal with which the store was migrated. The start of a gate with that journal
	// promotes the store.
	Heir string `cbor:",omitempty"`

	Behind bool   `cbor:",omitempty"` // DemoteIfBehind has written the row, and not a restore
	Branch string `cbor:",omitempty"` // a random name, if Behind; a restored store has a new id instead
}

// Claim decides whether the gate's jobs may delete files, and renews the gate's mark.
type Claim struct {
	Store     rows.Store
	Guard     *rollback.Guard // has the ids of the store and the journal
	Blobs     storage.Blobs   // nil with an upstream
	Provider  registry.ID
	ReadOnly  bool
	TakesOver bool // the provider has accepted the loss of the store whose mark the bucket may have

	listing sync.Once // runs awaitListing

	mu         sync.Mutex
	marked     bool      // this gate has written the mark
	rivalUntil time.Time // by the monotonic clock
	failure    error     // of the last renewal
}

// Hold returns why the gate's jobs must not delete files now, or nil. A directory of files is always the gate's own.
func (o *Claim) Hold(ctx context.Context) error {
	if err := o.knownHold(ctx); err != nil {
		return err
	}

	bucket, ok := o.Blobs.(storage.Marker)
	if !ok || o.hasMarked() {
		return nil
	}

	// The gate may have been replaced while it was stopped.
	if err := o.lookForRival(ctx, bucket); err != nil {
		return err
	}
	return o.knownHold(ctx)
}

// knownHold is like Hold, but does not ask the bucket.
func (o *Claim) knownHold(ctx context.Context) error {
	if _, inBucket := o.Blobs.(storage.Marker); !inBucket && o.Blobs != nil {
		return nil
	}

	if err := o.requireOriginal(ctx); err != nil {
		return err
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if time.Now().Before(o.rivalUntil) {
		return fmt.Errorf("%w, so this gate deletes no files: stop one of the two", ErrBucketInUse)
	}
	return nil
}

// requireOriginal returns an error if the store is a copy, may be one, or cannot be read.
func (o *Claim) requireOriginal(ctx context.Context) error {
	return o.Store.View(ctx, func(t *rows.Txn) error {
		var row CopyRow
		isCopy := t.Get(rows.KeyCopy, &row)
		switch {
		case isCopy && row.Behind:
			return errBehindMark
		case isCopy:
			return errUnpromoted
		case !rollback.IsOwner(t, o.Guard.StoreID(), o.Guard.JournalID()):
			return errNotOwner
		}
		return nil
	})
}

// Branch tells a copied database from its original, which has the same id. A promotion leaves it as it is.
func (o *Claim) Branch(ctx context.Context) (branch string, _ error) {
	o.listing.Do(func() { o.awaitListing(ctx) })

	return rows.Query(ctx, o.Store, func(t *rows.Txn) string { return branchOf(t, o.Guard.StoreID(), o.Guard.JournalID()) })
}

// awaitListing keeps a gate that has just joined production from having a branch of its own for a moment.
func (o *Claim) awaitListing(ctx context.Context) {
	const pause = 100 * time.Millisecond
	for range listingWait / pause {
		listed, err := rows.Query(ctx, o.Store, func(t *rows.Txn) bool {
			return rollback.IsOwner(t, o.Guard.StoreID(), o.Guard.JournalID())
		})
		if err != nil || listed || !timeutil.Sleep(ctx, pause) {
			return
		}
	}
}

func branchOf(t *rows.Txn, storeID, journal string) string {
	var row CopyRow
	switch {
	case !rollback.IsOwner(t, storeID, journal):
		return journal
	case t.Get(rows.KeyCopy, &row):
		return row.Branch
	}
	return rollback.OwnersBranch(t, storeID)
}

// Promote makes a copy the original.
func (o *Claim) Promote(ctx context.Context) error {
	if err := o.requireOriginal(ctx); !errors.Is(err, errNeedsPromotion) {
		return err
	}

	// A copied database has the original's id, so the id in the mark proves nothing. But if the mark's writer runs on this
	// store, it makes this gate an owner.
	err := WatchMark(ctx, o.Blobs, o.Provider, func(Mark) bool { return o.requireOriginal(ctx) == nil })
	if errors.Is(err, ErrBucketInUse) {
		return fmt.Errorf("%w: stop that gate for good before you promote this one", err)
	} else if err != nil {
		return err
	}

	if bucket, ok := o.Blobs.(storage.Marker); ok {
		if err := o.writeMark(ctx, bucket); err != nil {
			return err
		}
	}
	return o.Store.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		promoteStore(t, o.Guard.StoreID(), o.Guard.JournalID())
		return nil
	})
}

func promoteStore(t *rows.Txn, storeID, journal string) {
	branch := branchOf(t, storeID, journal)
	t.Delete(rows.KeyCopy)
	rollback.AddOwners(t, storeID, journal, branch)
}

// DemoteIfBehind makes the store a copy if an owner starts on it, and it lacks the commit that the bucket's mark names. That
// finds a database which was copied together with a journal. It must precede the gate's first heartbeat, which raises a stamp.
func DemoteIfBehind(t *rows.Txn, storeID, journal string, m Mark) {
	if m.store != storeID || !rollback.IsOwner(t, storeID, journal) {
		return
	}

	var row CopyRow
	t.Get(rows.KeyCopy, &row)
	if !row.Behind && rollback.StoredStamp(t, m.journal) < m.stamp {
		t.Put(rows.KeyCopy, CopyRow{Behind: true, Branch: rows.RandomName()})
	}
}

// Inherit promotes a migrated store if the gate has the journal of the migration.
func Inherit(t *rows.Txn, storeID, journal string) {
	var row CopyRow
	if t.Get(rows.KeyCopy, &row) && row.Heir == journal {
		promoteStore(t, storeID, journal)
	}
}

// KeepMarking renews the mark until ctx is cancelled. A copy writes none.
func (o *Claim) KeepMarking(ctx context.Context) {
	bucket, ok := o.Blobs.(storage.Marker)
	if !ok {
		return
	}

	isOriginal := false
	for {
		// Without an answer the last one holds, so an original also marks while its database is down.
		limited, cancel := context.WithTimeout(ctx, markInterval/2)
		err := o.requireOriginal(limited)
		cancel()
		if err == nil || errors.Is(err, errNeedsPromotion) {
			isOriginal = err == nil
		}

		if isOriginal {
			o.renew(ctx, bucket)
		}
		if !timeutil.Sleep(ctx, markInterval) {
			return
		}
	}
}

// renew writes the mark, and notices if a gate with another store has replaced the last one.
func (o *Claim) renew(ctx context.Context, bucket storage.Marker) {
	ctx, cancel := context.WithTimeout(ctx, markInterval)
	defer cancel()
	err := o.lookForRival(ctx, bucket)
	if err == nil {
		err = o.writeMark(ctx, bucket)
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if err == nil {
		o.marked = true
	}
	o.failure = err
}

func (o *Claim) writeMark(ctx context.Context, bucket storage.Marker) error {
	text := fmt.Sprintln(o.Guard.StoreID(), rows.RandomName(), o.ReadOnly, o.Guard.JournalID(), o.Guard.OwnStamp())
	return bucket.WriteMark(ctx, rows.PassportAlias(o.Provider), text)
}

func (o *Claim) hasMarked() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.marked
}

// lookForRival notes if the mark is that of another store.
func (o *Claim) lookForRival(ctx context.Context, bucket storage.Marker) error {
	marked := o.hasMarked()
	found, err := ReadMark(ctx, bucket, o.Provider)
	predecessor := !marked && (found.ReadOnly || o.TakesOver) // after a migration, or an accepted loss
	if found.store == "" || found.store == o.Guard.StoreID() || predecessor {
		return err
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	o.rivalUntil = time.Now().Add(rivalMemory)
	return nil
}

// Warnings returns the lines for gate.Gate.Checks.
func (o *Claim) Warnings(ctx context.Context) (all []string) {
	if err := o.knownHold(ctx); err != nil {
		all = append(all, err.Error())
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if o.failure != nil && !errors.Is(o.failure, storage.ErrUnavailable) { // storeHealth reports an outage
		all = append(all, "the gate cannot renew its heartbeat in the bucket, "+
			"so a restore would not notice that it runs: "+o.failure.Error())
	}
	return all
}
