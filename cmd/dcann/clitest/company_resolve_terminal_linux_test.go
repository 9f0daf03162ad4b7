package clitest

import (
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// Without a trust file, "dcann resolve" warns that the response is unverified, but only if its output is a terminal.
func TestResolveWithoutTrustFileWarnsOnlyInTerminal(t *testing.T) {
	terminal, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Skipf("this machine has no terminals: %v", err)
	}
	t.Cleanup(func() { _ = terminal.Close() })

	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "owner.pem")
		alice := p.mustRun("passport", "create", "--rotation", p.file("owner.pem"))
		trust := p.writeFile("public.txt", p.mustRun("trust")+"\n")

		atTerminal := func(args ...string) commandResult {
			var stderr strings.Builder
			args = append([]string{"resolve", "--registry", address, "--wallet", t.TempDir(), "--retry", "2m", alice}, args...)
			code := run(t.Context(), args, nil, terminal, &stderr, nil)
			return commandResult{t, code, "", stderr.String()}
		}
		atTerminal().expect(program.ExitOK, "nothing was verified")
		atTerminal("--unverified").expect(program.ExitOK, "!nothing was verified")
		atTerminal("--trust", trust).expect(program.ExitOK, "!nothing was verified")

		code, stdout, stderr := p.run(t.Context(), "resolve", alice)
		commandResult{t, code, stdout, stderr}.expect(program.ExitOK, "!nothing was verified")
	})
}
