package clitest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// accreditedProvider is a registeredProvider that has been accredited. It has a spare domain for tests to switch to. That
// domain's file already lists the provider, but the provider's record does not name the domain yet.
type accreditedProvider struct {
	registeredProvider
	domain string
}

func newAccreditedProvider(t *testing.T) accreditedProvider {
	p := accreditedProvider{registeredProvider: registerProvider(t)}
	p.domain = localDomain(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, p.id) })
	p.writeFile("safe.pem", textOf(p.accreditation))
	p.runLine("org status --accreditation-key ./safe.pem --status active DID").expect(program.ExitOK)
	return p
}

// handIn prepares an "org update" with the given flags, and signs it for submission after the given delay. It writes the signed
// update to ./NAME, the file that the organisation sends to the operator.
func (p accreditedProvider) handIn(name, delay, flags string) {
	p.t.Helper()
	p.runLine("org update DID --unsigned ./"+name+".json "+flags).expect(program.ExitOK, "to stay accredited")
	p.runLine(fmt.Sprintf("sign --yes --key ./owner.pem --send-in %s --out ./%s ./%[2]s.json", delay, name)).
		expect(program.ExitOK, "to the registry's operator")
}

// approve signs the operator's approval of the update in ./NAME, and writes it to ./NAME.signed.
func (p accreditedProvider) approve(name string) {
	p.t.Helper()
	p.runLine(fmt.Sprintf("org accredit --same-owner --unsigned ./%s.decision ./%[1]s", name)).expect(program.ExitOK)
	p.runLine(fmt.Sprintf("sign --yes --key ./safe.pem --out ./%s.signed ./%[1]s.decision", name)).expect(program.ExitOK)
}

func (p accreditedProvider) expectShown(parts ...string) {
	p.t.Helper()
	p.runLine("org show DID").expect(program.ExitOK, parts...)
}

func TestPresignedUpdateIsSubmittedWithItsApproval(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		p.runLine("org create --rotation ./new.pem --name Harbour --role recipient").expect(program.ExitOK)
		p.handIn("update", "2m", "--name Harb0ur --role provider,attestor --domain "+p.domain)

		// "org accredit" checks the updated details. The file has a BOM and a line break, as if it had been emailed.
		text := textOf(p.file("update"))
		p.writeFile("mailed", "\ufeff"+text[:70]+"\r\n"+text[70:])
		p.runLine("org accredit --same-owner --unsigned ./decision ./mailed").expect(program.ExitOK, `"Harb0ur"  <- CHANGED, was "Vault"`,
			"attestor, provider  <- CHANGED", "the domain is confirmed", `looks like that of "Harbour"`)
		p.runLine("sign --yes --key ./safe.pem --out ./signed ./decision").
			expect(program.ExitOK, `"Harb0ur"`, "handed-in update", "it waits until")
		p.expectShown("Vault", "active, epoch 1")

		p.runLine("submit ./signed").expect(program.ExitOK, "waiting until", "accredited  Harb0ur")
		p.expectShown("Harb0ur", "attestor", p.domain, "active, epoch 1")

		// If the accreditation key is available, one command approves and submits the update. This update is a sale, and also
		// replaces a key.
		p.handIn("sale", "6m", "--name Buyer --replace ./new.pem")
		p.runLine("org accredit --accreditation-key ./safe.pem --yes --epoch 2 ./sale").expect(program.ExitOK, "accredited  Buyer")
		p.expectShown("Buyer", "active, epoch 2")
	})
}

// Another machine signed the update, and the operator submitted it. The organisation's wallet therefore does not recognise the
// update. "org check" must print the command with which the organisation can confirm the update.
func TestOrgCheckExplainsHowToConfirmUnrecognisedUpdate(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		p.runLine("org check DID").expect(program.ExitOK)
		p.runLine("org update DID --yes --unsigned ./update.json --name Harbour --domain " + p.domain).expect(program.ExitOK)
		p.runLine("sign --yes --wallet ./offline --key ./owner.pem --send-in 1m --out ./update ./update.json").expect(program.ExitOK)
		p.runLine("org accredit --accreditation-key ./safe.pem --yes --same-owner --wallet ./operator ./update").expect(program.ExitOK)

		code, _, stderr := p.run(t.Context(), "org", "check", p.id)
		_, advice, _ := strings.Cut(stderr, "type: dcann ")
		if code != program.ExitRefused || !strings.HasPrefix(advice, "org check") {
			t.Fatalf("got the exit code %d and %q, want %d and a command that confirms the update", code, stderr, program.ExitRefused)
		}
		p.mustRun(strings.Fields(advice)...)
		p.runLine("org check DID").expect(program.ExitOK)
	})
}

func TestInvalidOrExpiredPresignedUpdateIsRejected(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		p.handIn("domain", "0", "--domain "+localDomain(t, http.NotFound))
		p.runLine("org accredit --unsigned ./none ./domain").expect(program.ExitRefused, "status 404", "Nothing is signed")
		p.runLine("org accredit --unsigned ./none ./domain.json").expect(program.ExitUsage, "is not signed")
		p.runLine("org accredit --unsigned ./none ./domain DID").expect(program.ExitUsage, "accredit it alone")

		// Each command refuses a presigned update once the time for submitting it has passed.
		p.handIn("late", "0", "--name Late")
		p.approve("late")
		time.Sleep(11 * time.Minute)
		p.runLine("org accredit --unsigned ./none ./late").expect(program.ExitRefused, "too late")
		p.runLine("sign --yes --key ./safe.pem ./late.decision").expect(program.ExitRefused, "too late")
		p.runLine("submit ./late.signed").expect(program.ExitRefused, "too late")
		p.expectShown("Vault", "active")

		// Anyone who has the signed update can submit it without the approval. The organisation then becomes pending.
		p.handIn("alone", "0", "--name Other")
		p.runLine("submit ./alone").expect(program.ExitOK)
		p.expectShown("Other", "pending")
	})
}

// The operator's approval takes the timestamp of the presigned update, and ignores --send-in. If the approval were dated later, a
// suspension signed before that date would be rejected.
func TestApprovalUsesTimeOfPresignedUpdate(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		p.handIn("update", "1m", "--name Other")
		p.runLine("org accredit --same-owner --unsigned ./decision ./update").expect(program.ExitOK)
		p.runLine("sign --yes --key ./safe.pem --send-in 1h ./decision").expect(program.ExitOK, "--send-in is ignored")
		p.runLine("sign --yes --key ./safe.pem --send-in 8m --out ./signed ./decision").expect(program.ExitOK)
		p.runLine("submit ./signed").expect(program.ExitOK, "accredited  Other")
		p.runLine("org status --yes --accreditation-key ./safe.pem --status suspended DID").expect(program.ExitOK)
	})
}

func TestFailedCheckOfAlreadyAccreditedDomainOnlyWarns(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		p.runLine("org update DID --yes --key ./owner.pem --domain " + localDomain(t, http.NotFound)).expect(program.ExitOK)
		p.runLine("org status --accreditation-key ./safe.pem --status active DID").expect(program.ExitOK)

		p.handIn("update", "0", "--name Other")
		p.runLine("org accredit --accreditation-key ./safe.pem --yes --same-owner ./update").
			expect(program.ExitOK, "WARNING", "status 404", "!the domain is confirmed", "accredited  Other")
	})
}

func TestPendingOrganisationCanBeRenamedWithoutWarning(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		// The organisation has never been accredited.
		p := registerProvider(t)
		p.writeFile("safe.pem", textOf(p.accreditation))
		p.runLine("org update DID --unsigned ./first.json --name Other").expect(program.ExitOK, "!to stay accredited")
		p.runLine("sign --yes --key ./owner.pem --out ./first ./first.json").expect(program.ExitOK, "is not active now, send it yourself")
		p.runLine("org accredit --accreditation-key ./safe.pem --yes ./first").
			expect(program.ExitOK, `name          "Other"`, "roles         provider", "never been accredited")

		// The organisation changes its name back to the accredited one.
		p.runLine("org update DID --yes --key ./owner.pem --name Mistake").expect(program.ExitOK)
		p.runLine("org update DID --unsigned ./back.json --name Other").expect(program.ExitOK, "!to stay accredited")
	})
}

// atTerminal is like runLine, but standard input is a terminal at which the user types the given answer.
func (p accreditedProvider) atTerminal(answer, line string) commandResult {
	return p.typeAtTerminal(answer, p.words("%s", strings.ReplaceAll(line, " DID", " "+p.id))...)
}

func TestCommandsThatEndAccreditationWarnAndSuggestAlternative(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		p.handIn("update", "0", "--name Other")
		const (
			rename = "org update DID --key ./owner.pem --name "
			status = "org status DID --accreditation-key ./safe.pem --status "
			outage = "ends the organisation's accreditation"
			final  = "a revocation is final"
		)

		for line, gentler := range map[string]string{
			rename + "Other":   "--unsigned",
			"submit ./update":  "dcann org accredit",
			status + "revoked": "--status suspended",
		} {
			p.atTerminal("no", line).expect(program.ExitRefused, gentler, "nothing was done")
			p.expectShown("Vault", "active")
			if files := p.outboxes(); len(files) > 0 {
				t.Errorf("dcann %s has left %v", line, files)
			}
		}

		// Each case starts from the state that the previous one left.
		for _, c := range []struct{ line, says string }{
			{"org update DID --key ./owner.pem --endpoint https://c.example/", "!" + outage},
			{rename + "Other", outage},
			{rename + "Vault", "!" + outage}, // restoring the accredited name makes the organisation active again
			{rename + "Other --yes", "!yes/no"},
			{status + "suspended", "!" + final},
			{status + "revoked", final},
		} {
			p.atTerminal("yes", c.line).expect(program.ExitOK, c.says)
		}
		p.expectShown("Other", "revoked")
	})
}

func TestOrgCreateIsIdempotent(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newAccreditedProvider(t)
		again := func(flags string) commandResult {
			time.Sleep(time.Second) // wait, or the new operation would be identical to the last one
			return p.runLine("org create --rotation ./owner.pem --sign-key ./old.pem --name Vault --role provider " + flags)
		}
		const same = "--endpoint https://a.example/,https://b.example/"

		p.runLine("org update DID --yes --key ./owner.pem --endpoint https://c.example/").expect(program.ExitOK)
		if got := again(same).expect(program.ExitOK, "registered already", "!pending").stdout; got != p.id {
			t.Errorf("the second create prints %s: expected %s", got, p.id)
		}
		if listed := p.mustRun("org", "list"); strings.Count(listed, "did:") != 1 {
			t.Errorf("expected one organisation in\n%s", listed)
		}

		// Different details register a new organisation. A revoked organisation can also register again.
		again("--endpoint https://d.example/").expect(program.ExitOK, "pending", "!"+p.id)
		p.runLine("org status DID --accreditation-key ./safe.pem --yes --status revoked").expect(program.ExitOK)
		again(same).expect(program.ExitOK, "pending", "!"+p.id)
	})
}
