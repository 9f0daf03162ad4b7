package clitest

import (
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

func TestPassphraseFileFlagIsNeverSilentlyIgnored(t *testing.T) {
	t.Parallel()
	p := newPerson(t, "http://127.0.0.1:1")
	flag := "--passphrase-file=" + p.writeFile("passphrase", "correct horse\n")
	const cluster = "cluster init --country xa --node n1=127.0.0.1:7501,127.0.0.1:7401 --dir"

	out := p.file("out")
	for line, advice := range map[string]string{
		"key new --out":                           "--seal",
		"zone key --out":                          "--seal",
		"wallet init --sheet":                     "key seal",
		"wallet recover --lost-sheet --new-sheet": "key seal",
		"wallet export --no-passphrase":           "leave out --no-passphrase",
		"backup --admin unix:none --to":           "--recipient",
		"gate backup --admin unix:none --to":      "--recipient",
		"connector backup --admin unix:none --to": "--recipient",
		"gate init --dir":                         "key seal",
		"connector init --dir":                    "key seal",
		cluster:                                   "key seal",
	} {
		p.expectExit(program.ExitUsage, advice, append(strings.Fields(line), out, flag)...)
		if _, err := os.Lstat(out); err == nil {
			t.Fatalf("dcann %s wrote its secrets", line)
		}
	}

	p.mustRun(append(strings.Fields(cluster), out)...)
	p.expectExit(program.ExitUsage, "does not encrypt", "cluster", "renew", "--dir", out, flag)
	p.expectExit(program.ExitUsage, "does not encrypt", "cluster", "init", "--dir", out, "--add", "r=127.0.0.1:7502,127.0.0.1:7402", flag)

	// If a command writes no secret, the passphrase flag causes only a warning.
	p.mustRun("key", "new", "--out", p.file("key"))
	p.expectExit(program.ExitOK, "has encrypted nothing", "key", "show", p.file("key"), flag)
}
