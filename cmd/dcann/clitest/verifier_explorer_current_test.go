package clitest

import (
	"net/http"
	"testing"
	"time"

	"github.com/dcann/dcann/node"
)

// The test opens each page right after a write is acknowledged. At that point the write is not yet published, and the cache still
// holds the previous version.
func TestNodeExplorerShowsAcknowledgedWritesImmediately(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const window = 10 * time.Second
		address, accreditation := devNode(t, func(c *node.Config) { c.RecoveryWindow = window })
		p := newPerson(t, address, "safe", "daily", "thief", "vault", "sign")
		write := func(args ...string) string { return p.mustRun(append([]string{"--proof-wait", "0"}, args...)...) }

		vault := write("org", "create", "--rotation", p.file("vault"), "--sign-key", p.file("sign"), "--name", "Vault One",
			"--role", "provider", "--endpoint", "https://vault.example/")
		setStatus := func(status string) {
			write("org", "status", "--yes", "--accreditation-key", accreditation, "--status", status, "--reason", "checked", vault)
		}
		setStatus("active")
		alice := write("passport", "create", "--rotation", p.file("safe")+","+p.file("daily"))
		expect := func(want ...string) {
			t.Helper()
			page := browse(t, address+"/explorer/record?id="+alice, nil, http.StatusOK, "")
			commandResult{t: t, code: http.StatusOK, stdout: page}.expect(http.StatusOK, want...)
		}
		expect("Operation 0")

		digest := write("strand", "add", "--key", p.file("daily"), "--id", "shop", "--provider", vault, "--path", "s/1",
			"--visibility", "public", "--class", "Interest", alice)
		expect("has not accepted", "!https://vault.example/")
		write("strand", "accept", "--any-path", "--key", p.file("sign"), "--provider", vault, "--strand="+digest, alice)
		expect("https://vault.example/", "Vault One")
		setStatus("suspended")
		expect("The provider is suspended.", "!https://vault.example/", "!Vault One")

		theft := write("passport", "update", "--key", p.file("daily"), "--grant-key", p.file("thief"), alice)
		expect("<b>grant-1</b>")
		write("passport", "recover", "--yes", "--keep-keys", "--key", p.file("safe"), "--undo", theft, alice)
		expect("Operation 3", "!<b>grant-1</b>")

		write("passport", "deactivate", "--yes", "--key", p.file("safe"), alice)
		expect("Operation 4")
		time.Sleep(window + time.Second)
		write("passport", "erase", "--yes", "--key", p.file("safe"), alice)
		expect("erased", "!Operation ")
	})
}
