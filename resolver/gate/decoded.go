package gate

import (
	"hash/maphash"
	"log/slog"
	"strings"
	"sync/atomic"
)

// Each request for data reads the same few rows, and decoding them costs more than reading them.
const (
	decodedSlots = 1 << 12
	decodedBytes = 2 << 10 // a larger row is decoded each time
)

// decodedRows caches the decoded values of recent rows. It is indexed by a row's bytes and not by its key, so it
// cannot be out of date. A new row evicts the row in its slot.
type decodedRows struct {
	seed  maphash.Seed
	slots [decodedSlots]atomic.Pointer[decodedRow]
	log   *slog.Logger // may be nil
}

// damaged logs a row that cannot be believed.
func (d *decodedRows) damaged(key string, err error) {
	if d != nil && d.log != nil {
		parts := strings.SplitN(key, "/", 3) // the rest may be the name of a file
		d.log.Error("a row of the store is damaged: the gate denies all access that depends on it",
			"row", strings.Join(parts[:min(len(parts), 2)], "/"), "error", err)
	}
}

type decodedRow struct {
	bytes string
	value any
}

// recall is get for rows that are read often. The slices in v are shared, and must not be changed.
func recall[V any](t *rows, key string, v *V) bool {
	value, ok := t.bytes(key)
	if !ok {
		return false
	}
	slot := &t.decoded.slots[maphash.Bytes(t.decoded.seed, value)%decodedSlots]
	if row := slot.Load(); row != nil && row.bytes == string(value) {
		if known, ok := row.value.(*V); ok {
			*v = *known
			return true
		}
	}
	decoded := new(V)
	if !t.decode(key, value, decoded) {
		return false
	}
	*v = *decoded
	if len(value) <= decodedBytes {
		slot.Store(&decodedRow{string(value), decoded})
	}
	return true
}
