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
)

// Today's program must open the registry that each release since 2bd6f12 has stored in testdata. Releases are named by their
// commits. storeRegistry wrote those samples, and runs only with the flag -store.
func TestStoredRegistryOpens(t *testing.T) {
	sample(t, "registry", "2bd6f12", storeRegistry, openRegistry)
}

// storeRegistry has a release write a registry, wallets and backups, with each feature that the release has. The restart
// flushes the first half of the entries into the state. The second half is only in the Raft log when the node is killed.
func storeRegistry(s *site) {
	url := s.oneNode()
	r := s.fill(func() { s.restart(url, syscall.SIGTERM) })
	s.notes.Texts["vault"] = r.vault
	s.notes.Texts["shop"] = r.shop
	s.notes.Texts["alice"] = r.alice
	s.notes.Texts["deactivated"] = r.deactivated
	s.notes.Texts["erased"] = r.erased
	if s.releaseAtLeast("2f6334b") {
		s.save("trust.txt", s.run("trust"))
		s.env = append(s.env, "DCANN_PROOF_WAIT="+stepTimeout.String())
		s.run("key new --name strong")
		s.run("key new --alg ES256 --name daily")
		dora := s.run("passport create --rotation strong,daily")
		s.run("strand add --key daily --provider %s --id health --path s/2 %s", r.vault, dora)
		s.notes.Texts["dora"] = dora
		s.save("alice.json", s.run("prove %s", r.alice))
	}
	if s.releaseAtLeast("ff90e8a") {
		s.notes.Texts["erin"] = s.run("wallet init --wallet erin --sheet sheet.txt")
	}
	if s.releaseAtLeast("51f2c8b") {
		s.env = append(s.env, "DCANN_PASSPHRASE=a few words")
		s.run("wallet export --wallet erin wallet.age")
		s.newKeys("sealed", "new")
		frank := s.run("passport create --rotation sealed.pem")
		s.run("key seal sealed.pem")
		s.run("passport rotate --unsigned change.json --rotation new.pem %s", frank)
		s.run("watch --trust trust.txt --answers --until-now --state watched.db %s", frank)
		s.notes.Texts["frank"] = frank
	}
	if s.releaseAtLeast("6aaaf98") {
		s.browser(storeWishes)
	}
	if s.releaseAtLeast("895a4e1") {
		s.browser(storePasskey, url)
	}
	if s.releaseAtLeast("2f6334b") {
		s.recordOutput("key list")
	}

	s.notes.Shown["answers"] = s.answers(url, r)
	s.recordOutput("watch --until-now")
	s.run("backup --admin unix:xa/n1/data/admin.sock --to xa.backup")

	if s.releaseAtLeast("a74ec59") {
		identity, err := age.GenerateX25519Identity()
		s.must(err)
		s.save("backup-key.txt", identity.String())
		s.run("backup --admin unix:xa/n1/data/admin.sock --recipient %s --to xa.backup.age", identity.Recipient())
		if s.releaseAtLeast("f70fe3c") {
			s.storeChanges(identity.Recipient())
		}
	}
}

// changeFiles names the passports of storeChanges. Each is only in a change file of its own.
var changeFiles = []string{"first-change", "second-change"}

// storeChanges writes a directory with an encrypted backup and two change files.
func (s *site) storeChanges(recipient *age.X25519Recipient) {
	const backup = "backup --admin unix:xa/n1/data/admin.sock --dir backups --recipient %s"
	s.must(os.Mkdir(s.path("backups"), 0o700))
	s.run(backup, recipient)
	s.notes.Texts["base backup"] = s.run("backup list --newest backups")

	for _, name := range changeFiles {
		s.newKeys(name)
		s.notes.Texts[name] = s.run("passport create --wallet changes --rotation %s.pem", name)
		s.expectOutput(".changes.age", backup+" --changes", recipient)
	}
	s.recordOutput("watch --until-now")
}

// openChanges loses the node's data, and restores the directory of storeChanges.
func (s *site) openChanges() {
	s.stopServer("xa/n1", syscall.SIGKILL)
	s.must(os.RemoveAll(s.path("xa/n1/data")))
	s.run("restore --config xa/n1/node.yaml --identity backup-key.txt --changes backups %s", s.text("base backup"))
	s.resumeNode("xa")

	for _, name := range changeFiles {
		s.run("resolve %s", s.text(name))
	}
}

// openRegistry checks that the current program gives the recorded answers: after a start, an upgrade and a restore.
func openRegistry(s *site) {
	r := records{s.text("vault"), s.text("shop"), s.text("alice"), s.text("deactivated"), s.text("erased")}
	if tables, _ := filepath.Glob(s.path("xa/n1/data/state/*.sst")); len(tables) == 0 {
		s.t.Fatal("the sample has no state files, so the node would rebuild its state from the Raft log")
	}

	url := s.resumeNode("xa")
	s.env = append(s.env, "DCANN_REGISTRY="+url)
	answers := s.notes.Shown["answers"]
	s.expectPreserved("after the start:", answers, s.answers(url, r))
	s.expectRecordedOutput("watch --until-now")
	s.raiseLevel()
	if !s.releaseAtLeast("2f6334b") { // it had no log, and histories can be verified only under a checkpoint
		s.newKeys("checkpoint")
		s.env = append(s.env, "DCANN_CHECKPOINT_KEY=checkpoint.pem", "DCANN_LOG_HOST=xa.example")
	}
	s.restart(url, syscall.SIGKILL)
	s.expectPreserved("at the newest level:", answers, s.answers(url, r))
	s.expectHistoriesVerify("xa")
	s.expectRegistryWorks(r)
	s.openWallets()

	// Lose the node's data, and restore the release's backup.
	s.stopServer("xa/n1", syscall.SIGKILL)
	s.must(os.RemoveAll(s.path("xa/n1/data")))
	backup := "xa.backup"
	if s.releaseAtLeast("a74ec59") {
		backup = "--identity backup-key.txt xa.backup.age"
	}

	s.run("restore --config xa/n1/node.yaml %s", backup)
	s.resumeNode("xa")
	s.expectPreserved("after the restore:", answers, s.answers(url, r))
	s.env = append(s.env, "DCANN_WALLET=after-restore", "DCANN_PROOF_WAIT=0") // the first wallet has seen what the backup lacks
	s.expectRegistryWorks(r)

	if s.releaseAtLeast("f70fe3c") {
		s.openChanges()
		s.expectPreserved("after the replay of the changes:", answers, s.answers(url, r))
	}
}

// openWallets uses each key, proof, export and recovery sheet that the release has stored.
func (s *site) openWallets() {
	if !s.releaseAtLeast("2f6334b") {
		return
	}
	s.env = append(s.env, "DCANN_PROOF_WAIT="+stepTimeout.String(), "DCANN_PASSPHRASE=a few words")
	s.run("verify --trust trust.txt --at seal alice.json")
	s.await(func() error {
		_, err := s.try("resolve --trust trust.txt %s", s.text("alice"))
		return err
	})

	s.expectRecordedOutput("key list")
	s.run("passport check %s", s.text("dora"))
	s.run("strand remove --key daily --id health %s", s.text("dora")) // only the wallet knows a granted strand by its id
	if s.releaseAtLeast("51f2c8b") {
		s.run("sign --key sealed.pem --out signed.txt change.json")
		s.run("submit signed.txt")
		frank := s.text("frank")
		s.expectOutput(frank, "watch --trust trust.txt --answers --until-now --state watched.db %s", frank) // a first answer would be no change
		s.run("wallet import --wallet imported wallet.age")
		s.expectOutput(s.text("erin"), "passport show --wallet imported")
		s.run("passport check --wallet imported")
	}
	if s.releaseAtLeast("ff90e8a") {
		text, err := os.ReadFile(s.path("sheet.txt"))
		s.must(err)
		// The browser saves a sheet with other notes: in the holder's language, and with its address.
		s.save("browser.txt", regexp.MustCompile(`(#.*\n)+`).ReplaceAllString(string(text),
			"# Ist Ihr Telefon weg, öffnen Sie sofort https://wallet.example:7440/\n# und wählen Sie „Mein Telefon“.\n"))
		for _, name := range []string{"sheet", "browser"} {
			s.run("wallet recover --wallet from-%s --yes %[1]s.txt", name)
			s.expectOutput(s.text("erin"), "passport show --wallet from-%s", name)
		}
	}
	if s.releaseAtLeast("6aaaf98") {
		s.browser(openWishes)
	}
	if s.releaseAtLeast("895a4e1") {
		s.browser(openPasskey, s.text("xa"))
	}
}

// expectHistoriesVerify waits until the full check has verified all changed records of a country.
func (s *site) expectHistoriesVerify(country string) {
	s.t.Helper()
	s.await(func() error {
		out := s.run("cluster check --full --admin unix:%s/n1/data/admin.sock", country)
		if !allVerified.MatchString(out) {
			return errors.New(out)
		}
		return nil
	})
}

var allVerified = regexp.MustCompile(`(?m): [1-9]\d* verified, 0 unverifiable, 0 unchecked$`)
