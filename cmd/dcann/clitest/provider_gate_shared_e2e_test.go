//go:build e2e

package clitest

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
)

// TestGateCanBeMigratedToPostgresAndS3 restores one gate's backup into PostgreSQL and a bucket, and runs two gates on that
// storage. The test is not parallel, because it sets credentials in environment variables.
func TestGateCanBeMigratedToPostgresAndS3(t *testing.T) {
	endpoint := storagetest.StartS3(t)
	database := storagetest.StartPostgres(t)(t)
	t.Setenv("PGPASSWORD", storagetest.ServerPassword)
	shared := []string{"--store", strings.Replace(database, ":"+storagetest.ServerPassword, "", 1), "--bucket", "s3://vault/files",
		"--bucket-endpoint", endpoint}

	f := newGateFixture(t, "")                           // with the default data directory
	for _, server := range []string{"store", "bucket"} { // "gate check" must leave the database empty for the restore below
		f.expectGate(program.ExitOK, `"server": "`+server+`"`, append([]string{"check", "-o", "json"}, shared...)...)
	}

	// Back up a gate that uses local storage and holds one file and one grant.
	f.start()
	c := f.onboardAlice("") // Alice needs no invitation, and stores "hello" in a.txt
	name := c.mustDepositGrant()
	f.expectGate(program.ExitOK, "verified", "backup", "--to", f.file("backup"))
	f.stop(syscall.SIGTERM)

	// The gate refuses to start with PostgreSQL and the bucket while its local database has data.
	f.expectGate(program.ExitUsage, "gate.db has some", shared...)
	f.check(os.RemoveAll(f.file("data")))
	f.expectGate(program.ExitOK, "restored", append([]string{"restore", f.file("backup")}, shared...)...)

	// Start the first of two gates, the "sibling". Clients talk to the gate whose addresses are in f.ready.
	f.start(append(shared, "--data", f.file("sibling"), "--revocations", f.file("sibling.revocations"), "--admin", "off")...)
	sibling := f.ready.Load()
	c.expectShopRead(name, "") // "" means that the read must succeed
	shop := c.shopSession(name)
	_, err := c.readFile(shop, "a.txt") // the shop obtains a token from the sibling
	f.check(err)

	// A revocation at one gate must take effect at the other.
	f.start(shared...)
	f.expectGate(program.ExitOK, "with the content of files", "backup", "--to", f.file("second"))
	_, err = c.Revoke(t.Context(), name)
	f.check(err)
	f.ready.Store(sibling)
	if _, err := c.readFile(shop, "a.txt"); grant.ReasonOf(err) != grant.Revoked {
		t.Errorf("at the other gate, after the revocation: %v: expected %v", err, grant.Revoked)
	}

	// A restore with the sibling's journal, which lacks the revocation, pauses the grant.
	f.expectGate(program.ExitOK, `"paused": 1`, "restore", "--data", f.file("third"), "--revocations", f.file("sibling.revocations"),
		"-o", "json", f.file("second"))
	if strings.Contains(f.log(), storagetest.ServerPassword) {
		t.Error("the gates' log contains the storage password")
	}
}
