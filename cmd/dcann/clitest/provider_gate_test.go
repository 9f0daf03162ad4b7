package clitest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// The test follows a customer through the provider's commands: invitation, quota, bill and erasure. The helper expectGate runs a
// subcommand of "dcann gate", and checks its exit code and output. The expected text may be empty.
func TestCustomerCanBeBilledAndErased(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "") // with the default data directory
		alice := string(f.alice)
		f.expectGate(program.ExitUsage, "expected at least 24h", "--keep-grants", "1h")
		f.start("--invitations")

		// Invitations. In CSV, a label that looks like a formula is escaped.
		id := regexp.MustCompile(`its id is (\w+)`).FindStringSubmatch(f.expectGate(program.ExitOK, "", "invite"))[1]
		f.expectGate(program.ExitOK, "cancelled", "invitation", "cancel", id)
		f.expectGate(program.ExitRefused, "no invitation has this id", "invitation", "cancel", id)
		code, _, _ := strings.Cut(f.expectGate(program.ExitOK, "", "invite", "--label", "=Anna Berg", "--plan", "@plus", "--quota", "5B"), "\n")
		c := f.onboardAlice(code)
		f.expectGate(program.ExitOK, "by "+alice, "invitation", "list")
		f.expectGate(program.ExitOK, ",'=Anna Berg,'@plus,5,,redeemed,", "invitation", "list", "-o", "csv")
		name := c.mustDepositGrant()
		c.expectShopRead(name, "") // "" means that the read must succeed

		// Old versions count against the quota of 5 bytes, and appear on the bill.
		f.check(c.put("a.txt", "again"))
		if err := c.put("a.txt", "third"); !errors.Is(err, vault.Quota) || !strings.Contains(err.Error(), "room again from") {
			t.Errorf("a vault full of versions: %v: expected a quota error that says when there is room again", err)
		}

		// Poll, because the gate counts a read only after it has responded.
		f.until(func() error {

			// The columns after the date are: a quota of 5 bytes, no file quota, 1 folder, 1 grant, 1 file, 5 bytes stored and 5
			// bytes deleted. The columns after the month are: peak bytes (10), bytes sent (5) and bytes received (10).
			row := regexp.MustCompile(alice + `,'=Anna Berg,'@plus,active,[-\d]+,5,,1,1,1,5,5,[-\d]+,10,5,10\n`)
			if _, bill := f.runGate("customer", "list", "-o", "csv"); !row.MatchString(bill) {
				return errors.New("the bill is\n" + bill)
			}
			return nil
		})

		// The bill for a future month shows no usage. The bill for a month before Alice joined has no row for her.
		f.expectGate(program.ExitOK, ",2099-01,0,0,0\n", "customer", "list", "--month", "2099-01", "-o", "csv")
		bill := f.expectGate(program.ExitOK, "", "customer", "list", "--month", "2020-01", "-o", "csv")
		if strings.Contains(bill, alice) {
			t.Errorf("the bill of a month before Alice joined is\n%s\nexpected no row for her", bill)
		}

		// Purging the old versions makes room, and so does lifting the quota.
		f.expectGate(program.ExitUsage, "--yes", "customer", "purge", alice)
		f.expectGate(program.ExitOK, "deleted versions: 0 bytes", "customer", "purge", "--yes", alice)
		f.check(c.put("a.txt", "third"))
		f.expectGate(program.ExitUsage, "give --label", "customer", "set", alice)
		f.expectGate(program.ExitOK, "=Anna Berg", "customer", "set", "--quota", "0", alice)
		f.check(c.put("a.txt", "beyond her earlier quota"))
		f.expectGate(program.ExitOK, "leads to the folder anna@example.org", "place", "add", alice, "mail", "anna@example.org")

		// After an erasure, no file of the gate may mention the customer.
		f.expectGate(program.ExitUsage, "--yes", "customer", "erase", alice)
		f.expectGate(program.ExitOK, "erased "+alice, "customer", "erase", "--yes", alice)
		f.expectGate(program.ExitOK, "nothing was erased", "customer", "erase", alice)
		f.expectGate(program.ExitRefused, "was erased", "customer", "show", alice)
		c.expectShopRead(name, grant.Revoked)
		f.expectGate(program.ExitOK, "has no customers", "backup", "--to", f.file("backup"))
		f.stop(syscall.SIGTERM)
		writeText(t, f.file("log"), f.log())
		for _, root := range []string{"data", "revocations", "log", "backup"} {
			f.check(filepath.WalkDir(f.file(root), func(path string, _ fs.DirEntry, err error) error {
				content, _ := os.ReadFile(path) // fails for directories
				for _, trace := range []string{alice, "Anna Berg", "anna@"} {
					if strings.Contains(string(content), trace) {
						t.Errorf("%s contains %q after the erasure", path, trace)
					}
				}
				return err
			}))
		}
	})
}

// A restore must never bring a revoked grant back. The test backs up a gate with two grants, revokes one, and restores with and
// without the revocation journal.
func TestGateRestoreNeverRevivesRevokedGrant(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		f.start()
		c := f.onboardAlice("") // Alice needs no invitation, and stores "hello" in a.txt
		backup := f.file("backup")
		kept := c.mustDepositGrant()
		revoked := c.mustDepositGrant()

		f.expectGate(program.ExitOK, "with the content of files", "backup", "--to", backup)
		f.expectGate(program.ExitUsage, "exists", "backup", "--to", backup)
		f.expectGate(program.ExitOK, "without the content of files", "backup", "--without-files", "--to", f.file("rows"))
		dir := t.TempDir()
		nightly := []string{"backup", "--dir", dir, "--keep", "1", "--min-free", "0"}
		f.expectGate(program.ExitOK, ".backup", nightly...)
		f.expectGate(program.ExitOK, "-without-files-", append(nightly, "--without-files")...)

		_, err := c.Revoke(t.Context(), revoked)
		f.check(err)
		f.expectGate(program.ExitUnavailable, "is in use by process", "restore", backup)

		// If a stored file is lost, the backup is still written, and reports the loss.
		f.check(c.put("long", strings.Repeat("x", 3<<20)))
		blobs, _ := filepath.Glob(f.dataFile("files/*/*"))
		for _, blob := range blobs {
			if info, err := os.Stat(blob); err == nil && info.Size() == int64(len("hello")) { // a.txt
				f.check(os.Remove(blob))
				f.check(c.put("a.txt", "again"))
			}
		}

		output := f.expectGate(program.ExitRefused, "no good copy of 1 of the files", "backup", "--to", f.file("partial"))
		output += f.mustRun("backup", "show", f.file("partial"))
		if strings.Contains(output, "verified") {
			t.Errorf("a backup that lacks a file: %s: expected it not to be called verified", output)
		}

		f.expectGate(program.ExitRefused, ".damaged.backup", nightly...)
		if files, _ := filepath.Glob(dir + "/gate-*"); len(files) != 3 {
			t.Errorf("%v are left: expected that no backup which lacks files displaces the good one", files)
		}

		f.expectGate(program.ExitOK, f.path+"/a.txt (a deleted version)", "file", "damaged", "--scrub")
		f.stop(syscall.SIGKILL)
		f.expectGate(program.ExitRefused, "a gate has used this store", "restore", backup)

		// A restore replays later revocations from the journal.
		f.check(os.RemoveAll(f.file("data")))
		whole, err := os.ReadFile(backup)
		f.check(errors.Join(err, os.WriteFile(f.file("cut"), whole[:len(whole)-1], 0o600)))
		f.expectGate(program.ExitRefused, "not the backup of a gate", "restore", f.config)
		f.expectGate(program.ExitRefused, "damaged or cut off", "restore", f.file("cut"))
		f.expectGate(program.ExitRefused, "did not finish")
		f.expectGate(program.ExitOK, "access counts of grants are reset", "restore", "--data", f.file("trial"), backup)
		f.expectGate(program.ExitOK, "later revocations replayed: 1", "restore", backup)

		f.start()
		testkit.Eventually(t, "the gate warns that its journal is on the disk of its store", func() bool { // logging is asynchronous
			return strings.Contains(f.log(), "the journal and the store share a disk")
		})
		c.expectShopRead(kept, "")
		c.expectShopRead(revoked, grant.Revoked)

		// Without the journal, all grants are paused until the holder confirms them.
		f.stop(syscall.SIGKILL)
		f.check(errors.Join(os.RemoveAll(f.file("data")), os.Rename(f.file("revocations"), f.file("elsewhere"))))
		f.expectGate(program.ExitUsage, "no such file", "restore", "--replay", f.file("mistyped"), backup)
		f.expectGate(program.ExitOK, `"paused": 0`, "restore", "--data", f.file("other"),
			"--replay", f.file("elsewhere"), "-o", "json", backup)
		f.expectGate(program.ExitOK, "2 grants are paused", "restore", backup)
		f.start()
		c.expectShopRead(revoked, grant.Paused)
		c.expectShopRead(kept, grant.Paused)
		f.check(c.confirm(kept))
		c.expectShopRead(kept, "")
	})
}

// If the journal is missing, the gate must not create an empty one. Someone may have moved the journal without updating the
// "revocations" setting, or the journal's disk may not be mounted.
func TestGateWithLostJournalRequiresAcceptLossFlag(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		f.start()
		f.stop(syscall.SIGTERM)
		f.resultOf("config check %s", f.config).expect(program.ExitOK, "!refuse to start")

		f.check(os.Rename(f.file("revocations"), f.file("elsewhere")))
		f.resultOf("config check %s", f.config).expect(program.ExitOK, "does not exist, so the gate will refuse to start")
		f.expectGate(program.ExitUsage, "correct the setting revocations")
		hint := regexp.MustCompile(`--accept-loss ([^\s,]+)`).FindStringSubmatch(f.expectGate(program.ExitUsage, "does not exist"))
		f.expectGate(program.ExitUsage, "does not exist", "--accept-loss", strings.Replace(hint[1], "journal", "files", 1))
		f.start("--accept-loss", hint[1])
		f.stop(syscall.SIGTERM)
		f.start()
	})
}

// A gate whose database has vanished must not start empty, unless the provider confirms the loss with --accept-loss.
func TestGateWithLostStoreRequiresAcceptLossFlag(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		alice := string(f.alice)
		f.start()
		c := f.onboardAlice("")

		// The only customer leaves, by deleting their folder.
		f.check(c.DeletePlace(t.Context(), "purchases", f.path))
		f.expectGate(program.ExitOK, "active until ", "customer", "list")
		f.expectGate(program.ExitOK, ",left,", "customer", "list", "--month", "2099-01", "-o", "csv")
		f.stop(syscall.SIGTERM)

		// The database is lost, but the journal shows that the gate had customers.
		f.check(os.Remove(f.dataFile("gate.db")))
		hint := regexp.MustCompile(`--accept-loss (\S+)`).FindStringSubmatch(f.expectGate(program.ExitRefused, "the store is empty"))
		f.expectGate(program.ExitUsage, "a time in the past", "--accept-loss", "2999-01-01T00:00:00Z")
		f.start("--accept-loss", hint[1])
		output := f.expectGate(program.ExitOK, "has no customers", "backup", "--to", f.file("backup"))
		output += f.mustRun("backup", "show", f.file("backup"))
		if strings.Contains(output, "verified") {
			t.Errorf("the backup of an empty store: %s: expected it not to be called verified", output)
		}

		// Without the database, the stored files are orphans. An erasure must report any orphan whose owner is unknown.
		unknown := strings.Repeat("a", 26)
		writeText(t, f.dataFile("files/a/"+unknown), "of an earlier release")
		f.expectGate(program.ExitOK, " traceable", "file", "orphans", "--passport", alice)
		f.expectGate(program.ExitUsage, "--yes", "customer", "erase", alice)
		f.expectGate(program.ExitOK, "orphaned files: 1, of which 1 cannot be traced", "customer", "erase", "--yes", alice)
		f.expectGate(program.ExitOK, unknown+"  untraceable", "file", "orphans")
	})
}
