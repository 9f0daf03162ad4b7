//go:build e2e

package released_test

import (
	"os"
	"syscall"
	"testing"
)

// expectGateWorks checks the files, that the first grant is revoked and the second lives, and that new receipts are written.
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

// Today's gate opens the data of a killed older one. Old and new clients see the same receipts, grants and files as before.
func TestUpgradeKeepsDataOfKilledGate(t *testing.T) {
	s := previousSite(t)
	g := s.StartGate()
	s.Run("grant revoke %s", g.Revocable)
	receipts := s.JSONValues(s.Run("receipts -o json"))
	listed := s.JSONValues(s.Run("grant list --all -o json"))
	s.StopServer("gate", syscall.SIGKILL)

	s.Program = s.current
	s.Start("gate", "%s", g.Line)
	s.AwaitText(g.Readyz, "")
	for _, s.Program = range []string{s.old, s.current} {
		s.ExpectPreserved("receipts", receipts, s.JSONValues(s.Run("receipts -o json")))
		s.ExpectPreserved("grants", listed, s.JSONValues(s.Run("grant list --all -o json")))
		s.ExpectOutput("the file kept", "fetch get --key shop-sign.pem second.grant kept")
	}

	s.expectGateWorks()
	s.Run("wallet recover --wallet another --yes --undo none sheet.txt")
	s.ExpectOutput("the file kept", "vault get --wallet another purchases/kept")
}

// Today's gate restores an older one's backup. A revocation that came after the backup is taken from the file "revocations".
func TestReleasedGateBackupRestores(t *testing.T) {
	s := previousSite(t)
	g := s.StartGate()
	s.Run("gate backup --data gate --to gate.backup")
	s.Run("grant revoke %s", g.Revocable)
	s.StopServer("gate", syscall.SIGKILL)
	s.Must(os.RemoveAll(s.Path("gate")))

	s.Program = s.current
	s.Run("gate restore --data gate --revocations revocations gate.backup")
	s.Start("gate", "%s", g.Line)
	s.AwaitText(g.Readyz, "")
	s.Await(func() error {
		_, err := s.Try("vault ls purchases")
		return err
	}) // the gate refuses logins within the second of the restore
	s.expectGateWorks()
}
