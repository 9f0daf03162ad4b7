package gate

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"log/slog"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/gate/internal/tasks"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// store gives typed, transactional access to the key-value rows of a storage.Rows. rows.go has the schema.
type store struct {
	Rows  storage.Rows
	cache *rowCache

	// After a commit, update starts background work in these queues. Either may be nil.
	countQueue  *tasks.Queue // counts file changes for subscribed grants; keyed by a row's key under prefixUncounted
	noticeQueue *tasks.Queue // tells companies that they have new receipts; keyed by company
}

func newStore(r storage.Rows) store {
	return store{Rows: r, cache: &rowCache{seed: maphash.MakeSeed()}}
}

// logTo sets the log for damaged rows, for all copies of s. Call it before the store is used.
func (s store) logTo(log *slog.Logger) { s.cache.log = log }

// logDamaged logs a row that the caller has found damaged.
func (s store) logDamaged(key string, err error) { s.cache.logDamaged(key, err) }

// txn is one read-only view or one update. Its errors are sticky: after a storage failure its methods do nothing, and the
// view or update returns that failure.
type txn struct {
	reader storage.Reader
	tx     storage.Tx // nil in a view
	cache  *rowCache
	err    error

	// presigned is a receipt that the caller signed before the update, so as to hold the lock for less time. It may be nil.
	// receiptLog.add signs again if another receipt was added to the grant meanwhile.
	presigned *grant.Receipt

	actor    registry.ID   // the client that asked for the update, or empty; it is not notified of its own actions
	toCount  []string      // keys for store.countQueue
	toNotify []registry.ID // companies for store.noticeQueue
}

// run calls fn. A storage failure takes precedence over fn's error, which may be its consequence.
func (t *txn) run(fn func(*txn) error) error {
	err := fn(t)
	if t.err != nil {
		return t.err
	}
	return err
}

// inTx runs fn within a transaction that the caller has begun. It has no cache, takes no lock and starts no background work.
func inTx(tx storage.Tx, fn func(*txn) error) error { return (&txn{reader: tx, tx: tx}).run(fn) }

// Err returns the storage failure that has ended the transaction, or nil.
func (t *txn) Err() error { return t.err }

// underlying returns the storage's transaction, or nil in a view.
func (t *txn) underlying() storage.Tx { return t.tx }

// notify asks for a notice to a company after the commit.
func (t *txn) notify(company registry.ID) { t.toNotify = append(t.toNotify, company) }

func (s store) view(ctx context.Context, fn func(*txn) error) error {
	return s.Rows.View(ctx, func(r storage.Reader) error { return (&txn{reader: r, cache: s.cache}).run(fn) })
}

// update runs fn in a transaction under a named lock. The name is usually a passport.
func (s store) update(ctx context.Context, lock registry.ID, fn func(*txn) error) error {
	var t *txn
	err := s.Rows.Update(ctx, func(tx storage.Tx) error {
		t = &txn{reader: tx, tx: tx, cache: s.cache}
		t.lock(lock)
		return t.run(fn)
	})
	if err != nil {
		return err
	}

	for _, key := range t.toCount {
		s.countQueue.Trigger(key)
	}
	for _, company := range t.toNotify {
		s.noticeQueue.Trigger(string(company))
	}
	return nil
}

// read reads one row.
func (s store) read(ctx context.Context, key string, v any) (found bool, err error) {
	err = s.view(ctx, func(t *txn) error {
		found = t.get(key, v)
		return nil
	})
	return found, err
}

func (t *txn) lock(name registry.ID) {
	if t.err == nil {
		t.err = t.tx.Lock(string(name))
	}
}

// get decodes a row into v, and reports whether the row exists.
func (t *txn) get(key string, v any) bool {
	value, ok := t.bytes(key)
	return ok && t.decode(key, value, v)
}

func (t *txn) bytes(key string) ([]byte, bool) {
	if t.err != nil || len(key) > storage.MaxKey {
		return nil, false
	}
	value, err := t.reader.Get(key)
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		t.err = err
	}
	return value, err == nil
}

// decode decodes a row into v. A damaged row fails the transaction, unless v has a FailClosed method. That method replaces v
// with a value that allows nothing, such as a revoked grant, and the transaction continues.
func (t *txn) decode(key string, value []byte, v any) bool {
	err := decodeRow(key, value, v)
	if row, ok := v.(failsClosed); ok && err != nil {
		t.cache.logDamaged(key, err)
		row.FailClosed()
	} else if err != nil && t.err == nil {
		t.err = fmt.Errorf("a row of the store with the key prefix %.2s is damaged: %w", key, err)
	}
	return t.err == nil
}

func (t *txn) put(key string, v any) {
	if t.err != nil {
		return
	}

	value, err := encodeRow(key, v)
	if err != nil {
		t.err = err
		return
	}
	t.err = t.tx.Put(key, value)
}

func (t *txn) delete(key string) {
	if t.err == nil {
		t.err = t.tx.Delete(key)
	}
}

// deleteBatch deletes up to pageSize rows with a prefix, and reports whether there were any.
func (t *txn) deleteBatch(prefix string) bool {
	batch := scan[rawValue](t, prefix, "", pageSize)
	for _, e := range batch {
		t.delete(prefix + e.key)
	}
	return len(batch) > 0
}

// keyValue is a scanned row. Its key is relative to the scanned prefix.
type keyValue[V any] struct {
	key   string
	value V
}

// scan returns at most n rows with the prefix, starting after the key prefix + after.
func scan[V any](t *txn, prefix, after string, n int) []keyValue[V] {
	return scanBelow[V](t, prefix, after, "", n)
}

// scanBelow is like scan, but stops before the key prefix + end, unless end is empty.
func scanBelow[V any](t *txn, prefix, after, end string, n int) (all []keyValue[V]) {
	if t.err != nil {
		return nil
	}
	if after != "" {
		after = prefix + after
	}

	err := t.reader.Scan(prefix, after, func(key string, value []byte) bool {
		if end != "" && key[len(prefix):] >= end {
			return false
		}
		all = append(all, keyValue[V]{key: key[len(prefix):]})
		return t.decode(key, value, &all[len(all)-1].value) && len(all) < n
	})

	t.err = errors.Join(t.err, err)
	if t.err != nil {
		return nil
	}
	return all
}

// rawValue is the type for a row that is not to be decoded.
type rawValue = cbor.RawMessage

// pageSize is the number of rows that are read or changed at once.
const pageSize = 1000

// each calls fn for every row with the prefix, and stops at the first error. fn runs outside any view, so it may use the
// store.
func each[V any](ctx context.Context, s store, prefix string, fn func(key string, value V) error) error {
	for after := ""; ; {
		var batch []keyValue[V]
		err := s.view(ctx, func(t *txn) error {
			batch = scan[V](t, prefix, after, pageSize)
			return nil
		})
		if err != nil {
			return err
		}

		for _, e := range batch {
			if err := fn(e.key, e.value); err != nil {
				return err
			}
			after = e.key
		}
		if len(batch) < pageSize {
			return nil
		}
	}
}

// errStopIteration is returned by a callback to end a loop over rows, journal entries or blobs early.
var errStopIteration = errors.New("enough")

func ignoreStop(err error) error {
	if err == errStopIteration {
		return nil
	}
	return err
}

// eachReadable is like each, but skips damaged rows, so that one of them cannot block the work on the others.
func eachReadable[V any](ctx context.Context, s store, prefix string, fn func(key string, value V) error) error {
	return each(ctx, s, prefix, func(key string, value rawValue) error {
		var v V
		if cbor.Unmarshal(value, &v) != nil {
			return nil
		}
		return fn(key, v)
	})
}

// hasRows reports whether any row has the prefix.
func (s store) hasRows(ctx context.Context, prefix string) (found bool, _ error) {
	err := s.view(ctx, func(t *txn) error {
		found = len(scan[rawValue](t, prefix, "", 1)) > 0
		return nil
	})
	return found, err
}

// deleteAll deletes rows in the order of keys, pageSize in each transaction.
func (s store) deleteAll(ctx context.Context, keys []string) error {
	for batch := range slices.Chunk(keys, pageSize) {
		const lock = prefixStripped // the rows belong to no single passport
		err := s.update(ctx, lock, func(t *txn) error {
			for _, key := range batch {
				t.delete(key)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
