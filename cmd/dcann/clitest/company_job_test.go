package clitest

import (
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// newLookupJob returns a user with a passport, and the path of the registry's trust file.
func newLookupJob(t *testing.T) (p *person, id, trust string) {
	address, _ := devNode(t)
	p = newPerson(t, address, "safe")
	id = p.runLine("passport create --rotation ./safe")
	return p, id, p.writeFile("trust.txt", newPerson(t, address).mustRun("trust")+"\n")
}

func TestResolvePreservesOutputFilePermissions(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p, id, trust := newLookupJob(t)
		for _, want := range []os.FileMode{0o600, 0o640} {
			p.runLine("resolve --trust %s %s -o csv --out ./out.csv", trust, id)
			if got := rogue.Must(os.Stat(p.file("out.csv"))).Mode(); got != want {
				t.Errorf("the result has the mode %s, want %s", got, want)
			}
			rogue.Must(0, os.Chmod(p.file("out.csv"), 0o640))
		}
	})
}

func TestResolveWorksWithUnwritableHomeDirectory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p, id, trust := newLookupJob(t)
		lookUp := "resolve --trust " + trust + " --registry " + p.registryProxy.URL + " " + id
		expectOutput(t, []string{"HOME=" + trust}, lookUp, program.ExitOK, "proved") // HOME is a file, so even root cannot write in it

		// Replace the cache directory with a file. The lookup must fail instead of bypassing the cache, because the cache
		// protects against rollbacks.
		home := t.TempDir()
		expectOutput(t, []string{"XDG_DATA_HOME=" + home}, lookUp, program.ExitOK, "proved")
		rogue.Must(0, os.RemoveAll(home+"/dcann/wallet/resolver"))
		writeText(t, home+"/dcann/wallet/resolver", "no directory")
		expectOutput(t, []string{"XDG_DATA_HOME=" + home}, lookUp, program.ExitUnavailable, "the cache is in", "--wallet")
	})
}

func TestProveUsesTrustFileFromFlagButNotEnvironment(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p, id, trust := newLookupJob(t)
		_, _, foreign := newLookupJob(t)
		p.runLine("verify --trust %s %s", trust, p.writeFile("proof.json", p.runLine("prove --trust %s %s", trust, id)))

		if r := p.resultOf("prove --trust %s %s", foreign, id).expect(program.ExitRefused); r.stdout != "" {
			t.Errorf("a proof that fails the check is printed: %.80s", r.stdout)
		}

		// Without --registry, the registry's URL comes from the trust file.
		withURL := strings.Builder{}
		for line := range strings.Lines(textOf(trust)) {
			if words := strings.Fields(line); len(words) > 1 && words[0] == "log" {
				line = "log " + words[1] + " " + p.registryProxy.URL + "\n"
			}
			withURL.WriteString(line)
		}
		expectOutput(t, nil, "prove --trust "+p.writeFile("url.txt", withURL.String())+" "+id, program.ExitOK, id)

		// "dcann prove" ignores DCANN_TRUST, which may have been set for other commands.
		p.env = []string{"DCANN_TRUST=" + foreign}
		p.runLine("prove %s", id)
	})
}
