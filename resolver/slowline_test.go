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

// slowLine is a transport whose answers share a bandwidth. It carries a piece of one answer at a time, and takes them in turn.
type slowLine struct {
	next   http.RoundTripper
	piece  int           // in bytes
	each   time.Duration // for 1,000 bytes
	turn   chan struct{}
	proofs atomic.Int64 // of records, in all answers
}

// useSlowLine gives the resolver a line of so many bytes a second. Like a real one, it has made its first contact.
func (d *distant) useSlowLine(perSecond, piece int) *slowLine {
	line := &slowLine{next: d, piece: piece, each: 1000 * time.Second / time.Duration(perSecond), turn: make(chan struct{}, 1)}
	d.options.Transport = line
	d.restart()
	d.mustResolve(d.Vault)
	line.proofs.Store(0)
	return line
}

func (l *slowLine) RoundTrip(r *http.Request) (*http.Response, error) {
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
	w, _ := gzip.NewWriterLevel(&out, gzip.HuffmanOnly) // the proofs of a tiny registry would shrink far more than real ones
	w.Write(text)
	w.Close()
	return out.Bytes()
}

func (l *slowLine) carry(r *http.Request, text []byte, to io.Writer, begun chan<- error) (err error) {
	begin := sync.OnceFunc(func() { begun <- err })
	defer begin()

	for len(text) > 0 && err == nil {
		piece := text[:min(len(text), l.piece)]
		text = text[len(piece):]

		l.turn <- struct{}{}
		for len(piece) > 0 && err == nil {
			packet := piece[:min(len(piece), 1000)]
			piece = piece[len(packet):]
			if err = pause(r.Context(), l.each); err == nil {
				begin()
				_, err = to.Write(packet)
			}
		}
		<-l.turn
	}
	return err
}

// wholeAnswers makes a slowLine carry one answer after the other, as a single connection does.
const wholeAnswers = 1 << 30

// passports creates and publishes so many passports.
func (d *distant) passports(n int) (dids []string) {
	key := registry.Key{ID: "grant-1", Key: testkit.Key().Public().Multikey(), Use: []registry.Use{registry.UseGrant}}
	for i := range n {
		key.ID = "grant-" + strings.Repeat("a", 1+i/26) + string(rune('a'+i%26))
		dids = append(dids, string(d.Create(&registry.Record{Kind: registry.Passport, Keys: []registry.Key{key}})))
	}
	d.publish()
	return dids
}

// Most of the lookups get their first byte long after Options.Silence.
func TestBreakerOpensForSilentNodeAndNotForBusyOne(t *testing.T) {
	atDistance(t, func(d *distant) {
		lookups := d.lookups(20)
		d.publish()
		d.useSlowLine(5000, wholeAnswers)
		guard := d.resolver.fetcher.transportOf(d.Vault.Country())

		if took := d.measure(lookups...).took; took < 3*d.options.Silence || guard.Breaker.IsOpen() {
			d.Errorf("at a busy node: took %s, and the breaker is open: %t; want a long queue, and a closed breaker",
				took, guard.Breaker.IsOpen())
		}

		// Quick responses bring the idle timeout back to Options.Silence.
		d.serve("node", d.Seal())
		for range 40 {
			d.wantFreshError(unknownID("xz", transport.BreakAfter), Absent, "")
		}

		d.serve("node", nil)
		var failing []func()
		for i := range transport.BreakAfter {
			failing = append(failing, func() { d.wantError(unknownID("xz", i), Unreachable, "") })
		}
		if took := d.measure(failing...).took; took != d.options.Silence || !guard.Breaker.IsOpen() {
			d.Errorf("at a silent node: took %s, and the breaker is open: %t; want %s, and an open breaker",
				took, guard.Breaker.IsOpen(), d.options.Silence)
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
	places := make(chan struct{}, workers)
	var all sync.WaitGroup
	for i, did := range dids {
		places <- struct{}{}
		all.Go(func() {
			defer func() { <-places }()
			_, errs[i] = d.resolver.Find(d.Context(), did, q)
		})
		time.Sleep(time.Microsecond) // keeps the order
	}
	all.Wait()
	return errors.Join(errs...)
}

// One full group would take longer than Options.Timeout on this line. Meanwhile, single lookups change the preferred node.
func TestBatchOverSlowLineFetchesEachProofOnce(t *testing.T) {
	atDistance(t, func(d *distant) {
		dids := d.passports(200)
		d.nodes = append(d.nodes, "http://second")
		d.serve("second", d.publish())
		d.options.Timeout = DefaultTimeout
		line := d.useSlowLine(15_000, 1000)

		d.measure(func() {
			if err := d.resolveBatch(dids); err != nil {
				d.Errorf("the batch: %.500v", err)
			}
		}, func() {
			for i := range 4 {
				time.Sleep(3 * time.Second)
				d.resolver.fetcher.transportOf(d.Vault.Country()).Skip(d.nodes, i%2)
			}
		})

		if got := line.proofs.Load(); got != int64(len(dids)) {
			d.Errorf("the nodes have sent %d proofs, want one for each of %d passports", got, len(dids))
		}
	})
}

func TestBatchDoesNotWaitForSilentCountry(t *testing.T) {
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

// A proxy refuses some requests at once, and leaves another one with a node that hangs.
func TestProxyErrorsDoNotHideSilence(t *testing.T) {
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
