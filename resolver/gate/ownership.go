package gate

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// This file keeps a restored copy of a gate from acting as the original (DESIGN.md, "Copies"). The two have different
// stores, but may have the same bucket or upstream. A file that is garbage in one store can be live in the other.

const (
	markInterval = 10 * time.Second // between two renewals of the mark
	markWatch    = 25 * time.Second // how long a mark must stay unchanged before its gates count as stopped
	rivalMemory  = 5 * time.Minute  // how long the mark of another store stops deletions
)

// ErrBucketInUse says that a running gate with another store uses the bucket.
var ErrBucketInUse = errors.New("a running gate with another database uses this bucket")

var errUnpromoted = errors.New("this gate was restored from a backup, and its jobs delete nothing in the bucket or the upstream: " +
	`if it replaces the original gate for good, run "dcann gate promote"`)

// copyRow says that a store was filled from a backup, and is not yet promoted.
type copyRow struct {
	// Heir is the id of the journal with which the store was migrated. The start of a gate with that journal
	// promotes the store.
	Heir string `cbor:",omitempty"`
}

// mark is what running gates write into their bucket. It has no time: a reader only looks whether it changes.
type mark struct {
	store    string // gateRow.id; empty if the bucket has no mark
	nonce    string
	readOnly bool
}

// readMark returns the mark of a provider's gates.
func readMark(ctx context.Context, bucket storage.Marker, provider registry.ID) (mark, error) {
	text, err := bucket.ReadMark(ctx, Alias(provider))
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		return mark{}, err
	}

	fields := strings.Fields(text)
	if len(fields) < 3 {
		return mark{}, nil
	}
	return mark{store: fields[0], nonce: fields[1], readOnly: fields[2] == "true"}, nil
}

// watchMark returns ErrBucketInUse if a gate renews its mark within markWatch. It returns nil as soon as it sees a mark for
// which harmless is true.
func watchMark(ctx context.Context, blobs storage.Blobs, provider registry.ID, harmless func(mark) bool) error {
	bucket, ok := blobs.(storage.Marker)
	if !ok {
		return nil
	}
	first, err := readMark(ctx, bucket, provider)
	if err != nil || first.store == "" || harmless(first) {
		return err
	}

	for range markWatch / time.Second {
		if !sleep(ctx, time.Second) {
			return ctx.Err()
		}
		latest, err := readMark(ctx, bucket, provider)
		if err != nil || harmless(latest) {
			return err
		}
		if latest != first {
			return ErrBucketInUse
		}
	}
	return nil
}

// ownership decides whether the gate's jobs may delete files, and renews the gate's mark.
type ownership struct {
	store     store
	storeID   string
	blobs     storage.Blobs // nil with an upstream
	provider  registry.ID
	readOnly  bool
	takesOver bool // the provider has accepted the loss of the store whose mark the bucket may have

	mu         sync.Mutex
	marked     bool      // this gate has written the mark
	rivalUntil time.Time // by the monotonic clock
	failure    error     // of the last renewal
}

// hold returns why the gate's jobs must not delete files now, or nil. A directory of files is always the gate's own.
func (o *ownership) hold(ctx context.Context) error {
	if err := o.knownHold(ctx); err != nil {
		return err
	}

	o.mu.Lock()
	marked := o.marked
	o.mu.Unlock()
	if bucket, ok := o.blobs.(storage.Marker); ok && !marked { // it may have been replaced while it was stopped
		if err := o.lookForRival(ctx, bucket); err != nil {
			return err
		}
	}
	return o.knownHold(ctx)
}

// knownHold is like hold, but does not ask the bucket.
func (o *ownership) knownHold(ctx context.Context) error {
	if _, inBucket := o.blobs.(storage.Marker); !inBucket && o.blobs != nil {
		return nil
	}

	isCopy, err := o.store.read(ctx, keyCopy, new(rawValue))
	if err != nil {
		return err
	}
	if isCopy {
		return errUnpromoted
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if time.Now().Before(o.rivalUntil) {
		return fmt.Errorf("%w, so this gate deletes no files: stop one of the two", ErrBucketInUse)
	}
	return nil
}

// promote makes a copy the original.
func (o *ownership) promote(ctx context.Context) error {
	if isCopy, err := o.store.read(ctx, keyCopy, new(rawValue)); !isCopy {
		return err
	}

	err := watchMark(ctx, o.blobs, o.provider, func(m mark) bool { return m.store == o.storeID })
	if errors.Is(err, ErrBucketInUse) {
		return fmt.Errorf("%w: stop that gate for good before you promote this one", err)
	} else if err != nil {
		return err
	}

	if bucket, ok := o.blobs.(storage.Marker); ok {
		if err := o.writeMark(ctx, bucket); err != nil {
			return err
		}
	}
	return o.store.update(ctx, keyGate, func(t *txn) error { t.delete(keyCopy); return nil })
}

// inherit promotes a migrated store if the gate has the journal of the migration.
func (t *txn) inherit(journal string) {
	var row copyRow
	if t.get(keyCopy, &row) && row.Heir == journal {
		t.delete(keyCopy)
	}
}

// keepMarking renews the mark until ctx is cancelled. A copy writes none.
func (o *ownership) keepMarking(ctx context.Context) {
	bucket, ok := o.blobs.(storage.Marker)
	if !ok {
		return
	}

	isCopy := true
	for {
		if isCopy { // an original does not ask again, so it also marks while its database is down
			found, err := o.store.read(ctx, keyCopy, new(rawValue))
			isCopy = found || err != nil
		}
		if !isCopy {
			o.renew(ctx, bucket)
		}
		if !sleep(ctx, markInterval) {
			return
		}
	}
}

// renew writes the mark, and notices if a gate with another store has replaced the last one.
func (o *ownership) renew(ctx context.Context, bucket storage.Marker) {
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

func (o *ownership) writeMark(ctx context.Context, bucket storage.Marker) error {
	return bucket.WriteMark(ctx, Alias(o.provider), fmt.Sprintln(o.storeID, randomName(), o.readOnly))
}

// lookForRival notes if the mark is that of another store.
func (o *ownership) lookForRival(ctx context.Context, bucket storage.Marker) error {
	o.mu.Lock()
	marked := o.marked
	o.mu.Unlock()

	found, err := readMark(ctx, bucket, o.provider)
	predecessor := !marked && (found.readOnly || o.takesOver) // after a migration, or an accepted loss
	if found.store == "" || found.store == o.storeID || predecessor {
		return err
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	o.rivalUntil = time.Now().Add(rivalMemory)
	return nil
}

// warnings returns the lines for Gate.Ready.
func (o *ownership) warnings(ctx context.Context) (all []string) {
	if err := o.knownHold(ctx); err != nil {
		all = append(all, err.Error())
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if o.failure != nil && !errors.Is(o.failure, storage.ErrUnavailable) { // storeHealth reports an outage
		all = append(all, "the gate cannot renew its mark in the bucket, so a restore would not notice that it runs: "+o.failure.Error())
	}
	return all
}
