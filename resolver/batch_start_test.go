package resolver

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/testkit/memnet"
)

// useHTTP2 serves the node over TLS with HTTP/2, and returns a counter of the connections that the resolver opens to it.
func (d *distant) useHTTP2() *atomic.Int64 {
	node := withConsistencyProof(d.publish())
	delayed := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(roundTrip)
		node(w, r)
	})
	server := &httptest.Server{Listener: memnet.Listen(), EnableHTTP2: true, Config: &http.Server{Handler: delayed}}
	server.StartTLS()
	d.Cleanup(server.Close)

	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "example.com"}
	config.RootCAs.AddCert(server.Certificate())
	dials := new(atomic.Int64)
	transport := outbound.NewTransport(config)
	transport.Proxy = nil
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		dials.Add(1)
		return memnet.Dial(ctx, network, address)
	}

	d.nodes = []string{server.URL}
	d.options.Transport = outbound.WrapWithFailover(transport)
	d.restart()
	return dials
}

// A batch's goroutines can start in any order. If they start in reverse order, nothing is prefetched, so each lookup sends its
// own request. The passports share one provider, and fetching its record takes one more request. All of these requests must reuse
// the existing connection.
func TestNewBatchReusesExistingConnection(t *testing.T) {
	atDistance(t, func(d *distant) {
		dids := d.passports(16)
		dials := d.useHTTP2()
		if _, err := d.resolver.Resolve(d.Context(), string(unknownID("xz", 1))); !errors.Is(err, Absent) {
			d.Fatal(err)
		}
		dials.Store(0)

		q := Query{Batch: d.resolver.NewBatch(dids)}
		defer q.Batch.Close()
		var all sync.WaitGroup
		for _, did := range slices.Backward(dids) {
			all.Go(func() {
				if _, err := d.resolver.Find(d.Context(), did, q); err != nil {
					d.Error(err)
				}
			})
			synctest.Wait()
		}
		all.Wait()

		if got := dials.Load(); got != 0 {
			d.Errorf("got %d new connections, want none", got)
		}
	})
}
