package clitest

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// Each command that signs a destructive change prompts in a terminal, and needs --yes elsewhere. Without confirmation, it must
// sign nothing.
func TestDestructiveSigningCommandsNeedConfirmation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		p.runLine("key new --out ./daily.pem").expect(program.ExitOK)
		created := p.runLine("passport create --rotation ./owner.pem,./daily.pem --grant-key ./new.pem")
		created.expect(program.ExitOK)
		passport := strings.TrimSpace(created.stdout)

		// A change that only adds something needs no confirmation.
		p.runLine("org update DID --key ./owner.pem --sign-key ./daily.pem").expect(program.ExitOK)
		p.runLine("strand add --key ./daily.pem --id shop --provider DID --path s/1 " + passport).expect(program.ExitOK)
		p.runLine("org update DID --unsigned ./change.json --name Other").expect(program.ExitOK)

		logBefore := p.runLine("watch --until-now").stdout
		for _, line := range []string{
			"org update DID --key ./owner.pem --name Other",
			"org update DID --key ./owner.pem --endpoint https://other.example/",
			"org update DID --key ./owner.pem --stolen sign-1",
			"org deactivate DID --key ./owner.pem",
			"org status DID --accreditation-key ./safe.pem --status suspended",
			"org status DID --accreditation-key ./safe.pem --status revoked",
			"org status DID --accreditation-key ./safe.pem --status active --epoch 2",
			"sign --key ./owner.pem ./change.json",
			"strand remove --key ./daily.pem --id shop " + passport,
			"passport update --key ./daily.pem --remove grant-1 " + passport,
			"passport rotate --keep-keys --key ./owner.pem --rotation ./owner.pem " + passport,
			"passport recover --keep-keys --key ./owner.pem " + passport,
			"passport deactivate --key ./owner.pem " + passport,
		} {
			p.runLine(line).expect(program.ExitUsage, "nothing was signed", "add --yes")
			p.atTerminal("no", line).expect(program.ExitRefused, "Do you want that?", "you said no")
		}
		if now := p.runLine("watch --until-now").stdout; now != logBefore {
			t.Errorf("the journal is now\n%s\nwant it unchanged:\n%s", now, logBefore)
		}

		p.atTerminal("yes", "passport deactivate --key ./owner.pem "+passport).expect(program.ExitOK, "Do you want that?")

		// The user has already confirmed the change in "dcann sign", so "dcann submit" needs no --yes. In a terminal, "dcann
		// submit" still prompts, because this change causes an outage.
		p.runLine("sign --yes --key ./owner.pem --out ./signed.txt ./change.json").expect(program.ExitOK)
		p.atTerminal("no", "submit ./signed.txt").expect(program.ExitRefused, "ends the organisation's accreditation", "you said no")
		p.runLine("submit ./signed.txt").expect(program.ExitOK)
	})
}

// These commands need --yes too, although they sign no registry operation.
func TestDestructiveVaultCommandsNeedConfirmation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newProxyFixture(t, nil)
		c := f.newCustomer()
		c.grantToShop()
		c.mustRun("strand", "edit", "purchases", "--visibility", "public")
		list := f.tempFile(c.id + "\n")

		for _, a := range []action{
			f.orgAdmin.action("strand", "withdraw", "--yes", "--key", f.orgAdmin.file("First sign"), "--id", "purchases", list),
			c.action("strand", "edit", "--yes", "purchases", "--class", "Interest"),
			companyActions["fetch give-up"](f),
			providerActions["gate file remove"](f),
			providerActions["gate place remove"](f),
		} {
			unconfirmed := slices.DeleteFunc(slices.Clone(a.args), func(arg string) bool { return arg == "--yes" })
			a.user.expectExit(program.ExitUsage, "add --yes", unconfirmed...)
			if a.tookEffect != nil && a.tookEffect("", "") {
				t.Errorf("%q has taken effect without --yes", unconfirmed)
			}
			a.user.mustRun(a.args...)
		}
	})
}

func TestDestructiveClusterCommandsNeedConfirmation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		changes := 0
		mux := http.NewServeMux()
		mux.HandleFunc("GET /cluster", func(w http.ResponseWriter, _ *http.Request) {
			_, _ = w.Write([]byte(`{"node":"n1","leader":"n1","nodes":[{"name":"n1","voter":true,"healthy":true},
				{"name":"n2","voter":true,"healthy":true},{"name":"dead","voter":true},{"name":"replica","healthy":true}]}`))
		})
		mux.HandleFunc("POST /", func(w http.ResponseWriter, _ *http.Request) {
			changes++
			w.WriteHeader(http.StatusNoContent)
		})

		for line, asks := range map[string]bool{"remove n2": true, "remove n2 --yes": false, "remove dead": false,
			"remove replica": false, "overrule xb": true, "overrule xb --yes": false} {
			changes = 0
			code, _, stderr := runAgainstAdmin(t, mux, strings.Fields("cluster "+line)...)
			refused := code == program.ExitUsage && changes == 0 && strings.Contains(stderr, "add --yes")
			if done := code == program.ExitOK && changes == 1; asks && !refused || !asks && !done {
				t.Errorf("cluster %s: exit code %d after %d changes: %s", line, code, changes, stderr)
			}
		}
	})
}

func TestStrandWithInvalidProviderNeedsConfirmation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		passport := strings.TrimSpace(p.runLine("passport create --rotation ./owner.pem").stdout)

		for provider, problem := range map[string]string{unregisteredID: "is not known", passport: "is not an organisation"} {
			strand := " --path s/1 --provider " + provider + " --id s" + provider[len(provider)-8:]
			for _, line := range []string{"strand add --key ./owner.pem " + passport, "passport create --rotation ./owner.pem"} {
				p.runLine(line+strand).expect(program.ExitUsage, problem, "add --yes")
				p.runLine(line+strand+" --yes").expect(program.ExitOK, "WARNING: --provider")
			}
		}
	})
}
