package rollback

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// A store can be rolled back, that is, lose committed writes, as in a database failover. A lost revocation would give a company
// its access back. So the gate also appends each revocation and deletion to a local file, the revocation journal. When it finds
// that the store was rolled back, it replays the journal: it applies the entries to the store again.

// Guard wraps the store for the rest of the gate, and keeps revocations and deletions in force across a rollback (apps/DESIGN.md,
// section 7). It appends each transaction's entries to the journal. It also delays reads and writes until it has verified the
// store, that is, checked the store for a rollback.
//
// The check (rollback.go) uses stamps: counters in the store that each update raises. The gate remembers their values. If a stamp
// in the store is lower than the remembered value, commits were lost.
type Guard struct {
	storage.Rows // the underlying store

	journal   *journal.File
	stamps    *stamps
	reconnect storage.ReconnectingStore // nil for an embedded, file-based store
	replay    ReplayFunc
	now       func() time.Time
	log       *slog.Logger
	readOnly  bool

	// Requests may use the store only while verified >= generation(). A suspected rollback increments invalidations, which raises
	// the generation and so forces a new verification.
	invalidations, verified atomic.Uint64

	state atomic.Pointer[RestoreState] // the pointer is replaced whenever earlier reads of the store may be wrong

	// The pending map holds the grant revocations and replacements that are in the journal, but that the store failed to save. It
	// maps a grant.Name to a journal.GrantEnding.
	pending sync.Map

	// dirty is true if an update has run or failed since the last heartbeat. The heartbeat is a periodic write to the store. It
	// shows other gates that this gate is running, and how much of this gate's journal the store contains.
	dirty atomic.Bool

	replaced atomic.Bool // the last verification found a different store

	mu sync.Mutex

	// An update also stores each journal entry as a job row, in case the append to the journal fails. journaledKeys lists the job
	// rows whose entries have been appended. The next heartbeat deletes these rows.
	journaledKeys []string

	// checkLock is a mutex that supports a timeout. It is held during a verification, and guards the fields below.
	checkLock chan struct{}
	// needsReplay is true from startup until the journal has been replayed. That replay also clears stampsMissing.
	needsReplay   bool
	stampsMissing bool // the gate's last run saved no stamps for this store

	lastHeartbeat  time.Time
	journalWarning string // reported by Check until the gate restarts
	// stopped has an entry for each gate that was stopped at the last verification. It maps the ID of the gate's journal to the
	// journal's size.
	stopped map[string]int64
	closing bool
}

// RestoreState is the part of the store's restore and rollback history that request handling depends on.
type RestoreState struct {
	restored int64 // Unix time of the last restore or rollback; 0 if there was none

	// paused is the time of the latest restore that still awaits a journal, or 0. A grant whose rows.Grant.Restored is older
	// allows nothing, because the store may have lost its revocation.
	paused int64
}

// ReplayFunc applies the lines of a revocation journal to a store. It skips the entries in skipEntries.
type ReplayFunc func(ctx context.Context, s rows.Store, journalLines io.Reader, skipEntries map[string]bool) (changes int, _ error)

type Options struct {
	Replay   ReplayFunc
	Now      func() time.Time
	Log      *slog.Logger
	ReadOnly bool // gate.Config.ReadOnly
}

// NewGuard returns a guard that owns the journal j. The lastRun argument is the marker file, in which the gate's previous run
// saved its stamps. That run may have used a different store.
func NewGuard(ctx context.Context, s rows.Store, c Options, j *journal.File, storeRow rows.StoreInfo, lastRun LastRunMarker) (*Guard, error) {
	gd := &Guard{
		Rows:    s.Rows,
		journal: j,
		replay:  c.Replay,
		stamps: &stamps{store: s, journal: j.ID(), now: c.Now, changed: make(chan struct{}, 1), seen: []int64{0},
			storeID: storeRow.StoreID(), restored: storeRow.Restored},
		now:         c.Now,
		log:         c.Log,
		readOnly:    c.ReadOnly,
		checkLock:   make(chan struct{}, 1),
		needsReplay: true,
	}
	gd.reconnect, _ = s.Rows.(storage.ReconnectingStore)
	gd.state.Store(&RestoreState{restored: storeRow.Restored})
	gd.invalidations.Store(1) // the store starts out unverified

	hasCustomers, err := s.HasRows(ctx, rows.PrefixStrandFolder)
	if err != nil {
		return nil, err
	}

	// Decide whether the stamps of the last run apply to this store.
	switch {
	case lastRun.store == storeRow.StoreID(): // the same store as in the last run
		gd.stamps.resume(lastRun.stamps)
		gd.stamps.restored = lastRun.restored
	case !hasCustomers: // a different store that has no customers
		gd.stampsMissing = true
		lastRun.LastWrite = 0
	case lastRun.IsDataMissingFrom(storeRow): // the store lacks data, and the operator has accepted that: treat it as a rollback
		gd.stamps.resume(lastRun.stamps)
	default: // a restored or migrated store, or no marker file
		gd.stampsMissing = true
	}
	gd.stamps.lastWrite.Store(lastRun.LastWrite)

	if err := gd.stamps.open(j.Path() + markerSuffix); err != nil {
		c.Log.Warn("the gate's marker file (*.seen) beside the revocation journal cannot be written: "+
			"the next start may not notice a wrong or older store", "error", err)
	}
	return gd, nil
}

// KeepMarkerFileUpdated keeps the marker file up to date until ctx is cancelled.
func (gd *Guard) KeepMarkerFileUpdated(ctx context.Context) { gd.stamps.saveLoop(ctx) }

// Stop writes a last heartbeat, which records a clean stop and the journal's offset. The next start then has nothing to
// replay.
func (gd *Guard) Stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), MaxWaitForRollbackCheck)
	defer cancel()

	_ = gd.withCheckLock(ctx, func() error { gd.closing = true; return nil })
	gd.dirty.Store(true)
	_, _ = gd.Check(ctx)
	return gd.CloseFiles()
}

// CloseFiles closes the marker file and the journal, without a last heartbeat.
func (gd *Guard) CloseFiles() error {
	return errors.Join(gd.stamps.close(), gd.journal.Close())
}

// generation returns a number that rises whenever the store may have been rolled back: with each invalidation, and with each
// new connection to a database server.
func (gd *Guard) generation() uint64 {
	if gd.reconnect == nil {
		return gd.invalidations.Load()
	}
	return gd.invalidations.Load() + gd.reconnect.Generation()
}

var errVerifying = &grant.Error{Reason: vault.Unavailable, RetryAfter: 2 * time.Second,
	Detail: "the vault is comparing its store with its journal; try again later"}

// MaxWaitForRollbackCheck is how long a request waits for a verification that another goroutine is running.
const MaxWaitForRollbackCheck = 5 * time.Second

func (gd *Guard) withCheckLock(ctx context.Context, fn func() error) error {
	select {
	case gd.checkLock <- struct{}{}:
		defer func() { <-gd.checkLock }()
		return fn()
	case <-time.After(MaxWaitForRollbackCheck):
		return errVerifying
	case <-ctx.Done():
		return ctx.Err()
	}
}

// ensureVerified verifies the store, unless it has been verified in the current generation.
func (gd *Guard) ensureVerified(ctx context.Context) error {
	generation := gd.generation()
	if gd.verified.Load() >= generation {
		return nil
	}
	return gd.withCheckLock(ctx, func() error {
		if gd.verified.Load() >= generation {
			return nil
		}
		return gd.verify(ctx)
	})
}

// ReadWithRollbackCheck calls read(), and then makes sure that the store is verified. If read() may have seen a rolled-back
// store, ReadWithRollbackCheck calls it again.
func (gd *Guard) ReadWithRollbackCheck(ctx context.Context, read func() error) error {
	for {
		before := gd.state.Load()
		err := read()
		if err := gd.ensureVerified(ctx); err != nil {
			return err
		}
		if gd.state.Load() == before {
			return err
		}
	}
}

// EffectiveGrantState returns the state of a grant, adjusted for two things that its row does not show: a revocation or
// replacement that the store failed to save, and the pause after a rollback.
func (gd *Guard) EffectiveGrantState(grantName grant.Name, row *rows.Grant) grant.Deposit {
	d := row.Deposit
	if ending, ok := gd.pending.Load(grantName); ok && !row.IsRevokedOrReplaced() {
		return ending.(journal.GrantEnding).ApplyTo(d)
	}
	if d.Stopped == "" && row.Restored < gd.state.Load().paused {
		d.Stopped = grant.Paused
	}
	return d
}

// EnforceUnsavedRevocation makes this gate enforce a revocation or replacement that the store failed to save. It reports whether
// the entry was written to the journal.
func (gd *Guard) EnforceUnsavedRevocation(ending journal.GrantEnding) bool {
	_, known := gd.pending.LoadOrStore(ending.Grant, ending)
	err := gd.journal.Append(journal.Entry{Ending: ending}.String())
	if err != nil && !known {
		gd.pending.Delete(ending.Grant)
	}
	return err == nil
}

// View implements storage.Rows. It fails if the store was replaced while the gate ran.
func (gd *Guard) View(ctx context.Context, fn func(storage.Reader) error) error {
	if gd.replaced.Load() {
		return ErrStoreReplaced
	}
	return gd.Rows.View(ctx, fn)
}

var errUnverified = errors.New("the gate cannot use its store until it has checked the store for a rollback")

// Update implements storage.Rows. It runs fn only on a verified store, and appends fn's entries to the journal after the
// commit.
func (gd *Guard) Update(ctx context.Context, fn func(storage.Tx) error) error {
	// Allow many attempts, because each new connection of a growing pool raises the store's generation, and so forces a retry.
	for range 100 {
		if err := gd.ensureVerified(ctx); err != nil {
			return err
		}
		switch err := gd.updateOnce(ctx, fn); {
		case errors.Is(err, errRolledBack):
			gd.invalidations.Add(1)
		case !errors.Is(err, errUnverified):
			return err
		}
	}
	return errVerifying
}

// updateOnce makes a single attempt for Update. It returns errUnverified or errRolledBack, without running fn, if the store must
// be verified first.
func (gd *Guard) updateOnce(ctx context.Context, fn func(storage.Tx) error) error {
	defer gd.dirty.Store(true)

	// Each update raises a stamp row. Concurrent updates take different slots, so that they do not all wait for the same row.
	slot := gd.stamps.acquireSlot()
	defer gd.stamps.releaseSlot(slot)
	var committed *stampedTx
	err := gd.stamps.update(ctx, slot, func(tx *stampedTx) error {
		if gd.verified.Load() < gd.generation() {
			return errUnverified
		}
		committed = tx
		return fn(tx)
	})
	if err == nil && committed.wroteCustomerData && !gd.readOnly {
		gd.stamps.recordWrite()
	}

	if err != nil || len(committed.entries) == 0 {
		return err
	}

	if err := gd.journal.Append(committed.entries...); err != nil {
		gd.log.Error("the revocation journal could not be written: the gate will retry", "error", err)
		return nil // the update is committed, and its jobs will append the journal entries later
	}

	gd.mu.Lock()
	defer gd.mu.Unlock()
	gd.journaledKeys = append(gd.journaledKeys, committed.jobKeys...)
	return nil
}

// internalRows is the store for the guard's own updates. These updates do not wait for a verification, and add no journal
// entries.
type internalRows struct {
	storage.Rows
	stamps *stamps
}

func (r internalRows) Update(ctx context.Context, fn func(storage.Tx) error) error {
	// journal.QueueEntry adds a journal entry whenever it is given a *stampedTx. Wrap tx to hide that type, so that fn adds no
	// entries.
	return r.stamps.update(ctx, guardSlot, func(tx *stampedTx) error { return fn(struct{ storage.Tx }{tx}) })
}

func (gd *Guard) internalStore() rows.Store {
	s := gd.stamps.store
	s.Rows = internalRows{s.Rows, gd.stamps}
	return s
}
