package clitest

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

func TestPolicyUpdateWarnsIfKeyRightsChange(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa")
		e.nodes["xa"].SignalAndWait(os.Interrupt)
		// Restart the node without a root zone, because a root zone would have to list the new key.
		startCommand(t, nil, e.words("serve --config ./xa/n1/node.yaml")...)
		next := func(flags string) []string { return e.words("policy next --key ./xa/accreditation.pem %s", flags) }

		e.expectExit(program.ExitOK, "does not restrict", next("--service ./next --out ./unused.jwt")...)
		e.expectExit(program.ExitOK, "restricts the key",
			next("--accreditation ./xa/accreditation.pem,./next --service ./next --out ./2.jwt")...)
		e.expectStdoutContains("(restricted)", e.words("policy show ./2.jwt")...)
		e.runLine("policy submit --config ./xa/n1/node.yaml ./2.jwt")

		e.expectExit(program.ExitOK, "promotes the restricted key",
			next("--withdraw ./xa/accreditation.pem --promote ./next --out ./alone.jwt")...)
		e.expectExit(program.ExitOK, "promotes the restricted key", next("--promote ./next --out ./3.jwt")...)
		e.resultOf("policy submit --config ./xa/n1/node.yaml ./3.jwt").expect(program.ExitUsage, "promotes the restricted key", "add --yes")
		e.expectExit(2, "is a restricted key", e.words("policy next --key ./next --out ./own.jwt")...)
	})
}

// Each case has flags that would drop an existing key or lift its restriction, so "policy next" refuses them. The refusal
// suggests two commands: the first keeps the existing keys as they are, and the second makes the change anyway.
func TestRefusedPolicyUpdateSuggestsWorkingCommands(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address := freeAddress(t)
		p := newPerson(t, "http://"+address, "main", "spare", "daily", "second")
		p.runLine("policy new --country xa --key ./main --accreditation ./spare,./daily --service ./daily --out ./1.jwt")
		p.serveLine("serve --data ./data --policy ./1.jwt --min-free 1MiB --admin off --http %s", address)

		// The function "rights" runs "policy next", and returns the names of the new policy's accreditation keys. A restricted
		// key's name ends in "?".
		rights := func(args ...string) (keys string) {
			p.mustRun(args...)
			signed := rogue.Must(registry.ParseSignedPolicy([]byte(strings.TrimSpace(textOf(p.file("2.jwt"))))))
			rogue.Must(0, os.Remove(p.file("2.jwt")))
			for _, name := range []string{"main", "spare", "daily", "second"} {
				if key := p.publicKey(name); signed.Restricts(key) {
					keys += " " + name + "?"
				} else if slices.Contains(signed.Accreditation, key) {
					keys += " " + name
				}
			}
			return strings.TrimSpace(keys)
		}

		const next = "policy next --key ./main --out ./2.jwt "
		for _, c := range []struct{ flags, kept, meant string }{
			{"--accreditation ./main,./daily", "main spare daily?", "main daily?"},
			{"--accreditation ./main,./spare,./daily,./second --service ./second", "main spare daily? second?", "main spare daily second?"},
			{"--accreditation ./main,./second --service ./second", "main spare daily? second?", "main second?"},
			{"--accreditation ./daily", "main spare daily?", "daily"},
			{"--accreditation ./main --withdraw ./spare", "main daily?", "main"},
		} {
			refusal := p.resultOf("%s", next+c.flags).expect(program.ExitUsage, "nothing was signed")
			p.expectNoFile("2.jwt")
			for label, want := range map[string]string{"to keep these keys": c.kept, "if you mean it": c.meant} {
				if got := rights(refusal.advised(label)...); got != want {
					t.Errorf("%s, %s: the policy has %q, want %q", c.flags, label, got, want)
				}
			}
		}

		if got := rights(p.words(next + "--withdraw ./spare")...); got != "main daily?" {
			t.Errorf("after --withdraw alone, the policy has %q", got)
		}
		for _, flags := range []string{"--withdraw ./second", "--withdraw ./spare --accreditation ./main,./spare,./daily",
			"--promote ./spare", "--promote ./daily --service ./daily"} {
			p.resultOf("%s", next+flags).expect(program.ExitUsage, "expected one of the")
		}
	})
}
