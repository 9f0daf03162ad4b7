package resolver_test

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// This file implements the simulation's network: real TLS and HTTP connections in memory, with DNS, load balancers and latency.
// It drops no packets; the end-to-end suite "distance" tests packet loss.

type topology string

const (
	threeURLs          topology = "three URLs"
	threeAddresses     topology = "one name with three addresses"
	requestBalancer    topology = "a balancer of requests"
	connectionBalancer topology = "a balancer of connections"
)

var oneURL = []topology{threeAddresses, requestBalancer, connectionBalancer}

// network simulates country xz (the nodes xz0, xz1 and xz2, and their load balancer), country xa with the same layout, and a
// witness. A server's name is also its address.
type network struct {
	t          *testing.T
	setup      setup
	registries map[string]*busyRegistry // by country

	mu        sync.Mutex
	random    *rand.Rand
	dns       map[string][]string
	listeners map[string]net.Listener
	faults    []*fault
	capacity  capacity
	traffic   traffic
}

// traffic counts what the servers have received.
type traffic struct {
	requests  int
	limited   int             // requests beyond the quota
	abandoned int             // requests that the client cancelled before the response arrived
	bulk      int             // requests for several proofs
	records   map[string]bool // the paths of the requests for single proofs
}

var certificate = sync.OnceValue(func() tls.Certificate {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{DNSNames: []string{"simulation"}, NotAfter: time.Now().Add(forever)}
	der := rogue.Must(x509.CreateCertificate(rand.NewChaCha8([32]byte{}), template, template, public, private))
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private, Leaf: rogue.Must(x509.ParseCertificate(der))}
})

func newNetwork(t *testing.T, s setup, registries map[string]*busyRegistry) *network {
	n := &network{t: t, setup: s, registries: registries, random: rand.New(rand.NewPCG(s.seed, 2)),
		dns: map[string][]string{}, listeners: map[string]net.Listener{}}
	n.takeTraffic()

	n.listen("witness")
	for country := range registries {
		nodes := []string{country + "0", country + "1", country + "2"}
		for _, server := range append(nodes, country) {
			n.listen(server)
		}
		if s.topology == threeAddresses {
			n.dns[country] = nodes
		}
	}

	// Like a stopped process, this listener never accepts connections.
	unaccepted := memnet.Listen()
	n.listeners[string(frozen)] = unaccepted
	t.Cleanup(func() { unaccepted.Close() })
	return n
}

func (n *network) listen(name string) {
	config := &tls.Config{Certificates: []tls.Certificate{certificate()}, CurvePreferences: []tls.CurveID{tls.X25519}}
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		timeutil.Sleep(hello.Context(), n.setup.roundTrip)
		return nil, nil
	}

	server := &http.Server{TLSConfig: config, Protocols: new(http.Protocols), ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0)}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetHTTP2(n.setup.http2)
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { n.serve(n.balance(name), w, r) })

	listener := memnet.Listen()
	n.listeners[name] = listener
	n.dns[name] = []string{name}
	go server.ServeTLS(listener, "", "")
	n.t.Cleanup(func() { server.Close() })
}

// The method balance picks one of a load balancer's nodes. If the given server is not a load balancer, the method returns that
// server.
func (n *network) balance(server string) string {
	if n.registries[server] == nil {
		return server
	}
	n.mu.Lock()
	defer n.mu.Unlock()

	if n.capacity.serviceTime > 0 { // use round-robin, because random choices could overload one node
		n.capacity.turn++
		return server + strconv.Itoa(n.capacity.turn%3)
	}
	return server + strconv.Itoa(n.random.IntN(3))
}

func (n *network) setDNS(name string, addresses ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.dns[name] = addresses
}

func (n *network) urlsOf(country string) string {
	if n.setup.topology == threeURLs {
		return fmt.Sprintf("https://%[1]s0,https://%[1]s1,https://%[1]s2", country)
	}
	return "https://" + country
}

// transport returns the resolver's production HTTP transport, connected to this simulated network.
func (n *network) transport() http.RoundTripper {
	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "simulation", CurvePreferences: []tls.CurveID{tls.X25519}}
	config.RootCAs.AddCert(certificate().Leaf)

	t := outbound.NewTransport(config)
	t.Proxy = nil
	t.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) {
		n.mu.Lock()
		addresses := n.dns[strings.TrimSuffix(address, ":443")]
		n.mu.Unlock()
		return outbound.DialAny(ctx, addresses, n.dial)
	}
	return outbound.WrapWithFailover(t)
}

func (n *network) dial(ctx context.Context, address string) (net.Conn, error) {
	if !timeutil.Sleep(ctx, n.setup.roundTrip) {
		return nil, ctx.Err()
	}

	server := address
	if n.setup.topology == connectionBalancer {
		server = n.balance(address)
	}
	switch {
	case n.has(switchedOff, server):
		return nil, syscall.ECONNREFUSED
	case n.has(frozen, server):
		server = string(frozen)
	}

	if trace := httptrace.ContextClientTrace(ctx); trace != nil && trace.ConnectDone != nil { // as a net.Dialer does
		trace.ConnectDone("tcp", address, nil)
	}
	conn, err := memnet.Dial(ctx, "tcp", n.listeners[server].Addr().String())
	return namedConn{conn, address}, err
}

type namedConn struct {
	net.Conn
	address string
}

func (c namedConn) RemoteAddr() net.Addr { return &net.UnixAddr{Name: c.address} }

func (n *network) serve(server string, w http.ResponseWriter, r *http.Request) {
	delay := n.receive(server, r)
	f := n.faultOf(server, r)
	if !n.withinQuota(server, r) {
		f = fault{kind: rateLimit}
	}

	healthy := httptest.NewRecorder()
	if f.kind != rateLimit {
		n.respond(server, f.kind == lagging, healthy, r)
	}

	if timeutil.Sleep(r.Context(), delay) {
		f.deliver(w, r, healthy)
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.traffic.abandoned++
}

// receive counts a request, and returns how long its response takes.
func (n *network) receive(server string, r *http.Request) time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.traffic.requests++
	if r.URL.Path == wire.PathBundles {
		n.traffic.bulk++
	}
	if strings.HasPrefix(r.URL.Path, wire.PathRecords) {
		n.traffic.records[r.URL.Path] = true
	}
	return n.setup.roundTrip + between(n.random, n.capacity.fastest, n.capacity.slowest) + n.capacity.enqueue(server)
}

func (n *network) respond(server string, lags bool, w http.ResponseWriter, r *http.Request) {
	if server == "witness" {
		for _, country := range n.registries {
			if v := country.view(1); strings.Contains(r.URL.Path, wire.OriginHash(v.Origin)) {
				io.WriteString(w, v.Note)
			}
		}
		return
	}

	// A lagging node catches up before a linearizable read, and before it serves a tile.
	lag := 0
	if lags && !r.URL.Query().Has(wire.ParamConsistency) && !strings.HasPrefix(r.URL.Path, wire.PathTiles) {
		lag = 3
	}
	resolver.WithConsistencyProof(n.registries[server[:2]].view(lag))(w, r)
}

// takeTraffic returns the traffic since the previous call, and resets the counters.
func (n *network) takeTraffic() traffic {
	n.mu.Lock()
	defer n.mu.Unlock()
	taken := n.traffic
	n.traffic = traffic{records: map[string]bool{}}
	return taken
}
