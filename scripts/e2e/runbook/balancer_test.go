//go:build e2e && linux

package runbook

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/wire"
)

// moreProxies is appended to the manual's haproxy.cfg. The first added proxy forwards TCP, and sends health checks with HAProxy's
// default HTTP method.
const moreProxies = `
listen tcp
  mode tcp
  bind 127.0.0.1:7420
  balance roundrobin
  option httpchk /readyz
  server n1 n1.fr.example:7400
  server n2 n2.fr.example:7400
  server n3 n3.fr.example:7400

listen stats
  mode http
  bind 127.0.0.1:7421
  stats uri /
`

// TestLookupsSurviveRollingRestartBehindHAProxy restarts each node while clients send lookups. No lookup may fail, although
// neither the clients nor HAProxy retry.
func TestLookupsSurviveRollingRestartBehindHAProxy(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	d := newWorkspace(t)
	d.foundWithDelay("5s")

	ids := d.startWriter("n1").end()
	d.expectRecords(ids, "n1", "n2", "n3")
	d.startHAProxy()

	var answered atomic.Int64
	var clients sync.WaitGroup
	defer clients.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()

	// Port 7400 is the manual's proxy, and 7420 is the TCP proxy of moreProxies.
	for _, port := range []string{"7400", "7400", "7420", "7420", "7420"} {
		address := "127.0.0.1:" + port
		clients.Go(func() {
			for ctx.Err() == nil && !t.Failed() {
				if err := lookUpOnOneConnection(ctx, address, wire.PathRecords+string(ids[0]), &answered); err != nil {
					t.Errorf("a lookup at port %s has failed: %v", port, err)
				}
			}
		})
	}

	for _, name := range voters {
		d.stop(name)
		d.start(name)
		d.awaitHealthy("n1", 3)
		d.awaitBalanced()

		before := answered.Load()
		d.await("more lookups", func() bool { return t.Failed() || answered.Load() > before+50 })
	}
	t.Logf("%d lookups were answered", answered.Load())
}

// A draining leader transfers leadership before it shuts down, and still accepts writes meanwhile.
func TestLeaderTransfersLeadershipBeforeShutdown(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	d := newWorkspace(t)
	d.foundWithDelay("1h")
	leader := d.awaitHealthy("n1", 3).Leader

	d.servers[leader].process().Signal(syscall.SIGTERM)
	d.await("another node leads", func() bool {
		o, ok := d.overview(leader)
		return ok && o.Leader != "" && o.Leader != leader
	})

	d.expectRecords(d.startWriter(leader).end(), leader)
}

// foundWithDelay bootstraps three nodes with the given shutdown-delay. A load balancer can reach them directly on port 7400.
func (d *workspace) foundWithDelay(delay string) {
	d.t.Helper()
	d.boot(voters...)
	d.section("Founding a registry").with("localhost", "0.0.0.0").withSetting("shutdown-delay=" + delay).all()
	d.awaitHealthy("n1", 3)
}

func (d *workspace) startHAProxy() {
	d.t.Helper()
	shipped, err := os.ReadFile("docs/deploy/haproxy.cfg")
	if err != nil {
		d.t.Fatal(err)
	}

	text := strings.Replace(string(shipped), "\ndefaults\n", "\ndefaults\n  retries 0\n", 1) + moreProxies
	if err := os.WriteFile(filepath.Join(d.dir, "haproxy.cfg"), []byte(text), 0o600); err != nil {
		d.t.Fatal(err)
	}
	proc.Start(d.t, d.command(testkit.ToolPath(d.t, "haproxy"), "-db", "-n", "200", "-f", "haproxy.cfg"))
	d.awaitBalanced()
}

var serverUp = regexp.MustCompile(`(?m)^\w+,n\d,.*,UP,.*L7OK,`)

// awaitBalanced waits until both proxies use all three nodes.
func (d *workspace) awaitBalanced() {
	d.t.Helper()
	d.await("HAProxy uses all nodes", func() bool {
		res, err := http.Get("http://127.0.0.1:7421/;csv")
		if err != nil {
			return false
		}
		defer res.Body.Close()

		stats, err := io.ReadAll(res.Body)
		return err == nil && len(serverUp.FindAll(stats, -1)) == 6
	})
}

// lookUpOnOneConnection requests the path repeatedly until a response closes the connection, or ctx is done. It does not use
// http.Client, because that client would hide a failure by retrying a GET when a reused connection closes.
func lookUpOnOneConnection(ctx context.Context, address, path string, answered *atomic.Int64) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()

	answers := bufio.NewReader(conn)
	pace := time.Tick(10 * time.Millisecond)
	for ctx.Err() == nil {
		<-pace
		fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: %s\r\n\r\n", path, address)
		res, err := http.ReadResponse(answers, nil)
		if err != nil {
			return err
		}
		body, err := io.ReadAll(res.Body)
		if err != nil || res.StatusCode != http.StatusOK {
			return fmt.Errorf("status %d, %v: %s", res.StatusCode, err, body)
		}

		answered.Add(1)
		if res.Close {
			break
		}
	}
	return nil
}
