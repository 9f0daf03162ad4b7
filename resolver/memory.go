package resolver

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"slices"
	"sync"
)

// Memory is an in-memory Cache. A passport with one strand takes about 950 bytes, of which 150 remain after its answer is
// evicted. A passport that has ever changed takes another 135 bytes, which are never evicted. Unless GOMEMLIMIT is set, the
// garbage collector's headroom can double these figures.
type Memory struct {
	seed maphash.Seed

	mu      sync.RWMutex
	shelves map[Shelf]map[uint32]bucket
	room    int // how many more answers fit
}

// bucket is an immutable hash bucket. It is a sequence of entries in the form key prefix (keyBytes) ‖ length (4 bytes) ‖ value.
// Buckets save memory: with one map entry per value, a million passports would take 20 % more.
type bucket []byte

const (
	buckets  = 1 << 17 // maximum per Shelf
	keyBytes = 20
)

// The method "first" returns the bucket's first value, and the rest of the bucket.
func (b bucket) first() (value []byte, rest bucket) {
	n := binary.BigEndian.Uint32(b[keyBytes:])
	b = b[keyBytes+4:]
	return b[:n], b[n:]
}

// The method find returns a copy of k's value, or nil. It also returns the parts of the bucket before and after k's entry.
func (b bucket) find(k Key) (value []byte, before, after bucket) {
	for at := b; len(at) > 0; at = after {
		value, after = at.first()
		if bytes.HasPrefix(at, k[:keyBytes]) {
			return bytes.Clone(value), b[:len(b)-len(at)], after
		}
	}
	return nil, b, nil
}

// NewMemory returns a Memory that holds at most the given number of answers. When it is full, it evicts one at random.
func NewMemory(maxAnswers int) *Memory {
	return &Memory{seed: maphash.MakeSeed(), room: max(maxAnswers, 0), shelves: map[Shelf]map[uint32]bucket{}}
}

func (m *Memory) index(k Key) uint32 { return uint32(maphash.Bytes(m.seed, k[:]) % buckets) }

// Get implements Cache.
func (m *Memory) Get(s Shelf, k Key) ([]byte, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	value, _, _ := m.shelves[s][m.index(k)].find(k)
	return value, nil
}

// Update implements Cache.
func (m *Memory) Update(s Shelf, k Key, change func(oldValue []byte) []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	old, before, after := m.shelves[s][m.index(k)].find(k)
	value := change(old)
	head := []byte(nil)
	if value != nil {
		head = binary.BigEndian.AppendUint32(k[:keyBytes:keyBytes], uint32(len(value)))
	}
	m.set(s, m.index(k), slices.Concat(before, after, head, value))

	switch {
	case s != Answers || (old == nil) == (value == nil):
	case value == nil:
		m.room++
	case m.room > 0:
		m.room--
	default: // the cache is full, so evict an answer from a random bucket
		for index, b := range m.shelves[s] {
			_, rest := b.first()
			m.set(s, index, bytes.Clone(rest))
			break
		}
	}
	return nil
}

func (m *Memory) set(s Shelf, index uint32, b bucket) {
	if m.shelves[s] == nil {
		m.shelves[s] = map[uint32]bucket{}
	}
	m.shelves[s][index] = b
	if len(b) == 0 {
		delete(m.shelves[s], index)
	}
}
