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

// memory stores rows and buckets as a database would. Rows are divided by the first bits of their keys, so
// that one more row is cheap among ten million.
type memory struct {
	bits    int
	rows    [][]storedRow
	buckets map[string]Hash
}

type storedRow struct {
	key Key
	row Row
}

func newMemory(bits int) *memory {
	return &memory{bits, make([][]storedRow, 1<<bits), map[string]Hash{}}
}

// part returns the index of the shard that holds k.
func (m *memory) part(k *Key) int { return int(binary.BigEndian.Uint16(k[:])) >> (16 - m.bits) }

// find returns the shard of k, and the position that k has or would have in it.
func (m *memory) find(k *Key) (rows []storedRow, at int) {
	rows = m.rows[m.part(k)]
	return rows, sort.Search(len(rows), func(i int) bool { return compare(&rows[i].key, k) >= 0 })
}

func (m *memory) row(k Key) Row {
	if rows, at := m.find(&k); at < len(rows) && rows[at].key == k {
		return rows[at].row
	}
	return nil
}

func (m *memory) set(k Key, r Row) {
	rows, at := m.find(&k)
	if at == len(rows) || rows[at].key != k {
		rows = slices.Insert(rows, at, storedRow{key: k})
	}
	rows[at].row = r
	m.rows[m.part(&k)] = rows
}

// save stores the hash of a bucket. The zero hash deletes the bucket.
func (m *memory) save(name []byte, h Hash) error {
	if h == (Hash{}) {
		delete(m.buckets, string(name))
	} else {
		m.buckets[string(name)] = h
	}
	return nil
}

// load returns the buckets as LoadMap reads them.
func (m *memory) load() func() ([]byte, Hash, error) {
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
	*memory
	in, at int
}

func (m *memory) cursor() *cursor { return &cursor{memory: m} }

func (c *cursor) Seek(k Key) (Key, Row, error) {
	c.in = c.part(&k)
	_, c.at = c.find(&k)
	c.at--
	return c.Next()
}

func (c *cursor) Next() (Key, Row, error) {
	for c.at++; c.at >= len(c.rows[c.in]); c.at = 0 {
		c.in++
		if c.in == len(c.rows) {
			c.in--
			return Key{}, nil, nil
		}
	}
	r := c.rows[c.in][c.at]
	return r.key, r.row, nil
}

// write stores changes at a size of the log, as a registry does for the leaves of a batch.
func (m *memory) write(size int64, changes []Change, kept ...int64) {
	for _, c := range changes {
		m.set(c.Key, m.row(c.Key).With(size, c.Opening, kept...))
	}
}

func sorted(changes []Change) []Change {
	slices.SortFunc(changes, func(a, b Change) int { return compare(&a.Key, &b.Key) })
	return changes
}

// naive computes the root of a map as the package comment defines it, from nothing but its contents.
func naive(contents map[Key]Opening) Hash {
	return naiveTree(contents, slices.Collect(maps.Keys(contents)), 0)
}

func naiveTree(contents map[Key]Opening, keys []Key, bit int) Hash {
	switch len(keys) {
	case 0:
		return Hash{}
	case 1:
		o := contents[keys[0]]
		value := sum([]byte{1}, be64(o.Count), []byte{byte(o.Standing)}, o.Chain[:])
		return sum([]byte{2}, keys[0][:], value[:])
	}
	var parts [2][]Key
	for _, k := range keys {
		side := k[bit/8] >> (7 - bit%8) & 1
		parts[side] = append(parts[side], k)
	}
	left, right := naiveTree(contents, parts[0], bit+1), naiveTree(contents, parts[1], bit+1)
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

// wantKind fails the test unless err has this kind and a message of some length.
func wantKind(t rapid.TB, err error, kind Kind) {
	t.Helper()
	if !errors.Is(err, kind) || len(err.Error()) < 10 {
		t.Errorf("got %v, want an error of kind %s", err, kind)
	}
}
