package merkle

// WholeMap is the map with all its subjects and nodes in memory, for checking evidence. It has the same root as a
// [Map] of the same openings, but computes it in another way: it shares only the hash functions. It proves
// nothing and keeps no older version.
//
// T is what the owner notes of each subject besides. A subject takes 124 bytes and the size of T. The zero
// WholeMap is empty. It holds up to 2^31 subjects, and is not safe for concurrent use.
type WholeMap[T any] struct {
	subjects slab[entry[T]]
	nodes    slab[branch]
	top      link // has no meaning while there is no subject
	fetched  byte // keeps the compiler from dropping the reads of Prefetch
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
	current bool // hash is that of what is below
	hash    Hash
}

// link is the number of a branch, or the complement of the number of a subject. Without pointers, the garbage
// collector has nothing to scan.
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

// Len returns the number of subjects.
func (m *WholeMap[T]) Len() int { return int(m.subjects.n) }

// Edit returns the opening of a subject and the note about it. The caller may change both until it calls
// Root. Both are zero for a new subject, and the caller must give it an opening.
func (m *WholeMap[T]) Edit(k Key) (*Opening, *T) {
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

	place := &m.top
	for *place >= 0 && int(m.nodes.at(*place).bit) < bit {
		b := m.nodes.at(*place)
		b.current = false
		place = &b.below[k.bit(int(b.bit))]
	}

	if e.key != k {
		added := m.subjects.add(entry[T]{key: k})
		b := branch{bit: uint8(bit), below: [2]link{*place, *place}}
		b.below[k.bit(bit)] = ^added
		*place = m.nodes.add(b)
		e = m.subjects.at(added)
	}
	return &e.opening, &e.note
}

// PrefetchLeaves is how many leaves Prefetch takes at a time.
const PrefetchLeaves = 32

// Prefetch reads what Edit and Root will need for the subjects of some leaves, and changes no result. In a
// large map, each step of a path waits for main memory. Prefetch walks all paths side by side, so these waits
// overlap.
func (m *WholeMap[T]) Prefetch(leaves []Leaf) {
	var places [PrefetchLeaves]link
	for i := range places {
		places[i] = m.top
	}

	var next [2 * PrefetchLeaves]*Hash
	for more := m.Len() > 1; more; {
		n := 0
		for i := range leaves {
			if places[i] < 0 {
				continue
			}
			b := m.nodes.at(places[i])
			places[i] = b.below[(*Key)(leaves[i].b[atSubject:]).bit(int(b.bit))]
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

// address returns where a branch or a subject is, without reading it.
func (m *WholeMap[T]) address(l link) *Hash {
	if l < 0 {
		return (*Hash)(&m.subjects.at(^l).key)
	}
	return &m.nodes.at(l).hash
}

// Root returns the root of the map. It hashes only what was edited since the last call.
func (m *WholeMap[T]) Root() Hash {
	if m.Len() == 0 {
		return Hash{}
	}
	return m.hash(m.top)
}

func (m *WholeMap[T]) hash(l link) Hash {
	if l < 0 {
		e := m.subjects.at(^l)
		value := e.opening.Value()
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
