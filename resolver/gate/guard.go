package gate

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// guard keeps what takes access away final (DESIGN 7). It stands between the gate's parts and the store. It appends
// their acts to the journal, and lets nothing rest on a store that may have gone back. compare.go has its comparison.
type guard struct {
	storage.Rows // the store itself

	journal   *journal
	stamps    *stamps
	reconnect storage.Reconnector // nil for a store in a file
	replay    func(context.Context, store, io.Reader) (changed int, _ error)
	now       func() time.Time
	log       *slog.Logger
	readOnly  bool

	// The store is believed while settled has reached doubts plus the store's connections.
	doubts, settled atomic.Uint64

	state atomic.Pointer[restoreState] // replaced whenever what was read before may be wrong
	held  sync.Map                     // grant.Name to ending: in the journal, but the store has not taken it
	dirty atomic.Bool                  // something was written, or failed to be, since the last note

	replaced atomic.Bool // the last comparison has found another store

	mu     sync.Mutex
	copied []string // the rows of workJournal whose acts are in the journal

	turn chan struct{} // taken for a comparison; guards the fields below
	// unreplayed is set until the first replay. unstamped is set meanwhile if the file of stamps was missing.
	unreplayed, unstamped bool
	noted                 time.Time
	trouble               string           // a warning about the journal, until the next start
	stopped               map[string]int64 // stoppedGates at the last comparison
	closing               bool
}

// restoreState is what requests need to know of the store's restores.
type restoreState struct {
	restored int64 // the time of the last; 0 if never
	paused   int64 // a grant is paused unless its receipts know of this restore
}

// newGuard takes over the journal. last is what the gate has seen in its last run, maybe on another store.
func newGuard(ctx context.Context, s store, c Config, j *journal, own gateRow, last seenFile) (*guard, error) {
	gd := &guard{
		Rows:    s.Rows,
		journal: j,
		stamps: &stamps{store: s, journal: j.id, now: c.Resolver.Now, changed: make(chan struct{}, 1), seen: []int64{0},
			storeID: own.id(), restored: own.Restored},
		now:        c.Resolver.Now,
		log:        c.Log,
		readOnly:   c.ReadOnly,
		turn:       make(chan struct{}, 1),
		unreplayed: j.file != nil,
	}
	gd.reconnect, _ = c.Rows.(storage.Reconnector)
	gd.state.Store(&restoreState{restored: own.Restored})
	gd.doubts.Store(1)
	if j.file == nil {
		return gd, nil
	}
	var used bool
	if err := s.view(ctx, func(t *rows) error { used = t.hasPlaces(); return nil }); err != nil {
		return nil, err
	}
	switch {
	case last.store == own.id():
		gd.stamps.resume(last.stamps)
		gd.stamps.restored = last.restored
	case !used:
		gd.unstamped = true
		last.written = 0
	case last.missingFrom(own): // the provider has chosen an older store. It lacks these stamps, so holders learn of the loss
		gd.stamps.resume(last.stamps)
	default:
		gd.unstamped = true
	}
	gd.stamps.written.Store(last.written)
	if err := gd.stamps.open(c.Revocations + seenSuffix); err != nil {
		c.Log.Warn("the gate's marker file (*.seen) beside the revocation journal cannot be written: "+
			"the next start may not notice a wrong or older store", "error", err)
	}
	return gd, nil
}

// close notes how far the store has the journal, so that the next start has nothing to replay, and that the gate
// has stopped.
func (gd *guard) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), turnTime)
	defer cancel()
	_ = gd.inTurn(ctx, func() error { gd.closing = true; return nil })
	gd.dirty.Store(true)
	_, _ = gd.check(ctx)
	return errors.Join(gd.stamps.close(), gd.journal.close())
}

func (gd *guard) doubt() uint64 {
	if gd.reconnect == nil {
		return gd.doubts.Load()
	}
	return gd.doubts.Load() + gd.reconnect.Epoch()
}

var errComparing = &grant.Error{Reason: vault.Unavailable, RetryAfter: 2 * time.Second,
	Detail: "the vault is comparing its store with its journal; try again later"}

// turnTime is how long a request waits for a comparison that another has begun.
const turnTime = 5 * time.Second

func (gd *guard) inTurn(ctx context.Context, fn func() error) error {
	select {
	case gd.turn <- struct{}{}:
		defer func() { <-gd.turn }()
		return fn()
	case <-time.After(turnTime):
		return errComparing
	case <-ctx.Done():
		return ctx.Err()
	}
}

// settle returns once the store has been compared since the last reason for doubt.
func (gd *guard) settle(ctx context.Context) error {
	doubt := gd.doubt()
	if gd.settled.Load() >= doubt {
		return nil
	}
	return gd.inTurn(ctx, func() error {
		if gd.settled.Load() >= doubt {
			return nil
		}
		return gd.compare(ctx)
	})
}

// believe runs read, and runs it again if it may have seen a store that had gone back.
func (gd *guard) believe(ctx context.Context, read func() error) error {
	for {
		before := gd.state.Load()
		err := read()
		if err := gd.settle(ctx); err != nil {
			return err
		}
		if gd.state.Load() == before {
			return err
		}
	}
}

// deposit returns the state of a grant. It adds what the row does not say: an ending that the store has not taken,
// and the pause after the store has gone back.
func (gd *guard) deposit(name grant.Name, row *grantRow) grant.Deposit {
	d := row.Deposit
	if how, ok := gd.held.Load(name); ok && !row.ended() {
		return how.(ending).of(d)
	}
	if d.Stopped == "" && row.Restored < gd.state.Load().paused {
		d.Stopped = grant.Paused
	}
	return d
}

// hold makes an ending count at this gate, although the store has failed to take it. It reports whether the ending
// is in the journal.
func (gd *guard) hold(how ending) bool {
	if gd.journal.file == nil {
		return false
	}
	_, known := gd.held.LoadOrStore(how.Grant, how)
	err := gd.journal.append(act{ending: how}.String())
	if err != nil && !known {
		gd.held.Delete(how.Grant)
	}
	return err == nil
}

// View is that of the store, unless another store has taken its place.
func (gd *guard) View(ctx context.Context, fn func(storage.Reader) error) error {
	if gd.replaced.Load() {
		return errStoreReplaced
	}
	return gd.Rows.View(ctx, fn)
}

var errDoubt = errors.New("the gate cannot use its store until it has checked the store for a rollback")

// Update is that of the store. It runs fn only on a store that has been compared, and appends fn's acts afterwards.
func (gd *guard) Update(ctx context.Context, fn func(storage.Tx) error) error {
	for range 100 { // a growing pool of connections gives many reasons for doubt in a row
		if err := gd.settle(ctx); err != nil {
			return err
		}
		switch err := gd.updateOnce(ctx, fn); {
		case errors.Is(err, errWentBack):
			gd.doubts.Add(1)
		case !errors.Is(err, errDoubt):
			return err
		}
	}
	return errComparing
}

func (gd *guard) updateOnce(ctx context.Context, fn func(storage.Tx) error) error {
	believed := func(tx storage.Tx) error {
		if gd.settled.Load() < gd.doubt() {
			return errDoubt
		}
		return fn(tx)
	}
	defer gd.dirty.Store(true)
	if gd.journal.file == nil {
		return gd.Rows.Update(ctx, believed)
	}
	slot := gd.stamps.take()
	defer gd.stamps.release(slot)
	var done *stampedTx
	err := gd.stamps.update(ctx, slot, func(tx *stampedTx) error {
		done = tx
		return believed(tx)
	})
	if err == nil && done.data && !gd.readOnly {
		gd.stamps.noteWrite()
	}
	if err != nil || len(done.acts) == 0 {
		return err
	}
	if err := gd.journal.append(done.acts...); err != nil {
		gd.log.Error("the revocation journal could not be written: the gate will retry", "error", err)
		return nil
	}
	gd.mu.Lock()
	defer gd.mu.Unlock()
	gd.copied = append(gd.copied, done.work...)
	return nil
}

// ownRows is the store for the guard's own updates, which wait for no comparison and record no acts.
type ownRows struct {
	storage.Rows
	stamps *stamps
}

func (r ownRows) Update(ctx context.Context, fn func(storage.Tx) error) error {
	return r.stamps.update(ctx, 0, func(tx *stampedTx) error { return fn(struct{ storage.Tx }{tx}) })
}

func (gd *guard) own() store {
	s := gd.stamps.store
	if gd.journal.file != nil {
		s.Rows = ownRows{s.Rows, gd.stamps}
	}
	return s
}
