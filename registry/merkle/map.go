package merkle

import (
	"crypto/sha256"
	"encoding/binary"
	"sort"
)

// Map is the map at one size of the log: the top of its tree, down to buckets of a few subjects each. What is
// in a bucket is read from Rows. The zero Map is empty, at size 0. A Map never changes. So it is safe for
// concurrent use, and an older one stays valid while newer ones are made from it; the two share what is
// equal.
type Map struct {
	size int64
	top  tree
}

// tree is the part of the map whose keys begin with the same bits. Its hash is zero if there are none. below
// is nil for a bucket. Otherwise it has the two parts that the next bit divides the tree into.
type tree struct {
	hash  Hash
	below *[2]tree
}

// bucketSize is how many subjects a bucket has at most. A larger one saves memory, and a smaller one saves
// reading and hashing: an update reads and hashes a whole bucket.
const bucketSize = 16

// Rows reads the rows of all subjects in ascending order of their keys, as an iterator of a database does.
// One goroutine uses it at a time.
type Rows interface {
	// Seek goes to the first row whose key is k or greater, and returns it. Next returns the one after. At
	// the end, both return a nil Row. The caller does not keep the Row after the next call.
	Seek(k Key) (Key, Row, error)
	Next() (Key, Row, error)
}

// SaveBucket stores the hash of a bucket under its name, which has 1 to 33 bytes. For the zero Hash, it
// deletes what is stored under this name. It does not keep name.
type SaveBucket func(name []byte, h Hash) error

// Change says that a subject has another opening. The zero Opening removes it from the map.
type Change struct {
	Key     Key
	Opening Opening
}

// Size returns the size of the log that the map belongs to.
func (m Map) Size() int64 { return m.size }

// Root returns the root of the map. It depends only on the openings in it.
func (m Map) Root() Hash { return m.top.hash }

// MemoryBytes returns about how much memory the map takes. It visits the whole top of the tree.
func (m Map) MemoryBytes() int64 { return m.top.memoryBytes() }

func (t tree) memoryBytes() int64 {
	if t.below == nil {
		return 0
	}
	const pairBytes = 2 * (sha256.Size + 8) // two trees, each a hash and a pointer
	return pairBytes + t.below[0].memoryBytes() + t.below[1].memoryBytes()
}

// BucketRange returns the least and the greatest key that belong to the same bucket as k. To change k, Update needs only the rows
// in this range. So a caller can fetch them beforehand.
func (m Map) BucketRange(k Key) (first, last Key) {
	var p prefix
	for t := m.top; t.below != nil; {
		bit := k.bit(p.bits)
		t = t.below[bit]
		p = p.next(bit)
	}
	return p.key, p.lastKey()
}

// Update returns the map at another size of the log. changes has all subjects whose openings differ there,
// once each, in ascending order of keys. rows must still show m, and may show the changes already. save is
// called for each bucket that changed; it can be nil.
//
// The new size can be smaller than that of m. The openings are then those that [Row.At] returns for it. A
// node uses this after its start, to get from the newest map back to the published one.
// The error's kind is Invalid for changes in another order, and Damaged if rows do not fit m.
func (m Map) Update(size int64, changes []Change, rows Rows, save SaveBucket) (Map, error) {
	for i := 1; i < len(changes); i++ {
		if compare(&changes[i-1].Key, &changes[i].Key) >= 0 {
			return Map{}, errorf(Invalid, "internal error: change %d to the Merkle map is out of order: "+
				"its key must be greater than the previous one", i)
		}
	}
	b := builder{source: source{rows: rows, size: m.size}, save: save}
	top, err := b.update(m.top, prefix{}, changes)
	if err != nil {
		return Map{}, err
	}
	return Map{size, top}, nil
}

// builder makes trees from what is in their buckets.
type builder struct {
	source
	save SaveBucket
}

// update returns t, whose keys begin with p, after changes of some of them.
func (b *builder) update(t tree, p prefix, changes []Change) (tree, error) {
	if len(changes) == 0 {
		return t, nil
	}
	if t.below == nil {
		return b.bucket(t, p, changes)
	}

	at := sort.Search(len(changes), func(i int) bool { return changes[i].Key.bit(p.bits) == 1 })
	below := *t.below
	var err error
	if below[0], err = b.update(below[0], p.next(0), changes[:at]); err != nil {
		return tree{}, err
	}
	if below[1], err = b.update(below[1], p.next(1), changes[at:]); err != nil {
		return tree{}, err
	}
	return join(p.bits, &below), nil
}

// bucket is update for a bucket. If it has become too large, it is divided.
func (b *builder) bucket(old tree, p prefix, changes []Change) (tree, error) {
	if err := b.read(p, old.hash); err != nil { // or a damaged row would get into the next root
		return tree{}, err
	}
	b.change(changes)
	t, err := b.build(p, old.hash)
	if err == nil && t.below != nil && old.hash != (Hash{}) {
		err = b.store(p, Hash{})
	}
	return t, err
}

// build returns the tree of the next subjects of the source, as far as their keys begin with p. A part of the
// map is a bucket if it has at most bucketSize subjects, whatever the order in which they came. old is the
// stored hash of this bucket, and zero if there is none.
func (b *builder) build(p prefix, old Hash) (tree, error) {
	n, err := b.peek(p)
	if err != nil {
		return tree{}, err
	}

	if n <= bucketSize {
		t := tree{hash: hashOf(b.next[:n])}
		b.next = b.next[n:]
		if t.hash == old {
			return t, nil
		}
		return t, b.store(p, t.hash)
	}

	var below [2]tree
	for bit := range below {
		if below[bit], err = b.build(p.next(bit), Hash{}); err != nil {
			return tree{}, err
		}
	}
	return join(p.bits, &below), nil
}

func (b *builder) store(p prefix, h Hash) error {
	if b.save == nil {
		return nil
	}
	return b.save(p.name(), h)
}

// join returns the tree that bit divides into these two.
func join(bit int, below *[2]tree) tree {
	return tree{inner(bit, &below[0].hash, &below[1].hash), below}
}

// hashOf returns the hash of the tree that has these subjects, which are in ascending order.
func hashOf(s []subject) Hash {
	switch len(s) {
	case 0:
		return Hash{}
	case 1:
		return s[0].leaf
	}
	bit, at := divide(s)
	left := hashOf(s[:at])
	right := hashOf(s[at:])
	return inner(bit, &left, &right)
}

// divide returns the first bit in which the keys differ, and the first subject in which it is 1. s has at
// least two subjects.
func divide(s []subject) (bit, at int) {
	bit = differ(&s[0].key, &s[len(s)-1].key)
	for at = 1; s[at].key.bit(bit) == 0; at++ {
	}
	return bit, at
}

// leafOf returns the hash of one subject in the map.
func leafOf(k *Key, value *Hash) Hash {
	var b [1 + 32 + 32]byte
	b[0] = 0x02
	copy(b[1:], k[:])
	copy(b[33:], value[:])
	return sha256.Sum256(b[:])
}

// inner returns the hash of a node whose keys differ first in this bit. If one part is empty, there is no
// such node, and inner returns the hash of the other part.
func inner(bit int, left, right *Hash) Hash {
	switch {
	case *left == Hash{}:
		return *right
	case *right == Hash{}:
		return *left
	}
	var b [1 + 2 + 32 + 32]byte
	b[0] = 0x03
	binary.BigEndian.PutUint16(b[1:], uint16(bit))
	copy(b[3:], left[:])
	copy(b[35:], right[:])
	return sha256.Sum256(b[:])
}
