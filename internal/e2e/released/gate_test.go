//go:build e2e

package released_test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
)

// grants is what startGate has made: a holder with one file, which a shop has read under two grants.
type grants struct {
	gate        string // the line that starts it
	readyz      string
	vault, shop string
	revocable   string // the name of the grant in first.grant; second.grant has the other
}

// localhost returns an address of 127.0.0.1 as the record of a test country may have it.
func localhost(address string) string { return strings.Replace(address, "127.0.0.1", "localhost", 1) }

// startGate starts a node and a gate with the program in use, and stores the files "kept" and "deleted" and two grants.
func (s *site) startGate(flags ...string) grants {
	s.t.Helper()
	s.oneNode()
	return s.addGate(flags...)
}

// addGate is startGate for a registry xa that runs already.
func (s *site) addGate(flags ...string) (g grants) {
	s.t.Helper()
	s.save("trust.txt", s.run("trust"))
	s.env = append(s.env, "DCANN_TRUST=trust.txt", "DCANN_PROOF_WAIT="+stepTimeout.String())

	s.newKeys("vault", "vault-sign")
	address := s.addressOn("127.0.0.1")
	g.vault = s.run("org create --rotation vault.pem --sign-key vault-sign.pem --name Vault --role provider --endpoint http://%s/",
		localhost(address))
	const use = "--purpose ServicePersonalisation --class PurchasesAndSpendingHabit"
	s.run("org status --accreditation-key xa/accreditation.pem --status active %s", g.vault)
	g.shop = s.newShop()
	s.run("wallet init --sheet sheet.txt") // it waits for its proof, so the accreditations are proved too

	g.gate = fmt.Sprintf("gate --provider %s --sign-key vault-sign.pem --data gate --revocations revocations --http %s --min-free 1MiB",
		g.vault, address)
	for _, flag := range flags {
		g.gate += " " + flag
	}

	g.readyz = "http://" + address + "/dcann/readyz"
	s.start("gate", "%s", g.gate)
	s.awaitText(g.readyz, "")

	s.run("vault add purchases --class PurchasesAndSpendingHabit --provider %s", g.vault)
	for _, name := range []string{"kept", "deleted"} {
		s.save(name, "the file "+name)
		s.run("vault put purchases %s", name)
	}

	s.run("vault rm purchases/deleted")
	for _, file := range []string{"second.grant", "first.grant"} {
		link := s.run("request --key shop-sign.pem %s --life P90D --redirect-uri https://shop.example/back %s", use, g.shop)
		back := s.run("grant approve --yes %s", link)
		s.save(file, s.run("fetch grant --key shop-sign.pem %s %s", link, back))
		s.expectOutput("the file kept", "fetch get --key shop-sign.pem %s kept", file)
		_, g.revocable, _ = strings.Cut(back, "grant=")
		g.revocable, _, _ = strings.Cut(g.revocable, "&")
	}
	return g
}

// expectGateWorks checks the files, that the first grant is revoked and the second lives, and that new receipts are written.
func (s *site) expectGateWorks() {
	s.t.Helper()
	s.expectFailure("revoked", "fetch get --key shop-sign.pem first.grant kept")
	s.expectOutput("the file kept", "fetch get --key shop-sign.pem second.grant kept")
	s.run("vault undelete purchases")
	s.expectOutput("the file deleted", "vault get purchases/deleted")
	s.run("grant revoke Shop")
	s.expectFailure("revoked", "fetch get --key shop-sign.pem second.grant kept")
	s.expectOutput("revoked", "receipts")
}

// Today's gate opens the data of a killed older one. Old and new clients see the same receipts, grants and files as before.
func TestUpgradeKeepsDataOfKilledGate(t *testing.T) {
	forLastRelease(t, func(_ *testing.T, s *site) {
		g := s.startGate()
		s.run("grant revoke %s", g.revocable)
		receipts := s.jsonValues(s.run("receipts -o json"))
		listed := s.jsonValues(s.run("grant list --all -o json"))
		s.stopServer("gate", syscall.SIGKILL)

		s.dcann = s.current
		s.start("gate", "%s", g.gate)
		s.awaitText(g.readyz, "")
		for _, s.dcann = range []string{s.old, s.current} {
			s.expectPreserved("receipts", receipts, s.jsonValues(s.run("receipts -o json")))
			s.expectPreserved("grants", listed, s.jsonValues(s.run("grant list --all -o json")))
			s.expectOutput("the file kept", "fetch get --key shop-sign.pem second.grant kept")
		}

		s.expectGateWorks()
		s.run("wallet recover --wallet another --yes sheet.txt")
		s.expectOutput("the file kept", "vault get --wallet another purchases/kept")
	})
}

// Today's gate restores an older one's backup. A revocation that came after the backup is taken from the file "revocations".
func TestReleasedGateBackupRestores(t *testing.T) {
	forLastRelease(t, func(_ *testing.T, s *site) {
		g := s.startGate()
		s.run("gate backup --data gate --to gate.backup")
		s.run("grant revoke %s", g.revocable)
		s.stopServer("gate", syscall.SIGKILL)
		s.must(os.RemoveAll(s.path("gate")))

		s.dcann = s.current
		s.run("gate restore --data gate --revocations revocations gate.backup")
		s.start("gate", "%s", g.gate)
		s.awaitText(g.readyz, "")
		s.await(func() error {
			_, err := s.try("vault ls purchases")
			return err
		}) // the gate refuses logins within the second of the restore
		s.expectGateWorks()
	})
}
