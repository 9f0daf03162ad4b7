//go:build e2e

package released_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"

	"filippo.io/age"

	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// The current program must open the registry sample in testdata from each release since commit 2bd6f12. storeRegistry wrote those
// samples, and runs only with the -store flag.
func TestStoredRegistrySamplesAreStillReadable(t *testing.T) {
	sample(t, "registry", since("2bd6f12"), storeRegistry, openRegistry)
}

// storeRegistry makes a release write a registry, wallets and backups. A restart halfway through flushes the first half of the
// entries to the state. The second half exists only in the Raft log when the node is killed.
func storeRegistry(s *site) {
	url := s.StartSingleNode()
	r := s.fill(func() { s.restart(url, syscall.SIGTERM) })
	s.notes.Texts["vault"] = r.vault
	s.notes.Texts["shop"] = r.shop
	s.notes.Texts["alice"] = r.alice
	s.notes.Texts["deactivated"] = r.deactivated
	s.notes.Texts["erased"] = r.erased

	s.WriteFile("trust.txt", s.Run("trust"))
	s.Env = append(s.Env, "DCANN_PROOF_WAIT="+sitetest.Timeout.String())
	s.Run("key new --name strong")
	s.Run("key new --alg ES256 --name daily")
	dora := s.Run("passport create --rotation strong,daily")
	s.Run("strand add --key daily --provider %s --id health --path s/2 %s", r.vault, dora)
	s.notes.Texts["dora"] = dora
	s.WriteFile("alice.json", s.Run("prove %s", r.alice))

	s.notes.Texts["erin"] = s.Run("wallet init --wallet erin --sheet sheet.txt")

	s.Env = append(s.Env, "DCANN_PASSPHRASE=a few words")
	s.Run("wallet export --wallet erin wallet.age")
	s.CreateKeyFiles("sealed", "new")
	frank := s.Run("passport create --rotation sealed.pem")
	s.Run("key seal sealed.pem")
	s.Run("passport rotate --unsigned change.json --rotation new.pem %s", frank)
	s.Run("watch --trust trust.txt --answers --until-now --state watched.db %s", frank)
	s.notes.Texts["frank"] = frank

	s.browser(storeWishes)

	s.browser(storePasskey, url)

	s.recordOutput("key list")

	s.notes.Shown["answers"] = s.lookupResponses(url, r)
	s.recordOutput("watch --until-now")
	s.Run("backup --admin unix:xa/n1/data/admin.sock --to xa.backup")

	//lint:ignore SA1019 X25519 keys are supported
	identity, err := age.GenerateX25519Identity()
	s.Must(err)
	s.WriteFile("backup-key.txt", identity.String())
	s.Run("backup --admin unix:xa/n1/data/admin.sock --recipient %s --to xa.backup.age", identity.Recipient())

	s.storeChanges(identity.Recipient())
}

// changeFiles names the passports that storeChanges creates. Each exists only in its own change file, not in the full backup.
var changeFiles = []string{"first-change", "second-change"}

// storeChanges writes a directory with an encrypted backup and two change files.
func (s *site) storeChanges(recipient *age.X25519Recipient) {
	const backup = "backup --admin unix:xa/n1/data/admin.sock --dir backups --recipient %s"
	s.Must(os.Mkdir(s.Path("backups"), 0o700))
	s.Run(backup, recipient)
	s.notes.Texts["base backup"] = s.Run("backup list --newest backups")

	for _, name := range changeFiles {
		s.CreateKeyFiles(name)
		s.notes.Texts[name] = s.Run("passport create --wallet changes --rotation %s.pem", name)
		s.ExpectOutput(".changes.age", backup+" --changes", recipient)
	}
	s.recordOutput("watch --until-now")
}

// openChanges deletes the node's data, and restores it from the backup and change files that storeChanges wrote.
func (s *site) openChanges() {
	s.StopServer("xa/n1", syscall.SIGKILL)
	s.Must(os.RemoveAll(s.Path("xa/n1/data")))
	s.Run("restore --config xa/n1/node.yaml --identity backup-key.txt --changes backups %s", s.text("base backup"))
	s.resumeNode("xa")

	for _, name := range changeFiles {
		s.Run("resolve %s", s.text(name))
	}
}

// openRegistry checks that the current program returns the recorded responses after a start, an upgrade and a restore.
func openRegistry(s *site) {
	r := records{s.text("vault"), s.text("shop"), s.text("alice"), s.text("deactivated"), s.text("erased")}
	if tables, _ := filepath.Glob(s.Path("xa/n1/data/state/*.sst")); len(tables) == 0 {
		s.T.Fatal("the sample has no state files, so the node would rebuild its state from the Raft log")
	}

	url := s.resumeNode("xa")
	s.Env = append(s.Env, "DCANN_REGISTRY="+url)
	answers := s.notes.Shown["answers"]
	s.ExpectJSONSuperset("after the start:", answers, s.lookupResponses(url, r))
	s.expectRecordedOutput("watch --until-now")
	s.raiseClusterVersion()
	if !s.releaseAtLeast("2f6334b") { // earlier releases had no log, and verifying a history needs a checkpoint
		s.CreateKeyFiles("checkpoint")
		s.Env = append(s.Env, "DCANN_CHECKPOINT_KEY=checkpoint.pem", "DCANN_LOG_HOST=xa.example")
	}
	s.restart(url, syscall.SIGKILL)
	s.ExpectJSONSuperset("at the newest cluster version:", answers, s.lookupResponses(url, r))
	s.expectHistoriesVerify("xa")
	s.expectRegistryWorks(r)
	s.openWallets()

	// Delete the node's data, and restore the release's backup.
	s.StopServer("xa/n1", syscall.SIGKILL)
	s.Must(os.RemoveAll(s.Path("xa/n1/data")))
	backup := "xa.backup"
	if s.releaseAtLeast("a74ec59") {
		backup = "--identity backup-key.txt xa.backup.age"
	}
	if !s.releaseAtLeast("2f6334b") { // this backup has no checkpoint to verify with the node's checkpoint key
		backup = "--unverified xa.backup"
	}

	s.Run("restore --config xa/n1/node.yaml %s", backup)
	s.resumeNode("xa")
	s.ExpectJSONSuperset("after the restore:", answers, s.lookupResponses(url, r))
	// Use a new wallet, because the first one has seen writes that the backup lacks.
	s.Env = append(s.Env, "DCANN_WALLET=after-restore", "DCANN_PROOF_WAIT=0")
	s.expectRegistryWorks(r)

	if s.releaseAtLeast("f70fe3c") {
		s.openChanges()
		s.ExpectJSONSuperset("after the replay of the changes:", answers, s.lookupResponses(url, r))
	}
}

// openWallets uses each key, proof, export and recovery sheet that the release has stored.
func (s *site) openWallets() {
	if !s.releaseAtLeast("2f6334b") {
		return
	}
	s.Env = append(s.Env, "DCANN_PROOF_WAIT="+sitetest.Timeout.String(), "DCANN_PASSPHRASE=a few words")
	s.Run("verify --trust trust.txt --at seal alice.json")
	s.RetryUntilOK(func() error {
		_, err := s.TryRun("resolve --trust trust.txt %s", s.text("alice"))
		return err
	})

	s.expectRecordedOutput("key list")
	s.Run("passport check %s", s.text("dora"))
	s.Run("strand remove --yes --key daily --id health %s", s.text("dora")) // only the wallet can find a private strand by its ID
	if s.releaseAtLeast("51f2c8b") {
		s.Run("sign --yes --key sealed.pem --out signed.txt change.json")
		s.Run("submit signed.txt")
		frank := s.text("frank")
		// "dcann watch" can report Frank's change only if it reads the state that the old release stored in watched.db.
		s.ExpectOutput(frank, "watch --trust trust.txt --answers --until-now --state watched.db %s", frank)
		s.Run("wallet import --wallet imported wallet.age")
		s.ExpectOutput(s.text("erin"), "passport show --wallet imported")
		s.Run("passport check --wallet imported")
	}
	if s.releaseAtLeast("ff90e8a") {
		text, err := os.ReadFile(s.Path("sheet.txt"))
		s.Must(err)
		// A recovery sheet from the browser wallet has different comment lines: they are in the holder's language, and include
		// the wallet's URL.
		s.WriteFile("browser.txt", regexp.MustCompile(`(#.*\n)+`).ReplaceAllString(string(text),
			"# Ist Ihr Telefon weg, öffnen Sie sofort https://wallet.example:7440/\n# und wählen Sie „Mein Telefon“.\n"))
		for _, name := range []string{"sheet", "browser"} {
			s.Run("wallet recover --wallet from-%s --yes --undo none %[1]s.txt", name)
			s.ExpectOutput(s.text("erin"), "passport show --wallet from-%s", name)
		}
	}
	if s.releaseAtLeast("6aaaf98") {
		s.browser(openWishes)
	}
	if s.releaseAtLeast("895a4e1") {
		s.browser(openPasskey, s.text("xa"))
	}
}

// expectHistoriesVerify repeats "dcann cluster check --full" until it has verified all changed records of a country.
func (s *site) expectHistoriesVerify(country string) {
	s.T.Helper()
	s.RetryUntilOK(func() error {
		out := s.Run("cluster check --full --admin unix:%s/n1/data/admin.sock", country)
		if !allVerified.MatchString(out) {
			return errors.New(out)
		}
		return nil
	})
}

var allVerified = regexp.MustCompile(`(?m): [1-9]\d* verified, 0 unverifiable, 0 unchecked$`)
