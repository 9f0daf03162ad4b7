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

// This file spreads the requests to a distant host over several HTTP/2 connections. A plain http.Transport uses only one
// connection. On a lossy link, one TCP connection carries only about 1.22 × MSS / (RTT × √loss), whatever the bandwidth: 83 KB/s
// at 300 ms and 0.5% loss. Each lost packet also delays all responses on its connection by a round trip.
//
// A lane is one connection to a host. Each lane has its own http.Transport, which closes the connection when it is idle.

const (
	// maxLanes limits the lanes for each host in a pool. It is well below the 256 connections that a server allows per client.
	maxLanes = 32

	// A lane's load is the total weight of its requests in flight. A request opens a new lane only if every open lane has a load
	// of at least laneLoad, and all lanes together have at least spreadLoad. These thresholds keep the few requests of one lookup
	// or command on one lane, because a new connection costs two round trips.
	laneLoad   = 2
	spreadLoad = 8

	// smallLanes is the number of lanes, after lane 0, that are reserved for small requests. Small requests thus keep their own
	// connections, and need no new handshake on a link that bulk requests have saturated.
	smallLanes = 3

	// laneLife is how long a lane is considered open after its last request. It is shorter than the connection's idle timeout.
	laneLife = 45 * time.Second

	// A host that responds within this time counts as nearby, and is limited to one lane for the next laneLife. An HTTP/1.1 host
	// is limited in the same way, because net/http opens a connection for each concurrent request anyway.
	nearby = 10 * time.Millisecond

	maxIdleHosts = 256 // bounded, because untrusted parties choose some of the hosts
)

// LargeResponseHint describes a request with a large response. Small requests avoid its connection, so that they do not queue
// behind it.
type LargeResponseHint struct {
	Weight int // the response's size, as a multiple of an ordinary response

	// Spread lets the request use any lane that is not reserved for small requests. If Spread is false, the request uses the
	// host's first connection, because on a good link a single busy connection reaches full speed soonest.
	Spread bool
}

type bulkKey struct{}

// WithLargeResponseHint returns the context for a bulk request, which is one that expects a large response.
func WithLargeResponseHint(ctx context.Context, hint LargeResponseHint) context.Context {
	return context.WithValue(ctx, bulkKey{}, hint)
}

// bulkOf returns the LargeResponseHint in a request's context. An ordinary request has weight 1.
func bulkOf(r *http.Request) LargeResponseHint {
	if b, ok := r.Context().Value(bulkKey{}).(LargeResponseHint); ok {
		return b
	}
	return LargeResponseHint{Weight: 1, Spread: true}
}

// spreadingTransport is a transport that sends each request over the least loaded lane.
type spreadingTransport struct {
	mu         sync.Mutex
	transports []*http.Transport    // indexed by lane and shared by all hosts; each is a clone of transports[0]
	hosts      map[string]*hostLoad // by URL.Host
}

func newSpreader(t *http.Transport) *spreadingTransport {
	return &spreadingTransport{transports: []*http.Transport{t}, hosts: map[string]*hostLoad{}}
}

// hostLoad tracks the total weight of the requests in flight to one host, by lane.
type hostLoad struct {
	lanes        [maxLanes]lane
	total        int
	oneLaneUntil time.Time
	lastSuccess  time.Time
}

// lane is the state of one connection to a host.
type lane struct {
	load       int
	lastUsed   time.Time
	connecting bool // the lane's first request has no response yet
}

func (l *lane) isOpen(now time.Time) bool { return l.load > 0 || now.Sub(l.lastUsed) < laneLife }

func (s *spreadingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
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
	if err == nil && IsSuccessfulAPIResponse(answer) {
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
func (s *spreadingTransport) acquire(to *url.URL, bulk LargeResponseHint, now time.Time) (*http.Transport, *hostLoad, *lane) {
	s.mu.Lock()
	defer s.mu.Unlock()

	host := s.hostOf(to.Host)
	number := 0
	if to.Scheme == "https" && bulk.Spread && !now.Before(host.oneLaneUntil) { // a URL without TLS always uses HTTP/1.1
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

// lastSuccess returns when the last successful response from a host arrived.
func (s *spreadingTransport) lastSuccess(host string) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hostOf(host).lastSuccess
}

// hostOf returns the load of a host. The caller holds s.mu.
func (s *spreadingTransport) hostOf(name string) *hostLoad {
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

// choose returns the lane number for a new request. Among equally loaded lanes it picks the lowest, so that higher lanes go idle.
func (h *hostLoad) choose(bulk LargeResponseHint, now time.Time) int {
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

// cost returns a lane's effective load. A lane that is still connecting is treated as full, since net/http would dial again for
// each further request.
func (l *lane) cost() int {
	if l.connecting {
		return l.load + spreadLoad
	}
	return l.load
}

func (s *spreadingTransport) CloseIdleConnections() {
	s.mu.Lock()
	transports := slices.Clone(s.transports)
	s.mu.Unlock()

	for _, t := range transports {
		t.CloseIdleConnections()
	}
}

// clone returns a spreader with the same settings, and without connections.
func (s *spreadingTransport) clone() *spreadingTransport {
	s.mu.Lock()
	defer s.mu.Unlock()
	return newSpreader(s.transports[0].Clone())
}

// releasingBody is a response body that, when closed, subtracts the request's weight from the lane's load.
type releasingBody struct {
	io.ReadCloser
	release func()
}

func (b releasingBody) Close() error {
	defer b.release()
	return b.ReadCloser.Close()
}
