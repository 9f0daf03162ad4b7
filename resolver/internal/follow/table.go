package follow

import (
	"encoding/binary"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry/merkle"
)

// LastChangeTable records the last change to each subject within a contiguous range of one log. One goroutine may call AddRange
// while others read.
type LastChangeTable struct {
	capacity int64

	mu       sync.RWMutex // AddRange is the only writer, so it may read without the lock
	from, to int64
	barrier  int64
	changes  map[ShortKey]int64 // the log size just after the subject's last leaf
	leaves   []leafRow          // leaves[i] is the leaf at position from+i
}

// leafRow is the part of a leaf that a LastChangeTable stores.
type leafRow struct {
	subject     ShortKey
	fingerprint LogFingerprint // fingerprint of the log that ends with this leaf
}

// NewLastChangeTable returns a table that covers at most maxLeaves leaves. When the table is full, it drops the oldest quarter.
func NewLastChangeTable(maxLeaves int64) *LastChangeTable {
	return &LastChangeTable{capacity: maxLeaves, changes: map[ShortKey]int64{}}
}

// ShortKey is a subject's key, truncated to save memory. A collision only causes an unnecessary fetch.
type ShortKey uint64

// ShortKeyOf returns the ShortKey of a subject.
func ShortKeyOf(subject merkle.Key) ShortKey { return ShortKey(binary.BigEndian.Uint64(subject[:])) }

// SummarizeChanges returns the table's range, and the positions of the last changes that affect these subjects.
func (t *LastChangeTable) SummarizeChanges(subjects ...merkle.Key) ChangeSummary {
	t.mu.RLock()
	defer t.mu.RUnlock()

	f := ChangeSummary{From: t.from, To: t.to, LastBarrier: t.barrier}
	for _, subject := range subjects {
		f.LastChange = max(f.LastChange, t.changes[ShortKeyOf(subject)])
	}
	return f
}

// ChangedSubjects returns the subjects changed by the leaves in [fromLeaf, toLeaf), sorted and without duplicates. It returns
// false if the table does not cover that whole range.
func (t *LastChangeTable) ChangedSubjects(fromLeaf, toLeaf int64) (keys []ShortKey, covered bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if fromLeaf < t.from || toLeaf > t.to {
		return nil, false
	}

	for _, leaf := range t.leaves[fromLeaf-t.from : toLeaf-t.from] {
		if t.changes[leaf.subject] > fromLeaf { // false for a seal, and for a leaf that may affect every response
			keys = append(keys, leaf.subject)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys), true
}

// Fingerprint returns the log's fingerprint at the given size. It returns false if the table lacks the leaf at position
// logSize-1.
func (t *LastChangeTable) Fingerprint(logSize int64) (_ LogFingerprint, covered bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if logSize <= t.from || logSize > t.to {
		return 0, false
	}
	return t.leaves[logSize-1-t.from].fingerprint, true
}

// OldestLeafToKeep returns the position of the oldest leaf that the table would keep after an overflow. A caller should not
// fetch earlier leaves, because the next overflow would drop them.
func (t *LastChangeTable) OldestLeafToKeep() int64 {
	return max(0, t.SummarizeChanges().To-t.capacity*3/4)
}

// AddRange extends the table at either end. If r neither overlaps nor adjoins the table's range, AddRange replaces the table's
// content with r.
func (t *LastChangeTable) AddRange(r VerifiedRange) {
	t.insert(r)
	if t.to-t.from > t.capacity {
		t.forgetBefore(t.OldestLeafToKeep())
	}
}

func (t *LastChangeTable) insert(r VerifiedRange) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if r.from() > t.to || r.end.Size() < t.from {
		t.from = r.from()
		t.to = r.from()
		clear(t.changes)
		t.leaves = nil
	}
	if r.from() < t.from {
		t.leaves = append(make([]leafRow, t.from-r.from()), t.leaves...)
		t.from = r.from()
	}
	if r.end.Size() > t.to {
		t.leaves = append(t.leaves, make([]leafRow, r.end.Size()-t.to)...)
		t.to = r.end.Size()
	}

	for i, leaf := range r.leaves {
		size := r.from() + int64(i) + 1
		key := ShortKeyOf(leaf.Subject())
		t.leaves[size-1-t.from] = leafRow{key, r.fingerprints[i]}
		if changesOnlyItsSubject(leaf.Type()) {
			t.changes[key] = max(t.changes[key], size)
		} else if leaf.Type() != merkle.TypeSeal {
			t.barrier = max(t.barrier, size)
		}
	}
}

// changesOnlyItsSubject reports whether a leaf of this type affects only its own subject. It is an allowlist, so a new
// leaf type is treated as affecting every answer until it is added here.
func changesOnlyItsSubject(t merkle.LeafType) bool {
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
func (t *LastChangeTable) forgetBefore(position int64) {
	kept := map[ShortKey]int64{}
	for key, size := range t.changes {
		if size > position {
			kept[key] = size
		}
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.leaves = slices.Clone(t.leaves[position-t.from:])
	t.from = position
	t.changes = kept
}
