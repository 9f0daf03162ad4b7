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

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry/wire"
)

// secondVault registers a second provider, and starts its gate with s.Program.
func (s *site) secondVault() (id string) {
	s.T.Helper()
	s.CreateKeyFiles("next", "next-sign")
	address := s.FreeAddressOn("127.0.0.1")
	id = s.Run("org create --rotation next.pem --sign-key next-sign.pem --name Next --role provider --endpoint http://%s/",
		sitetest.ReplaceIPWithLocalhost(address))
	s.Run("org status --accreditation-key xa/accreditation.pem --status active %s", id)
	s.Run("org check %s", id)
	s.StartServer("next", "gate --provider %s --sign-key next-sign.pem --data next --http %s --min-free 1MiB", id, address)
	s.AwaitResponseContaining("http://"+address+"/dcann/readyz", "")
	return id
}

// A strand moves from the previous release's gate to a current gate, and back. Three things must move with the strand: its files,
// the active grant "second.grant", and the revocation of the grant "first.grant". StartGate creates both grants and the file
// "kept".
func TestStrandCanMoveBetweenOldAndNewGates(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	g := s.StartGate()
	s.Run("grant revoke %s", g.Revocable)
	s.Program = s.current
	next := s.secondVault()
	for i, to := range []string{next, g.Vault} {
		s.Program = s.current
		s.Run("strand move purchases --to %s --yes", to)
		s.WriteFile("more", fmt.Sprint("after move ", i))
		s.Run("vault put purchases more")
		for _, s.Program = range []string{s.old, s.current} {
			s.ExpectOutput("the file kept", "vault get purchases/kept")
			s.ExpectOutput(fmt.Sprint("after move ", i), "fetch get --key shop-sign.pem second.grant more")
			s.ExpectFailure("revoked", "fetch get --key shop-sign.pem first.grant kept")
		}
	}
}

// The gate's store is rolled back, but the revocation journal that the old release wrote is not. The current gate must replay
// that journal.
func TestUpgradedGateReplaysOldRevocationJournal(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	g := s.StartGate()
	for _, name := range []string{"a%20b", "damaged", "late"} {
		s.WriteFile(name, "the file "+name)
		s.Run("vault put purchases %s", name)
	}

	// Copy the store, revoke first.grant and delete a file, and then put the copy back.
	s.StopServer("gate", syscall.SIGTERM)
	s.Must(os.CopyFS(s.Path("snapshot"), os.DirFS(s.Path("gate"))))
	s.StartServer("gate", "%s", g.Line)
	s.AwaitResponseContaining(g.Readyz, "")
	s.Run("grant revoke %s", g.Revocable)
	s.Run("vault rm purchases/late")

	s.StopServer("gate", syscall.SIGTERM)
	s.Must(os.RemoveAll(s.Path("gate")))
	s.Must(os.Rename(s.Path("snapshot"), s.Path("gate")))

	s.Must(filepath.WalkDir(s.Path("gate"), func(path string, _ os.DirEntry, err error) error {
		if text, _ := os.ReadFile(path); string(text) == "the file damaged\n" {
			return os.WriteFile(path, []byte("the file DAMAGED\n"), 0o600)
		}
		return err
	}))

	s.Program = s.current
	s.StartServer("gate", "%s", g.Line)
	s.AwaitResponseContaining(g.Readyz, "")
	s.ExpectFailure("revoked", "fetch get --key shop-sign.pem first.grant kept") // check this before the wallet can resend the revocation
	s.ExpectOutput("the file a%20b", "vault get %s", "purchases/a%20b")
	s.ExpectFailure("damaged: ", "vault get purchases/damaged")
	if listed := s.Run("vault ls purchases"); strings.Contains(listed, "late") {
		t.Errorf("the deleted file is back:\n%s", listed)
	}
	s.expectGateWorks()
}

// The old release begins a move and freezes the strand, but cannot continue because the registry accepts no writes. The current
// release finishes the move from another device.
func TestUnfinishedStrandMoveResumesAfterUpgrade(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	g := s.StartGate()
	next := s.secondVault()
	s.Run("grant revoke %s", g.Revocable)
	s.Run("wallet recover --yes --wallet phone --keep-keys --undo none sheet.txt")
	s.ExpectFailure("", "strand move purchases --to %s --yes --retry 0 --registry %s", next, s.withoutWrites())

	s.Program = s.current
	s.StartServer("gate", "%s", s.StopServer("gate", syscall.SIGTERM))
	s.StartServer("next", "%s", s.StopServer("next", syscall.SIGTERM))
	s.RetryUntilOK(func() error {
		listed, err := s.TryRun("strand move --wallet phone --list")
		if err == nil && !strings.Contains(listed, "purchases") {
			t.Fatalf("no move is listed:\n%s", listed)
		}
		return err
	})

	s.Run("strand move --wallet phone purchases --to %s --yes", next)
	s.StopServer("gate", syscall.SIGTERM)
	s.ExpectOutput("the file kept", "vault get --wallet phone purchases/kept")
}

// withoutWrites returns the URL of a registry proxy that aborts every request to submit an operation.
func (s *site) withoutWrites() string {
	var node *url.URL
	for _, setting := range s.Env {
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
	s.T.Cleanup(proxy.Close)
	return proxy.URL
}
