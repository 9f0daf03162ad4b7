//go:build e2e && linux

package distance

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

const (
	// RoundTrip is the simulated round-trip time between continents.
	RoundTrip = 300 * time.Millisecond

	// WriteRate is the number of writes per second in a busy country.
	WriteRate = 3

	// IdleTime is longer than a resolver's idle connection timeout, its cache lifetime and its root zone refresh interval.
	IdleTime = 65 * time.Second
)

// Config holds the settings of a World.
type Config struct {
	Link  Link     // the initial link between all sites
	Seed  uint64   // decides which packets are lost
	Nodes int      // how many nodes the first country has; every other country has one
	Users []string // the names of additional sites, besides the countries' and the board's
}

// A World is a root zone with the countries xa, xb and xc. Each checkpoint needs cosignatures from the witnesses of both other
// countries, and from the board's auditor. All servers have their default settings, and use TLS between sites.
//
// In this package, a method that has no error result fails the test through Must.
type World struct {
	*sitetest.Scenario
	Countries []*Country

	config Config
	sites  []*Site
	router router

	resolvers atomic.Int32 // number of resolvers started so far
}

// Run creates a world in which all sites run the given dcann binary. It then calls the "play" function through
// sitetest.RunScenario. The world is torn down when the test ends.
func Run(t testing.TB, program string, config Config, play func(*World)) {
	t.Helper()
	testkit.FailUnlessRoot(t)
	sitetest.RunScenario(t, program, func(d *sitetest.Scenario) {
		d.CommandTimeout = time.Hour // long, because a benchmark runs a whole audit or watch as one command
		w := &World{Scenario: d, config: config}
		t.Cleanup(w.close)

		w.connect(append([]string{"xa", "xb", "xc", "board"}, config.Users...))
		w.found()
		play(w)
	})
}

func (w *World) close() {
	for _, site := range w.sites {
		site.close()
	}
	w.router.running.Wait()

	if w.T.Failed() {
		load, _ := os.ReadFile("/proc/loadavg") // log the load, because servers miss their deadlines on a busy machine
		w.T.Logf("The machine's load: %s", load)
	}
}

// connect creates the sites, and the network between them.
func (w *World) connect(names []string) {
	hosts := "127.0.0.1 localhost\n"
	for i, name := range names {
		site := &Site{world: w, name: name, address: netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)})}
		w.sites = append(w.sites, site)
		hosts += fmt.Sprintln(site.address, site.host())
	}
	w.WriteFile("hosts", hosts)

	config := &tls.Config{RootCAs: w.writeCertificate()}
	for _, site := range w.sites {
		w.Must(site.open(config))
	}
	w.SetCongestionControl(CUBIC)
	w.router.start(w.sites, w.config.Link, w.config.Seed)
}

// tlsFlags make a server use the certificate that writeCertificate wrote.
const tlsFlags = " --tls-cert tls-cert.pem --tls-key tls-key.pem"

// writeCertificate writes one self-signed certificate for all sites, and returns a pool with it.
func (w *World) writeCertificate() *x509.CertPool {
	template := &x509.Certificate{
		NotBefore:   time.Now().Add(-time.Hour),
		NotAfter:    time.Now().AddDate(1, 0, 0),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	for _, site := range w.sites {
		template.DNSNames = append(template.DNSNames, site.host())
	}

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	w.Must(err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	w.Must(err)
	w.WriteFile("tls-key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))

	der, err = x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	w.Must(err)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	w.WriteFile("tls-cert.pem", string(certificate))

	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(certificate)
	return pool
}

// Site returns the site with the given name. It panics if there is none.
func (w *World) Site(name string) *Site {
	return w.sites[slices.IndexFunc(w.sites, func(s *Site) bool { return s.name == name })]
}

// Await retries the callback until it succeeds. It polls slowly, because every step involves long round trips, and faster polling
// would only waste CPU time.
func (w *World) Await(what string, try func() error) {
	if err := retry.Run(w.Ctx, retry.Policy{For: 3 * time.Minute, First: 100 * time.Millisecond}, try); err != nil {
		w.Must(fmt.Errorf("wait for %s: %w", what, err))
	}
}

// AtRate is like RunInParallel, but starts perSecond calls a second, whether or not the earlier ones have ended.
func (w *World) AtRate(perSecond, count int, do func(i int)) {
	w.RunInParallel(count, func(i int) {
		w.Sleep(time.Duration(i) * time.Second / time.Duration(perSecond))
		do(i)
	})
}

// WriteFile writes a file in the directory where all commands run.
func (w *World) WriteFile(name, text string) {
	w.Must(os.WriteFile(w.Path(name), []byte(text), 0o600))
}

func (w *World) readFile(name string) string {
	text, err := os.ReadFile(w.Path(name))
	w.Must(err)
	return string(text)
}
