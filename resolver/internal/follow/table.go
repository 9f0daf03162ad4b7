package follow

import (
	"encoding/binary"
	"sync"

	"github.com/dcann/dcann/registry/merkle"
)

// Table records the last change to each subject within a contiguous range of one log. One goroutine may call Add while
// others read.
type Table struct {
	capacity int64

	mu       sync.RWMutex // Add reads without the lock, since it is the only writer
	from, to int64
	barrier  int64
	changes  map[uint64]int64 // shortKey -> log size just after the subject's last leaf
}

// NewTable returns a Table that covers at most capacity leaves. When it is full, it drops the oldest quarter.
func NewTable(capacity int64) *Table {
	return &Table{capacity: capacity, changes: map[uint64]int64{}}
}

// shortKey truncates a key to save memory. A collision only causes an unnecessary fetch.
func shortKey(subject merkle.Key) uint64 { return binary.BigEndian.Uint64(subject[:]) }

// Facts returns what the table knows about these subjects.
func (t *Table) Facts(subjects ...merkle.Key) Facts {
	t.mu.RLock()
	defer t.mu.RUnlock()

	f := Facts{From: t.from, To: t.to, LastBarrier: t.barrier}
	for _, subject := range subjects {
		f.LastChange = max(f.LastChange, t.changes[shortKey(subject)])
	}
	return f
}

// Oldest returns the first position that the table would keep if it were full. Earlier leaves are not worth reading.
func (t *Table) Oldest() int64 { return max(0, t.Facts().To-t.capacity*3/4) }

// Add extends the table at either end. If r neither overlaps nor adjoins the table, it replaces the table's content.
func (t *Table) Add(r Range) {
	t.insert(r)
	if t.to-t.from > t.capacity {
		t.forgetBefore(t.Oldest())
	}
}

func (t *Table) insert(r Range) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if r.from() > t.to || r.end.Size() < t.from {
		t.from = r.from()
		t.to = r.from()
		clear(t.changes)
	}
	t.from = min(t.from, r.from())
	t.to = max(t.to, r.end.Size())

	for i, leaf := range r.leaves {
		size := r.from() + int64(i) + 1
		if changesOnlyItsSubject(leaf.Type()) {
			key := shortKey(leaf.Subject())
			t.changes[key] = max(t.changes[key], size)
		} else if leaf.Type() != merkle.TypeSeal {
			t.barrier = max(t.barrier, size)
		}
	}
}

// changesOnlyItsSubject reports whether a leaf of this type affects only its own subject. It is an allowlist, so a new
// leaf type is treated as affecting every answer until it is added here.
func changesOnlyItsSubject(t merkle.Type) bool {
	switch t {
	case merkle.TypeCreate, merkle.TypeUpdate, merkle.TypeRecover, merkle.TypeDeactivate, merkle.TypeErase,
		merkle.TypeTransfer, merkle.TypeMoved, merkle.TypeArrived,
		merkle.TypeActive, merkle.TypeSuspended, merkle.TypeRevoked, merkle.TypePending,
		merkle.TypeAccepted, merkle.TypeWithdrawn:
		return true
	}
	return false
}

// forgetBefore drops the leaves before position. It builds a new map without the lock, so that readers are not blocked
// meanwhile.
func (t *Table) forgetBefore(position int64) {
	kept := map[uint64]int64{}
	for key, size := range t.changes {
		if size > position {
			kept[key] = size
		}
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.from = position
	t.changes = kept
}
