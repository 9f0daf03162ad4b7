//go:build e2e && linux

package runbook

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

const domain = ".fr.example"

// hostNames are the machines that a workspace can have. The test itself runs on the first.
var hostNames = []string{"laptop", "n0", "n1", "n2", "n3", "n4", "r1", "m1", "m2", "m3", "spare", "n5"}

// subnets is the number of workspaces so far. Each workspace has its own bridge and subnet, inside the network namespace of
// proc.ReexecInNamespaces.
var subnets atomic.Int32

// ip returns the address of NAME.fr.example.
func (d *workspace) ip(name string) string {
	return fmt.Sprintf("10.%d.1.%d", d.subnet, 1+slices.Index(hostNames, name))
}

// secondIP returns the address of NAME.dc2.fr.example, a second address of the same server.
func (d *workspace) secondIP(name string) string {
	return fmt.Sprintf("10.%d.2.%d", d.subnet, 1+slices.Index(hostNames, name))
}

// url returns a node's public URL by IP address, because the test's own clients cannot resolve the workspace's host names.
func (d *workspace) url(name string) string { return "http://" + d.ip(name) }

// createNetwork makes the bridge, the host names and their certificate.
func (d *workspace) createNetwork() {
	d.t.Helper()
	d.subnet = int(subnets.Add(1))

	var hosts strings.Builder
	hosts.WriteString("127.0.0.1 localhost\n")
	for _, name := range hostNames {
		fmt.Fprintf(&hosts, "%s %s\n%s %s\n", d.ip(name), name+domain, d.secondIP(name), name+".dc2"+domain)
	}
	d.must(os.WriteFile(filepath.Join(d.dir, "hosts"), []byte(hosts.String()), 0o644))

	// Give the bridge a fixed MAC address. Without one, the bridge may adopt the address of each new port.
	d.mustRun(fmt.Sprintf(`ip link add br%[1]d address 02:00:00:00:00:%02[1]x up type bridge
		ip address add %[2]s/16 dev br%[1]d`, d.subnet, d.ip("laptop")))
	d.issueWebCertificate()
}

// connect plugs the network namespace of a process into the bridge.
func (d *workspace) connect(name string, pid int) {
	d.t.Helper()
	d.mustRun(fmt.Sprintf(`ip link add br%[1]d-%[2]s master br%[1]d up type veth peer name eth0 netns %[3]d
		nsenter --target %[3]d --net sh -ec 'ip address add %[4]s/16 dev eth0; ip address add %[5]s/16 dev eth0; ip link set eth0 up'`,
		d.subnet, name, pid, d.ip(name), d.secondIP(name)))
}

// issueWebCertificate writes one wildcard certificate for all hosts, in the layouts that HAProxy and MinIO expect. All commands
// trust its CA.
func (d *workspace) issueWebCertificate() {
	d.t.Helper()
	root := newRoot(d.t)
	key := generateKey(d.t, "ECDSA")
	cert := certificates(root.sign(&x509.Certificate{
		DNSNames:    []string{"*" + domain},
		NotBefore:   time.Now().Add(-time.Hour),
		NotAfter:    time.Now().Add(12 * time.Hour),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}, key))

	der, err := x509.MarshalPKCS8PrivateKey(key)
	d.must(err)
	keyText := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	write(d.t, filepath.Join(d.dir, "tls", "public.crt"), cert)
	write(d.t, filepath.Join(d.dir, "tls", "private.key"), keyText)
	write(d.t, filepath.Join(d.dir, "tls", "both.pem"), cert+keyText)

	trusted := filepath.Join(d.dir, "web-ca.pem")
	d.must(os.WriteFile(trusted, []byte(certificates(root.cert)), 0o644))
	d.env = append(d.env, "SSL_CERT_FILE="+trusted, "CURL_CA_BUNDLE="+trusted, "no_proxy=*", "NO_PROXY=*")
}
