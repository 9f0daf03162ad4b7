package outbound

import (
	"cmp"
	"context"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"
)

// This file spreads the requests to a distant host over several HTTP/2 connections. An http.Transport uses only one. But
// on a line that loses packets, one TCP connection carries about 1.22 × MSS / (RTT × √loss), whatever the bandwidth: 83 KB/s
// at 300 ms and 0.5%. And each lost packet holds up all answers on its connection for a round trip.
//
// A lane is one connection to a host. Each has its own http.Transport, which closes the connection when it is idle.

const (
	maxLanes = 32 // of one pool; the manual tells operators to allow 256 connections for each client

	// A request opens a new lane if each open lane has laneLoad, and all together have spreadLoad. A new connection costs two
	// round trips, so the few requests of one lookup or one command stay together.
	laneLoad   = 2
	spreadLoad = 8

	// So many lanes after the first carry no bulk request. So small requests keep the connections that they have opened there,
	// and need no new handshake on a line that bulk requests have filled.
	smallLanes = 3

	// A lane counts as open for this long after its last request. That is less than the idle timeout of its connection.
	laneLife = 45 * time.Second

	// One lane is enough for a host that has answered within nearby, and for HTTP/1.1, which has a connection for each
	// request anyway. Such a finding holds for laneLife.
	nearby = 10 * time.Millisecond

	maxIdleHosts = 256 // strangers choose some of the hosts
)

// Bulk describes a request with a large answer. Small answers then avoid its connection, where they would wait behind it.
type Bulk struct {
	Weight int // its answer is as large as so many ordinary ones

	// Spread gives it a connection of its own. Otherwise it takes the first one: on a good line, a single connection that is
	// kept busy reaches its full speed soonest.
	Spread bool
}

type bulkKey struct{}

// WithBulk returns the context for a bulk request.
func WithBulk(ctx context.Context, b Bulk) context.Context {
	return context.WithValue(ctx, bulkKey{}, b)
}

// bulkOf returns how a request counts. An ordinary one has the weight 1.
func bulkOf(r *http.Request) Bulk {
	if b, ok := r.Context().Value(bulkKey{}).(Bulk); ok {
		return b
	}
	return Bulk{Weight: 1, Spread: true}
}

// spreader is a transport that sends each request over the least loaded lane.
type spreader struct {
	mu         sync.Mutex
	transports []*http.Transport    // one for each lane, of all hosts; the later ones are clones of the first
	hosts      map[string]*hostLoad // by URL.Host
}

func newSpreader(t *http.Transport) *spreader {
	return &spreader{transports: []*http.Transport{t}, hosts: map[string]*hostLoad{}}
}

// hostLoad has the weights of the requests to one host that are under way.
type hostLoad struct {
	lanes        [maxLanes]lane
	total        int
	oneLaneUntil time.Time
	lastSuccess  time.Time
}

// lane is the state of one host's connection.
type lane struct {
	load       int
	lastUsed   time.Time
	connecting bool // its first request has no answer yet
}

func (l *lane) isOpen(now time.Time) bool { return l.load > 0 || now.Sub(l.lastUsed) < laneLife }

func (s *spreader) RoundTrip(r *http.Request) (*http.Response, error) {
	began := time.Now()
	bulk := bulkOf(r)
	transport, host, chosen := s.acquire(r.URL, bulk, began)
	release := sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		host.add(chosen, -bulk.Weight, time.Now())
	})

	answer, err := transport.RoundTrip(r)
	now := time.Now()
	oneLane := err == nil && (answer.ProtoMajor == 1 || now.Sub(began) < nearby)

	s.mu.Lock()
	chosen.connecting = false
	if err == nil && Succeeded(answer) {
		host.lastSuccess = now
	}
	if oneLane {
		host.oneLaneUntil = now.Add(laneLife)
	}
	s.mu.Unlock()

	if err != nil || oneLane {
		release()
		return answer, err
	}
	answer.Body = releasingBody{answer.Body, release}
	return answer, nil
}

// acquire chooses a lane, and adds a request to its load.
func (s *spreader) acquire(to *url.URL, bulk Bulk, now time.Time) (*http.Transport, *hostLoad, *lane) {
	s.mu.Lock()
	defer s.mu.Unlock()

	host := s.hostOf(to.Host)
	number := 0
	if to.Scheme == "https" && bulk.Spread && !now.Before(host.oneLaneUntil) { // plain HTTP is HTTP/1.1
		number = host.choose(bulk, now)
	}
	for len(s.transports) <= number {
		s.transports = append(s.transports, s.transports[0].Clone())
	}

	chosen := &host.lanes[number]
	if !chosen.isOpen(now) {
		chosen.connecting = true
	}
	host.add(chosen, bulk.Weight, now)
	return s.transports[number], host, chosen
}

// lastSuccess returns when the last successful response of a host began.
func (s *spreader) lastSuccess(host string) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hostOf(host).lastSuccess
}

// hostOf returns the load of a host. The caller holds s.mu.
func (s *spreader) hostOf(name string) *hostLoad {
	if host := s.hosts[name]; host != nil {
		return host
	}

	if len(s.hosts) >= maxIdleHosts {
		maps.DeleteFunc(s.hosts, func(_ string, host *hostLoad) bool { return host.total == 0 })
	}
	host := new(hostLoad)
	s.hosts[name] = host
	return host
}

func (h *hostLoad) add(to *lane, weight int, now time.Time) {
	to.load += weight
	to.lastUsed = now
	h.total += weight
}

// choose returns the number of the lane for a new request. Of lanes with equal load it takes the first, so that the last ones
// fall idle.
func (h *hostLoad) choose(bulk Bulk, now time.Time) int {
	second := 1
	if bulk.Weight > 1 {
		second += smallLanes
	}

	best := 0
	firstClosed := 0
	for number := second; number < maxLanes; number++ {
		l := &h.lanes[number]
		switch {
		case !l.isOpen(now):
			firstClosed = cmp.Or(firstClosed, number)
		case l.cost() < h.lanes[best].cost():
			best = number
		}
	}

	crowded := h.lanes[best].cost() >= laneLoad && h.total >= spreadLoad
	if crowded && firstClosed > 0 {
		return firstClosed
	}
	return best
}

// cost is the load of a lane. One that is still connecting counts as full, since net/http would dial once more for each request.
func (l *lane) cost() int {
	if l.connecting {
		return l.load + spreadLoad
	}
	return l.load
}

// CloseIdleConnections is called by the method of http.Client with that name.
func (s *spreader) CloseIdleConnections() {
	s.mu.Lock()
	transports := slices.Clone(s.transports)
	s.mu.Unlock()

	for _, t := range transports {
		t.CloseIdleConnections()
	}
}

// clone returns a spreader with the same settings, and without connections.
func (s *spreader) clone() *spreader {
	s.mu.Lock()
	defer s.mu.Unlock()
	return newSpreader(s.transports[0].Clone())
}

// releasingBody ends its request's share of the load when it is closed.
type releasingBody struct {
	io.ReadCloser
	release func()
}

func (b releasingBody) Close() error {
	defer b.release()
	return b.ReadCloser.Close()
}
