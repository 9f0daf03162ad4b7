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
