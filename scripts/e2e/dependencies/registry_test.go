//go:build e2e && linux

package dependencies

import (
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// Each function that returns a fault sets up one case of the test in table_test.go. That test calls fault.inject, and checks that
// the output of fault.health matches fault.cause. It then calls fault.repair, and expects the servers to work again.

// restoredRegistry restores the registry from a backup while a gate and a witness are running. Their trust file then lacks the
// registry's new log.
func restoredRegistry(t *testing.T) fault {
	s := newSite(t)
	node := s.startRegistry()

	address := testkit.FreeAddress(t)
	s.Run("key new --out witness.pem")
	s.serve(address, "witness --data witness --key witness.pem --name witness.example --http %s", address)

	f := s.startGate("")
	f.inject = func() {
		s.Run("backup --admin unix:registry/admin.sock --to xz.backup")
		node.SignalAndWait(syscall.SIGTERM)
		s.WriteFile("restored.yaml", "country: xz\ndata: restored\nmin-free: 1MiB\nlog-host: localhost\n"+
			"checkpoint-key: registry/checkpoint-key.pem\nhttp: "+s.registry)
		s.Run("restore --config restored.yaml xz.backup")
		s.serve(s.registry, "serve --config restored.yaml")
	}
	f.cause = `the trust file lacks the log from which country xz now answers`
	f.repair = func() {
		trust := s.Run("trust")
		s.expectTrustFileError(trust)

		s.WriteFile("trust.txt", trust)
		testkit.RetryUntilOKWithin(t, reactionLimit, func() error { return expect(`(?s)200 .*localhost/xz/\d+`, get("http://"+address)) })
	}
	return f
}

// expectTrustFileError checks that a holder with the correct trust file gets an error that blames the gate's trust file.
func (s *site) expectTrustFileError(trust string) {
	customer := newSite(s.T)
	customer.WriteFile("trust.txt", trust)
	customer.Env = append(customer.Env, "DCANN_REGISTRY=http://"+s.registry, "DCANN_TRUST="+customer.Path("trust.txt"))
	customer.Run("wallet init --sheet sheet.txt")

	customer.ExpectFailure("the vault's trust file lacks",
		"vault add notes --class Interest --provider %s --yes --retry 0", s.provider)
}

// wrongDNSAnswer points the registry's DNS name at a proxy whose backend is down. The proxy still keeps its client connections
// open. The repair adds a working address to the DNS name, without removing the proxy's address.
func wrongDNSAnswer(t *testing.T) fault {
	s := newSite(t)
	s.startRegistry()
	provider := s.RegisterProvider()

	var backendDown atomic.Bool
	port := testkit.FreePort(t)
	s.startProxy("127.0.0.2:"+port, &backendDown)
	s.startProxy("127.0.0.3:"+port, new(atomic.Bool))
	s.WriteFile("names", "127.0.0.2 registry.example")
	dns := s.startDNS("names")

	address := testkit.FreeAddress(t)
	s.serve(address, "resolver --registry http://registry.example:%s --data resolver --min-free 1MiB --refresh 1s --listen %s",
		port, address)
	lookUp := func() string { return get("http://" + address + "/v1/records/" + provider) }

	return fault{
		works: func() error {
			if err := expect("200 ", lookUp()); err != nil {
				return err
			}
			return expect(`200 ok\s*$`, readyz(address)) // /readyz reveals a failed fetch, which the cache may hide
		},
		inject: func() { backendDown.Store(true) },
		health: func() string {
			lookUp()
			return readyz(address)
		},
		cause: `country xz was unreachable.*status 503`,
		repair: func() {
			s.WriteFile("names", "127.0.0.2 registry.example\n127.0.0.3 registry.example")
			dns.Signal(syscall.SIGHUP)
		},
	}
}

// startProxy forwards requests to the registry, or responds with 503 while backendDown is set.
func (s *site) startProxy(address string, backendDown *atomic.Bool) {
	listener, err := net.Listen("tcp", address)
	s.Must(err)

	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.registry})
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if backendDown.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		proxy.ServeHTTP(w, r)
	})

	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
	server.Start()
	s.T.Cleanup(server.Close)
}

// startDNS makes dnsmasq the DNS server of the test's namespaces. It serves the names in the given hosts file.
func (s *site) startDNS(hosts string) *proc.Process {
	const settings = "/etc/resolv.conf"
	s.WriteFile("resolv.conf", "nameserver 127.0.0.1")
	s.Must(syscall.Mount(s.Path("resolv.conf"), settings, "", syscall.MS_BIND, ""))
	s.T.Cleanup(func() { s.Must(syscall.Unmount(settings, syscall.MNT_DETACH)) })

	return proc.Start(s.T, exec.Command(testkit.ToolPath(s.T, "dnsmasq"), "--no-daemon", "--conf-file=/dev/null", "--no-resolv",
		"--no-hosts", "--local=/example/", "--listen-address=127.0.0.1", "--bind-interfaces", "--addn-hosts="+s.Path(hosts)))
}
