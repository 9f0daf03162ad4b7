//go:build e2e && linux

package dependencies

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/node/peer"
)

// Each function that returns a fault sets up one case of the test in table_test.go. That test calls fault.inject, and checks that
// the output of fault.health matches fault.cause. It then calls fault.repair, and expects the node to work again.

// readOnlyState remounts the state directory of a single node read-only, so that the node can create no file in it.
func readOnlyState(t *testing.T) fault {
	s := newSite(t)
	s.startRegistry()
	manifests, _ := filepath.Glob(s.Path("registry/state*/MANIFEST-*"))
	if len(manifests) == 0 {
		t.Fatal("the node has no state")
	}
	dir := filepath.Dir(manifests[0])

	return fault{
		works: func() error { return s.createPassport(s.registry) },
		inject: func() {
			storagetest.Must(t, syscall.Mount(dir, dir, "", syscall.MS_BIND, ""))
			t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
			storagetest.Must(t, syscall.Mount("", dir, "", syscall.MS_REMOUNT|syscall.MS_BIND|syscall.MS_RDONLY, ""))
		},
		health: func() string { return s.nodeHealth(s.registry, "--admin unix:registry/admin.sock") },
		cause:  `readyz: .*read-only file system.*\nclient: .*read-only file system.*\nstatus: .*read-only file system`,
		repair: func() { storagetest.Must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) },
	}
}

// stoppedPeer kills a node that n1 needs for its majority.
func stoppedPeer(t *testing.T) fault {
	s := newSite(t)
	f, n2 := s.startTwoNodes()

	f.inject = n2.Kill
	f.cause = `readyz: 503 .*n2 .*\(connection refused\).*\nclient: .*n2 \(connection refused\).*\n` +
		`status: .*n1 cannot reach n2: .* at 127\..*connection refused`
	f.repair = n2.Start
	return f
}

// expiredCertificate lets the certificate of n1 expire while the node is running.
func expiredCertificate(t *testing.T) fault {
	s := newSite(t)
	f, n2 := s.startTwoNodes()

	read := func(name string) []byte {
		text, err := os.ReadFile(s.Path(name))
		storagetest.Must(t, err)
		return text
	}
	authority, err := peer.LoadCertificateAuthority(read("D/ca.pem"), read("D/ca-key.pem"))
	storagetest.Must(t, err)

	// A node does not load an expired certificate. Keep issuing short-lived certificates until the node loads one before it
	// expires.
	f.inject = func() {
		testkit.RetryUntilOK(t, func() error {
			cert, key, err := authority.IssueCertificate("n1", nil, time.Now(), 3*time.Second)
			storagetest.Must(t, err)
			s.WriteFile("D/n1/key.pem", string(key))
			s.WriteFile("D/n1/cert.pem", string(cert))
			return expect(`.*\(node-cert\) expire`, readyz(s.registry))
		})

		// Close the open connections. They use the long-lived certificate, so they would survive the new certificate's expiry.
		n2.Kill()
		n2.Start()
	}
	f.cause = `readyz: 503 .*\(node-cert\) expired.*\nclient: .*\(node-cert\) expired.*\nstatus: .*\(node-cert\) expired`
	f.repair = func() { s.Run("cluster renew --dir D n1") }
	return f
}

// startTwoNodes starts a registry with the nodes n1 and n2. It returns a fault whose checks query n1, and the process of n2.
func (s *site) startTwoNodes() (fault, *sitetest.Process) {
	s.registry = testkit.FreeAddress(s.T)
	peer1 := testkit.FreeAddress(s.T)
	peer2 := testkit.FreeAddress(s.T)
	s.Run("cluster init --dir D --country xa --set min-free=1MiB --node n1=%s,%s --node n2=%s,127.0.0.1:0", peer1, s.registry, peer2)

	n2 := s.NewServer("n2", "serve --config D/n2/node.yaml")
	n2.Start()
	s.serve(s.registry, "serve --config D/n1/node.yaml")

	return fault{
		works: func() error {
			if _, err := s.TryRun("cluster status --check --config D/n1/node.yaml"); err != nil {
				return err
			}
			return s.createPassport(s.registry)
		},
		health: func() string { return s.nodeHealth(s.registry, "--config D/n1/node.yaml", peer1, peer2, "D/n1") },
	}, n2
}

// createPassport makes one attempt to write at a node.
func (s *site) createPassport(address string) error {
	s.Must(os.RemoveAll(s.Path("holder.pem")))
	s.Run("key new --out holder.pem")
	_, err := s.TryRun("passport create --registry http://%s --retry 0s --rotation holder.pem", address)
	return err
}

// nodeHealth returns one line each for /readyz, a client's write and "dcann cluster status". It fails the test if a public
// response reveals the node's directory, or any of the private strings.
func (s *site) nodeHealth(address, statusFlags string, private ...string) string {
	oneLine := func(v any) string { return strings.Join(strings.Fields(fmt.Sprint(v)), " ") }

	public := "readyz: " + oneLine(readyz(address)) + "\nclient: " + oneLine(s.createPassport(address))
	for _, text := range append(private, s.Path("registry")) {
		if strings.Contains(public, text) {
			s.T.Fatalf("a public answer reveals %q:\n%s", text, public)
		}
	}
	return public + "\nstatus: " + oneLine(s.Run("cluster status %s", statusFlags))
}
