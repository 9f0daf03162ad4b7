package clitest

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/node"
)

func TestCommandsExplainDeclinedApplication(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		id := a.apply("Firm")
		link, _ := startClerkPage(t, a.registryProxy.URL, a.file("desk"), freeAddress(t))
		page, form := fillIn(t, link, id, "declined", "a private note")
		browse(t, page, form, 200, "Declined (1)")
		decisions := browse(t, link+"decisions.json", nil, 200, "")

		// An earlier release wrote decision files without the JSON member "public". That release promised the clerk that declines
		// are never signed, so "dcann sign" must not sign a decline in such a file.
		older := strings.Replace(decisions, `"public"`, `"unknown"`, 1)
		a.expect(program.ExitUsage, "nothing to sign", "sign", "--yes", "--key", a.key, a.writeFile("older.json", older))

		signed := a.writeFile("signed.json", a.mustRun("sign", "--yes", "--key", a.key, a.writeFile("decisions.json", decisions)))
		a.expect(program.ExitOK, "declined +Firm", "submit", signed)
		a.expect(program.ExitOK, `declined at operation 0\n +to apply again`, "org", "show", id)
		acceptList := []string{"org", "accredit", "--accreditation-key", a.key, "--yes", a.writeFile("list.txt", id)}
		a.expect(program.ExitRefused, "was declined", acceptList...)

		// Each correction is a new application, which can be declined again.
		a.update(id, "--name", "Firm SA")
		a.expect(program.ExitOK, "waits for a new decision", "org", "show", id)
		a.setStatus(id, "declined")
		a.expect(program.ExitOK, "no pending applications", "org", "queue")
		a.update(id, "--name", "Firm SAS")
		a.expect(program.ExitOK, "accredited +Firm SAS", acceptList...)

		// A previously accredited organisation cannot be declined, even after a rename, because a decline would suspend it.
		a.update(id, "--name", "Bank")
		a.expect(program.ExitRefused, "only a first application", "org", "status", "--accreditation-key", a.key, "--status", "declined", id)
	})
}

func TestRegistryContactIsShownToApplicants(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t, func(c *node.Config) { c.Contact = "Registry <apply@xz.example>" })
		a := &applicants{person: newPerson(t, address, "org.pem")}

		a.expect(program.ExitOK, `https://firm.example/.well-known/dcann-organisation.*\n  did:dcann:\S+\n  contact: .*\n.*<apply@xz.example>`,
			"org", "create", "--rotation", a.file("org.pem"), "--name", "Firm", "--role", "recipient", "--domain", "firm.example")
		browse(t, a.registryProxy.URL+"/", nil, 200, "Registry &lt;apply@xz.example&gt;")
	})
}

func TestApprovedRenameIsNotReportedAsTheft(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		id := a.apply("Firm")
		a.setStatus(id, "active")
		a.mustRun("org", "check", id)
		a.mustRun("org", "update", "--unsigned", a.file("change.json"), "--name", "Firm Two", id)

		sign := func(at string) []string {
			return []string{"sign", "--yes", "--key", a.file("org.pem"), "--send-at", at, "--out", a.file("update.txt"), a.file("change.json")}
		}
		agreed := time.Now().Add(5 * time.Second).UTC().Format(time.RFC3339)
		a.expect(program.ExitUsage, "time zone", sign("2030-01-31T12:00:00")...)
		a.expect(program.ExitUsage, "in the past", sign("1990-01-31T12:00:00Z")...)
		a.expect(program.ExitOK, "signed for "+agreed, sign(agreed)...)
		a.mustRun("org", "accredit", "--accreditation-key", a.key, "--yes", "--same-owner", a.file("update.txt"))

		// "org check" accepts an update that this wallet has signed. It ignores a signed update that was never submitted.
		a.runLine("org check %s", id)
		a.runLine("org update --yes --unsigned ./unsent.json --name Other %s", id)
		a.runLine("sign --yes --key ./org.pem --out ./unsent.txt ./unsent.json")
		a.runLine("org check %s", id)

		// A thief signs an update with the strongest key. No key can undo that update, so "org check" must not advise an undo.
		a.runLine("org update --yes --wallet ./thief --key ./org.pem --use Marketing:Location %s", id)
		a.expect(program.ExitRefused, `(?s)cannot be undone.*If you did not sign that, ask the registry's operator`, "org", "check", id)
	})
}

func TestOrgCheckExplainsHowToUndoTheft(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		a.runLine("key new --out ./safe.pem")
		id := a.runLine("org create --rotation ./safe.pem,./org.pem --name Firm --role recipient --use Marketing:Age")
		a.runLine("org check %s", id)
		a.runLine("org update --yes --wallet ./thief --key ./org.pem --use Marketing:Location %s", id)

		const advice = `(?s)If you did not sign that, undo it within 72 hours.*dcann passport recover.*If you signed that.*org check .*--mine`
		a.expect(program.ExitRefused, advice, "org", "check", id)
		a.expect(program.ExitOK, advice, a.words("org update --yes --proof-wait 1m --key ./org.pem --use Marketing:Age %s", id)...)

		hook := a.writeFile("hook", "#!/bin/sh\ncat > \"$0.message\"\n")
		if err := os.Chmod(hook, 0o700); err != nil {
			t.Fatal(err)
		}
		a.resultOf("org check --hook %s %s", hook, id).expect(program.ExitRefused)
		if message := textOf(hook + ".message"); !regexp.MustCompile(advice).MatchString(message) {
			t.Errorf("the hook got %q, want %s", message, advice)
		}

		theft := regexp.MustCompile(`--mine (b\w+)`).FindStringSubmatch(a.resultOf("org check %s", id).stderr)[1]
		a.runLine("passport recover --yes --key ./safe.pem --undo %s --rotation ./safe.pem %s", theft, id)
		a.resultOf("org update --yes --wallet ./thief --key ./org.pem --use Marketing:Location %s", id).expect(program.ExitRefused)
	})
}

func TestOrgQueueWarnsOfMalformedContactInDomainFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		a.domainFile.Store(new("email: anna@firm.example"))
		a.apply("Firm")
		a.resultOf("org queue").expect(program.ExitOK, "confirmed", `"Firm" has no contact, and line 1 of http://localhost:`)
	})
}
