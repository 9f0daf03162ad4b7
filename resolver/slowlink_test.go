package resolver

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/internal/transport"
)

// slowLink is a transport whose responses share a limited bandwidth. It sends them round-robin, one chunk at a time.
type slowLink struct {
	next      http.RoundTripper
	chunkSize int           // in bytes
	each      time.Duration // time to send 1,000 bytes
	turn      chan struct{}
	proofs    atomic.Int64 // number of record proofs in all responses
}

// useSlowLink restarts the resolver on a link of perSecond bytes per second, and warms it up with a first lookup.
func (d *distant) useSlowLink(perSecond, chunkSize int) *slowLink {
	link := &slowLink{next: d, chunkSize: chunkSize, each: 1000 * time.Second / time.Duration(perSecond), turn: make(chan struct{}, 1)}
	d.options.Transport = link
	d.restart()
	d.mustResolve(d.Vault)
	link.proofs.Store(0)
	return link
}

func (l *slowLink) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := l.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	text, _ := io.ReadAll(response.Body)
	if r.URL.Path == wire.PathBundles {
		l.proofs.Add(int64(strings.Count(string(text), "\n") - 1))
	} else if strings.HasSuffix(r.URL.Path, wire.SuffixBundle) {
		l.proofs.Add(1)
	}

	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		text = gzipped(text)
		response.Header.Set("Content-Encoding", "gzip")
	}

	// The header arrives with the first bytes.
	body, pipe := io.Pipe()
	begun := make(chan error, 1)
	go func() { pipe.CloseWithError(l.carry(r, text, pipe, begun)) }()
	if err := <-begun; err != nil {
		return nil, err
	}
	response.Body = body
	return response, nil
}

func gzipped(text []byte) []byte {
	var out bytes.Buffer
	w, _ := gzip.NewWriterLevel(&out, gzip.HuffmanOnly) // compress weakly: a tiny registry's proofs would shrink unrealistically
	w.Write(text)
	w.Close()
	return out.Bytes()
}

func (l *slowLink) carry(r *http.Request, text []byte, to io.Writer, begun chan<- error) (err error) {
	begin := sync.OnceFunc(func() { begun <- err })
	defer begin()

	for len(text) > 0 && err == nil {
		chunk := text[:min(len(text), l.chunkSize)]
		text = text[len(chunk):]

		l.turn <- struct{}{}
		for len(chunk) > 0 && err == nil {
			packet := chunk[:min(len(chunk), 1000)]
			chunk = chunk[len(packet):]
			if err = pause(r.Context(), l.each); err == nil {
				begin()
				_, err = to.Write(packet)
			}
		}
		<-l.turn
	}
	return err
}

// wholeResponses is a chunk size that makes a slowLink send each response completely before the next, as a single connection
// does.
const wholeResponses = 1 << 30

// The method passports creates and publishes n passports, and returns their identifiers.
func (d *distant) passports(n int) (dids []string) {
	key := registry.Key{ID: "grant-1", Key: testkit.Key().Public().Multikey(), Use: []registry.Use{registry.UseGrant}}
	for i := range n {
		key.ID = "grant-" + strings.Repeat("a", 1+i/26) + string(rune('a'+i%26))
		dids = append(dids, string(d.CreateRecord(&registry.Record{Kind: registry.Passport, Keys: []registry.Key{key}})))
	}
	d.publish()
	return dids
}

// At the busy node, most lookups wait much longer than Options.Silence for their first byte, because they queue behind other
// responses.
func TestBreakerOpensForUnresponsiveNodeButNotForBusyNode(t *testing.T) {
	atDistance(t, func(d *distant) {
		lookups := d.lookups(20)
		d.publish()
		d.useSlowLink(5000, wholeResponses)
		guard := d.resolver.fetcher.transportOf(d.Vault.Country())

		if took := d.measure(lookups...).took; took < 3*d.options.Silence || guard.Breaker.RejectsAllFetches() {
			d.Errorf("at a busy node: took %s, and the breaker is open: %t; want a long queue, and a closed breaker",
				took, guard.Breaker.RejectsAllFetches())
		}

		// Quick responses bring the idle timeout back to Options.Silence.
		d.serve("node", d.SealAndSnapshot())
		for range 40 {
			d.wantFreshError(unknownID("xz", transport.BreakerThreshold), Absent, "")
		}

		d.serve("node", nil)
		var failing []func()
		for i := range transport.BreakerThreshold {
			failing = append(failing, func() { d.wantError(unknownID("xz", i), Unreachable, "") })
		}
		if took := d.measure(failing...).took; took != d.options.Silence || !guard.Breaker.RejectsAllFetches() {
			d.Errorf("at a silent node: took %s, and the breaker is open: %t; want %s, and an open breaker",
				took, guard.Breaker.RejectsAllFetches(), d.options.Silence)
		}
	})
}

// resolveBatch resolves a list as a server does, and returns the errors.
func (d *distant) resolveBatch(dids []string) error {
	const (
		workers  = 16
		deadline = 3 * time.Second
	)
	q := Query{Batch: d.resolver.NewBatch(dids), Silence: deadline}
	defer q.Batch.Close()

	errs := make([]error, len(dids))
	slots := make(chan struct{}, workers)
	var all sync.WaitGroup
	for i, did := range dids {
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			_, errs[i] = d.resolver.Find(d.Context(), did, q)
		})
		time.Sleep(time.Microsecond) // start the lookups in order
	}
	all.Wait()
	return errors.Join(errs...)
}

// On this link, a prefetch request of the maximum size would take longer than Options.Timeout. During the batch, the test keeps
// changing the preferred node, as concurrent single lookups would.
func TestBatchOverSlowLinkFetchesEachProofOnce(t *testing.T) {
	atDistance(t, func(d *distant) {
		dids := d.passports(200)
		d.nodes = append(d.nodes, "http://second")
		d.serve("second", d.publish())
		d.options.Timeout = DefaultTimeout
		link := d.useSlowLink(15_000, 1000)

		d.measure(func() {
			if err := d.resolveBatch(dids); err != nil {
				d.Errorf("the batch: %.500v", err)
			}
		}, func() {
			for i := range 4 {
				time.Sleep(3 * time.Second)
				d.resolver.fetcher.transportOf(d.Vault.Country()).PreferNextNode(d.nodes, i%2)
			}
		})

		if got := link.proofs.Load(); got != int64(len(dids)) {
			d.Errorf("the nodes have sent %d proofs, want one for each of %d passports", got, len(dids))
		}
	})
}

func TestBatchFailsAfterIdleTimeoutIfCountryIsUnresponsive(t *testing.T) {
	atDistance(t, func(d *distant) {
		dids := d.passports(10)
		d.options.Silence = 0
		d.restart()
		d.serve("node", nil)

		var err error
		took := d.measure(func() { err = d.resolveBatch(dids) }).took
		if !errors.Is(err, Unreachable) || took.Round(time.Second) != 3*time.Second {
			d.Errorf("got %.200v after %s, want %v after Query.Silence", err, took, Unreachable)
		}
	})
}

// A proxy rejects some requests immediately, and forwards one request to a node that hangs. The quick errors must not reset the
// hanging request's idle timeout.
func TestProxyErrorsDoNotResetIdleTimeout(t *testing.T) {
	atDistance(t, func(d *distant) {
		d.options.Backoff = false
		d.restart()
		hangs := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		refuses := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
		d.serve("node", routeIf(asksFor(d.Alice), hangs, refuses))

		var took time.Duration
		d.measure(func() {
			began := time.Now()
			d.wantError(d.Alice, Unreachable, "")
			took = time.Since(began)
		}, func() {
			for i := range 20 {
				d.wantError(unknownID("xz", i), Unreachable, "")
			}
		})
		if took != d.options.Silence {
			d.Errorf("the lookup failed after %s, want %s", took, d.options.Silence)
		}
	})
}
