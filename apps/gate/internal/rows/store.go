package rows

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"log/slog"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/apps/gate/internal/tasks"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Store gives typed, transactional access to the key-value rows of a storage.Rows. rows.go has the schema.
type Store struct {
	Rows  storage.Rows
	cache *cachingCodec

	// CountQueue and NoticeQueue run the background work that Update requests after a commit. Either may be nil.
	//
	// CountQueue adds file changes to the counts of subscribed grants. A task's key identifies a row under PrefixUncounted.
	CountQueue  *tasks.Queue
	NoticeQueue *tasks.Queue // notifies companies of new receipts; keyed by company
}

// NewStore returns a store with an empty cache, and without queues.
func NewStore(r storage.Rows) Store {
	return Store{Rows: r, cache: &cachingCodec{seed: maphash.MakeSeed()}}
}

// SetLogger sets the logger that reports damaged rows, for all copies of s. Call it before the store is used.
func (s Store) SetLogger(log *slog.Logger) { s.cache.log = log }

// LogDamagedRow logs a row that the caller has found damaged.
func (s Store) LogDamagedRow(key string, err error) { s.cache.logDamaged(key, err) }

// Txn is a read-only or read-write transaction. After a storage failure its methods do nothing, and View or Update returns that
// failure.
type Txn struct {
	storage.Txn
	cache *cachingCodec

	// Presigned is nil, or a receipt that the caller signed before the update. Signing early lets the update hold the lock for
	// less time. If the grant has gained another receipt in the meantime, grants.Receipts.add signs a new receipt.
	Presigned *grant.Receipt

	// Actor is the client that requested the update, if any. The gate does not notify a client of the client's own actions.
	Actor    registry.ID
	toCount  []string      // keys for Store.CountQueue
	toNotify []registry.ID // companies for Store.NoticeQueue
}

// The run method calls fn. A storage failure takes precedence over fn's error, because the failure may have caused that error.
func (t *Txn) run(fn func(*Txn) error) error {
	err := fn(t)
	return cmp.Or(t.Err(), err)
}

func newTxn(r storage.Reader, tx storage.Tx, cache *cachingCodec) *Txn {
	return &Txn{Reader: r, Tx: tx, Codec: cache, cache: cache}
}

// RunInOpenTransaction runs fn within a transaction that the caller has begun. It uses no cache, takes no lock and starts no
// background work.
func RunInOpenTransaction(tx storage.Tx, fn func(*Txn) error) error {
	return newTxn(tx, tx, nil).run(fn)
}

// QueueNotification queues a notification to a company, which is sent after the commit.
func (t *Txn) QueueNotification(company registry.ID) { t.toNotify = append(t.toNotify, company) }

// View runs fn in a read-only transaction.
func (s Store) View(ctx context.Context, fn func(*Txn) error) error {
	return s.Rows.View(ctx, func(r storage.Reader) error { return newTxn(r, nil, s.cache).run(fn) })
}

// Query runs fn in a read-only transaction, and returns its result.
func Query[V any](ctx context.Context, s Store, fn func(*Txn) V) (result V, _ error) {
	err := s.View(ctx, func(t *Txn) error {
		result = fn(t)
		return nil
	})
	return result, err
}

// ReadPage runs Scan in its own read-only transaction.
func ReadPage[V any](ctx context.Context, s Store, keyPrefix, afterKey string, limit int) ([]KeyValue[V], error) {
	return Query(ctx, s, func(t *Txn) []KeyValue[V] { return Scan[V](t, keyPrefix, afterKey, limit) })
}

// Update runs fn in a transaction under a named lock. The name is usually a passport.
func (s Store) Update(ctx context.Context, lockName registry.ID, fn func(*Txn) error) error {
	var t *Txn
	err := s.Rows.Update(ctx, func(tx storage.Tx) error {
		t = newTxn(tx, tx, s.cache)
		t.Lock(string(lockName))
		return t.run(fn)
	})
	if err != nil {
		return err
	}

	for _, key := range t.toCount {
		s.CountQueue.RequestRun(key)
	}
	for _, company := range t.toNotify {
		s.NoticeQueue.RequestRun(string(company))
	}
	return nil
}

// Read decodes the row with this key into the value that "into" points to, in its own transaction.
func (s Store) Read(ctx context.Context, key string, into any) (found bool, _ error) {
	return Query(ctx, s, func(t *Txn) bool { return t.Get(key, into) })
}

// DeletePageWithPrefix deletes up to PageSize rows with a prefix, and reports whether there were any.
func (t *Txn) DeletePageWithPrefix(prefix string) bool {
	batch := Scan[RawValue](t, prefix, "", PageSize)
	for _, e := range batch {
		t.Delete(prefix + e.Key)
	}
	return len(batch) > 0
}

// KeyValue is a scanned row. Its key is relative to the scanned prefix.
type KeyValue[V any] = storage.KeyValue[V]

// NoRowLimit makes Scan return all rows.
const NoRowLimit = 1 << 30

// Scan returns at most limit rows with the prefix. It starts after the row whose key is keyPrefix+afterKey.
func Scan[V any](t *Txn, keyPrefix, afterKey string, limit int) []KeyValue[V] {
	return storage.ScanRows[V](&t.Txn, keyPrefix, afterKey, "", limit)
}

// RawValue is a row's undecoded value.
type RawValue = cbor.RawMessage

// PageSize is the number of rows that are read or changed at once.
const PageSize = 1000

// ForEachRow calls fn for every row with the prefix, and stops at the first error. The callback runs outside any transaction, so
// it may use the store.
func ForEachRow[V any](ctx context.Context, s Store, prefix string, fn func(key string, value V) error) error {
	for after := ""; ; {
		batch, err := ReadPage[V](ctx, s, prefix, after, PageSize)
		if err != nil {
			return err
		}

		for _, e := range batch {
			if err := fn(e.Key, e.Value); err != nil {
				return err
			}
			after = e.Key
		}
		if len(batch) < PageSize {
			return nil
		}
	}
}

// ErrStopIteration is returned by a callback to end a loop over rows, journal entries or blobs early.
var ErrStopIteration = errors.New("enough")

// IgnoreStopIteration turns ErrStopIteration into nil.
func IgnoreStopIteration(err error) error {
	if err == ErrStopIteration {
		return nil
	}
	return err
}

// ForEachUndamagedRow is like ForEachRow, but skips damaged rows, so that one of them cannot block the work on the others.
func ForEachUndamagedRow[V any](ctx context.Context, s Store, prefix string, fn func(key string, value V) error) error {
	return ForEachRow(ctx, s, prefix, func(key string, value RawValue) error {
		var v V
		if cbor.Unmarshal(value, &v) != nil {
			return nil
		}
		return fn(key, v)
	})
}

// HasRows reports whether any row has the prefix.
func (s Store) HasRows(ctx context.Context, prefix string) (found bool, _ error) {
	first, err := ReadPage[RawValue](ctx, s, prefix, "", 1)
	return len(first) > 0, err
}

// DeleteKeys deletes the rows with the given keys, in the given order, and at most PageSize in each transaction.
func (s Store) DeleteKeys(ctx context.Context, keys []string) error {
	for batch := range slices.Chunk(keys, PageSize) {
		const lock = PrefixStripped // a fixed lock name, because the rows belong to no single passport
		err := s.Update(ctx, lock, func(t *Txn) error {
			for _, key := range batch {
				t.Delete(key)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
