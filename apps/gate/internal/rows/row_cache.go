package rows

import (
	"hash/maphash"
	"log/slog"
	"strings"
	"sync/atomic"
)

// Decoded rows are cached. Each data request reads the same few rows, and decoding a row costs more than reading it.
const (
	cacheSlots       = 1 << 12
	maxCachedRowSize = 2 << 10 // a larger row is decoded each time
)

// cachingCodec caches the decoded values of recently read rows. It cannot be stale, because the caller always reads a row's bytes
// from the store, and the cache only maps those bytes to their decoded form. A hash of the bytes selects a slot, and a new row
// evicts the slot's previous row.
type cachingCodec struct {
	seed  maphash.Seed
	slots [cacheSlots]atomic.Pointer[cachedRow]
	log   *slog.Logger // may be nil
}

// logDamaged logs a row that cannot be decoded or fails its checksum.
func (d *cachingCodec) logDamaged(key string, err error) {
	if d != nil && d.log != nil {
		parts := strings.SplitN(key, "/", 3) // the rest of the key may be a file name, which must not be logged
		d.log.Error("a row of the store is damaged: the gate denies all access that depends on it",
			"row", strings.Join(parts[:min(len(parts), 2)], "/"), "error", err)
	}
}

type cachedRow struct {
	bytes string
	value any
}

// GetCached is like Txn.Get, but uses the cache. The slices in the decoded value are shared, and must not be modified.
func GetCached[V any](t *Txn, key string, into *V) bool {
	value, ok := t.GetBytes(key)
	if !ok {
		return false
	}

	slot := &t.cache.slots[maphash.Bytes(t.cache.seed, value)%cacheSlots]
	if row := slot.Load(); row != nil && row.bytes == string(value) {
		if known, ok := row.value.(*V); ok {
			*into = *known
			return true
		}
	}

	decoded := new(V)
	if !t.Decode(key, value, decoded) {
		return false
	}
	*into = *decoded

	if len(value) <= maxCachedRowSize {
		slot.Store(&cachedRow{string(value), decoded})
	}
	return true
}
