//go:build e2e && linux

package clitest

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/webwallet"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/resolver/explorer"
)

// TestServersWorkBehindCachingLoadBalancer checks what caches and load balancers rely on. Every response from every listener has
// a Cache-Control header. After SIGTERM, a server fails /readyz but keeps serving requests.
func TestServersWorkBehindCachingLoadBalancer(t *testing.T) {
	t.Parallel()
	f := newServerFixture(t)
	paths := pathsToWalk(t, f.alice)
	servers := append(serverCases(t, f), serverCase{name: "node", command: "serve", settings: "dev: true\nmin-free: 1MiB"})
	expectRowForEachServer(t, root.NewCommand(&program.Session{}), servers)

	walkPaths(t, f.registry, paths) // unlike the node started below, this node has Alice's passport
	for _, s := range servers {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.dir = f.file(s.name + "-server")
			p, ready := s.startWithLongDelay(t)
			for _, address := range []string{ready.HTTP, ready.API, ready.Monitor, ready.Admin} {
				if address != "" {
					walkPaths(t, address, paths)
				}
			}

			p.Signal(syscall.SIGTERM)
			s.expectDraining(t, p, ready)
		})
	}
}

// expectRowForEachServer fails if c or one of its subcommands runs a server that is missing from the servers table.
func expectRowForEachServer(t *testing.T, c *cobra.Command, servers []serverCase) {
	for _, below := range c.Commands() {
		expectRowForEachServer(t, below, servers)
	}

	listed := slices.ContainsFunc(servers, func(s serverCase) bool { return "dcann "+s.command == c.CommandPath() })
	if c.Flags().Lookup("shutdown-grace") != nil && !listed {
		t.Errorf("%s runs a server: give it a row in serverCases", c.CommandPath())
	}
}

// startWithLongDelay starts a server whose shutdown-delay outlasts the test, and waits until it is ready.
func (s serverCase) startWithLongDelay(t *testing.T) (p *proc.Process, ready server.Addresses) {
	if err := os.Mkdir(s.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	data := testkit.SocketDir(t)

	file := s.file("server.yaml")
	writeText(t, file, strings.Replace(s.settings, "admin: off\n", "", 1)+"\ndata: "+data+
		"\nhttp: 127.0.0.1:0\nready-file: ready.json\nshutdown-delay: 1h\nshutdown-grace: 10s\n")

	// The systemd unit's stop timeout covers the delay (3600 s), the grace period (10 s), and a margin of 30 s.
	expectOutput(t, nil, strings.TrimPrefix(s.command, "serve")+" systemd-unit --config "+file, program.ExitOK, `^TimeoutStopSec=3640$`)

	cmd := exec.Command("dcann", append(strings.Fields(s.command), "--config", file)...)
	cmd.Env = []string{}
	p = proc.Start(t, cmd)
	err := p.AwaitCondition(t.Context(), func() error {
		if err := readJSON(s.file("ready.json"), &ready); err != nil {
			return err
		}
		return checkResponse(ready.HTTP+s.probePrefix+"/readyz", `^200 `, 0)
	})
	if err != nil {
		t.Fatal(err)
	}
	return p, ready
}

// expectDraining checks that the server is alive but not ready, and that it closes each connection after one response.
func (s serverCase) expectDraining(t *testing.T, p *proc.Process, ready server.Addresses) {
	public := ready.HTTP + s.probePrefix
	if err := p.AwaitCondition(t.Context(), func() error { return checkResponse(public+"/readyz", `^503 `, 0) }); err != nil {
		t.Fatal(err)
	}

	monitor := public
	if ready.Monitor != "" {
		monitor = ready.Monitor
	}
	for url, pattern := range map[string]string{
		public + "/livez":    `^200 ok`,
		monitor + "/readyz":  `^503 .*the server is shutting down`,
		monitor + "/metrics": `\ndcann_(node_)?ready 0\n`,
	} {
		if err := checkResponse(url, pattern, 0); err != nil {
			t.Error(err)
		}
	}

	res := sendRequest(t, transportTo(t, ready.HTTP), http.MethodOptions, s.probePrefix+"/readyz", nil)
	if res.StatusCode != 503 {
		t.Errorf("OPTIONS /readyz, HAProxy's default probe, is %d: expected 503", res.StatusCode)
	}

	for _, address := range []string{ready.HTTP, ready.API} {
		if address != "" && !sendRequest(t, transportTo(t, address), http.MethodGet, "/no/such/path", nil).Close {
			t.Errorf("%s keeps a connection open while it drains", address)
		}
	}
}

var routeWildcard = regexp.MustCompile(`\{[\w.]+\}|:\w+|\*`)

// pathsToWalk returns a path for each route of any server, some files that exist, and unknown paths.
func pathsToWalk(t *testing.T, did string) []string {
	routes := findRoutes(t)
	for _, known := range []string{"/zone/{file}", "/v1/records/:did/jwks", "/dcann/token", "/debug/pprof/trace"} {
		if !slices.Contains(routes, known) {
			t.Fatalf("the search for routes misses %s", known)
		}
	}

	paths := []string{"/no/such/path", "//unclean/../path", "/zone/1.root.json", "/zone/2.root.json", explorer.URLPrefix + "style.css"}
	values := strings.NewReplacer("{did}", "DID", ":did", "DID", "{$}", "")
	for _, route := range routes {
		path := routeWildcard.ReplaceAllString(values.Replace(route), "x")
		path = strings.ReplaceAll(path, "DID", did)
		if path == "/debug/pprof/profile" {
			path += "?seconds=1"
		}
		paths = append(paths, path)
	}

	files, err := webwallet.StaticFiles()
	if err != nil {
		t.Fatal(err)
	}
	return append(paths, files[len(files)/2].Path)
}

// walkPaths requests each path. Every response must have a Cache-Control header, and an error must be no-store or no-cache.
func walkPaths(t *testing.T, address string, paths []string) {
	requests := []struct {
		method string
		header http.Header
	}{
		{method: "GET"}, {method: "HEAD"}, {method: "POST"}, {method: "PUT"}, {method: "DELETE"}, {method: "OPTIONS"},
		// Ranges and conditions can provoke the statuses 416, 412 and 304.
		{"GET", http.Header{"Range": {"bytes=99999999-"}}},
		{"GET", http.Header{"If-Match": {`"other"`}}},
		{"GET", http.Header{"If-None-Match": {"*"}}},
	}

	transport := transportTo(t, address)
	statuses := map[int]int{}
	var wrong []string
	for _, path := range paths {
		for _, r := range requests {
			res := sendRequest(t, transport, r.method, path, r.header)
			statuses[res.StatusCode]++

			control := res.Header.Get("Cache-Control")
			reusable := !strings.Contains(control, "no-store") && !strings.Contains(control, "no-cache")
			if control == "" || res.StatusCode >= 400 && reusable {
				wrong = append(wrong, fmt.Sprintf("%s %s %v: %d with %q", r.method, path, r.header, res.StatusCode, control))
			}
			if strings.HasPrefix(path, "/debug/pprof/") {
				break // one request is enough, since each profile takes a second
			}
		}
	}

	t.Logf("%s: %d paths, answers by status: %v", address, len(paths), statuses)
	if len(wrong) > 0 {
		t.Errorf("%s: Cache-Control is wrong in %d answers:\n%s", address, len(wrong), strings.Join(wrong[:min(len(wrong), 10)], "\n"))
	}
}

// transportTo returns a transport that sends all requests to address, which is an http:// or unix: address from a ready file.
func transportTo(t *testing.T, address string) *http.Transport {
	transport := &http.Transport{ResponseHeaderTimeout: testkit.WaitTimeout, DisableCompression: true}
	transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
		if socket, ok := strings.CutPrefix(address, "unix:"); ok {
			return net.Dial("unix", socket)
		}
		return net.Dial("tcp", strings.TrimPrefix(address, "http://"))
	}
	t.Cleanup(transport.CloseIdleConnections)
	return transport
}

// sendRequest sends one request, discards the response body, and returns the response. It does not follow redirects.
func sendRequest(t *testing.T, transport *http.Transport, method, path string, header http.Header) *http.Response {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, "http://localhost"+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	if header != nil {
		r.Header = header
	}

	res, err := transport.RoundTrip(r)
	if err != nil {
		t.Fatalf("%s %s: %v", method, path, err)
	}
	defer res.Body.Close()
	if res.ContentLength >= 0 { // skip streams, which may never end
		_, _ = io.Copy(io.Discard, res.Body)
	}
	return res
}
