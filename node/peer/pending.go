package peer

import (
	"errors"
	"net"
	"net/netip"
	"slices"
)

// pendingConns tracks the accepted connections that have not yet authenticated as a member. Metrics call them strangers. Their
// number is limited. A new connection always gets a slot: if none is free, the oldest connection of the largest group is evicted.
// An attacker therefore cannot lock a member out by filling the slots with idle connections, from one address or from many.
//
// The connections are grouped at three nested levels, which are compared in this order:
//
//   - by whether they come from a member's address. Eviction takes from the larger of these two groups, so the members can always
//     keep half of the slots;
//   - by address;
//   - by whether they are idle, or have started a TLS handshake.
//
// Guarded by Mesh.mu.
type pendingConns struct {
	limit     int     // number of slots
	waiting   []*link // oldest first
	evictions uint64

	members, others int                        // sizes of the two top-level groups
	from            map[netip.Addr]*addrCounts // group sizes for each address that has a connection
	known           map[memberKey]netip.Addr   // the members' addresses
}

// Indexes into link.groups. Index 0 is the top-level group.
const (
	addressGroup  = 1 // the connections from the same address
	progressGroup = 2 // the connections from the same address that are also in the same state (idle or handshaking)
)

// addrCounts counts the unauthenticated connections from one address.
type addrCounts struct{ all, idle, handshaking int }

// memberKey identifies one of a member's two addresses: the address that this node dials, or the address that the member connects
// from. A member can move, so only the newest address of each kind is kept.
type memberKey struct {
	member  string
	dialled bool // true for the address that this node dials
}

// add registers a connection. If that exceeds the limit, it returns the evicted connection, which the caller must close.
func (s *pendingConns) add(l *link) (evicted *link) {
	addr := IPOf(l.RemoteAddr())
	topGroup := &s.others
	for _, member := range s.known {
		if addr == member {
			topGroup = &s.members
		}
	}
	from := s.from[SubnetOf(addr)]
	if from == nil {
		from = new(addrCounts)
		s.from[SubnetOf(addr)] = from
	}

	l.groups = [3]*int{topGroup, &from.all, &from.idle}
	for _, size := range l.groups {
		*size++
	}
	s.waiting = append(s.waiting, l)
	if len(s.waiting) <= s.limit {
		return nil
	}

	evicted = slices.MinFunc(s.waiting, evictionOrder) // on a tie, MinFunc returns the first link, and the first is the oldest
	s.remove(evicted)
	s.evictions++
	return evicted
}

// evictionOrder sorts the connections of larger groups first. Each connection is in three nested groups, whose sizes are compared
// from the outermost to the innermost.
func evictionOrder(a, b *link) int {
	for i := range a.groups {
		if more := *b.groups[i] - *a.groups[i]; more != 0 {
			return more
		}
	}
	return 0
}

// startedHandshake moves a connection from the idle group of its address to the handshaking group.
func (s *pendingConns) startedHandshake(l *link) {
	if slices.Contains(s.waiting, l) {
		from := s.from[SubnetOf(IPOf(l.RemoteAddr()))]
		from.idle--
		from.handshaking++
		l.groups[progressGroup] = &from.handshaking
	}
}

// remove unregisters a connection once it has closed or authenticated. It does nothing if the connection is not registered.
func (s *pendingConns) remove(l *link) {
	i := slices.Index(s.waiting, l)
	if i < 0 {
		return
	}

	s.waiting = slices.Delete(s.waiting, i, i+1)
	for _, size := range l.groups {
		*size--
	}
	if *l.groups[addressGroup] == 0 {
		delete(s.from, SubnetOf(IPOf(l.RemoteAddr())))
	}
}

// noteMember records that the other end of l is the named member. It frees the connection's slot, and remembers the member's
// address.
func (m *Mesh) noteMember(l *link, name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if l.kind != kindOut {
		l.member = name
	}
	m.pending.remove(l)
	m.pending.known[memberKey{member: name, dialled: l.kind == kindOut}] = IPOf(l.RemoteAddr())
}

// UnauthenticatedConnCounts returns the number of unauthenticated connections. It also returns how many such connections the mesh
// has evicted so far to make room for new ones.
func (m *Mesh) UnauthenticatedConnCounts() (waiting int, evicted uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.pending.waiting), m.pending.evictions
}

var errEvicted = errors.New("the connection was dropped for a newer one: too many connections are unauthenticated")

// IPOf returns the IP address of a TCP address, and the zero Addr for any other kind of address.
func IPOf(a net.Addr) netip.Addr {
	tcp, ok := a.(*net.TCPAddr)
	if !ok {
		return netip.Addr{}
	}
	return tcp.AddrPort().Addr().Unmap().WithZone("")
}

// SubnetOf returns the key by which connections are grouped: an IPv4 address itself, or the /64 prefix of an IPv6 address, since
// a single subscriber usually controls a whole /64.
func SubnetOf(a netip.Addr) netip.Addr {
	if a.Is6() {
		if p, err := a.Prefix(64); err == nil {
			return p.Addr()
		}
	}
	return a
}
