package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/grant"
)

func TestGateRestoreChoosesFromDirectory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "")
		f.start()
		c := f.onboardAlice("")
		kept := c.mustDepositGrant()
		revoked := c.mustDepositGrant()

		dir := t.TempDir()
		backUp := func(text string, flags ...string) {
			time.Sleep(time.Second)
			f.expectGate(cli.ExitOK, text, append([]string{"backup", "--dir", dir, "--min-free", "0", "--retry", "0s"}, flags...)...)
		}
		backUp("verified")
		backUp("verified", "--without-files")
		frozen, err := os.ReadFile(f.file("revocations"))
		f.check(err)
		writeText(t, dir+"/journal-20000101T000000Z", string(frozen))

		// The last revocation is copied only after the gate has stopped.
		_, err = c.Revoke(t.Context(), revoked)
		f.check(err)
		f.stop(os.Interrupt)
		backUp("-piece-", "--journal", "--keep", "1")
		copied := time.Now()

		restore := func(text string, args ...string) {
			t.Helper()
			f.check(os.Remove(f.dataFile("gate.db"))) // as the warning of a pause advises
			f.expectGate(cli.ExitOK, text, append([]string{"restore", "-o", "json"}, args...)...)
		}
		f.check(os.RemoveAll(f.dataFile("files")))
		restore(`"paused": 0`, dir) // with the live journal

		f.check(os.Remove(f.file("revocations")))
		restore(`"paused": 1`, dir)
		restore(`"paused": 1`, dir, "--accept-journal-copy", copied.Add(time.Second).Format(time.RFC3339))

		// Scripts for 0.14.0 name each journal that the list shows.
		named := []string{f.mustRun("backup", "list", "--newest", dir)}
		for line := range strings.Lines(f.mustRun("backup", "list", dir)) {
			if fields := strings.Fields(line); fields[0] == "journal" {
				named = append(named, "--replay", fields[2])
			}
		}
		restore(`"revoked": 1`, named...)

		restore(`"files": true`, dir, "--accept-journal-copy", copied.Truncate(time.Second).Format(time.RFC3339))
		f.start()
		c.expectShopRead(kept, "")
		c.expectShopRead(revoked, grant.Revoked)
	})
}
