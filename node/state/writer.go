package state

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry"
)

// maxOverlay is the limit in bytes for the rows that ApplyBatch buffers before it commits to Pebble. Both read and written rows
// count. ApplyBatch commits only between Raft entries, so that each commit has its own applied index. One large entry can
// therefore exceed the limit.
const maxOverlay = 8 << 20

// A writer buffers the writes of one or more Raft entries in an in-memory overlay. Reads through the writer see the buffered
// writes. Only ApplyBatch uses it.
//
// Each write also updates the state hash, which nodes compare to detect divergence. The state hash has two parts. The chain is a
// running hash over all writes, and the content hash is the sum of the hashes of all current rows.
type writer struct {
	db   *bloomReader  // for point reads
	scan pebble.Reader // for range scans
	// This map is the overlay. Its rows are grouped by key space (a key's first byte), so that scans are short.
	rows   map[byte]map[string]*overlayRow
	size   int // approximate size of the overlay in bytes
	limit  int // the size that triggers a commit (maxOverlay, except in tests)
	sweeps int // how many rows of scheduled work a Raft entry may process (maxSweep, except in tests)

	applied appliedRow
	chain   [32]byte
	content contentHash
	scratch []byte // buffer for rowHash
	// firstDue is a lower bound for the times of all scheduled tasks. It is noneDue if there is no task.
	firstDue registry.Millis

	// These fields record the changes since the last commit.
	changed   []ref         // records whose version counters the commit must increment
	records   []recordWrite // writes to record rows, for updating the record counts
	policies  bool          // the policy has changed
	grown     bool          // the log has new entries other than seals
	sealed    bool          // the log has a new seal
	published bool          // there is a new checkpoint
	trees     *pebble.Batch // a seal's changes to the Merkle trees; nil if there was no seal
}

// noneDue is the value of firstDue when no task is scheduled. It is later than every registry time.
const noneDue = maxTime * 2

// overlayRow is a row that was read or written since the last commit. value is nil if there is no such row.
type overlayRow struct {
	value []byte
	dirty bool
}

// The method row returns the overlay's entry for key. On a miss, it reads the row from Pebble.
func (w *writer) row(key []byte) (*overlayRow, error) {
	space := w.rows[key[0]]
	if o := space[string(key)]; o != nil {
		return o, nil
	}

	o := new(overlayRow)
	_, err := w.db.view(key, func(v []byte) error {
		o.value = bytes.Clone(v)
		return nil
	})
	if err != nil {
		return nil, err
	}
	w.cacheRow(key, o)
	return o, nil
}

// cacheRow puts a row into the overlay.
func (w *writer) cacheRow(key []byte, o *overlayRow) {
	space := w.rows[key[0]]
	if space == nil {
		space = make(map[string]*overlayRow)
		w.rows[key[0]] = space
	}
	space[string(key)] = o
	const overhead = 64 // estimated bytes for the map entry and the overlayRow
	w.size += len(key) + len(o.value) + overhead
}

func (w *writer) view(key []byte, f func([]byte) error) (bool, error) {
	o, err := w.row(key)
	if err != nil || o.value == nil {
		return false, err
	}
	return true, f(o.value)
}

// The method set writes a row and updates the hashes. The caller must not use value afterwards.
func (w *writer) set(key, value []byte) error {
	o, err := w.row(key)
	if err != nil {
		return err
	}
	w.write(key, o, value)
	return nil
}

// The method add is like w.set, but does not read the old value. That makes creating a record 10% cheaper. Use it only for a key
// that cannot exist yet, and explain why in a comment at the call site. If it overwrites a row, the old row's hash is never
// subtracted, and the content hash is permanently wrong.
func (w *writer) add(key, value []byte) {
	o := w.rows[key[0]][string(key)]
	if o == nil {
		o = new(overlayRow)
		w.cacheRow(key, o)
	}
	w.write(key, o, value)
}

// del deletes a row, if it exists.
func (w *writer) del(key []byte) error {
	o, err := w.row(key)
	if err != nil || o.value == nil {
		return err
	}
	w.write(key, o, nil)
	return nil
}

// The method write sets the value of o, the overlay's entry for key. A nil value deletes the row.
func (w *writer) write(key []byte, o *overlayRow, value []byte) {
	if replicated(key[0]) {
		w.updateHashes(key, o.value, value)
	}
	if key[0] == spaceRecord {
		w.records = append(w.records, recordWrite{ref: ref(key[1:]), before: classOf(o.value), after: classOf(value)})
	}

	w.size += len(value)
	o.value = value
	o.dirty = true
}

// updateHashes updates both parts of the state hash, given a row's old and new value. A nil value means that the row does not
// exist.
func (w *writer) updateHashes(key, before, now []byte) {
	var h [32]byte
	if before != nil {
		h, w.scratch = rowHash(w.scratch, key, before)
		w.content.sub(h)
	}

	if now == nil {
		h, w.scratch = rowHash(w.scratch, key, nil)
		w.chain = chained(w.chain, deletedRow, h)
		return
	}

	h, w.scratch = rowHash(w.scratch, key, now)
	w.content.add(h)
	w.chain = chained(w.chain, wroteRow, h)
}

// setRow encodes a row as CBOR and calls w.set. addRow does the same with w.add.
func (w *writer) setRow(key []byte, row any) error {
	value, err := encodeRow(row)
	if err != nil {
		return err
	}
	return w.set(key, value)
}

func (w *writer) addRow(key []byte, row any) error {
	value, err := encodeRow(row)
	if err != nil {
		return err
	}
	w.add(key, value)
	return nil
}

// keysWithPrefix returns up to limit keys with this prefix, in order. It sees the buffered writes.
func (w *writer) keysWithPrefix(prefix []byte, limit int) ([][]byte, error) {
	return w.keysFrom(prefix, prefix, limit)
}

// keysFrom is like keysWithPrefix, but begins at the given start key.
func (w *writer) keysFrom(start, prefix []byte, limit int) ([][]byte, error) {
	// Collect the matching keys that the overlay has written.
	var written []string
	space := w.rows[prefix[0]]
	for k, o := range space {
		inRange := strings.HasPrefix(k, string(prefix)) && k >= string(start)
		if o.dirty && o.value != nil && inRange {
			written = append(written, k)
		}
	}
	slices.Sort(written)

	it, err := w.scan.NewIter(&pebble.IterOptions{LowerBound: start, UpperBound: prefixEnd(prefix)})
	if err != nil {
		return nil, err
	}
	defer it.Close()

	// Merge them with the committed keys.
	var keys [][]byte
	valid := it.First()
	for len(keys) < limit && (valid || len(written) > 0) {
		switch {
		case valid && space[string(it.Key())] != nil && space[string(it.Key())].dirty:
			valid = it.Next() // the overlay has deleted this key, or has rewritten it
		case valid && (len(written) == 0 || string(it.Key()) < written[0]):
			keys = append(keys, bytes.Clone(it.Key()))
			valid = it.Next()
		default:
			keys = append(keys, []byte(written[0]))
			written = written[1:]
		}
	}
	return keys, pebbledisk.WrapFileError(it.Error())
}

// The method commit writes everything to Pebble in one batch. It does not wait for the disk: a later flush makes the batch
// durable. Until then, the Raft log holds the entries that produced the batch.
func (w *writer) commit(db *pebble.DB) error {
	w.applied.Chain = w.chain
	w.applied.Content = w.content.bytes()
	if err := w.setRow(keyApplied, &w.applied); err != nil {
		return err
	}

	size := w.size
	if w.trees != nil {
		size += w.trees.Len()
	}
	batch := db.NewBatchWithSize(size)
	defer batch.Close()

	for _, space := range w.rows {
		for _, key := range slices.Sorted(maps.Keys(space)) { // Pebble inserts sorted keys faster
			var err error
			switch o := space[key]; {
			case !o.dirty: // the row was only read
			case o.value == nil:
				err = batch.Delete([]byte(key), nil)
			default:
				err = batch.Set([]byte(key), o.value, nil)
			}
			if err != nil {
				return err
			}
		}
	}
	if w.trees != nil {
		if err := batch.Apply(w.trees, nil); err != nil {
			return err
		}
	}
	return batch.Commit(pebble.NoSync)
}

// reset clears the writer after a commit.
func (w *writer) reset() {
	w.db.close()
	clear(w.rows)
	w.size = 0
	w.changed = w.changed[:0]
	w.records = w.records[:0]
	w.policies = false
	w.grown = false
	w.sealed = false
	w.published = false
	if w.trees != nil {
		_ = w.trees.Close() // the batch is only in memory, so an error loses nothing
		w.trees = nil
	}
}

// mustCommit reports whether the writes so far must be committed before the next Raft entry is applied.
func (w *writer) mustCommit() bool {
	// A seal reads the trees from Pebble, so the previous seal's changes must be committed first. A new checkpoint must be
	// committed first too, because the next seal discards the versions of the map that older checkpoints need.
	return w.size > w.limit || w.trees != nil || w.published
}
