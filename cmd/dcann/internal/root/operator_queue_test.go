package root

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/node/accreditation"
)

// org queue lists what waits for accreditation: new companies, changed names and new uses, each with its warnings.
func TestQueue(t *testing.T) {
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

		a.domainRequests.Store(0)
		var queue []accreditation.Entry
		if err := json.Unmarshal([]byte(a.mustRun("org", "queue", "--wait", "1m", "-o", "json")), &queue); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, e := range queue {
			got = append(got, fmt.Sprintln(e.Waits, e.Name, e.Check.Result, e.Check.Contact, len(e.Alike), e.Special, e.Uses))
		}

		// The columns are: what waits, name, domain check, contact, number of look-alikes, special data classes, and uses.
		const want = "new Firm l confirmed anna@firm.example 1 [] [Marketing:Age]\n" +
			"changed =SUM(A1) confirmed anna@firm.example 0 [] [Marketing:Age]\n" +
			"uses Firm 1 confirmed anna@firm.example 1 [Health] [Marketing:Health]\n"
		if strings.Join(got, "") != want || a.domainRequests.Load() != 1 {
			t.Errorf("after %d requests to the domain, the queue is\n%s\nexpected 1 request, and\n%s",
				a.domainRequests.Load(), got, want)
		}

		a.expect(program.ExitUsage, `WARNING: its name looks like that of "Firm 1" \(active`,
			"org", "accredit", "--accreditation-key", a.key, twin)

		csv := a.mustRun("org", "queue", "--wait", "1m", "-o", "csv")
		if !strings.Contains(csv, ",'=SUM(A1),") {
			t.Errorf("a name is a formula in\n%s", csv)
		}

		// Rows that have changed since the CSV was written are refused.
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

// Approvals are prepared in a file, signed offline, and submitted. Each holds only if its applicant has not changed since.
func TestDecisionsAreSignedOffline(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		ids := []string{a.apply("Stays"), a.apply("Renames"), a.apply("Adds a use"), a.apply("Suspended")}
		unsigned := a.file("decisions.json")
		signed := a.file("signed.json")
		a.mustRun(append([]string{"org", "accredit", "--unsigned", unsigned}, ids...)...)

		// Three of the four applicants change after the file is prepared.
		a.update(ids[1], "--name", "Bank")
		a.update(ids[2], "--use", "Marketing:Age", "--use", "Marketing:Health")
		a.setStatus(ids[3], "suspended")

		// An unsigned file, a wrong key and a truncated file are refused.
		a.expect(program.ExitUsage, "is not signed", "submit", unsigned)
		a.expect(program.ExitUsage, "not an accreditation key", "sign", "--yes", "--key", a.file("org.pem"), unsigned)
		text, _ := os.ReadFile(unsigned)
		a.expect(program.ExitUsage, "not a complete file", "sign", "--yes", "--key", a.key, a.writeFile("cut.json", string(text[:len(text)/2])))

		// A file with a BOM and CRLF can be signed. Dated two hours ahead, it cannot be submitted yet.
		early := a.mustRun("sign", "--yes", "--key", a.key, "--send-in", "2h",
			a.writeFile("mailed.json", "\ufeff"+strings.ReplaceAll(string(text), "\n", "\r\n")))
		a.expect(program.ExitRefused, "refused +Stays .*too early", "submit", a.writeFile("early.json", early))
		a.expect(program.ExitOK, `(?s)"Renames".*4 approvals to sign`, "sign", "--yes", "--key", a.key, "--out", signed, unsigned)

		// The first submission loses its response. The repeat reports the outcome for each applicant.
		a.interceptPosts(dropResponse)
		a.expect(program.ExitUnavailable, "unanswered +Stays", "submit", "--retry", "0", signed)
		a.interceptPosts(nil)
		a.expect(program.ExitRefused, `already-accredited +Stays.*\nrefused +Renames .*has changed.*\nrefused +Adds a use .*has changed.*\n`+
			`refused +Suspended .*it is suspended now`, "submit", signed)
		active := a.mustRun("org", "list", "--status", "active")
		if strings.Contains(active, "\n") || !strings.Contains(active, ids[0]) {
			t.Errorf("the active organisations are\n%s\nexpected only %s", active, ids[0])
		}
	})
}

// The operator downloads a file of approvals from the desk (the web UI for accreditation), and then withdraws them. If
// the file is submitted anyway, the desk must raise an alert.
func TestDeskAlertsWhenOutdatedDecisionsAreSubmitted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		fraud := a.apply("Evergreen")
		grows := a.apply("Falcon")
		a.setStatus(grows, "active")
		a.update(grows, "--use", "Marketing:Age", "--use", "Marketing:Location")
		link, _ := startDesk(t, a.registryProxy.URL, a.file("desk"), freeAddress(t))

		// decide posts a verdict; an empty one withdraws the last. inFile says whether the desk must warn that a downloaded
		// file still approves the applicant.
		decide := func(id, verdict string, inFile bool) {
			t.Helper()
			page, form := fillIn(t, link, id, verdict, "fraud")
			if got := browse(t, page, form, 200, ""); strings.Contains(got, "still approves") != inFile {
				t.Errorf("expected that a file still approves it: %t, in\n%s", inFile, got)
			}
		}

		expectAlerts := func(ids ...string) {
			t.Helper()
			got := browse(t, link+"refresh", nil, 200, "")
			for _, id := range []string{fraud, grows} {
				if strings.Contains(got, "--status suspended "+id) != slices.Contains(ids, id) {
					t.Fatalf("expected alerts for %q in\n%s", ids, got)
				}
			}
		}

		decide(fraud, "approved", false)
		decide(fraud, "declined", false)
		decide(fraud, "approved", false)
		decide(grows, "approved", false)

		older := a.writeFile("decisions.json", browse(t, link+"decisions.json", nil, 200, ""))
		decide(fraud, "declined", true)
		decide(grows, "", true)
		expectAlerts()

		// The outdated file is signed and submitted all the same.
		a.expect(program.ExitOK, `(?s)becomes active.*stays active.*are not signed:\n +change +NEW use Marketing:Location\n`,
			"sign", "--yes", "--key", a.key, "--out", a.file("signed.json"), older)
		a.mustRun("submit", a.file("signed.json"))
		expectAlerts(fraud, grows)
		browse(t, link, nil, 200, "Declined (1)")
		browse(t, link+"queue.csv", nil, 200, ",declined,fraud,accredited without your approval")

		// An alert ends when the clerk approves the company, or when it is suspended.
		a.update(fraud, "--use", "Marketing:Age", "--use", "Marketing:Location") // a new application does not end the alert
		decide(fraud, "approved", false)
		decide(fraud, "declined", false)
		decide(grows, "approved", false)
		expectAlerts(fraud)
		a.setStatus(fraud, "suspended")
		expectAlerts()
	})
}

// The desk is the web page on which a clerk decides applications. The test goes from there to the signed decisions.
func TestDesk(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		sold := a.apply("Seller")
		a.setStatus(sold, "active")
		a.update(sold, "--name", "Buyer")
		firm := a.apply("Firm 1")
		dir := a.file("desk")
		address := freeAddress(t)
		a.apply("Silent", "--domain", localDomain(t, neverAnswers))

		a.expect(program.ExitUsage, "expected a loopback address", "org", "desk", "--data", dir, "--http", ":0")
		link, stop := startDesk(t, a.registryProxy.URL, dir, address)
		browse(t, link, nil, 200, "Domain not checked yet")
		open := func(id, verdict, note string) (string, url.Values) { return fillIn(t, link, id, verdict, note) }

		// The desk refuses requests without its secret link, or from another site.
		page, form := open(firm, "approved", "seen")
		browse(t, "http://"+address+"/", nil, 403, "full link")
		browse(t, "http://"+address+"/"+strings.Repeat("A", 26)+"/application?id="+firm, form, 403, "full link")
		browse(t, link, nil, 403, "loopback", "Host", "rebound.example")
		browse(t, page, form, 403, "", "Sec-Fetch-Site", "same-site")
		browse(t, page, form, 403, "", "Origin", "https://other.example")

		// A decision is refused if the application has changed, or has got a new warning, since the clerk opened it.
		a.update(firm, "--use", "Marketing:Location")
		browse(t, page, form, 409, "has changed since you opened it")
		page, form = open(firm, "approved", "")
		a.apply("Firm 1", "--use", "Marketing:Location") // the same record, signed in the same second, would be the same organisation
		browse(t, link+"refresh", nil, 200, "To review (4)")
		browse(t, page, form, 409, "Review each warning")

		// Declining needs a reason. This one must later be escaped in HTML and in CSV.
		page, form = open(firm, "declined", "")
		browse(t, page, form, 409, "Enter your reason")
		form.Set("note", "=1+1 <b>")
		browse(t, page, form, 200, "Declined (1)")

		// Approving a company as sold raises its epoch, the version of its legal identity.
		page, form = open(sold, "approved", "")
		browse(t, page, form, 409, "Say whether the organisation has the same owner")
		form.Set("owner", "new")
		browse(t, page, form, 200, "Approved (1)")

		// The link and the decisions survive a restart.
		stop()
		a.domainFile.Store(&firm)
		if again, _ := startDesk(t, a.registryProxy.URL, dir, address); again != link {
			t.Errorf("the link has changed to %s: expected %s", again, link)
		}

		browse(t, link+"?q=firm+%3Cb", nil, 200, "=1&#43;1 &lt;b&gt;")
		csv := browse(t, link+"queue.csv", nil, 200, ",declined,'=1+1 <b>")
		a.expect(program.ExitUsage, "sign them with dcann sign", "org", "accredit", "--unsigned", a.file("unsigned.json"),
			a.writeFile("queue.csv", regexp.MustCompile(`.*,(Silent|declined),.*\n`).ReplaceAllString(csv, ""))) // an undecided row is left

		// The signer sees the warnings that have come up since the decision.
		a.apply("Buyer Ltd")
		browse(t, link+"application?check&id="+sold, nil, 200, "Domain not confirmed")
		decisions := a.writeFile("decisions.json", browse(t, link+"decisions.json", nil, 200, ""))
		a.expect(program.ExitUsage, "add --yes", "sign", "--key", a.key, "--out", a.file("signed.json"), decisions)
		a.expect(program.ExitOK, `(?s)since the decision: its name looks like.*`+
			`since the decision: .*does not list.*epoch rises to 2.*is declined.*"Firm 1"`,
			"sign", "--yes", "--key", a.key, "--out", a.file("signed.json"), decisions)
		a.mustRun("submit", a.file("signed.json"))
		a.expect(program.ExitOK, "active, epoch 2", "org", "show", sold)

		// A declined company that changes its record comes back to the clerk.
		a.update(firm, "--name", "Firm 2")
		browse(t, link+"refresh", nil, 200, "Changed since your decision")
		browse(t, link+"application?id="+firm, nil, 200, "CHANGED, was &#34;Firm 1")
	})
}
