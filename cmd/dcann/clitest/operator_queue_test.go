package clitest

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/node/accreditation"
)

// "org queue" lists everything that awaits accreditation, each with its warnings: new companies, changed names and new uses.
func TestQueueShowsPendingApplicationsWithWarnings(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		used := a.apply("Firm 1")
		renamed := a.apply("Old")
		settled := a.apply("Settled")
		a.mustRun("org", "accredit", "--accreditation-key", a.key, "--yes", used, renamed, settled)
		a.expect(program.ExitOK, "no pending applications", "org", "queue")
		a.expect(program.ExitOK, "3 confirmed", "org", "recheck")

		// Make one entry of each kind. "Firm l", with the letter l, looks like "Firm 1".
		twin := a.apply("Firm l")
		a.update(renamed, "--name", "=SUM(A1)")
		a.update(used, "--use", "Marketing:Age", "--use", "Marketing:Health")
		a.expect(program.ExitOK, "Firm 1 .*a use waits", "org", "list")

		var queue []accreditation.Entry
		if err := json.Unmarshal([]byte(a.mustRun("org", "queue", "--wait", "1m", "-o", "json")), &queue); err != nil {
			t.Fatal(err)
		}
		if len(queue) != 3 || queue[0].Name != "Firm l" || queue[0].Check.Contact != "anna@firm.example" || len(queue[0].Alike) != 1 {
			t.Errorf("the queue is %+v: expected 3 entries, and first Firm l with its contact and its look-alike", queue)
		}

		a.expect(program.ExitUsage, `WARNING: its name looks like that of "Firm 1" \(active`,
			"org", "accredit", "--accreditation-key", a.key, twin)

		// Rows that have changed since the CSV was written are refused.
		csv := a.mustRun("org", "queue", "--wait", "1m", "-o", "csv")
		a.update(twin, "--use", "Marketing:Health")
		a.setStatus(renamed, "suspended")
		a.expect(program.ExitRefused, `refused +Firm l .*changed since.*\nrefused .*suspended.*\naccredited +Firm 1`,
			"org", "accredit", "--accreditation-key", a.key, "--yes", a.writeFile("queue.csv", csv))

		// The domain now lists only one company.
		a.domainFile.Store(&used)
		a.expect(program.ExitRefused, `(?s)1 confirmed, 1 not confirmed.*not-confirmed +Settled`, "org", "recheck")
		a.expect(program.ExitRefused, `refused +Firm l .*does not list`, "org", "accredit",
			"--accreditation-key", a.key, "--yes", twin, used)

		// A domain that does not answer in time is reported as unchecked.
		a.update(twin, "--domain", localDomain(t, neverAnswers))
		a.expect(program.ExitOK, `(?s)1 of 1 organisations are still unchecked.*Firm l .*unchecked`, "org", "queue", "--wait", "1ms")
	})
}

// Approvals are prepared in a file, signed offline, and submitted. An approval takes effect only if the applicant's record has
// not changed since.
func TestAccreditationDecisionsCanBeSignedOffline(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		ids := []string{a.apply("Stays"), a.apply("Renames")}
		unsigned := a.file("decisions.json")
		signed := a.file("signed.json")
		a.mustRun(append([]string{"org", "accredit", "--unsigned", unsigned}, ids...)...)
		a.update(ids[1], "--name", "Bank")

		// An unsigned file, a wrong key and a truncated file are refused.
		a.expect(program.ExitUsage, "is not signed", "submit", unsigned)
		a.expect(program.ExitUsage, "not an accreditation key", "sign", "--yes", "--key", a.file("org.pem"), unsigned)
		text, _ := os.ReadFile(unsigned)
		a.expect(program.ExitUsage, "not a complete file", "sign", "--yes", "--key", a.key, a.writeFile("cut.json", string(text[:len(text)/2])))

		// A file with a BOM and CRLF can be signed. The signature is dated two hours ahead, so it cannot be submitted yet.
		early := a.mustRun("sign", "--yes", "--key", a.key, "--send-in", "2h",
			a.writeFile("mailed.json", "\ufeff"+strings.ReplaceAll(string(text), "\n", "\r\n")))
		a.expect(program.ExitRefused, "refused +Stays .*too early", "submit", a.writeFile("early.json", early))
		a.expect(program.ExitOK, `(?s)"Renames".*2 approvals to sign`, "sign", "--yes", "--key", a.key, "--out", signed, unsigned)

		// The first submission loses its response. The repeat reports the outcome for each applicant.
		a.interceptPosts(dropResponse)
		a.expect(program.ExitUnavailable, "unanswered +Stays", "submit", "--retry", "0", signed)
		a.interceptPosts(nil)
		a.expect(program.ExitRefused, `already-accredited +Stays.*\nrefused +Renames .*has changed`, "submit", signed)
		active := a.mustRun("org", "list", "--status", "active")
		if strings.Contains(active, "\n") || !strings.Contains(active, ids[0]) {
			t.Errorf("the active organisations are\n%s\nexpected only %s", active, ids[0])
		}
	})
}
