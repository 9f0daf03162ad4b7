//go:build e2e

package main

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/registry/grant"
)

// TestGateMovesToSharedStores restores the backup of one gate into PostgreSQL and a bucket, and runs two gates on
// them. It is not parallel, because the secrets are in the environment.
func TestGateMovesToSharedStores(t *testing.T) {
	endpoint := storagetest.S3(t)
	database := storagetest.Postgres(t)(t)
	t.Setenv("PGPASSWORD", storagetest.Password)
	shared := []string{"--store", strings.Replace(database, ":"+storagetest.Password, "", 1), "--bucket", "s3://vault/files",
		"--bucket-endpoint", endpoint}

	s := newGateFixture(t, "")
	for _, server := range []string{"store", "bucket"} { // the restore below needs an empty database, so this leaves no row
		s.expectGate(cli.ExitOK, `"server": "`+server+`"`, append([]string{"check", "-o", "json"}, shared...)...)
	}
	s.start()
	c := s.onboardAlice("")
	name := c.mustDepositGrant()
	s.expectGate(cli.ExitOK, "verified", "backup", "--to", s.file("backup"))
	s.stop(syscall.SIGTERM)

	s.expectGate(cli.ExitUsage, "gate.db has some", shared...)
	s.check(os.RemoveAll(s.file("data")))
	s.expectGate(cli.ExitOK, "restored", append([]string{"restore", s.file("backup")}, shared...)...)

	s.start(append(shared, "--data", s.file("sibling"), "--revocations", s.file("sibling.revocations"), "--admin", "off")...)
	sibling := s.ready.Load()
	c.expectShopRead(name, "")
	shop := c.shopSession(name)
	_, err := c.readFile(shop, "a.txt") // so the shop has a token from the sibling
	s.check(err)

	// A revocation at one gate must take effect at the other.
	s.start(shared...)
	s.expectGate(cli.ExitOK, "with the content of files", "backup", "--to", s.file("second"))
	_, err = c.Revoke(t.Context(), name)
	s.check(err)
	s.ready.Store(sibling)
	if _, err := c.readFile(shop, "a.txt"); grant.ReasonOf(err) != grant.Revoked {
		t.Errorf("at the other gate, after the revocation: %v: expected %v", err, grant.Revoked)
	}

	// A restore with the sibling's journal, which lacks the revocation, pauses the grant.
	s.expectGate(cli.ExitOK, `"paused": 1`, "restore", "--data", s.file("third"), "--revocations", s.file("sibling.revocations"),
		"-o", "json", s.file("second"))
	if strings.Contains(s.log(), storagetest.Password) {
		t.Error("the gates' log contains the storage password")
	}
}
