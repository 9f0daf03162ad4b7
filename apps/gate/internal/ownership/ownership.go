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

// This file keeps a copy of a gate from acting as the original (DESIGN.md, "Copies"). The copy and the original have different
// stores, but may share a bucket or an upstream. A file that is garbage in one store can be live in the other.

const (
	heartbeatInterval = 10 * time.Second // the time between two renewals of the bucket's heartbeat
	heartbeatWatch    = 25 * time.Second // the gates are considered stopped once their heartbeat is unchanged for this long
	rivalMemory       = 5 * time.Minute  // how long the gate suspends deletions after it sees another store's heartbeat
	listingWait       = 3 * time.Second  // how long a new gate waits to be added to the store's owners
)

// ErrBucketInUse means that a running gate with a different store uses the bucket.
var ErrBucketInUse = errors.New("a running gate with another database uses this bucket")

var errNeedsPromotion = errors.New("its jobs delete nothing in the bucket or the upstream: " +
	`if it replaces the original gate for good, run "dcann gate promote"`)

// The reasons why a gate needs a promotion.
var (
	errUnpromoted      = fmt.Errorf("this gate was restored from a backup, and %w", errNeedsPromotion)
	errBehindHeartbeat = fmt.Errorf("this gate's database lacks writes of the last gate that used the bucket, so %w", errNeedsPromotion)
	errNotOwner        = fmt.Errorf("this gate has a new journal, and none of the database's earlier gates has seen it. "+
		"It may run on a copy of the database, so %w", errNeedsPromotion)
)

// IsDeletionBlocked reports whether an error from DeletionGuard.CheckMayDelete is a deliberate refusal, as opposed to a failure
// to read the store or the bucket.
func IsDeletionBlocked(err error) bool {
	return errors.Is(err, errNeedsPromotion) || errors.Is(err, ErrBucketInUse)
}

// StoreCopyMarker flags a store as a copy, for example after a restore. Promotion deletes the row.
type StoreCopyMarker struct {
	// Heir is the ID of the revocation journal that was used when the store was migrated. The store is promoted when a gate
	// starts with that journal.
	Heir string `cbor:",omitempty"`

	Behind bool `cbor:",omitempty"` // true if DetectAndFlagCopiedStore wrote this row, false if a restore did
	// Branch is a random name for the copy. It is set only if Behind is true, because a restored store has a new ID instead.
	Branch string `cbor:",omitempty"`
}

// DeletionGuard decides whether the gate's jobs may delete files, and renews the gate's heartbeat in the bucket.
type DeletionGuard struct {
	Store     rows.Store
	Guard     *rollback.Guard // provides the IDs of the store and the journal
	Blobs     storage.Blobs   // nil if the files are at an upstream
	Provider  registry.ID
	ReadOnly  bool
	TakesOver bool // the provider has accepted the loss of the previous store, so that store's heartbeat is ignored

	listing sync.Once // runs awaitListing

	mu             sync.Mutex
	wroteHeartbeat bool      // this gate has written a heartbeat to the bucket
	rivalUntil     time.Time // deletions are suspended until this time, by the monotonic clock
	failure        error     // result of the last heartbeat renewal
}

// CheckMayDelete returns an error if the gate's jobs must not delete files now. Deletion from a local directory is always
// allowed, because no other gate shares it.
func (o *DeletionGuard) CheckMayDelete(ctx context.Context) error {
	if err := o.checkMayDeleteLocally(ctx); err != nil {
		return err
	}

	bucket, ok := o.Blobs.(storage.HeartbeatStore)
	if !ok || o.hasWrittenHeartbeat() {
		return nil
	}

	// Another gate may have replaced this one while it was stopped.
	if err := o.lookForRival(ctx, bucket); err != nil {
		return err
	}
	return o.checkMayDeleteLocally(ctx)
}

// checkMayDeleteLocally is like CheckMayDelete, but does not contact the bucket.
func (o *DeletionGuard) checkMayDeleteLocally(ctx context.Context) error {
	if _, inBucket := o.Blobs.(storage.HeartbeatStore); !inBucket && o.Blobs != nil {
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
func (o *DeletionGuard) requireOriginal(ctx context.Context) error {
	return o.Store.View(ctx, func(t *rows.Txn) error {
		var row StoreCopyMarker
		isCopy := t.Get(rows.KeyCopy, &row)
		switch {
		case isCopy && row.Behind:
			return errBehindHeartbeat
		case isCopy:
			return errUnpromoted
		case !rollback.IsStoreOwner(t, o.Guard.StoreID(), o.Guard.JournalID()):
			return errNotOwner
		}
		return nil
	})
}

// DatabaseCopyName returns a name that distinguishes a copied database from its original, since both have the same store ID. The
// original's name is "". A copy keeps its name when it is promoted.
func (o *DeletionGuard) DatabaseCopyName(ctx context.Context) (copyName string, _ error) {
	o.listing.Do(func() { o.awaitListing(ctx) })

	return rows.Query(ctx, o.Store, func(t *rows.Txn) string { return branchOf(t, o.Guard.StoreID(), o.Guard.JournalID()) })
}

// awaitListing waits up to listingWait for this gate to be added to the store's owners. Without the wait, DatabaseCopyName would
// briefly mistake a new production gate for a copy.
func (o *DeletionGuard) awaitListing(ctx context.Context) {
	const pause = 100 * time.Millisecond
	for range listingWait / pause {
		listed, err := rows.Query(ctx, o.Store, func(t *rows.Txn) bool {
			return rollback.IsStoreOwner(t, o.Guard.StoreID(), o.Guard.JournalID())
		})
		if err != nil || listed || !timeutil.Sleep(ctx, pause) {
			return
		}
	}
}

func branchOf(t *rows.Txn, storeID, journal string) string {
	var row StoreCopyMarker
	switch {
	case !rollback.IsStoreOwner(t, storeID, journal):
		return journal
	case t.Get(rows.KeyCopy, &row):
		return row.Branch
	}
	return rollback.PromotedDatabaseCopyName(t, storeID)
}

// PromoteCopyToOriginal makes a copy the original.
func (o *DeletionGuard) PromoteCopyToOriginal(ctx context.Context) error {
	if err := o.requireOriginal(ctx); !errors.Is(err, errNeedsPromotion) {
		return err
	}

	// Check whether the gate that writes the heartbeat uses another database. The heartbeat's store ID does not tell, because a
	// copied database keeps the original's ID. If both gates share one database, the other gate will add this one to the store's
	// owners, so stop watching the heartbeat as soon as this gate is an owner.
	err := CheckBucketNotInUse(ctx, o.Blobs, o.Provider, func(Heartbeat) bool { return o.requireOriginal(ctx) == nil })
	if errors.Is(err, ErrBucketInUse) {
		return fmt.Errorf("%w: stop that gate for good before you promote this one", err)
	} else if err != nil {
		return err
	}

	if bucket, ok := o.Blobs.(storage.HeartbeatStore); ok {
		if err := o.writeHeartbeat(ctx, bucket); err != nil {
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
	rollback.PutStoreOwners(t, storeID, journal, branch)
}

// DetectAndFlagCopiedStore flags the store as a copy if its database was copied together with the journal. Such a copy still
// lists the gate as an owner. It is recognised by its commit stamp (a commit counter), which is lower than the one in the
// bucket's heartbeat.
//
// Call this function before the gate writes its first heartbeat to the store, because that write advances a commit stamp.
func DetectAndFlagCopiedStore(t *rows.Txn, storeID, journalID string, heartbeat Heartbeat) {
	if heartbeat.store != storeID || !rollback.IsStoreOwner(t, storeID, journalID) {
		return
	}

	var row StoreCopyMarker
	t.Get(rows.KeyCopy, &row)
	if !row.Behind && rollback.StoredCommitStamp(t, heartbeat.journal) < heartbeat.stamp {
		t.Put(rows.KeyCopy, StoreCopyMarker{Behind: true, Branch: rows.RandomName()})
	}
}

// PromoteStoreIfMigrated clears the flag that marks a store as a copy, if a migration with the given journal created the store.
func PromoteStoreIfMigrated(t *rows.Txn, storeID, journalID string) {
	var row StoreCopyMarker
	if t.Get(rows.KeyCopy, &row) && row.Heir == journalID {
		promoteStore(t, storeID, journalID)
	}
}

// RenewHeartbeats renews the bucket's heartbeat until ctx is cancelled. A copy writes no heartbeat.
func (o *DeletionGuard) RenewHeartbeats(ctx context.Context) {
	bucket, ok := o.Blobs.(storage.HeartbeatStore)
	if !ok {
		return
	}

	isOriginal := false
	for {
		// If the store cannot be read, isOriginal keeps its value, so that the original gate still renews its heartbeat during a
		// database outage.
		limited, cancel := context.WithTimeout(ctx, heartbeatInterval/2)
		err := o.requireOriginal(limited)
		cancel()
		if err == nil || errors.Is(err, errNeedsPromotion) {
			isOriginal = err == nil
		}

		if isOriginal {
			o.renew(ctx, bucket)
		}
		if !timeutil.Sleep(ctx, heartbeatInterval) {
			return
		}
	}
}

// renew writes the heartbeat, after checking whether a gate with a different store has overwritten the previous one.
func (o *DeletionGuard) renew(ctx context.Context, bucket storage.HeartbeatStore) {
	ctx, cancel := context.WithTimeout(ctx, heartbeatInterval)
	defer cancel()
	err := o.lookForRival(ctx, bucket)
	if err == nil {
		err = o.writeHeartbeat(ctx, bucket)
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if err == nil {
		o.wroteHeartbeat = true
	}
	o.failure = err
}

func (o *DeletionGuard) writeHeartbeat(ctx context.Context, bucket storage.HeartbeatStore) error {
	text := fmt.Sprintln(o.Guard.StoreID(), rows.RandomName(), o.ReadOnly, o.Guard.JournalID(), o.Guard.LastCommitStamp())
	return bucket.WriteHeartbeat(ctx, rows.PassportAlias(o.Provider), text)
}

func (o *DeletionGuard) hasWrittenHeartbeat() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.wroteHeartbeat
}

// lookForRival suspends deletions for rivalMemory if the bucket's heartbeat was written by a gate with a different store.
func (o *DeletionGuard) lookForRival(ctx context.Context, bucket storage.HeartbeatStore) error {
	marked := o.hasWrittenHeartbeat()
	found, err := ReadHeartbeat(ctx, bucket, o.Provider)
	predecessor := !marked && (found.ReadOnly || o.TakesOver) // this gate replaces a migrated or lost store
	if found.store == "" || found.store == o.Guard.StoreID() || predecessor {
		return err
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	o.rivalUntil = time.Now().Add(rivalMemory)
	return nil
}

// ReadinessWarnings returns the ownership warnings that gate.Gate.ReadinessChecks reports.
func (o *DeletionGuard) ReadinessWarnings(ctx context.Context) (warnings []string) {
	if err := o.checkMayDeleteLocally(ctx); err != nil {
		warnings = append(warnings, err.Error())
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if o.failure != nil && !errors.Is(o.failure, storage.ErrUnavailable) { // storeHealth already warns of a bucket outage
		warnings = append(warnings, "the gate cannot renew its heartbeat in the bucket, "+
			"so a restore would not notice that it runs: "+o.failure.Error())
	}
	return warnings
}
