package merkle

import (
	"crypto/sha256"
	"encoding/binary"
	"sort"
)

// Map is the map at one log size. It holds the upper levels of the tree, down to buckets of a few subjects each. A bucket's
// contents are read from Rows. The zero Map is empty, at size 0. A Map is immutable, so it is safe for concurrent use, and it
// stays valid while newer maps are derived from it. Maps share their unchanged subtrees.
type Map struct {
	size int64
	top  tree
}

// tree is the subtree for one key prefix. Its hash is zero if no key has that prefix. The field "below" holds the two children,
// indexed by the key's next bit. In a bucket, that field is nil.
type tree struct {
	hash  Hash
	below *[2]tree
}

// bucketSize is the maximum number of subjects in a bucket. Larger buckets save memory. Smaller buckets make updates cheaper,
// because an update reads and hashes a whole bucket.
const bucketSize = 16

// Rows is a database iterator over the rows of all subjects, in ascending key order. Only one goroutine uses it at a time.
type Rows interface {
	// Seek moves to the first row whose key is k or greater, and returns it. Next returns the following row. At the end, both
	// return a nil Row. A returned Row need only stay valid until the next call.
	Seek(k Key) (Key, Row, error)
	Next() (Key, Row, error)
}

// SaveBucketFunc stores a bucket's hash under the bucket's name, which has 1 to 33 bytes. If bucketHash is zero, it deletes the entry
// instead. It must not retain name.
type SaveBucketFunc func(name []byte, bucketHash Hash) error

// SubjectChange sets a subject's new opening. The zero Opening removes the subject from the map.
type SubjectChange struct {
	Key     Key
	Opening Opening
}

// LogSize returns the log size that the map corresponds to.
func (m Map) LogSize() int64 { return m.size }

// Root returns the map's root hash, which depends only on the openings in the map.
func (m Map) Root() Hash { return m.top.hash }

// MemoryBytes estimates the map's memory use. It walks the whole in-memory tree.
func (m Map) MemoryBytes() int64 { return m.top.memoryBytes() }

func (t tree) memoryBytes() int64 {
	if t.below == nil {
		return 0
	}
	const pairBytes = 2 * (sha256.Size + 8) // two trees, each a hash and a pointer
	return pairBytes + t.below[0].memoryBytes() + t.below[1].memoryBytes()
}

// BucketKeyRange returns the first and the last possible key of the bucket that contains subjectKey. To change that subject, Update
// needs only the rows in this range, so a caller can prefetch them.
func (m Map) BucketKeyRange(subjectKey Key) (first, last Key) {
	var p prefix
	for t := m.top; t.below != nil; {
		bit := subjectKey.bit(p.bits)
		t = t.below[bit]
		p = p.next(bit)
	}
	return p.key, p.lastKey()
}

// Update returns the map for another log size. The slice "changes" must list every subject whose opening at the new size differs
// from its opening in m. Each subject must appear once, in ascending key order. The rows must still contain the openings that m
// uses, and may already contain the changes. If save is not nil, Update calls it for each bucket that changed.
//
// The new size may be smaller than m's. The openings are then those that [Row.OpeningAt] returns for that size. A node passes a smaller
// size at startup, to roll the newest map back to the published one.
//
// The error's kind is Invalid if the changes are not sorted, and Damaged if the rows do not match m.
func (m Map) Update(newLogSize int64, changes []SubjectChange, rows Rows, save SaveBucketFunc) (Map, error) {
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
	return Map{newLogSize, top}, nil
}

// builder builds subtrees from the subjects in their buckets.
type builder struct {
	source
	save SaveBucketFunc
}

// The method update applies the changes to t, the subtree with the prefix p, and returns the new subtree.
func (b *builder) update(t tree, p prefix, changes []SubjectChange) (tree, error) {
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

// The method bucket applies the changes to one bucket, and splits the bucket if it has become too large.
func (b *builder) bucket(old tree, p prefix, changes []SubjectChange) (tree, error) {
	if err := b.read(p, old.hash); err != nil { // b.read checks the hash, so that a damaged row stays out of the next root
		return tree{}, err
	}
	b.change(changes)
	t, err := b.build(p, old.hash)
	if err == nil && t.below != nil && old.hash != (Hash{}) {
		err = b.store(p, Hash{})
	}
	return t, err
}

// build consumes the source's subjects whose keys begin with p, and returns their subtree. A subtree is a bucket if it has at
// most bucketSize subjects, regardless of insertion order. The argument "old" is the hash that is stored for the bucket p, or
// zero if there is none. build does not store an unchanged hash again.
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

// join returns the tree whose two children are split at the given bit.
func join(bit int, below *[2]tree) tree {
	return tree{inner(bit, &below[0].hash, &below[1].hash), below}
}

// hashOf returns the root hash of the subtree that contains the subjects s, which are sorted by key.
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

// divide returns the first bit position at which the subjects' keys differ, and the index of the first subject that has a 1
// there. The slice s must be sorted, and have at least two subjects.
func divide(s []subject) (bit, at int) {
	bit = differ(&s[0].key, &s[len(s)-1].key)
	for at = 1; s[at].key.bit(bit) == 0; at++ {
	}
	return bit, at
}

// leafOf returns the hash of a subject's leaf node in the map.
func leafOf(k *Key, value *Hash) Hash {
	var b [1 + 32 + 32]byte
	b[0] = 0x02
	copy(b[1:], k[:])
	copy(b[33:], value[:])
	return sha256.Sum256(b[:])
}

// The function inner returns the hash of an inner node that splits its keys at the given bit. If one child is empty, no such node
// exists, and the result is the other child's hash.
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
