package merkle

import (
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"sort"

	"pgregory.net/rapid"
)

// memStore stores rows and buckets as a database would. Rows are sharded by the first bits of their keys, so that an insert is
// cheap even with ten million rows.
type memStore struct {
	bits    int
	rows    [][]storedRow
	buckets map[string]Hash
}

type storedRow struct {
	key Key
	row Row
}

// newMemStore returns an empty store with 2^bits shards.
func newMemStore(bits int) *memStore {
	return &memStore{bits, make([][]storedRow, 1<<bits), map[string]Hash{}}
}

// shardOf returns the index of the shard that holds k.
func (m *memStore) shardOf(k *Key) int { return int(binary.BigEndian.Uint16(k[:])) >> (16 - m.bits) }

// find returns the shard of k, and the position that k has or would have in it.
func (m *memStore) find(k *Key) (rows []storedRow, at int) {
	rows = m.rows[m.shardOf(k)]
	return rows, sort.Search(len(rows), func(i int) bool { return compare(&rows[i].key, k) >= 0 })
}

func (m *memStore) row(k Key) Row {
	if rows, at := m.find(&k); at < len(rows) && rows[at].key == k {
		return rows[at].row
	}
	return nil
}

func (m *memStore) set(k Key, r Row) {
	rows, at := m.find(&k)
	if at == len(rows) || rows[at].key != k {
		rows = slices.Insert(rows, at, storedRow{key: k})
	}
	rows[at].row = r
	m.rows[m.shardOf(&k)] = rows
}

// save stores the hash of a bucket. The zero hash deletes the bucket.
func (m *memStore) save(name []byte, h Hash) error {
	if h == (Hash{}) {
		delete(m.buckets, string(name))
	} else {
		m.buckets[string(name)] = h
	}
	return nil
}

// load returns a bucket iterator for LoadMap.
func (m *memStore) load() func() ([]byte, Hash, error) {
	names := make([]string, 0, len(m.buckets))
	for name := range m.buckets {
		names = append(names, name)
	}

	slices.Sort(names)
	return func() ([]byte, Hash, error) {
		if len(names) == 0 {
			return nil, Hash{}, nil
		}
		name := names[0]
		names = names[1:]
		return []byte(name), m.buckets[name], nil
	}
}

// cursor implements Rows.
type cursor struct {
	*memStore
	shard, at int
}

func (m *memStore) cursor() *cursor { return &cursor{memStore: m} }

func (c *cursor) Seek(k Key) (Key, Row, error) {
	c.shard = c.shardOf(&k)
	_, c.at = c.find(&k)
	c.at--
	return c.Next()
}

func (c *cursor) Next() (Key, Row, error) {
	for c.at++; c.at >= len(c.rows[c.shard]); c.at = 0 {
		c.shard++
		if c.shard == len(c.rows) {
			c.shard--
			return Key{}, nil, nil
		}
	}

	r := c.rows[c.shard][c.at]
	return r.key, r.row, nil
}

// The method write stores the changes at the given log size, as a registry does for each batch. The "kept" arguments are the
// older sizes at which the rows must stay readable.
func (m *memStore) write(size int64, changes []SubjectChange, kept ...int64) {
	for _, c := range changes {
		m.set(c.Key, m.row(c.Key).WithOpening(size, c.Opening, kept...))
	}
}

func sorted(changes []SubjectChange) []SubjectChange {
	slices.SortFunc(changes, func(a, b SubjectChange) int { return compare(&a.Key, &b.Key) })
	return changes
}

// referenceRoot computes the root of a map as the package comment defines it, from nothing but its contents.
func referenceRoot(contents map[Key]Opening) Hash {
	return referenceTree(contents, slices.Collect(maps.Keys(contents)), 0)
}

// referenceTree splits the keys at this bit and hashes both halves. The first byte of each hash input is a domain separator: 1
// for a subject's value, 2 for a leaf node, and 3 for an inner node.
func referenceTree(contents map[Key]Opening, keys []Key, bit int) Hash {
	switch len(keys) {
	case 0:
		return Hash{}
	case 1:
		o := contents[keys[0]]
		value := sum([]byte{1}, be64(o.Count), []byte{byte(o.Status)}, o.Chain[:])
		return sum([]byte{2}, keys[0][:], value[:])
	}

	var parts [2][]Key
	for _, k := range keys {
		side := k[bit/8] >> (7 - bit%8) & 1
		parts[side] = append(parts[side], k)
	}

	left := referenceTree(contents, parts[0], bit+1)
	right := referenceTree(contents, parts[1], bit+1)
	switch {
	case len(parts[0]) == 0:
		return right
	case len(parts[1]) == 0:
		return left
	}
	return sum([]byte{3, byte(bit >> 8), byte(bit)}, left[:], right[:])
}

func randomKey(r *rand.Rand) (k Key) {
	for i := 0; i < len(k); i += 8 {
		binary.BigEndian.PutUint64(k[i:], r.Uint64())
	}
	return k
}

// wantKind fails the test unless err has this kind and a message of at least 10 bytes.
func wantKind(t rapid.TB, err error, kind Kind) {
	t.Helper()
	if !errors.Is(err, kind) || len(err.Error()) < 10 {
		t.Errorf("got %v, want an error of kind %s", err, kind)
	}
}
