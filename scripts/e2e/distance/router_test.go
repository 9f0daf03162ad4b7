//go:build e2e && linux

package distance

import (
	"bytes"
	"math/rand/v2"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
)

const (
	maxPacket       = 1500                   // the MTU of a link, in bytes
	packetsInFlight = 20_000                 // limit for each direction between two sites
	longestQueue    = 100 * time.Millisecond // queueing delay above which a bandwidth-limited link drops packets
)

// A Link describes the network path between two sites. The properties apply to each direction separately.
type Link struct {
	RoundTrip time.Duration
	Loss      float64 // the percentage of packets dropped at random
	Mbit      float64 // the bandwidth, in Mbit/s; 0: no limit
	MTU       int     // larger packets are dropped without an ICMP message; 0: no limit
}

// router carries IPv4 packets between sites, in order. It does the job of netem, which the kernels of many virtual machines lack.
type router struct {
	directions map[route]*direction
	running    sync.WaitGroup
}

type route struct{ from, to netip.Addr }

// direction carries the packets that one site sends to another.
type direction struct {
	to    *Site
	link  atomic.Pointer[Link]
	bytes atomic.Int64

	// Only the goroutine that reads the sender's TUN device uses these fields.
	random   *rand.Rand
	idleAt   time.Time   // when the queue will be empty
	inFlight chan packet // nil before the first packet
}

type packet struct {
	data []byte
	due  time.Time
}

// The method start begins to forward packets. Forwarding continues until the sites are closed. The seed determines which packets
// each direction drops.
func (r *router) start(sites []*Site, link Link, seed uint64) {
	r.directions = map[route]*direction{}
	for _, from := range sites {
		for _, to := range sites {
			d := &direction{to: to, random: rand.New(rand.NewPCG(seed, uint64(len(r.directions))))}
			d.link.Store(&link)
			r.directions[route{from.address, to.address}] = d
		}
	}

	for _, from := range sites {
		r.running.Go(func() { r.receive(from) })
	}
}

func (r *router) receive(from *Site) {
	buffer := make([]byte, maxPacket)
	for {
		size, err := from.link.Read(buffer)
		if err != nil {
			return
		}
		d := r.directions[route{from.address, destination(buffer[:size])}]
		if d == nil {
			continue
		}

		d.bytes.Add(int64(size))
		due, arrives := d.schedule(size, time.Now())
		if !arrives {
			continue
		}

		if d.inFlight == nil {
			d.inFlight = make(chan packet, packetsInFlight)
			defer close(d.inFlight)
			r.running.Go(d.deliver)
		}
		d.inFlight <- packet{data: bytes.Clone(buffer[:size]), due: due}
	}
}

// schedule decides whether a packet of this size arrives, and when.
func (d *direction) schedule(size int, now time.Time) (due time.Time, arrives bool) {
	link := d.link.Load()
	tooLarge := link.MTU > 0 && size > link.MTU
	if tooLarge || 100*d.random.Float64() < link.Loss {
		return due, false
	}
	if link.Mbit == 0 {
		return now.Add(link.RoundTrip / 2), true
	}

	queued := max(d.idleAt.Sub(now), 0)
	if queued > longestQueue {
		return due, false
	}
	sending := time.Duration(float64(8*size) / link.Mbit * float64(time.Microsecond))
	d.idleAt = now.Add(queued + sending)
	return d.idleAt.Add(link.RoundTrip / 2), true
}

func (d *direction) deliver() {
	for p := range d.inFlight {
		time.Sleep(time.Until(p.due))
		_, _ = d.to.link.Write(p.data) // Write fails once the site is closed
	}
}

// destination returns where an IPv4 packet goes (RFC 791), and the zero address for any other packet.
func destination(packet []byte) netip.Addr {
	if len(packet) < 20 || packet[0]>>4 != 4 {
		return netip.Addr{}
	}
	return netip.AddrFrom4([4]byte(packet[16:20]))
}

// SetLinks changes the links between all sites.
func (w *World) SetLinks(link Link) {
	for _, site := range w.sites {
		site.SetLinks(link)
	}
}

// SetLinks changes the links between this site and all others.
func (s *Site) SetLinks(link Link) {
	for route, d := range s.world.router.directions {
		if route.from == s.address || route.to == s.address {
			d.link.Store(&link)
		}
	}
}

// TrafficBytes returns the total size of all packets between two sites so far, in both directions and including IP headers.
func (s *Site) TrafficBytes(other *Site) int64 {
	directions := s.world.router.directions
	sent := directions[route{s.address, other.address}].bytes.Load()
	received := directions[route{other.address, s.address}].bytes.Load()
	return sent + received
}
