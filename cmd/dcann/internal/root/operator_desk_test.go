package root

import (
	"strings"
	"testing"
)

func expectNoText(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(page, text) {
			t.Errorf("want no %q in\n%s", text, page)
		}
	}
}

func TestDeskRefusesFormFromBeforeAnotherDecision(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		id := a.apply("Evergreen")
		link, _ := startDesk(t, a.registryProxy.URL, a.file("desk"), freeAddress(t))

		page, stale := fillIn(t, link, id, "approved", "looks fine")
		_, form := fillIn(t, link, id, "declined", "suspect-forgery")
		browse(t, page, form, 200, "Declined (1)")
		browse(t, page, form, 200, "Declined (1)") // a double click
		got := browse(t, page, stale, 409, "Another decision was saved")
		browse(t, link+"decisions.json", nil, 200, `"declined"`)

		if !strings.Contains(got, ">looks fine</textarea>") {
			t.Errorf("the typed note is lost:\n%s", got)
		}
		_, mail, _ := strings.Cut(got, `href="mailto:anna@firm.example`)
		if mail, _, _ = strings.Cut(mail, `"`); mail == "" || strings.Contains(mail, "forgery") {
			t.Errorf("the e-mail link ends in %q, want a subject and no private note", mail)
		}
	})
}

func TestDeskKeepsTypedNote(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const shown = ">first line\nsecond line</textarea>"
		a := newApplicants(t)
		id := a.apply("Evergreen")
		registry := newSlowList(t, a.registryProxy.URL)
		link, _ := startDesk(t, registry.url, a.file("desk"), freeAddress(t))
		page, form := fillIn(t, link, id, "declined", "first line\nsecond line")

		requests := a.domainRequests.Load()
		form.Set("check", "")
		browse(t, page, form, 200, shown)
		browse(t, link, nil, 200, "Declined (0)")
		if a.domainRequests.Load() == requests {
			t.Error("the domain was not checked again")
		}

		form.Del("check")
		registry.down.Store(true)
		browse(t, page, form, 503, shown)
		registry.down.Store(false)
		browse(t, page, form, 200, "Declined (1)")
	})
}

func TestDeskFindsSubmittedDecisions(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		good := a.apply("Evergreen")
		bad := a.apply("Falcon")
		link, _ := startDesk(t, a.registryProxy.URL, a.file("desk"), freeAddress(t))
		page, form := fillIn(t, link, good, "approved", "extract 4711")
		browse(t, page, form, 200, "Approved (1)")
		page, form = fillIn(t, link, bad, "declined", "no papers")
		browse(t, page, form, 200, "2 decisions are waiting")

		file := a.writeFile("decisions.json", browse(t, link+"decisions.json", nil, 200, ""))
		a.mustRun("sign", "--yes", "--key", a.key, "--out", a.file("signed.json"), file)
		a.mustRun("submit", a.file("signed.json"))
		expectNoText(t, browse(t, link, nil, 200, "Approved (0)"), "waiting to be signed")

		browse(t, link+"?q=evergreen", nil, 200, "extract 4711")
		expectNoText(t, browse(t, link+"?q=papers", nil, 200, `<div class="note">Declined ·`), "Evergreen")
		browse(t, link+"?q=anna@firm", nil, 200, "2 applications found")

		a.setStatus(good, "revoked")
		browse(t, link+"application?id="+good, nil, 200, "extract 4711")
		a.mustRun("org", "deactivate", "--key", a.file("org.pem"), "--yes", bad)
		browse(t, link+"refresh?q=falcon", nil, 200, "No longer listed")
	})
}

func TestDeskRaisesAlarmOnlyForDeclinedIdentity(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const alarm = "Accredited without your approval"
		a := newApplicants(t)
		id := a.apply("Evergreen")
		a.setStatus(id, "active")
		a.update(id, "--name", "Central Bank")
		link, _ := startDesk(t, a.registryProxy.URL, a.file("desk"), freeAddress(t))
		page, form := fillIn(t, link, id, "declined", "not a bank")
		browse(t, page, form, 200, "Declined (1)")

		a.update(id, "--name", "Evergreen")
		expectNoText(t, browse(t, link+"refresh", nil, 200, ""), alarm)

		a.update(id, "--name", "Central Bank")
		a.mustRun("org", "accredit", "--accreditation-key", a.key, "--yes", "--same-owner", id)
		browse(t, link+"refresh", nil, 200, alarm)
	})
}

// deskClerk decides one application on the clerk's page.
type deskClerk struct {
	*applicants
	t        *testing.T
	link, id string
}

// decide saves a decision such as "approved", or "approved new" with the answer about the owner. It returns the list.
func (c deskClerk) decide(decision string) string {
	c.t.Helper()
	verdict, owner, _ := strings.Cut(decision, " ")
	page, form := fillIn(c.t, c.link, c.id, verdict, "checked")
	form.Set("owner", owner)
	return browse(c.t, page, form, 200, "<h1><bdi>Applications")
}

// download signs the decisions, and returns their file.
func (c deskClerk) download(name string) string {
	file := c.writeFile(name+".json", browse(c.t, c.link+"decisions.json", nil, 200, ""))
	c.mustRun("sign", "--yes", "--key", c.key, "--out", file+".signed", file)
	return file + ".signed"
}

func TestDeskRaisesAlarmForEachReplacedDecision(t *testing.T) {
	const alarm = `role="alert"`
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		link, _ := startDesk(t, a.registryProxy.URL, a.file("desk"), freeAddress(t))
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
			c := deskClerk{a, t, link, a.apply(test.name)}
			if strings.Contains(test.submitted, " ") {
				a.setStatus(c.id, "active")
				a.update(c.id, "--name", "Buyer of "+test.name)
			}

			list := c.decide(test.submitted)
			if got, want := strings.Contains(list, "Approved as sold"), test.submitted == "approved new"; got != want {
				t.Errorf("%s: shown as a sale: got %t, want %t", test.name, got, want)
			}
			file := c.download(test.name)
			c.decide(test.last)
			a.mustRun("submit", file)

			if test.alarm != "" {
				browse(t, link, nil, 200, test.alarm)
				expectNoText(t, browse(t, link+"decisions.json", nil, 200, ""), `"approved"`)
				browse(t, link, nil, 200, test.alarm)
				c.decide(test.remedy)
			}
			if test.submitted == "declined" && test.remedy == "approved" {
				a.expect(0, "accredited +"+test.name, "submit", c.download(test.name+"-again"))
			}
			expectNoText(t, browse(t, link, nil, 200, "To review (0)"), alarm, "waiting to be signed")
		}
	})
}

// The command in the alarm ends the permissions that a sold company has kept by mistake.
func TestDeskAlarmEndsOnceTheSaleIsInForce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		link, _ := startDesk(t, a.registryProxy.URL, a.file("desk"), freeAddress(t))
		c := deskClerk{a, t, link, a.apply("Evergreen")}
		a.setStatus(c.id, "active")
		a.update(c.id, "--name", "Buyer")
		c.decide("approved same")
		file := c.download("same")
		c.decide("approved new")
		a.mustRun("submit", file)

		_, command, _ := strings.Cut(browse(t, link, nil, 200, "--epoch 2"), "<code>dcann ")
		command, _, _ = strings.Cut(command, "</code>")
		a.mustRun(append(strings.Fields(strings.Replace(command, "KEY_FILE", a.key, 1)), "--yes")...)
		expectNoText(t, browse(t, link+"refresh", nil, 200, ""), `role="alert"`)
	})
}

func TestDeskSavesOnlyAChosenDecision(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		link, _ := startDesk(t, a.registryProxy.URL, a.file("desk"), freeAddress(t))
		id := a.mustRun("org", "create", "--rotation", a.file("org.pem"), "--name", "Nomad", "--role", "recipient")
		page, form := fillIn(t, link, id, "", "")
		form.Del("verdict")

		_, firstButton, _ := strings.Cut(browse(t, page, form, 409, "Choose one of the decisions"), "<button")
		if !strings.HasPrefix(firstButton, " hidden>") {
			t.Errorf("Enter presses <button%.60s, want a button without a verdict", firstButton)
		}
	})
}
