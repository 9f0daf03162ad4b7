package accreditation_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
)

// The clerk downloads a file of approvals, and then withdraws the approvals. If the file is submitted anyway, the desk page shows
// an alert.
func TestClerkIsWarnedIfOutdatedDecisionsAreSubmitted(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		fraud := c.apply("Evergreen")
		grows := c.apply("Falcon")
		c.setStatus(grows, registry.OrgActive, "")
		c.update(grows, using("Age", "Location"))
		link, _ := c.startDesk(c.url, t.TempDir())

		// The decide function posts a verdict. An empty verdict withdraws the previous one. inFile says whether the page must
		// warn that a downloaded file still approves the applicant.
		decide := func(id registry.ID, verdict string, inFile bool) {
			t.Helper()
			page, form := fillIn(t, link, id, verdict, "fraud")
			if got := browse(t, page, form, 200, ""); strings.Contains(got, "still approves") != inFile {
				t.Errorf("expected that a file still approves it: %t, in\n%s", inFile, got)
			}
		}

		expectAlerts := func(ids ...registry.ID) {
			t.Helper()
			got := browse(t, link+"refresh", nil, 200, "")
			for _, id := range []registry.ID{fraud, grows} {
				if strings.Contains(got, "--status suspended "+string(id)) != slices.Contains(ids, id) {
					t.Fatalf("expected alerts for %q in\n%s", ids, got)
				}
			}
		}

		decide(fraud, "approved", false)
		decide(fraud, "declined", false)
		decide(fraud, "approved", false)
		decide(grows, "approved", false)

		older := c.download(link)
		decide(fraud, "declined", true)
		decide(grows, "", true)
		expectAlerts()

		// The outdated file is submitted anyway.
		expectMatch(t, prompt(older), `(?s)becomes active.*stays active.*are not signed:\n +change +NEW use Marketing:Location\n`)
		c.expectSent(older, "accredited Evergreen\naccredited Falcon")
		expectAlerts(fraud, grows)
		browse(t, link, nil, 200, "Declined (1)")
		browse(t, link+"queue.csv", nil, 200, ",declined,fraud,accredited without your approval")

		// An alert ends when the clerk approves the company, or when the company is suspended.
		c.update(fraud, using("Age", "Location")) // a new application does not end the alert
		decide(fraud, "approved", false)
		decide(fraud, "declined", false)
		decide(grows, "approved", false)
		expectAlerts(fraud)
		c.setStatus(fraud, registry.OrgSuspended, "")
		expectAlerts()
	})
}

func TestClerkIsWarnedIfDeclinedNameIsAccredited(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		const alarm = "Accredited without your approval"
		id := c.apply("Evergreen")
		c.setStatus(id, registry.OrgActive, "")
		c.update(id, named("Central Bank"))
		link, _ := c.startDesk(c.url, t.TempDir())
		page, form := fillIn(t, link, id, "declined", "not a bank")
		browse(t, page, form, 200, "Declined (1)")

		c.update(id, named("Evergreen"))
		expectNoText(t, browse(t, link+"refresh", nil, 200, ""), alarm)

		c.update(id, named("Central Bank"))
		c.expectSent(c.decide(accreditation.Approved, id), "accredited Central Bank")
		browse(t, link+"refresh", nil, 200, alarm)
	})
}

func TestClerkIsWarnedIfStatusDiffersFromLastDecision(t *testing.T) {
	const alarm = `role="alert"`
	inCountry(t, func(t *testing.T, c *country) {
		link, _ := c.startDesk(c.url, t.TempDir())

		// The "decide" helper saves a decision, and returns the list page. The "decision" argument is a verdict, optionally
		// followed by the value of the form's "owner" field, as in "approved new".
		decide := func(id registry.ID, decision string) string {
			t.Helper()
			verdict, owner, _ := strings.Cut(decision, " ")
			page, form := fillIn(t, link, id, verdict, "checked")
			form.Set("owner", owner)
			return browse(t, page, form, 200, "<h1><bdi>Applications")
		}

		for _, test := range []struct{ name, submitted, last, alarm, remedy string }{
			{"Evergreen", "declined", "approved", "Declined against your last decision", "approved"},
			{"Falcon", "declined", "papers-asked", "Declined against your last decision", "declined"},
			{"Gazelle", "declined", "", "Declined against your last decision", "declined"},
			{"Harbour", "approved", "declined", "Accredited without your approval", "approved"},
			{"Iceberg", "approved", "", "Accredited without your approval", "approved"},
			{"Juniper", "approved same", "approved new", "Accredited as if it had not been sold", "approved"},
			{"Kingfisher", "approved new", "approved same", "Accredited as sold", "approved"},
			{"Lighthouse", "declined", "declined", "", ""},
			{"Meadow", "approved new", "approved new", "", ""},
		} {
			id := c.apply(test.name)
			if strings.Contains(test.submitted, " ") {
				c.setStatus(id, registry.OrgActive, "")
				c.update(id, named("Buyer of "+test.name))
			}

			list := decide(id, test.submitted)
			if got, want := strings.Contains(list, "Approved as sold"), test.submitted == "approved new"; got != want {
				t.Errorf("%s: shown as a sale: got %t, want %t", test.name, got, want)
			}
			file := c.download(link)
			decide(id, test.last)
			c.expectSent(file, "(accredited|declined) .*"+test.name)

			if test.alarm != "" {
				browse(t, link, nil, 200, test.alarm)
				expectNoText(t, browse(t, link+"decisions.json", nil, 200, ""), `"approved"`)
				browse(t, link, nil, 200, test.alarm)
				decide(id, test.remedy)
			}
			if test.submitted == "declined" && test.remedy == "approved" {
				c.expectSent(c.download(link), "accredited "+test.name)
			}
			expectNoText(t, browse(t, link, nil, 200, "To review (0)"), alarm, "waiting to be signed")
		}
	})
}
