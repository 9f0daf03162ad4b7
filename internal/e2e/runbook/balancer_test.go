//go:build e2e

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

// moreProxies follows the manual's haproxy.cfg. The first forwards TCP, and probes with HAProxy's default method.
const moreProxies = `
listen tcp
  mode tcp
  bind 127.0.0.1:7410
  balance roundrobin
  option httpchk /readyz
  server n1 127.0.0.1:7401
  server n2 127.0.0.1:7402
  server n3 127.0.0.1:7403

listen stats
  mode http
  bind 127.0.0.1:7411
  stats uri /
`

// TestRollingRestartBehindHAProxy restarts each node under lookups. None may fail, although neither client nor HAProxy
// retries.
func TestRollingRestartBehindHAProxy(t *testing.T) {
	t.Parallel()
	d := newWorkspace(t)
	nodes := d.foundWithDelay("5s")

	ids := d.startWriter("7401").end()
	d.expectRecords(ids, "7401", "7402", "7403")
	d.startHAProxy()

	var answered atomic.Int64
	var clients sync.WaitGroup
	defer clients.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()

	// Port 7400 is the manual's proxy, and 7410 is the TCP proxy of moreProxies.
	for _, port := range []string{"7400", "7400", "7410", "7410", "7410"} {
		address := d.withTestAddresses("127.0.0.1:" + port)
		clients.Go(func() {
			for ctx.Err() == nil && !t.Failed() {
				if err := lookUpOnOneConnection(ctx, address, wire.PathRecords+string(ids[0]), &answered); err != nil {
					t.Errorf("a lookup at port %s has failed: %v", port, err)
				}
			}
		})
	}

	for _, settings := range nodes {
		d.stop(settings)
		d.start(settings)
		d.awaitHealthy("D/n1", 3)
		d.awaitBalanced()

		before := answered.Load()
		d.await("more lookups", func() bool { return t.Failed() || answered.Load() > before+50 })
	}
	t.Logf("%d lookups were answered", answered.Load())
}

// TestDrainingLeaderHandsOver checks that a leader gives up leading before it closes, and still takes writes.
func TestDrainingLeaderHandsOver(t *testing.T) {
	t.Parallel()
	d := newWorkspace(t)
	d.foundWithDelay("1h")
	leader := d.awaitHealthy("D/n1", 3).Leader

	d.nodes["D/"+leader+"/node.yaml"].Signal(syscall.SIGTERM)
	d.await("another node leads", func() bool {
		o, ok := d.overview("D/" + leader)
		return ok && o.Leader != "" && o.Leader != leader
	})

	port := strings.Replace(leader, "n", "740", 1) // n2 has the port 7402
	d.expectRecords(d.startWriter(port).end(), port)
}

// foundWithDelay starts three nodes with this shutdown-delay, and returns the paths of their settings.
func (d *workspace) foundWithDelay(delay string) []string {
	d.t.Helper()
	d.mustRun("dcann cluster init --dir D --country xa --set shutdown-delay=" + delay + " --node n1=127.0.0.1:7501,127.0.0.1:7401 " +
		"--node n2=127.0.0.1:7502,127.0.0.1:7402 --node n3=127.0.0.1:7503,127.0.0.1:7403")
	nodes := []string{"D/n1/node.yaml", "D/n2/node.yaml", "D/n3/node.yaml"}
	for _, settings := range nodes {
		d.start(settings)
	}
	d.awaitHealthy("D/n1", 3)
	return nodes
}

func (d *workspace) startHAProxy() {
	d.t.Helper()
	shipped, err := os.ReadFile("docs/deploy/haproxy.cfg")
	if err != nil {
		d.t.Fatal(err)
	}

	config := strings.Replace(string(shipped), "\ndefaults\n", "\ndefaults\n  retries 0\n", 1) + moreProxies
	if err := os.WriteFile(filepath.Join(d.dir, "haproxy.cfg"), []byte(d.withTestAddresses(config)), 0o600); err != nil {
		d.t.Fatal(err)
	}
	proc.Start(d.t, d.command(testkit.Tool(d.t, "haproxy"), "-db", "-n", "200", "-f", "haproxy.cfg"))
	d.awaitBalanced()
}

var serverUp = regexp.MustCompile(`(?m)^\w+,n\d,.*,UP,.*L7OK,`)

// awaitBalanced waits until both proxies use all three nodes.
func (d *workspace) awaitBalanced() {
	d.t.Helper()
	d.await("HAProxy uses all nodes", func() bool {
		res, err := http.Get(d.url("7411") + "/;csv")
		if err != nil {
			return false
		}
		defer res.Body.Close()

		stats, err := io.ReadAll(res.Body)
		return err == nil && len(serverUp.FindAll(stats, -1)) == 6
	})
}

// lookUpOnOneConnection requests path until an answer ends the connection, or ctx is done. An http.Client would hide a
// failure: it repeats a GET if a reused connection closes.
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
