//go:build e2e && linux

package clitest

import (
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/node/peer"
)

// runInNetworkNamespace reruns the test in a child process. The child has only a loopback device, and its /etc/hosts contains the
// given lines. The function returns true in the child. Like smallDisk, it needs root.
func runInNetworkNamespace(t *testing.T, hosts string) bool {
	t.Helper()
	const childEnvVar = "ISOLATED_TEST"
	if os.Getenv(childEnvVar) != t.Name() {
		testkit.FailUnlessRoot(t)
		cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = []string{childEnvVar + "=" + t.Name(), "PATH=" + os.Getenv("PATH"), "TMPDIR=" + t.TempDir()}
		cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: unix.CLONE_NEWNET | unix.CLONE_NEWNS}
		proc.Output(t, cmd)
		return false
	}

	file := t.TempDir() + "/hosts"
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	up, _ := unix.NewIfreq("lo")
	up.SetUint16(unix.IFF_UP)
	if err := errors.Join(err, unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, up), unix.Close(socket),
		os.WriteFile(file, []byte(hosts), 0o644), unix.Mount(file, "/etc/hosts", "", unix.MS_BIND, "")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Unmount("/etc/hosts", 0) })
	return true
}

// With --proxy-all, commands and servers must reach two external hosts: an organisation's domain, and a registry that the root
// zone lists. Both have a public address that only the proxy can reach. The proxy connects every tunnel to the test's own server.
func TestExternalHostsAreReachableThroughProxy(t *testing.T) {
	t.Parallel()
	const public = "1.2.3.4" // unroutable in the namespace
	if runInNetworkNamespace(t, "127.0.0.1 localhost private.example\n"+public+" public.example auditor.example\n") {
		checkOutboundProxy(t, " --proxy-all", public)
	}
}

// This test is like TestExternalHostsAreReachableThroughProxy, but the host names do not resolve locally.
func TestProxyCanBeUsedWithoutLocalDNS(t *testing.T) {
	t.Parallel()
	if runInNetworkNamespace(t, "127.0.0.1 localhost private.example\n") {
		checkOutboundProxy(t, " --proxy-by-name", "public.example", "auditor.example")
	}
}

// checkOutboundProxy runs commands and servers with and without the given flag. Every request to the proxy must be a CONNECT to
// one of the given hosts.
func checkOutboundProxy(t *testing.T, flag string, hosts ...string) {
	address, accreditation := devNode(t)
	p := newPerson(t, address, "org.pem", "online.pem", "auditor.pem")
	organisation := func(domain string) string {
		return p.mustRun("org", "create", "--rotation", p.file("org.pem"), "--name", "Shop", "--role", "recipient", "--domain", domain)
	}

	outside := organisation("public.example")
	inside := organisation("private.example")

	asked := make(chan string, 1000)
	site := startThirdPartySite(t, p.file("ca.pem"), func(w http.ResponseWriter, r *http.Request) {
		asked <- r.Host + r.URL.Path
		if r.URL.Path != "/.well-known/dcann-organisation" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = io.WriteString(w, outside+"\r\n"+inside+"\r\n")
	})

	var tunnels atomic.Int64
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		tunnels.Add(1)
		if r.Method != http.MethodConnect || !slices.Contains(hosts, strings.TrimSuffix(r.Host, ":443")) ||
			r.Header.Get("Proxy-Authorization") == "" {
			t.Errorf("the proxy is asked %s %s: expected CONNECT to one of %s, with the password", r.Method, r.Host, hosts)
			return
		}
		tunnel(w, site)
	}))
	defer proxy.Close()

	createPublicZone(p)
	dcann := func(command string) *exec.Cmd {
		cmd := exec.Command("dcann", strings.Fields(command)...)
		cmd.Dir = p.dir
		cmd.Env = []string{"HTTPS_PROXY=" + strings.Replace(proxy.URL, "//", "//anna:s3cr3t@", 1), "DCANN_CA=ca.pem",
			"DCANN_REGISTRY=" + address, "DCANN_WALLET=wallet", "DCANN_ZONE=zone", "DCANN_ZONE_ROOT=zone/1.root.json"}
		return cmd
	}

	const french = "did:dcann:fr:bciqcn66knvkrtm4yq4yxhpgnpgtpk5fmm6yfrrqyo6vb2pd5wkvf3da"
	accredit := "org accredit --yes --accreditation-key " + accreditation + " "

	// No request may reach the proxy or the site if --proxy-all is missing, or if the site's address is private.
	for command, want := range map[string]string{
		accredit + outside:                 "HTTPS_PROXY is used for this address only with --proxy-all",
		"zone status":                      "HTTPS_PROXY is used for this address only with --proxy-all",
		accredit + inside:                  "prohibited IP",
		accredit + inside + " --proxy-all": "prohibited IP",
	} {
		r := proc.Run(t, dcann(command))
		out := r.Stdout + r.Stderr
		if r.Code == 0 || !strings.Contains(out, want) || strings.Contains(out, "s3cr3t") || tunnels.Load() > 0 || len(asked) > 0 {
			t.Fatalf("%s: exit code %d, %d tunnels, %d requests: expected none, and %q in\n%s", command, r.Code, tunnels.Load(),
				len(asked), want, out)
		}
	}
	proc.Output(t, dcann(accredit+outside+flag))

	// With the flag, each program must reach the site.
	const listen = "127.0.0.1:7420"
	for _, command := range []string{
		"zone status", "resolve " + french, "resolver --data r --min-free 1MiB --listen " + listen,
		"audit --data a --key auditor.pem --name auditor.example --http 127.0.0.1:0",
		"gate --data g --revocations journal --admin off --http 127.0.0.1:0 --sign-key org.pem --provider " + french,
		"serve --config fr/n1/node.yaml --http 127.0.0.1:0 --tls-cert= --tls-key= --node-listen 127.0.0.1:7500 --min-free 1MiB " +
			"--admin unix:fr.sock",
	} {
		for len(asked) > 0 {
			<-asked
		}
		program := proc.Start(t, dcann(command+flag))
		if strings.HasPrefix(command, "serve") {
			proc.Output(t, dcann("cluster found --admin unix:fr.sock --retry 1m"))
		}
		err := program.AwaitCondition(t.Context(), testkit.ConditionAsErrorFunc("a request", func() bool {
			if len(asked) == 0 && strings.Contains(command, listen) {
				fetchStatusAndBody(http.MethodGet, "http://"+listen+"/v1/records/"+french, "")
			}
			return len(asked) > 0
		}))
		program.Close()
		if err != nil {
			t.Error(err)
		}
	}
}

// startThirdPartySite serves all test domains at 127.0.0.1:443, and writes its CA certificate to caFile.
func startThirdPartySite(t *testing.T, caFile string, h http.HandlerFunc) (address string) {
	authority, err := peer.NewCertificateAuthority("authority of a test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	ca, _, _ := authority.PEM()
	cert, key, _ := authority.IssueCertificate("public.example", []string{"private.example", "auditor.example"}, time.Now(), time.Hour)
	pair, err := tls.X509KeyPair(cert, key)
	if err = errors.Join(err, os.WriteFile(caFile, ca, 0o600)); err != nil {
		t.Fatal(err)
	}

	l, err := tls.Listen("tcp", "127.0.0.1:443", &tls.Config{Certificates: []tls.Certificate{pair}})
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: h, ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	return l.Addr().String()
}

// tunnel handles a CONNECT request by connecting the client to the given address.
func tunnel(w http.ResponseWriter, address string) {
	site, err := net.Dial("tcp", address)
	if err != nil {
		panic(err)
	}
	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(err)
	}

	_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
	var work sync.WaitGroup
	work.Go(func() {
		_, _ = io.Copy(site, client)
		site.Close()
	})
	_, _ = io.Copy(client, site)
	client.Close()
	work.Wait()
}

// createPublicZone publishes a root zone without --test. The zone lists the country fr at public.example.
func createPublicZone(p *person) {
	in := func(command string) string {
		return p.mustRun(strings.Fields(strings.ReplaceAll(command, "./", p.dir+"/"))...)
	}

	in("cluster init --dir ./fr --country fr --log-host public.example --node n1=public.example:7500,0.0.0.0:443 " +
		"--set tls-cert=./later --set tls-key=./later --set admin=off")
	err := os.WriteFile(p.file("fr.json"), []byte(in("zone entry --cluster ./fr --operator o --contact c --offline")), 0o600)
	if err != nil {
		p.t.Fatal(err)
	}

	members := ""
	for _, name := range []string{"anna", "ben", "cleo"} {
		members += " --member " + name + "=" + in("zone key --out ./"+name+".pem")
	}

	in("zone init --threshold 2 --online-key ./online.pem --country ./fr.json --need-witnesses 1 --need-auditors 1 --decision 1 " +
		"--reason founders --out ./p.json --auditor " + in("witness key --key ./auditor.pem --name auditor.example") +
		"@https://auditor.example" + members)
	in("zone sign --key ./anna.pem ./p.json")
	in("zone sign --key ./ben.pem ./p.json")
	in("zone publish --dir ./zone --key ./online.pem ./p.json")
}
