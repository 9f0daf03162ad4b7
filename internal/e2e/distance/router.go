//go:build linux

package distance

import (
	"bytes"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
)

const (
	maxPacket       = 1500   // the MTU of a link, in bytes
	packetsInFlight = 20_000 // from one site
)

// router carries IPv4 packets between sites, in order and without a limit of bandwidth. It does the job of netem, which
// the kernels of many virtual machines lack.
type router struct {
	delay   atomic.Int64 // one way, in nanoseconds
	routes  map[route]*line
	running sync.WaitGroup
}

type route struct{ from, to netip.Addr }

type line struct {
	to    *Site
	bytes atomic.Int64
}

type packet struct {
	data []byte
	to   *Site
	due  time.Time
}

// start carries packets until the sites are closed.
func (r *router) start(sites []*Site) {
	r.routes = map[route]*line{}
	for _, from := range sites {
		for _, to := range sites {
			r.routes[route{from.address, to.address}] = &line{to: to}
		}
	}

	for _, from := range sites {
		inFlight := make(chan packet, packetsInFlight)
		r.running.Go(func() { r.receive(from, inFlight) })
		r.running.Go(func() { deliver(inFlight) })
	}
}

func (r *router) receive(from *Site, inFlight chan<- packet) {
	defer close(inFlight)
	buffer := make([]byte, maxPacket)
	for {
		size, err := from.link.Read(buffer)
		if err != nil {
			return
		}
		line := r.routes[route{from.address, destination(buffer[:size])}]
		if line == nil {
			continue
		}

		line.bytes.Add(int64(size))
		due := time.Now().Add(time.Duration(r.delay.Load()))
		inFlight <- packet{data: bytes.Clone(buffer[:size]), to: line.to, due: due}
	}
}

func deliver(inFlight <-chan packet) {
	for p := range inFlight {
		time.Sleep(time.Until(p.due))
		_, _ = p.to.link.Write(p.data) // it fails once the site is closed
	}
}

// destination returns where an IPv4 packet goes (RFC 791), and the zero address for any other packet.
func destination(packet []byte) netip.Addr {
	if len(packet) < 20 || packet[0]>>4 != 4 {
		return netip.Addr{}
	}
	return netip.AddrFrom4([4]byte(packet[16:20]))
}

// SetRoundTrip changes the distance between all sites.
func (w *World) SetRoundTrip(d time.Duration) { w.router.delay.Store(int64(d / 2)) }

// Traffic returns the bytes of all packets between two sites so far, in both directions and with their IP headers.
func (s *Site) Traffic(other *Site) int64 {
	routes := s.world.router.routes
	sent := routes[route{s.address, other.address}].bytes.Load()
	received := routes[route{other.address, s.address}].bytes.Load()
	return sent + received
}
