//go:build e2e

package clitest

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"filippo.io/age"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/registry/grant"
)

// TestGateIsRestoredFromBucketAlone is not parallel, because it sets credentials in environment variables.
func TestGateIsRestoredFromBucketAlone(t *testing.T) {
	endpoint := storagetest.StartMinIO(t)
	f := newGateFixture(t, "")
	f.backUpToBucket(endpoint)
	restore := "restore --identity backup-key.txt"
	rehearse := restore + " --rehearse scratch"

	f.start()
	c := f.onboardAlice("")
	f.check(c.put("large", strings.Repeat("x", 9<<20))) // exceeds one part of a multipart upload
	kept := c.mustDepositGrant()
	revoked := c.mustDepositGrant()

	f.expectGate(program.ExitRefused, "does not exist", "backup", "--journal", "--dir", "s3://missing/gate")
	if f.journalIsBackedUp() {
		t.Error("the metric has moved, although the bucket has nothing")
	}
	f.runGateProcess("backup", "verified")
	if !f.journalIsBackedUp() {
		t.Error("the metric has not moved after a backup")
	}

	_, err := c.Revoke(t.Context(), revoked)
	f.check(err)
	f.runGateProcess("backup --journal", ".journal.age")
	f.runGateProcess(rehearse, "later revocations replayed: 1")

	f.stop(syscall.SIGKILL)
	for _, name := range []string{"data", "revocations", "revocations.seen", "revocations.lock", "revocations.origin", "scratch"} {
		f.check(os.RemoveAll(f.file(name)))
	}

	f.runGateProcess(rehearse, "would pause 1 grants")
	acceptance := regexp.MustCompile(`--accept-journal-copy \S+`)
	printed := acceptance.FindString(f.runGateProcess("restore --plan", "journal: a copy of"))
	f.runGateProcess(restore+" "+printed, "later revocations replayed: 1")

	f.start()
	c.expectShopRead(kept, "")
	c.expectShopRead(revoked, grant.Revoked)

	storagetest.UseRestrictedS3Credentials(t, endpoint, `{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]},
		{"Effect":"Deny","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::vault/gate/changes-*"]}`)
	f.expectGate(program.ExitRefused, "s3:GetObject", "restore", "--identity", f.file("backup-key.txt"), "--data", f.file("other"))
}

// backUpToBucket configures the gate to write encrypted backups to the bucket at endpoint, and writes the key to backup-key.txt.
func (f *gateFixture) backUpToBucket(endpoint string) {
	//lint:ignore SA1019 X25519 keys are supported
	identity, err := age.GenerateX25519Identity()
	f.check(err)
	f.check(os.WriteFile(f.file("backup-key.txt"), []byte(identity.String()), 0o600))

	settings, err := os.ReadFile(f.config)
	f.check(err)
	f.check(os.WriteFile(f.config, fmt.Appendf(nil,
		`{backup-dir: "s3://vault/gate", backup-endpoint: %q, backup-recipients: [%s], %s`,
		endpoint, identity.Recipient(), strings.TrimPrefix(string(settings), "{")), 0o600))
}

// runGateProcess runs a subcommand of "dcann gate" as a process, and returns all output. The command must succeed, and print the
// given text.
func (f *gateFixture) runGateProcess(line, text string) string {
	f.t.Helper()
	cmd := exec.CommandContext(f.t.Context(), "dcann", strings.Fields("gate "+line+" --config gate.yaml")...)
	cmd.Dir = f.file(".")
	output, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(output), text) {
		f.t.Fatalf("%s: %v, %s: expected %q", line, err, output, text)
	}
	return string(output)
}

func (f *gateFixture) journalIsBackedUp() bool {
	_, metrics := f.get(&f.transport, f.ready.Load().Monitor+"/metrics")
	return regexp.MustCompile(lastbackup.JournalMetric + ` [1-9]`).MatchString(metrics)
}
