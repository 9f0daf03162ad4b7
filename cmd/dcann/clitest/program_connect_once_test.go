package clitest

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// The type traffic keeps track of the requests and connections that commands make to a federation's servers. It delays each
// request, to simulate a round trip.
type traffic struct {
	mu          sync.Mutex
	requests    []string // METHOD PATH?QUERY
	connections map[string]int
	zoneDone    bool     // true once the zone's timestamp has been served
	early       []string // the requests that began before zoneDone was set
}

func (tr *traffic) reset() {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.requests = nil
	tr.connections = map[string]int{}
	tr.zoneDone = false
	tr.early = nil
}

func (tr *traffic) pass(w http.ResponseWriter, r *http.Request, backend http.Handler) {
	request := r.Method + " " + r.URL.RequestURI()
	tr.mu.Lock()
	tr.requests = append(tr.requests, request)
	if !tr.zoneDone {
		tr.early = append(tr.early, request)
	}
	tr.mu.Unlock()

	time.Sleep(300 * time.Millisecond)
	if r.URL.Path == "/timestamp.json" {
		// Delay the root zone's response, so that every request that does not wait for the zone finishes first.
		time.Sleep(time.Second)
		tr.mu.Lock()
		tr.zoneDone = true
		tr.mu.Unlock()
	}
	backend.ServeHTTP(w, r)
}

// serve starts an HTTP/2 server in front of the backend, and counts the server's connections under the given name.
func (tr *traffic) serve(t *testing.T, name string, backend http.Handler) *httptest.Server {
	server := unstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { tr.pass(w, r, backend) }))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		tr.mu.Lock()
		defer tr.mu.Unlock()
		if state == http.StateNew {
			tr.connections[name]++
		}
	}
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	return server
}

// Each command opens one connection per server, and repeats no request. It reads from the registry while it refreshes the root
// zone, but sends no write until the refresh is done.
func TestCommandOpensOneConnectionPerServer(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		tr := &traffic{connections: map[string]int{}}
		d := newDeployment(t)
		admin := newPerson(t, d.address, "member", "online")
		node := tr.serve(t, "node", admin.registryProxy.Config.Handler)
		zone := tr.serve(t, "zone", http.FileServer(http.Dir(admin.file("zone"))))
		publishZoneOf(d, admin, node.URL)

		provider := d.addVault("Vault")
		alice, id := d.addHolder(provider)
		provider.intercept(tr.pass)
		alice.env = []string{"DCANN_ZONE=" + zone.URL, "DCANN_ZONE_ROOT=" + admin.file("zone/1.root.json"), "DCANN_INSECURE=true",
			"DCANN_PROOF_WAIT=10s"}
		alice.mustRun("resolve", id) // stores the zone

		for _, args := range [][]string{
			{"resolve", id},
			{"grant", "approve", "--yes", "--registry", node.URL, d.requestLink()},
			{"passport", "check", "--registry", node.URL, id},
			{"passport", "create", "--registry", node.URL, "--rotation", admin.file("member")},
		} {
			tr.reset()
			alice.mustRun(args...)
			tr.check(t, strings.Join(args[:2], " "))
		}
	})
}

func (tr *traffic) check(t *testing.T, command string) {
	tr.mu.Lock()
	defer tr.mu.Unlock()

	if tr.connections["node"] != 1 || tr.connections["zone"] != 1 {
		t.Errorf("dcann %s: got the connections %v, want one to each server", command, tr.connections)
	}

	seen := map[string]bool{}
	for _, request := range tr.requests {
		if seen[request] {
			t.Errorf("dcann %s: %s was sent twice", command, request)
		}
		seen[request] = true
	}

	readsEarly := false
	for _, request := range tr.early {
		isRead := strings.HasPrefix(request, "GET ") || strings.Contains(request, wire.SuffixPrivate)
		if !isRead {
			t.Errorf("dcann %s: %s was sent before the zone was refreshed", command, request)
		}
		readsEarly = readsEarly || !strings.HasSuffix(request, ".json")
	}
	if !readsEarly {
		t.Errorf("dcann %s: no request ran beside the refresh of the zone: %q", command, tr.requests)
	}
}

// publishZoneOf publishes a root zone that lists the deployment's registry at endpoint.
func publishZoneOf(d *deployment, admin *person, endpoint string) {
	c, err := client.New(d.address, client.Options{Retry: waitTimeout})
	d.check(err)
	defer c.Close()
	about, err := c.Registry(d.t.Context())
	d.check(err)

	entry, err := wire.Encode(federation.Country{Code: about.Country, Operator: "o", Contact: "c", Endpoints: []string{endpoint},
		Logs: []federation.Log{{Key: about.CheckpointKey}}, Accreditation: about.Policy.Accreditation})
	d.check(err)

	proposal := admin.file("proposal")
	admin.mustRun("zone", "init", "--test", "--member", "m="+admin.file("member"), "--threshold", "1", "--out", proposal,
		"--online-key", admin.file("online"), "--country", admin.writeFile("entry.json", string(entry)),
		"--reason", "founders", "--decision", "1")
	admin.mustRun("zone", "sign", "--key", admin.file("member"), proposal)
	admin.mustRun("zone", "publish", "--dir", admin.file("zone"), "--key", admin.file("online"), proposal)
}
