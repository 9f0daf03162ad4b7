package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

func TestGateBillsAndErasesCustomer(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		s := newGateFixture(t, "")
		alice := string(s.alice)
		s.expectGate(cli.ExitUsage, "expected at least 24h", "--keep-grants", "1h")
		s.start("--invitations")

		// Invitations. In CSV, a label that looks like a formula is escaped.
		id := regexp.MustCompile(`its id is (\w+)`).FindStringSubmatch(s.expectGate(cli.ExitOK, "", "invite"))[1]
		s.expectGate(cli.ExitOK, "cancelled", "invitation", "cancel", id)
		s.expectGate(cli.ExitRefused, "no invitation has this id", "invitation", "cancel", id)
		code, _, _ := strings.Cut(s.expectGate(cli.ExitOK, "", "invite", "--label", "=Anna Berg", "--plan", "@plus", "--quota", "5"), "\n")
		c := s.onboardAlice(code)
		s.expectGate(cli.ExitOK, "by "+alice, "invitation", "list")
		s.expectGate(cli.ExitOK, ",'=Anna Berg,'@plus,5,,redeemed,", "invitation", "list", "-o", "csv")
		name := c.mustDepositGrant()
		c.expectShopRead(name, "")

		// Old versions count against the quota of 5 bytes, and appear on the bill.
		s.check(c.put("a.txt", "again"))
		if err := c.put("a.txt", "third"); !errors.Is(err, vault.Quota) || !strings.Contains(err.Error(), "room again from") {
			t.Errorf("a vault full of versions: %v: expected a quota error that says when there is room again", err)
		}
		s.until(func() error { // a read is counted after its answer
			row := regexp.MustCompile(alice + `,'=Anna Berg,'@plus,active,[-\d]+,5,,1,1,1,5,5,[-\d]+,10,5,10\n`)
			if _, bill := s.runGate("customer", "list", "-o", "csv"); !row.MatchString(bill) {
				return errors.New("the bill is\n" + bill)
			}
			return nil
		})
		s.expectGate(cli.ExitOK, ",2099-01,0,0,0\n", "customer", "list", "--month", "2099-01", "-o", "csv")
		bill := s.expectGate(cli.ExitOK, "", "customer", "list", "--month", "2020-01", "-o", "csv")
		if strings.Contains(bill, alice) {
			t.Errorf("the bill of a month before Alice joined is\n%s\nexpected no row for her", bill)
		}
		s.expectGate(cli.ExitUsage, "--yes", "customer", "purge", alice)
		s.expectGate(cli.ExitOK, "deleted versions: 0 bytes", "customer", "purge", "--yes", alice)
		s.check(c.put("a.txt", "third"))
		s.expectGate(cli.ExitUsage, "give --label", "customer", "set", alice)
		s.expectGate(cli.ExitOK, "=Anna Berg", "customer", "set", "--quota", "0", alice)
		s.check(c.put("a.txt", "beyond her earlier quota"))
		s.expectGate(cli.ExitOK, "leads to the folder anna@example.org", "place", "add", alice, "mail", "anna@example.org")

		// After an erasure, no file of the gate may mention the customer.
		s.expectGate(cli.ExitUsage, "--yes", "customer", "erase", alice)
		s.expectGate(cli.ExitOK, "erased "+alice, "customer", "erase", "--yes", alice)
		s.expectGate(cli.ExitOK, "nothing was erased", "customer", "erase", alice)
		s.expectGate(cli.ExitRefused, "was erased", "customer", "show", alice)
		c.expectShopRead(name, grant.Revoked)
		s.expectGate(cli.ExitOK, "has no customers", "backup", "--to", s.file("backup"))
		s.stop(syscall.SIGTERM)
		writeText(t, s.file("log"), s.log())
		for _, root := range []string{"data", "revocations", "log", "backup"} {
			s.check(filepath.WalkDir(s.file(root), func(path string, _ fs.DirEntry, err error) error {
				content, _ := os.ReadFile(path) // a directory has none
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

func TestGateBackupAndRestore(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		s := newGateFixture(t, "")
		s.start()
		c := s.onboardAlice("")
		backup := s.file("backup")
		kept := c.mustDepositGrant()
		revoked := c.mustDepositGrant()

		s.expectGate(cli.ExitOK, "with the content of files", "backup", "--to", backup)
		s.expectGate(cli.ExitUsage, "exists", "backup", "--to", backup)
		s.expectGate(cli.ExitOK, "without the content of files", "backup", "--without-files", "--to", s.file("rows"))
		dir := t.TempDir()
		nightly := []string{"backup", "--dir", dir, "--keep", "1", "--min-free", "0"}
		s.expectGate(cli.ExitOK, ".backup", nightly...)
		s.expectGate(cli.ExitOK, "-without-files-", append(nightly, "--without-files")...)

		_, err := c.Revoke(t.Context(), revoked)
		s.check(err)
		s.expectGate(cli.ExitUnavailable, "is in use by process", "restore", backup)

		// If a stored file is lost, the backup is still written, and reports the loss.
		s.check(c.put("long", strings.Repeat("x", 3<<20)))
		blobs, _ := filepath.Glob(s.dataFile("files/*/*"))
		for _, blob := range blobs {
			if info, err := os.Stat(blob); err == nil && info.Size() == int64(len("hello")) { // a.txt
				s.check(os.Remove(blob))
				s.check(c.put("a.txt", "again"))
			}
		}
		output := s.expectGate(cli.ExitRefused, "no good copy of 1 of the files", "backup", "--to", s.file("partial"))
		output += s.mustRun("backup", "show", s.file("partial"))
		if strings.Contains(output, "verified") {
			t.Errorf("a backup that lacks a file: %s: expected it not to be called verified", output)
		}
		s.expectGate(cli.ExitRefused, ".damaged.backup", nightly...)
		if files, _ := os.ReadDir(dir); len(files) != 3 {
			t.Errorf("%v are left: expected that no backup which lacks files displaces the good one", files)
		}

		s.expectGate(cli.ExitOK, s.path+"/a.txt (a deleted version)", "file", "damaged", "--scrub")
		s.stop(syscall.SIGKILL)
		s.expectGate(cli.ExitRefused, "a gate has used this store", "restore", backup)

		// A restore replays later revocations from the journal.
		s.check(os.RemoveAll(s.file("data")))
		whole, err := os.ReadFile(backup)
		s.check(errors.Join(err, os.WriteFile(s.file("cut"), whole[:len(whole)-1], 0o600)))
		s.expectGate(cli.ExitRefused, "not the backup of a gate", "restore", s.config)
		s.expectGate(cli.ExitRefused, "damaged or cut off", "restore", s.file("cut"))
		s.expectGate(cli.ExitRefused, "did not finish")
		s.expectGate(cli.ExitOK, "access counts of grants are reset", "restore", "--data", s.file("trial"), backup)
		s.expectGate(cli.ExitOK, "later revocations replayed: 1", "restore", backup)

		s.start()
		testkit.Eventually(t, "the gate warns that its journal is on the disk of its store", func() bool { // its log has a queue
			return strings.Contains(s.log(), "the journal and the store share a disk")
		})
		c.expectShopRead(kept, "")
		c.expectShopRead(revoked, grant.Revoked)

		// Without the journal, all grants are paused until the holder confirms them.
		s.stop(syscall.SIGKILL)
		s.check(errors.Join(os.RemoveAll(s.file("data")), os.Rename(s.file("revocations"), s.file("elsewhere"))))
		s.expectGate(cli.ExitUsage, "no such file", "restore", "--replay", s.file("mistyped"), backup)
		s.expectGate(cli.ExitOK, `"paused": 0`, "restore", "--data", s.file("other"), "--replay", s.file("elsewhere"), "-o", "json", backup)
		s.expectGate(cli.ExitOK, "2 grants are paused", "restore", backup)
		s.start()
		c.expectShopRead(revoked, grant.Paused)
		c.expectShopRead(kept, grant.Paused)
		s.check(c.confirm(kept))
		c.expectShopRead(kept, "")
	})
}

func TestGateWithLostStoreRequiresAcceptLoss(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		s := newGateFixture(t, "")
		alice := string(s.alice)
		s.start()
		c := s.onboardAlice("")

		s.check(c.DeletePlace(t.Context(), "purchases", s.path))
		s.expectGate(cli.ExitOK, "active until ", "customer", "list")
		s.expectGate(cli.ExitOK, ",left,", "customer", "list", "--month", "2099-01", "-o", "csv")
		s.stop(syscall.SIGTERM)

		// The database is lost, but the journal shows that the gate had customers.
		s.check(os.Remove(s.dataFile("gate.db")))
		hint := regexp.MustCompile(`--accept-loss (\S+)`).FindStringSubmatch(s.expectGate(cli.ExitRefused, "the store is empty"))
		s.expectGate(cli.ExitUsage, "a time in the past", "--accept-loss", "2999-01-01T00:00:00Z")
		s.start("--accept-loss", hint[1])
		output := s.expectGate(cli.ExitOK, "has no customers", "backup", "--to", s.file("backup")) + s.mustRun("backup", "show", s.file("backup"))
		if strings.Contains(output, "verified") {
			t.Errorf("the backup of an empty store: %s: expected it not to be called verified", output)
		}

		// The stored files are orphans now. An erasure reports those whose owner is unknown.
		unknown := strings.Repeat("a", 26)
		writeText(t, s.dataFile("files/a/"+unknown), "of an earlier release")
		s.expectGate(cli.ExitOK, " traceable", "file", "orphans", "--passport", alice)
		s.expectGate(cli.ExitUsage, "--yes", "customer", "erase", alice)
		s.expectGate(cli.ExitOK, "orphaned files: 1, of which 1 cannot be traced", "customer", "erase", "--yes", alice)
		s.expectGate(cli.ExitOK, unknown+"  untraceable", "file", "orphans")
	})
}
