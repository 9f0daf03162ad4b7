package resolver

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/internal/timeutil"
)

// Each of the three nodes may stall for 2 s, so a caller with a short deadline gives up before the fetch fails. The caller's
// error must still name the cause.
func TestConnectionErrorIncludesCauseButNotPassword(t *testing.T) {
	refuses := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }
	failsOnward := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }
	hangs := func(_ http.ResponseWriter, r *http.Request) { timeutil.Sleep(r.Context(), time.Minute) }
	silentDNS := func(ctx context.Context) error {
		defer outbound.SetTimeoutCause(ctx, &net.OpError{Op: "dial", Net: "tcp", Err: &net.DNSError{Name: "node"}})()
		timeutil.Sleep(ctx, time.Minute)
		return context.DeadlineExceeded
	}

	for name, c := range map[string]struct {
		proxy http.HandlerFunc
		dial  func(context.Context) error
		want  string
	}{
		"an unknown name":                {dial: func(context.Context) error { return &net.DNSError{IsNotFound: true} }, want: "DNS"},
		"silent DNS":                     {dial: silentDNS, want: "DNS"},
		"a refusing proxy":               {proxy: refuses, want: "proxy"},
		"a silent proxy":                 {proxy: hangs, want: "proxy"},
		"a dead proxy":                   {proxy: hangs, dial: func(context.Context) error { return io.EOF }, want: "proxy"},
		"a dead registry behind a proxy": {proxy: failsOnward, want: "proxy has not"},
		"a dead registry":                {dial: func(context.Context) error { return syscall.ECONNREFUSED }, want: "connection refused"},
	} {
		t.Run(name, func(t *testing.T) {
			atDistance(t, func(d *distant) {
				d.Cleanup(func() { time.Sleep(time.Minute) }) // a dial outlives its request
				direct := outbound.NewTransport(nil)
				direct.Proxy = nil
				direct.DialContext = memnet.Dial
				if c.proxy != nil {
					proxy := rogue.Must(url.Parse(memnet.Serve(d.T, c.proxy).URL))
					proxy.User = url.UserPassword("user", "secret")
					direct.Proxy = http.ProxyURL(proxy)
				}
				if c.dial != nil {
					direct.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return nil, c.dial(ctx) }
				}
				d.nodes = []string{"https://user:secret@a", "https://secret@b", "https://user:secret@c"}
				d.options.Transport = outbound.WrapWithFailover(direct)
				d.restart()

				// The last lookup gets its error from the open circuit breaker.
				for i, deadline := range []time.Duration{3 * time.Second, time.Minute, time.Minute, time.Minute} {
					ctx, cancel := context.WithTimeout(d.Context(), deadline)
					_, err := d.resolver.Resolve(ctx, string(unknownID("xz", i)))
					cancel()
					if !errors.Is(err, Unreachable) || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "secret") {
						d.Errorf("lookup %d: got %v, want an outage that names %q, without the password", i, err, c.want)
					}
				}
			})
		})
	}
}
