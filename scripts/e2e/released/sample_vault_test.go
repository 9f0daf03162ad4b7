//go:build e2e

package released_test

import (
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// The current program must open the vault sample in testdata from each release since commit ff90e8a. storeVault wrote those
// samples, and runs only with the -store flag.
func TestStoredVaultSamplesAreStillReadable(t *testing.T) {
	sample(t, "vault", since("ff90e8a"), storeVault, openVault)
}

// storeVault makes a release write a gate's data. It revokes a grant after the backup, so a restore must replay that revocation
// from the revocation journal.
func storeVault(s *site) {
	g := s.StartGate()
	s.notes.Texts["vault"] = g.Vault
	s.notes.Texts["shop"] = g.Shop
	s.notes.Texts["gate"] = strings.TrimSuffix(g.Readyz, "/dcann/readyz")

	s.storeBenefits()

	s.storeRecords()
	s.storeConnector()
	s.storeDesk()

	s.Run("gate backup --data gate --to gate.backup")
	s.backUpGateToDir("")
	s.Run("grant revoke %s", g.Revocable)
	s.backUpGateToDir("--journal")
	s.recordOutput("receipts")
	s.recordOutput("grant list --all")

	s.storeCustomers()
}

// openVault checks the stored gate with the current program, and again after a restore from the stored backup.
func openVault(s *site) {
	s.Env = append(s.Env, "DCANN_REGISTRY="+s.resumeNode("xa"), "DCANN_TRUST=trust.txt", "DCANN_PROOF_WAIT="+sitetest.Timeout.String())
	s.Run("org update --yes --key vault.pem --endpoint %s/ %s", sitetest.ReplaceIPWithLocalhost(s.text("gate")), s.text("vault"))
	s.expectHistoriesVerify("xa")
	start := func() {
		s.resume("gate")
		s.AwaitResponseContaining(s.text("gate")+"/dcann/readyz", "")
	}

	expectServing := func() {
		s.RetryUntilOK(func() error {
			_, err := s.TryRun("vault ls purchases")
			return err
		}) // the gate refuses logins in the same second as a restore
		s.ExpectOutput("the file kept", "vault get purchases/kept")
		s.ExpectFailure("revoked", "fetch get --key shop-sign.pem first.grant kept")
	}

	start()
	if s.releaseAtLeast("895a4e1") {
		s.openCustomers()
	}

	s.expectRecordedOutput("receipts")
	s.expectRecordedOutput("grant list --all", "status") // ignore "status", because grants expire
	expectServing()
	if s.releaseAtLeast("6aaaf98") {
		s.openBenefits()
	}
	if s.releaseAtLeast("895a4e1") {
		s.openRecords()
		s.openConnector()
		s.openDesk()
	}

	if s.releaseAtLeast("800603f") {
		s.withGateFromBackupDir(start, expectServing)
	}

	// Delete the gate's data, and restore the release's backup.
	s.StopServer("gate", syscall.SIGKILL)
	s.Must(os.RemoveAll(s.Path("gate")))
	s.Run("gate restore --data gate --revocations revocations gate.backup")
	start()
	expectServing()
	s.Run("wallet recover --wallet another --yes --undo none sheet.txt")
	s.ExpectOutput("the file kept", "vault get --wallet another purchases/kept")
	if s.releaseAtLeast("895a4e1") {
		s.openCopy()
	}
}

// backUpGateToDir adds a gate backup to the directory "gate-backups". With "--journal", it adds only a change file of the
// revocation journal.
func (s *site) backUpGateToDir(flags string) {

	s.Must(os.MkdirAll(s.Path("gate-backups"), 0o700))
	s.Run("gate backup --data gate --revocations revocations --dir gate-backups --min-free 1MiB %s", flags)
}

var journalTime = regexp.MustCompile(`--accept-journal-copy (\S+Z)`)

// withGateFromBackupDir restores the gate from "gate-backups" without its live revocation journal, so the revocation must come
// from a change file. It calls start() and check(), and then puts the journal back.
func (s *site) withGateFromBackupDir(start, check func()) {
	s.StopServer("gate", syscall.SIGKILL)
	s.Must(os.RemoveAll(s.Path("gate")))
	s.Must(os.Rename(s.Path("revocations"), s.Path("revocations.kept")))

	const restore = "gate restore --data gate --revocations revocations %s gate-backups"
	plan := s.Run(restore, "--plan")
	accepted := journalTime.FindString(plan)
	if accepted == "" {
		s.T.Fatalf("the plan names no time for the copy of the journal: %s", plan)
	}
	s.Run(restore, accepted)

	start()
	check()
	s.Must(os.Rename(s.Path("revocations.kept"), s.Path("revocations")))
}

// storeBenefits stores an attested phone number, an offer, a wish, and a coalition's table with the holder's answer.
func (s *site) storeBenefits() {
	attestor := s.FreeAddressOn("127.0.0.1")
	login := s.FreeAddressOn("127.0.0.1")
	coalition := s.FreeAddressOn("127.0.0.1")
	company := s.newCompany(attestor, "--role attestor")
	club := s.Run("org create --rotation company.pem --sign-key sign.pem --name Club --domain %s --role recipient "+
		"--use NonCommercialResearch:AgeRange+FinancialStatus", sitetest.ReplaceIPWithLocalhost(coalition))
	s.Run("org status --accreditation-key xa/accreditation.pem --status active %s", club)
	s.Run("wallet init --wallet bob --sheet bob.txt") // waits for a proof, so the earlier accreditations are proved too
	s.notes.Texts["attestor"] = company
	s.notes.Texts["attestor address"] = attestor
	s.notes.Texts["coalition address"] = coalition
	s.notes.Texts["club"] = club

	s.StartServer("login", "demo login --http %s", login)
	s.StartServer("attestor", "attestor --attestor %s --sign-key sign.pem --data attestor --kind mobile --http %s "+
		"--oidc-issuer http://%s --oidc-client-id dcann", company, attestor, login)
	s.AwaitResponseContaining("http://"+attestor+"/readyz", "")
	s.Must(s.getLink("alice", company))
	s.recordOutput("link list")

	s.Run("offer add --key shop-sign.pem --id bike --title Bicycles --tag bicycle --pay 0.50/EUR/access --life P90D "+
		"--purpose ServicePersonalisation --class PurchasesAndSpendingHabit --redirect-uri https://shop.example/back %s", s.text("shop"))
	s.Run("wish add bicycle --until 2099-03")
	s.recordOutput("offer list")
	s.recordOutput("wish list")

	s.WriteFile("savings.json", savings)
	s.StartServer("coalition", "coalition --coalition %s --sign-key sign.pem --questions savings.json --class AgeRange,FinancialStatus "+
		"--http %s --refresh 1s --poll 1s --data club", club, coalition)
	s.AwaitResponseContaining("http://"+coalition+"/readyz", "")
	s.Run("compare answer --yes %s age=34 value=1200", club)
	s.awaitMember()
	s.Run("coalition publish --data club --yes")
	s.notes.Shown["table"] = s.AwaitResponseContaining("http://"+coalition+tablesPath, "")
}

// openBenefits checks the output that storeBenefits recorded, ignoring statuses, and starts the stored servers at new addresses.
func (s *site) openBenefits() {
	s.expectRecordedOutput("link list", "status")
	s.expectRecordedOutput("offer list", "status")
	s.expectRecordedOutput("wish list")
	s.Run("offer renew --key shop-sign.pem")

	for name, id := range map[string]string{"attestor": s.text("attestor"), "coalition": s.text("club")} {
		s.Run("org update --yes --key company.pem --domain %s %s", sitetest.ReplaceIPWithLocalhost(s.text(name+" address")), id)
		s.Run("org status --accreditation-key xa/accreditation.pem --status active %s", id)
	}

	s.Run("wallet init --wallet carol --sheet carol.txt") // waits for a proof, so the earlier accreditations are proved too
	for _, name := range []string{"login", "attestor", "coalition"} {
		s.resume(name)
	}

	s.AwaitResponseContaining("http://"+s.text("attestor address")+"/readyz", "")
	s.AwaitResponseContaining("http://"+s.text("coalition address")+tablesPath, "") // in a later quarter, a new table replaces the stored one
}

// grantRecords grants the shop access to the holder's purchases as structured records (--shape), and returns the grant.
func (s *site) grantRecords() string {
	link := s.Run("request --key shop-sign.pem --purpose ServicePersonalisation --class PurchasesAndSpendingHabit --shape purchase "+
		"--since 2026-01 --action read,append --life P90D --redirect-uri https://shop.example/back %s", s.text("shop"))
	return s.Run("fetch grant --key shop-sign.pem %s %s", link, s.Run("grant approve --yes %s", link))
}

// storeRecords issues a grant for structured records, which raises the gate's store format to version 2. The shop appends a
// signed record, and the holder exports a copy of the vault.
func (s *site) storeRecords() {
	s.WriteFile("records.grant", s.grantRecords())
	s.WriteFile("tea.ndjson", `{"id":"17","orderDate":"2026-03-14","seller":"Shop","name":"Tea","orderQuantity":1,"price":"4.50","priceCurrency":"EUR"}`)
	s.Run("fetch append --key shop-sign.pem --shape purchase records.grant tea.ndjson")
	s.ExpectOutput(`"valid"`, "%s", readRecords)
	s.recordOutput(readRecords)
	s.Run("vault export copy.zip")
}

const readRecords = "fetch records --key shop-sign.pem records.grant purchase"

func (s *site) openRecords() {
	s.WriteFile("records.grant", s.grantRecords()) // the stored grant may have expired
	s.expectRecordedOutput(readRecords)
}

// openCopy kills the gate, and moves the strand to another vault, using the copy of the vault that storeRecords exported.
func (s *site) openCopy() {
	s.StopServer("gate", syscall.SIGKILL)
	s.Run("strand move purchases --wallet another --to %s --from-copy copy.zip --yes --retry 0", s.secondVault())
	s.ExpectOutput("the file kept", "vault get --wallet another purchases/kept")
}

// storeCustomers records the gate's invitations and billing list. It first restarts the gate cleanly, so that the usage meter is
// saved in the store.
func (s *site) storeCustomers() {
	s.Run("gate invite --data gate --label Anna --plan plus --quota 1GiB")
	alice := sitetest.DIDPattern.FindString(s.Run("passport show"))
	s.Run("gate customer set --data gate --label Alice --plan basic --quota 5GiB %s", alice)
	s.StartServer("gate", "%s", s.StopServer("gate", syscall.SIGTERM))
	s.AwaitResponseContaining(s.text("gate")+"/dcann/readyz", "")
	s.notes.Texts["bill"] = "gate customer list --data gate --month " + time.Now().UTC().Format("2006-01")
	s.recordOutput(s.text("bill"))
	s.recordOutput("gate invitation list --data gate")
}

// openCustomers checks the billing list and the invitations. It must run before any traffic reaches the gate. If the sample was
// made in the current month, traffic would change the metered usage.
func (s *site) openCustomers() {
	s.expectRecordedOutput(s.text("bill"), "deletedBytes", "grants")
	s.expectRecordedOutput("gate invitation list --data gate", "status")
}
