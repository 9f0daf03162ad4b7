package merkle

// InMemoryMap is a map that keeps all its subjects and nodes in memory, for replaying a log in an audit. It has the same root as
// a [Map] with the same openings. It computes that root independently: the two types share only the hash functions. It produces
// no proofs and keeps no older versions.
//
// T is extra data that the caller stores with each subject. A subject takes 124 bytes plus the size of T. The zero InMemoryMap is
// empty. It holds up to 2^31 subjects, and is not safe for concurrent use.
type InMemoryMap[T any] struct {
	subjects slab[entry[T]]
	nodes    slab[branch]
	top      link // the root; meaningless while the map is empty
	fetched  byte // stops the compiler from optimising away Prefetch's reads
}

type entry[T any] struct {
	key     Key
	opening Opening
	note    T
}

// branch is an inner node.
type branch struct {
	below   [2]link
	bit     uint8
	current bool // whether the hash field is up to date
	hash    Hash
}

// link is a branch's index, or the bitwise complement of a subject's index. Using indexes instead of pointers leaves the garbage
// collector nothing to scan.
type link int32

// slab is a list that grows without moving its items.
type slab[T any] struct {
	pages [][]T
	n     link
}

const slabPage = 1 << 12

func (s *slab[T]) at(i link) *T { return &s.pages[i/slabPage][i%slabPage] }

func (s *slab[T]) add(item T) link {
	if s.n%slabPage == 0 {
		s.pages = append(s.pages, make([]T, slabPage))
	}
	*s.at(s.n) = item
	s.n++
	return s.n - 1
}

func (m *InMemoryMap[T]) Len() int { return int(m.subjects.n) }

// Edit returns pointers to a subject's opening and extra data. The caller may modify both values until it calls Root. For a new
// subject, both values are zero, and the caller must set the opening.
func (m *InMemoryMap[T]) Edit(k Key) (*Opening, *T) {
	if m.Len() == 0 {
		m.top = ^m.subjects.add(entry[T]{key: k})
	}

	nearest := m.top
	for nearest >= 0 {
		b := m.nodes.at(nearest)
		nearest = b.below[k.bit(int(b.bit))]
	}
	e := m.subjects.at(^nearest)
	bit := differ(&e.key, &k)

	position := &m.top
	for *position >= 0 && int(m.nodes.at(*position).bit) < bit {
		b := m.nodes.at(*position)
		b.current = false
		position = &b.below[k.bit(int(b.bit))]
	}

	if e.key != k {
		added := m.subjects.add(entry[T]{key: k})
		b := branch{bit: uint8(bit), below: [2]link{*position, *position}}
		b.below[k.bit(bit)] = ^added
		*position = m.nodes.add(b)
		e = m.subjects.at(added)
	}
	return &e.opening, &e.note
}

// MaxPrefetchLeaves is the maximum number of leaves in one call of Prefetch.
const MaxPrefetchLeaves = 32

// Prefetch warms the CPU cache with the nodes that Edit and Root will need for these leaves' subjects. It changes no result. In a
// large map, each step of a path is a cache miss. Prefetch walks all paths in lockstep, so that the misses overlap.
func (m *InMemoryMap[T]) Prefetch(leaves []Leaf) {
	var positions [MaxPrefetchLeaves]link
	for i := range positions {
		positions[i] = m.top
	}

	var next [2 * MaxPrefetchLeaves]*Hash
	for more := m.Len() > 1; more; {
		n := 0
		for i := range leaves {
			if positions[i] < 0 {
				continue
			}
			b := m.nodes.at(positions[i])
			positions[i] = b.below[(*Key)(leaves[i].b[atSubject:]).bit(int(b.bit))]
			next[n] = m.address(b.below[0])
			next[n+1] = m.address(b.below[1])
			n += 2
		}

		for _, h := range next[:n] {
			m.fetched += h[0] + h[len(h)-1]
		}
		more = n > 0
	}
}

// The method address returns a pointer into the branch or subject that l refers to, without reading that memory.
func (m *InMemoryMap[T]) address(l link) *Hash {
	if l < 0 {
		return (*Hash)(&m.subjects.at(^l).key)
	}
	return &m.nodes.at(l).hash
}

// Root returns the root of the map. It hashes only what was edited since the last call.
func (m *InMemoryMap[T]) Root() Hash {
	if m.Len() == 0 {
		return Hash{}
	}
	return m.hash(m.top)
}

func (m *InMemoryMap[T]) hash(l link) Hash {
	if l < 0 {
		e := m.subjects.at(^l)
		value := e.opening.ValueHash()
		return leafOf(&e.key, &value)
	}
	b := m.nodes.at(l)
	if !b.current {
		left := m.hash(b.below[0])
		right := m.hash(b.below[1])
		b.hash = inner(int(b.bit), &left, &right)
		b.current = true
	}
	return b.hash
}
