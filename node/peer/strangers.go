package peer

import (
	"errors"
	"net"
	"net/netip"
	"slices"
)

// strangers holds the accepted connections that have not yet shown that they are a member's. They have a
// limited number of places. A new connection always gets one: when all are taken, the oldest connection of
// the largest group is closed. So silent connections keep no member out, whether they come from one address
// or from many.
//
// The groups have three levels:
//
//   - connections from members' addresses, and all others. This leaves half of the places to the members;
//   - within these, the connections from each address;
//   - within these, the silent connections, and those that have begun a TLS handshake.
//
// Guarded by Mesh.mu.
type strangers struct {
	places  int     // the limit
	waiting []*link // oldest first
	gaveWay uint64  // evictions so far

	members, others int                   // sizes of the two top-level groups
	from            map[netip.Addr]*crowd // group sizes for each address that has a connection
	known           map[way]netip.Addr    // the members' addresses
}

// crowd holds the sizes of the groups of one address.
type crowd struct{ all, silent, speaking int }

// way says how the address of a member was learned. Since members move, the newest address for each way
// counts.
type way struct {
	member  string
	dialled bool // true for the address that this node dials
}

// come adds a connection. If another one must make room for it, away is that connection, and the caller
// closes it.
func (s *strangers) come(l *link) (away *link) {
	addr := IP(l.RemoteAddr())
	kin := &s.others
	for _, member := range s.known {
		if addr == member {
			kin = &s.members
		}
	}
	from := s.from[Network(addr)]
	if from == nil {
		from = new(crowd)
		s.from[Network(addr)] = from
	}
	l.groups = [3]*int{kin, &from.all, &from.silent}
	for _, size := range l.groups {
		*size++
	}
	s.waiting = append(s.waiting, l)
	if len(s.waiting) <= s.places {
		return nil
	}
	away = slices.MinFunc(s.waiting, evictionOrder) // MinFunc returns the first of equals, which is the oldest
	s.leave(away)
	s.gaveWay++
	return away
}

// evictionOrder sorts the connection of the larger group first, comparing the groups level by level.
func evictionOrder(a, b *link) int {
	for i := range a.groups {
		if more := *b.groups[i] - *a.groups[i]; more != 0 {
			return more
		}
	}
	return 0
}

// speaks notes that a connection has begun a TLS handshake.
func (s *strangers) speaks(l *link) {
	if slices.Contains(s.waiting, l) {
		from := s.from[Network(IP(l.RemoteAddr()))]
		from.silent--
		from.speaking++
		l.groups[2] = &from.speaking
	}
}

// leave removes a connection that is closed or has shown that it is a member's.
func (s *strangers) leave(l *link) {
	i := slices.Index(s.waiting, l)
	if i < 0 {
		return
	}
	s.waiting = slices.Delete(s.waiting, i, i+1)
	for _, size := range l.groups {
		*size--
	}
	if *l.groups[1] == 0 {
		delete(s.from, Network(IP(l.RemoteAddr())))
	}
}

// locate records that a connection leads to a member or comes from one, and so the member's address.
func (m *Mesh) locate(l *link, name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.strangers.leave(l)
	m.strangers.known[way{name, l.kind == kindOut}] = IP(l.RemoteAddr())
}

// Strangers returns how many accepted connections have not yet shown that they are a member's, and how many
// were closed so far to make room for others.
func (m *Mesh) Strangers() (waiting int, gaveWay uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.strangers.waiting), m.strangers.gaveWay
}

var errGaveWay = errors.New("the connection was dropped for a newer one: too many connections are unauthenticated")

// IP returns the IP address of a TCP address, and the zero Addr for any other.
func IP(a net.Addr) netip.Addr {
	tcp, ok := a.(*net.TCPAddr)
	if !ok {
		return netip.Addr{}
	}
	return tcp.AddrPort().Addr().Unmap().WithZone("")
}

// Network returns what counts as one address: an IPv4 address, or the /64 network of an IPv6 address, which
// belongs to one customer.
func Network(a netip.Addr) netip.Addr {
	if a.Is6() {
		if p, err := a.Prefix(64); err == nil {
			return p.Addr()
		}
	}
	return a
}
