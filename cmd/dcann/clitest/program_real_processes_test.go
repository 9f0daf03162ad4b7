package clitest

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
)

// TestGrantsWorkWithRealServerProcesses runs three voters and a gate as separate processes, in real time. A busy machine can
// cause an election at any moment, so failed commands are retried.
func TestGrantsWorkWithRealServerProcesses(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	initCluster := "cluster init --country xz --log-host localhost --set admin=off --set min-free=1MiB --dir " + dir
	var nodes []string
	for i := range 3 {
		address := testkit.FreeAddress(t)
		initCluster += fmt.Sprintf(" --node n%d=%s,%s", i, testkit.FreeAddress(t), address)
		nodes = append(nodes, "http://"+address)
	}
	expectOutput(t, nil, initCluster, program.ExitOK, "dcann serve")

	var servers []backgroundCommand
	for i := range nodes {
		servers = append(servers, startCommand(t, nil, "serve", "--config", fmt.Sprintf("%s/n%d/node.yaml", dir, i)))
	}

	registries := strings.Join(nodes, ",")
	newUser := func() *person {
		p := newPerson(t, nodes[0])
		p.env = []string{"DCANN_REGISTRY=" + registries, "DCANN_TRUST=" + dir + "/trust.txt", "DCANN_RETRY=1m", "DCANN_PROOF_WAIT=1m"}
		return p
	}

	orgAdmin, alice := newUser(), newUser()
	runUntilOK := func(p *person, args ...string) (stdout string) {
		t.Helper()
		testkit.RetryUntilOK(t, func() error {
			code, out, output := p.run(t.Context(), args...)
			stdout = out
			if code != program.ExitOK {
				return fmt.Errorf("dcann %.80s: exit code %d: %s", args, code, output)
			}
			return nil
		})
		return stdout
	}

	// This helper registers and accredits an organisation, and returns the organisation's identifier.
	organisation := func(name string, flags ...string) string {
		orgAdmin.mustRun("key", "new", "--name", name)
		orgAdmin.mustRun("key", "new", "--name", name+"-sign")
		id := runUntilOK(orgAdmin, append([]string{"org", "create", "--proof-wait=0", "--rotation", name, "--sign-key", name + "-sign",
			"--name", name}, flags...)...)
		runUntilOK(orgAdmin, "org", "status", "--accreditation-key", dir+"/accreditation.pem", "--status", "active", id)
		return id
	}

	port := testkit.FreePort(t)
	provider := organisation("vault", "--role", "provider", "--endpoint", "http://localhost:"+port+"/")
	shop := organisation("shop", "--role", "recipient", "--domain", "shop.example", "--use", "Marketing:"+purchases)
	servers = append(servers, startCommand(t, nil, "gate", "--provider", provider, "--sign-key", orgAdmin.file("wallet/keys/vault-sign.pem"),
		"--data", orgAdmin.file("gate"), "--http", "127.0.0.1:"+port, "--admin", "off", "--min-free", "1MiB",
		"--trust", dir+"/trust.txt", "--registry", registries))

	// Alice creates a wallet and stores a file at the gate.
	runUntilOK(alice, "wallet", "init")
	runUntilOK(alice, "vault", "add", "purchases", "--class", purchases, "--provider", provider)
	runUntilOK(alice, "vault", "put", "purchases", alice.writeFile("2026.json", "shoes"))

	// The shop asks for access, Alice approves, and the shop reads the file.
	link := runUntilOK(orgAdmin, "request", shop, "--key", "shop-sign", "--class", purchases, "--purpose", "Marketing", "--life", "P90D",
		"--redirect-uri", "https://shop.example/back")
	back := runUntilOK(alice, "grant", "approve", "--yes", link)
	grantText := runUntilOK(orgAdmin, "fetch", "grant", "--key", "shop-sign", link, back)
	read := []string{"fetch", "get", "--key", "shop-sign", orgAdmin.writeFile("grant", grantText), "2026.json"}
	if got := runUntilOK(orgAdmin, read...); got != "shoes" {
		t.Errorf("the shop reads %q: expected shoes", got)
	}

	// After Alice revokes the grant, the same read is refused.
	runUntilOK(alice, "grant", "revoke", shop)
	testkit.Eventually(t, "the shop gets an answer", func() bool {
		code, out, output := orgAdmin.run(t.Context(), read...)
		if code != program.ExitUnavailable && (code != program.ExitRefused || !strings.Contains(output, "revoked")) {
			t.Errorf("after the revocation: exit code %d, %s%s: expected a refusal as revoked", code, out, output)
		}
		return code != program.ExitUnavailable
	})
	for _, server := range slices.Backward(servers) {
		if code := server.SignalAndWait(syscall.SIGTERM); code != program.ExitOK {
			t.Errorf("a server ends with exit code %d: expected 0", code)
		}
	}
}
