//go:build e2e

package postgres

import (
	"errors"
	"fmt"
	"io"
	"net"
	neturl "net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
)

func get(t *testing.T, s *Store, key string) error {
	return s.View(t.Context(), func(r storage.Reader) error {
		_, err := r.Get(key)
		return err
	})
}

// relay is a TCP proxy that simulates a virtual IP address, which moves from one server to another.
type relay struct {
	url string

	mu    sync.Mutex
	to    string
	conns [][2]net.Conn // pairs of client-side and server-side connections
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
				wg.Go(func() {
					io.Copy(out, in)
					out.Close()
				})

				wg.Go(func() {
					// If relay.silence closed the server side, leave the client side open, so that the client notices nothing.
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

// The silence method closes the server side of all open connections. It leaves the client side open, so that the connections
// hang.
func (r *relay) silence() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.conns {
		c[1].Close()
	}
}

// checkSilentConnections checks that a write and a read succeed although all pooled connections are dead.
func checkSilentConnections(t *testing.T, url string) {
	r := newRelay(t, url)
	s := open(t, r.url+"&pool_max_conns=2")
	s.pool.responseTimeout = 3 * time.Second
	for _, use := range []func() error{
		func() error { return storagetest.PutRow(t.Context(), s, "k", "v") },
		func() error { return get(t, s, "k") },
	} {
		// The nested Update makes the pool open two connections. Both are idle afterwards.
		must(t, s.Update(t.Context(), func(storage.Tx) error { return storagetest.PutRow(t.Context(), s, "k", "v") }))
		r.silence()
		must(t, use())
	}
}

// When a standby replaces the primary, the store finds the new primary, and Store.Generation increases. This holds with and
// without PgBouncer. While no writable server exists, the store returns ErrUnavailable.
func TestFailoverFindsNewPrimaryAndIncreasesGeneration(t *testing.T) {
	pair := storagetest.StartPrimaryAndStandby(t)
	address := newRelay(t, pair.Primary.URL())
	direct := open(t, pair.URL)
	pooled := open(t, storagetest.StartPgBouncer(t, address.url))

	unavailable := func(what string, s *Store) {
		t.Helper()
		scan := s.View(t.Context(), func(r storage.Reader) error { return r.Scan("none", "", nil) })
		for _, err := range []error{get(t, s, "kept"), scan, storagetest.PutRow(t.Context(), s, "k", "v")} {
			if !errors.Is(err, storage.ErrUnavailable) {
				t.Errorf("%s: got %v, want ErrUnavailable", what, err)
			}
		}
	}

	// Check warns of asynchronous replication, even for a role without privileges.
	must(t, storagetest.ExecSQL(t.Context(), pair.Primary.URL(), "create role plain login password '"+storagetest.ServerPassword+"';"+
		"grant select on dcann_gate_format to plain"))
	plain := open(t, strings.Replace(pair.URL, "gate:", "plain:", 1))
	for _, names := range []string{"*", ""} {
		storagetest.SetPostgresParameter(t, pair.Primary.URL(), "synchronous_standby_names", names)
		wantWarning := names == ""
		if warnings, err := plain.Check(t.Context()); err != nil || (len(warnings) == 1) != wantWarning {
			t.Errorf("synchronous_standby_names=%q: Check = %q, %v; want a warning: %t", names, warnings, err, wantWarning)
		}
	}

	// The standby gets the first write, and misses the second.
	must(t, storagetest.PutRow(t.Context(), direct, "kept", "v"))
	pair.StopReplication(t)
	must(t, storagetest.PutRow(t.Context(), pooled, "lost", "v"))

	// Check warns if a synchronous standby is required but none is connected.
	storagetest.SetPostgresParameter(t, pair.Primary.URL(), "synchronous_standby_names", "*")
	testkit.RetryUntilOK(t, func() error {
		warnings, err := plain.Check(t.Context())
		if len(warnings) != 1 || !strings.Contains(warnings[0], "none is connected") {
			return fmt.Errorf("Check = %q, %v; want a warning that no standby is connected", warnings, err)
		}
		return nil
	})

	// Demote the old primary to read-only, without closing its connections.
	generations := map[*Store]uint64{direct: direct.Generation(), pooled: pooled.Generation()}
	storagetest.SetPostgresParameter(t, pair.Primary.URL(), "default_transaction_read_only", "on")
	unavailable("without a primary", direct)
	pair.PromoteStandby(t)
	must(t, get(t, direct, "kept"))

	// The connection to the pooler stays open while the server behind it changes.
	address.routeTo(t, pair.Standby.URL())
	pair.Primary.Crash()
	testkit.RetryUntilOK(t, func() error { return get(t, pooled, "kept") })

	// Both stores report a new generation, which tells the gate to check for lost writes.
	for s, before := range generations {
		if err := get(t, s, "lost"); !errors.Is(err, storage.ErrNotFound) {
			t.Errorf("pooled=%t: Get of the lost row = %v, want ErrNotFound", s == pooled, err)
		}
		if s.Generation() == before {
			t.Errorf("pooled=%t: the epoch is still %d, want a new one", s == pooled, before)
		}
	}

	pair.Standby.Crash()
	unavailable("without a server", direct)
}
