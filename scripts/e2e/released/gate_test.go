//go:build e2e

package released_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// expectGateWorks checks that the files are intact, that first.grant is revoked and second.grant is active, and that the gate
// writes new receipts.
func (s *site) expectGateWorks() {
	s.T.Helper()
	s.ExpectFailure("revoked", "fetch get --key shop-sign.pem first.grant kept")
	s.ExpectOutput("the file kept", "fetch get --key shop-sign.pem second.grant kept")
	s.Run("vault undelete purchases")
	s.ExpectOutput("the file deleted", "vault get purchases/deleted")
	s.Run("grant revoke Shop")
	s.ExpectFailure("revoked", "fetch get --key shop-sign.pem second.grant kept")
	s.ExpectOutput("revoked", "receipts")
}

// The current gate opens the data of an older gate that was killed. Old and new clients see the same receipts, grants and files
// as before.
func TestUpgradeKeepsDataOfKilledGate(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	g := s.StartGate()
	s.Run("grant revoke %s", g.Revocable)
	receipts := s.DecodeJSONValues(s.Run("receipts -o json"))
	listed := s.DecodeJSONValues(s.Run("grant list --all -o json"))
	s.StopServer("gate", syscall.SIGKILL)

	s.Program = s.current
	s.StartServer("gate", "%s", g.Line)
	s.AwaitResponseContaining(g.Readyz, "")
	for _, s.Program = range []string{s.old, s.current} {
		s.ExpectJSONSuperset("receipts", receipts, s.DecodeJSONValues(s.Run("receipts -o json")))
		s.ExpectJSONSuperset("grants", listed, s.DecodeJSONValues(s.Run("grant list --all -o json")))
		s.ExpectOutput("the file kept", "fetch get --key shop-sign.pem second.grant kept")
	}

	s.expectGateWorks()
	s.Run("wallet recover --wallet another --yes --undo none sheet.txt")
	s.ExpectOutput("the file kept", "vault get --wallet another purchases/kept")
}

// The current gate restores an older gate's backup. A revocation made after the backup is replayed from the revocation journal.
func TestCurrentGateRestoresBackupOfPreviousRelease(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	g := s.StartGate()
	s.Run("gate backup --data gate --to gate.backup")
	s.Run("grant revoke %s", g.Revocable)
	s.StopServer("gate", syscall.SIGKILL)
	s.Must(os.RemoveAll(s.Path("gate")))

	s.Program = s.current
	s.Run("gate restore --data gate --revocations revocations gate.backup")
	s.StartServer("gate", "%s", g.Line)
	s.AwaitResponseContaining(g.Readyz, "")
	s.RetryUntilOK(func() error {
		_, err := s.TryRun("vault ls purchases")
		return err
	}) // retried, because the gate refuses logins in the same second as the restore
	s.expectGateWorks()
}

// putBack replaces the gate's data directory with the directory "copy", which the test saved earlier.
func (s *site) putBack() {
	s.T.Helper()
	s.Must(os.RemoveAll(s.Path("gate")))
	s.Must(os.Rename(s.Path("copy"), s.Path("gate")))
}

// An older gate keeps its revocation journal inside its data directory. The upgrade step moves the journal out of that directory.
// A revocation then survives even if the directory is replaced with an earlier copy.
func TestRevocationsSurviveRollbackAfterJournalIsMoved(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	g := s.StartGate("--revocations gate/revocations")
	s.StopServer("gate", syscall.SIGTERM)
	proc.Output(t, exec.Command("cp", "-a", s.Path("gate"), s.Path("copy")))
	s.StartServer("gate", "%s", g.Line)
	s.AwaitResponseContaining(g.Readyz, "")
	s.Run("grant revoke %s", g.Revocable)
	s.StopServer("gate", syscall.SIGTERM)

	s.Program = s.current
	s.StartServer("gate", "%s", g.Line)
	s.AwaitResponseContaining(g.Readyz, "")
	s.StopServer("gate", syscall.SIGTERM)

	s.Must(os.Mkdir(s.Path("journal"), 0o700))
	moved := strings.Replace(g.Line, "gate/revocations", "journal/revocations", 1)
	s.ExpectFailure("the gate's earlier one does", "%s", moved)
	proc.Output(t, exec.Command("sh", "-c", `mv "$1"/gate/revocations* "$1"/journal/`, "sh", s.Path(".")))

	s.putBack()
	s.StartServer("gate", "%s", moved)
	s.AwaitResponseContaining(g.Readyz, "")
	s.awaitRevoked()
}

// The current gate erases a customer who still has grants. The previous release must replay the erasure from the revocation
// journal, and then reject all of that customer's grants.
func TestDowngradedGateReplaysErasure(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	g := s.StartGate()
	s.StopServer("gate", syscall.SIGTERM)
	proc.Output(t, exec.Command("cp", "-a", s.Path("gate"), s.Path("copy")))

	s.Program = s.current
	s.Run("strand remove --yes --retry 1s --id purchases")
	s.StartServer("gate", "%s", g.Line)
	s.AwaitResponseContaining(g.Readyz, "")
	s.Run("gate customer erase --data gate --yes %s", sitetest.DIDPattern.FindString(s.Run("gate customer list --data gate")))
	s.ExpectFailure("strand-gone", "fetch get --key shop-sign.pem first.grant kept")
	s.StopServer("gate", syscall.SIGTERM)

	s.Program = s.old
	s.putBack()
	s.StartServer("gate", "%s", g.Line)
	s.AwaitResponseContaining(g.Readyz, "")
	s.ExpectFailure("strand-gone", "fetch get --key shop-sign.pem first.grant kept")
}

// awaitRevoked waits until the gate rejects the shop's first.grant as revoked. It does not use the wallet, because the wallet
// would resend a lost revocation.
func (s *site) awaitRevoked() {
	s.T.Helper()
	s.RetryUntilOK(func() error {
		if _, err := s.TryRun("fetch get --key shop-sign.pem first.grant kept"); !strings.Contains(fmt.Sprint(err), "revoked") {
			return fmt.Errorf("got the error %v, want revoked", err)
		}
		return nil
	})
}
