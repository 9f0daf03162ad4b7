package root

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/node"
)

// expectWaiting checks the number of applications in dcann org queue and in the node's metrics.
func (a *applicants) expectWaiting(n int) {
	a.t.Helper()
	if queue := a.mustRun("org", "queue"); strings.Count(queue, "did:dcann:") != n {
		a.t.Fatalf("the queue is\n%s\nwant %d applications", queue, n)
	}

	time.Sleep(3 * time.Second) // virtual time: the node counts once a second
	browse(a.t, a.registryProxy.URL+"/metrics", nil, 200, fmt.Sprintf("\ndcann_applications_waiting %d\n", n))
}

func TestDeclinedApplicationLeavesQueueUntilCorrected(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		id := a.apply("Firm")
		link, _ := startDesk(t, a.registryProxy.URL, a.file("desk"), freeAddress(t))
		declineAtDesk := func() string {
			page, form := fillIn(t, link, id, "declined", "a private note")
			browse(t, page, form, 200, "Declined (1)")
			return browse(t, link+"decisions.json", nil, 200, "")
		}
		decisions := declineAtDesk()
		a.expectWaiting(1)

		// An earlier release wrote no member "public", and promised that a decline is not signed.
		older := strings.Replace(decisions, `"public"`, `"unknown"`, 1)
		a.expect(program.ExitUsage, "nothing to sign", "sign", "--yes", "--key", a.key, a.writeFile("older.json", older))

		signed := a.writeFile("signed.json", a.mustRun("sign", "--yes", "--key", a.key, a.writeFile("decisions.json", decisions)))
		for range 2 {
			a.expect(program.ExitOK, "declined +Firm", "submit", signed)
		}
		a.expectWaiting(0)
		a.expect(program.ExitOK, `declined at operation 0\n +to apply again`, "org", "show", id)
		acceptList := []string{"org", "accredit", "--accreditation-key", a.key, "--yes", a.writeFile("list.txt", id)}
		a.expect(program.ExitRefused, "was declined", acceptList...)

		// Each correction is a new application, which can be declined again.
		a.update(id, "--name", "Firm SA")
		a.expectWaiting(1)
		a.expect(program.ExitOK, "waits for a new decision", "org", "show", id)
		a.setStatus(id, "declined")
		a.expectWaiting(0)
		a.update(id, "--name", "Firm SAS")
		late := a.mustRun("sign", "--yes", "--key", a.key, a.writeFile("late.json", declineAtDesk()))
		a.expect(program.ExitOK, "accredited +Firm SAS", acceptList...)

		// No decline suspends an organisation that has been accredited.
		a.expect(program.ExitRefused, "it is active now", "submit", a.writeFile("late-signed.json", late))
		a.update(id, "--name", "Bank")
		a.expect(program.ExitRefused, "only a first application", "org", "status", "--accreditation-key", a.key, "--status", "declined", id)
		a.expect(program.ExitUsage, "nothing to sign", "sign", "--yes", "--key", a.key, a.writeFile("change.json", declineAtDesk()))

		// An update does not end an ordinary suspension, whatever its reason.
		a.mustRun("org", "status", "--yes", "--accreditation-key", a.key, "--status", "suspended", "--reason", "declined", id)
		a.update(id, "--name", "Bank SA")
		a.expectWaiting(0)
	})
}

func TestApplicantLearnsWhereToApply(t *testing.T) {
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

		// The wallet knows its own signature, and does not miss an update that nobody has submitted.
		a.runLine("org check %s", id)
		a.runLine("org update --yes --unsigned ./unsent.json --name Other %s", id)
		a.runLine("sign --yes --key ./org.pem --out ./unsent.txt ./unsent.json")
		a.runLine("org check %s", id)

		// The strongest key has signed this, so the advice is not to undo it.
		a.runLine("org update --yes --wallet ./thief --key ./org.pem --use Marketing:Location %s", id)
		a.expect(program.ExitRefused, `(?s)cannot be undone.*If you did not sign that, ask the registry's operator`, "org", "check", id)
	})
}

func TestOrganisationIsToldHowToUndoTheft(t *testing.T) {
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

func TestQueueNamesUnreadableContactLine(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		a.domainFile.Store(new("email: anna@firm.example"))
		a.apply("Firm")
		a.resultOf("org queue").expect(program.ExitOK, "confirmed", `"Firm" has no contact, and line 1 of http://localhost:`)
	})
}
