//go:build e2e

package released_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/registry/wire"
)

// secondVault starts another provider's gate with the program in use.
func (s *site) secondVault() (id string) {
	s.t.Helper()
	s.newKeys("next", "next-sign")
	address := s.addressOn("127.0.0.1")
	id = s.run("org create --rotation next.pem --sign-key next-sign.pem --name Next --role provider --endpoint http://%s/",
		localhost(address))
	s.run("org status --accreditation-key xa/accreditation.pem --status active %s", id)
	s.run("org check %s", id)
	s.start("next", "gate --provider %s --sign-key next-sign.pem --data next --http %s --min-free 1MiB", id, address)
	s.awaitText("http://"+address+"/dcann/readyz", "")
	return id
}

// A strand (a holder's folder at a vault) moves from an old gate to today's, and back. Its files, the live second.grant and
// the revocation of first.grant must follow. startGate supplies both grants and the file "kept".
func TestMoveFromAndToAReleasedGate(t *testing.T) {
	forReleases(t, func(_ *testing.T, s *site) {
		g := s.startGate()
		s.run("grant revoke %s", g.revocable)
		s.dcann = s.current
		next := s.secondVault()
		for i, to := range []string{next, g.vault} {
			s.dcann = s.current
			s.run("strand move purchases --to %s --yes", to)
			s.save("more", fmt.Sprint("after move ", i))
			s.run("vault put purchases more")
			for _, s.dcann = range []string{s.old, s.current} {
				s.expectOutput("the file kept", "vault get purchases/kept")
				s.expectOutput(fmt.Sprint("after move ", i), "fetch get --key shop-sign.pem second.grant more")
				s.expectFailure("revoked", "fetch get --key shop-sign.pem first.grant kept")
			}
		}
	}, digestless, unmarked, last)
}

// The gate's store is rolled back, but the release's journal is not. The current gate must replay that journal.
func TestUpgradedGateReplaysJournalAndChecksDigests(t *testing.T) {
	forLastRelease(t, func(t *testing.T, s *site) {
		g := s.startGate()
		for _, name := range []string{"a%20b", "damaged", "late"} {
			s.save(name, "the file "+name)
			s.run("vault put purchases %s", name)
		}

		// Copy the store, revoke first.grant and delete a file, and then put the copy back.
		s.stopServer("gate", syscall.SIGTERM)
		s.must(os.CopyFS(s.path("snapshot"), os.DirFS(s.path("gate"))))
		s.start("gate", "%s", g.gate)
		s.awaitText(g.readyz, "")
		s.run("grant revoke %s", g.revocable)
		s.run("vault rm purchases/late")

		s.stopServer("gate", syscall.SIGTERM)
		s.must(os.RemoveAll(s.path("gate")))
		s.must(os.Rename(s.path("snapshot"), s.path("gate")))

		// Corrupt one stored file.
		s.must(filepath.WalkDir(s.path("gate"), func(path string, _ os.DirEntry, err error) error {
			if text, _ := os.ReadFile(path); string(text) == "the file damaged\n" {
				return os.WriteFile(path, []byte("the file DAMAGED\n"), 0o600)
			}
			return err
		}))

		s.dcann = s.current
		s.start("gate", "%s", g.gate)
		s.awaitText(g.readyz, "")
		s.expectFailure("revoked", "fetch get --key shop-sign.pem first.grant kept") // before the wallet can repeat the revocation
		s.expectOutput("the file a%20b", "vault get %s", "purchases/a%20b")
		s.expectFailure("damaged: ", "vault get purchases/damaged")
		if listed := s.run("vault ls purchases"); strings.Contains(listed, "late") {
			t.Errorf("the deleted file is back:\n%s", listed)
		}
		s.expectGateWorks()
	})
}

// The old release's move stops after it has frozen the strand, since the registry takes no write. Today's programs finish
// the move on another device.
func TestUnfinishedMoveResumesAfterUpgrade(t *testing.T) {
	forLastRelease(t, func(t *testing.T, s *site) {
		g := s.startGate()
		next := s.secondVault()
		s.run("grant revoke %s", g.revocable)
		s.run("wallet recover --wallet phone --keep-keys --undo none sheet.txt")
		s.expectFailure("", "strand move purchases --to %s --yes --retry 0 --registry %s", next, s.withoutWrites())

		s.dcann = s.current
		s.start("gate", "%s", s.stopServer("gate", syscall.SIGTERM))
		s.start("next", "%s", s.stopServer("next", syscall.SIGTERM))
		s.await(func() error {
			listed, err := s.try("strand move --wallet phone --list")
			if err == nil && !strings.Contains(listed, "purchases") {
				t.Fatalf("no move is listed:\n%s", listed)
			}
			return err
		})

		s.run("strand move --wallet phone purchases --to %s --yes", next)
		s.stopServer("gate", syscall.SIGTERM)
		s.expectOutput("the file kept", "vault get --wallet phone purchases/kept")
	})
}

// withoutWrites returns the address of a proxy for the registry that takes no operation.
func (s *site) withoutWrites() string {
	var node *url.URL
	for _, setting := range s.env {
		if address, ok := strings.CutPrefix(setting, "DCANN_REGISTRY="); ok {
			node, _ = url.Parse(address)
		}
	}

	forward := httputil.NewSingleHostReverseProxy(node)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && strings.HasPrefix(r.URL.Path, wire.PathOperations) {
			panic(http.ErrAbortHandler)
		}
		forward.ServeHTTP(w, r)
	}))
	s.t.Cleanup(proxy.Close)
	return proxy.URL
}
