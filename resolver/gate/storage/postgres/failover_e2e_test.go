//go:build e2e

package postgres

import (
	"errors"
	"io"
	"net"
	neturl "net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/resolver/gate/storage"
)

func get(t *testing.T, s *Store, key string) error {
	return s.View(t.Context(), func(r storage.Reader) error { _, err := r.Get(key); return err })
}

// relay stands for an address that moves from one server to another.
type relay struct {
	url string

	mu    sync.Mutex
	to    string
	conns [][2]net.Conn // to the client and to the server
}

func newRelay(t *testing.T, url string) *relay {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	r := new(relay)
	r.routeTo(t, url)
	r.url = strings.Replace(url, r.to, l.Addr().String(), 1)
	var wg sync.WaitGroup
	wg.Go(func() {
		for in, err := l.Accept(); err == nil; in, err = l.Accept() {
			r.mu.Lock()
			if out, err := net.Dial("tcp", r.to); err != nil {
				in.Close()
			} else {
				r.conns = append(r.conns, [2]net.Conn{in, out})
				wg.Go(func() { io.Copy(out, in); out.Close() })
				wg.Go(func() {
					if _, err := io.Copy(in, out); !errors.Is(err, net.ErrClosed) {
						in.Close()
					}
				})
			}
			r.mu.Unlock()
		}
	})
	t.Cleanup(func() {
		l.Close()
		r.mu.Lock()
		for _, c := range r.conns {
			c[0].Close()
		}
		r.mu.Unlock()
		wg.Wait()
	})
	return r
}

// routeTo sends new connections to the server of url.
func (r *relay) routeTo(t *testing.T, url string) {
	u, err := neturl.Parse(url)
	must(t, err)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.to = u.Host
}

// silence lets the open connections get no answer any more.
func (r *relay) silence() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.conns {
		c[1].Close()
	}
}

func checkSilentConnections(t *testing.T, url string) {
	r := newRelay(t, url)
	s := open(t, r.url+"&pool_max_conns=2")
	s.pool.responseTimeout = 3 * time.Second
	for _, use := range []func() error{
		func() error { return storagetest.Put(t.Context(), s, "k", "v") },
		func() error { return get(t, s, "k") },
	} {
		// Both connections are open and idle afterwards.
		must(t, s.Update(t.Context(), func(storage.Tx) error { return storagetest.Put(t.Context(), s, "k", "v") }))
		r.silence()
		must(t, use())
	}
}

func TestFailover(t *testing.T) {
	pair := storagetest.PostgresPair(t)
	address := newRelay(t, pair.Primary.URL())
	direct, pooled := open(t, pair.URL), open(t, storagetest.PgBouncer(t, address.url))
	unavailable := func(what string, s *Store) {
		t.Helper()
		scan := s.View(t.Context(), func(r storage.Reader) error { return r.Scan("none", "", nil) })
		for _, err := range []error{get(t, s, "kept"), scan, storagetest.Put(t.Context(), s, "k", "v")} {
			if !errors.Is(err, storage.ErrUnavailable) {
				t.Errorf("%s: %v", what, err)
			}
		}
	}

	must(t, storagetest.SQL(t.Context(), pair.Primary.URL(), "create role plain login password '"+storagetest.Password+"';"+
		"grant select on dcann_gate_format to plain"))
	plain := open(t, strings.Replace(pair.URL, "gate:", "plain:", 1))
	for _, names := range []string{"*", ""} {
		storagetest.Set(t, pair.Primary.URL(), "synchronous_standby_names", names)
		if warnings, err := plain.Check(t.Context()); err != nil || (len(warnings) == 1) != (names == "") {
			t.Errorf("with synchronous_standby_names = %q: %q, %v", names, warnings, err)
		}
	}

	must(t, storagetest.Put(t.Context(), direct, "kept", "v"))
	pair.Lag(t)
	must(t, storagetest.Put(t.Context(), pooled, "lost", "v"))

	// The old primary is demoted, and keeps its connections.
	epochs := map[*Store]uint64{direct: direct.Epoch(), pooled: pooled.Epoch()}
	storagetest.Set(t, pair.Primary.URL(), "default_transaction_read_only", "on")
	unavailable("without a primary", direct)
	pair.Promote(t)
	must(t, get(t, direct, "kept"))

	// The connection to the pooler stays open while the server behind it changes.
	address.routeTo(t, pair.Standby.URL())
	pair.Primary.Crash()
	testkit.Until(t, func() error { return get(t, pooled, "kept") })
	for s, before := range epochs {
		if err := get(t, s, "lost"); !errors.Is(err, storage.ErrNotFound) || s.Epoch() == before {
			t.Errorf("Get: %v, in epoch %d after %d", err, s.Epoch(), before)
		}
	}

	pair.Standby.Crash()
	unavailable("without a server", direct)
}
