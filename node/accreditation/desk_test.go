package accreditation_test

import (
	"net/url"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

func TestClerkCanTurnApplicationIntoSignedDecision(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		sold := c.apply("Seller")
		c.setStatus(sold, registry.OrgActive, "")
		c.update(sold, named("Buyer"))
		firm := c.apply("Firm 1")
		c.apply("Silent", atDomain(localDomain(t, neverAnswers)))

		dir := t.TempDir()
		link, stop := c.startDesk(c.url, dir)
		token := path.Base(link)
		home := strings.TrimSuffix(link, token+"/")
		browse(t, link, nil, 200, "Domain not checked yet")
		open := func(id registry.ID, verdict, note string) (string, url.Values) {
			return fillIn(t, link, id, verdict, note)
		}

		// The server rejects requests that lack the secret link's token, or that come from another site.
		page, form := open(firm, "approved", "seen")
		browse(t, home, nil, 403, "full link")
		browse(t, home+strings.Repeat("A", 26)+"/application?id="+string(firm), form, 403, "full link")
		browse(t, link, nil, 403, "loopback", "Host", "rebound.example")
		browse(t, page, form, 403, "", "Sec-Fetch-Site", "same-site")
		browse(t, page, form, 403, "", "Origin", "https://other.example")

		// A decision is rejected if the application has changed, or has a new warning, since the clerk opened it.
		c.update(firm, using("Location"))
		browse(t, page, form, 409, "has changed since you opened it")
		page, form = open(firm, "approved", "")
		c.apply("Firm 1", using("Location")) // a different use, since an identical record would get the same ID
		browse(t, link+"refresh", nil, 200, "To review (4)")
		browse(t, page, form, 409, "Review each warning")

		// Declining requires a reason. The reason used here needs escaping in HTML and in CSV.
		page, form = open(firm, "declined", "")
		browse(t, page, form, 409, "Enter your reason")
		form.Set("note", "=1+1 <b>")
		browse(t, page, form, 200, "Declined (1)")

		// Approving a company as sold raises its epoch.
		page, form = open(sold, "approved", "")
		browse(t, page, form, 409, "Say whether the organisation has the same owner")
		form.Set("owner", "new")
		browse(t, page, form, 200, "Approved (1)")

		// The link's token and the decisions survive a restart.
		stop()
		c.domainFile.Store(new(string(firm)))
		link, _ = c.startDesk(c.url, dir)
		if again := path.Base(link); again != token {
			t.Errorf("the link's token has changed to %s, want %s", again, token)
		}

		browse(t, link+"?q=firm+%3Cb", nil, 200, "=1&#43;1 &lt;b&gt;")
		browse(t, link+"queue.csv", nil, 200, ",declined,'=1+1 <b>")

		// The signer sees the warnings that have come up since the decision.
		c.apply("Buyer Ltd")
		browse(t, link+"application?check&id="+string(sold), nil, 200, "Domain not confirmed")
		signed := c.download(link)
		expectMatch(t, prompt(signed), `(?s)since the decision: its name looks like.*`+
			`since the decision: .*does not list.*epoch rises to 2.*is declined.*"Firm 1"`)
		c.expectSent(signed, "accredited Buyer\ndeclined Firm 1")
		c.expectShown(sold, "Buyer: active, epoch 2")

		// A declined company that changes its record returns to the queue.
		c.update(firm, named("Firm 2"))
		browse(t, link+"refresh", nil, 200, "Changed since your decision")
		browse(t, link+"application?id="+string(firm), nil, 200, "CHANGED, was &#34;Firm 1")
	})
}

func TestClerkPageRejectsStaleForm(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		id := c.apply("Evergreen")
		link, _ := c.startDesk(c.url, t.TempDir())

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

func TestClerkPageKeepsNoteIfSavingFails(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		const shown = ">first line\nsecond line</textarea>"
		id := c.apply("Evergreen")
		proxy := c.newSlowList()
		link, _ := c.startDesk(proxy.url, t.TempDir())
		page, form := fillIn(t, link, id, "declined", "first line\nsecond line")

		requests := c.domainRequests.Load()
		form.Set("check", "")
		browse(t, page, form, 200, shown)
		browse(t, link, nil, 200, "Declined (0)")
		if c.domainRequests.Load() == requests {
			t.Error("the domain was not checked again")
		}

		form.Del("check")
		proxy.down.Store(true)
		expectMatch(t, browse(t, page, form, 503, shown), `(?s)Evergreen.*Your decision: <b>Decline</b>`)
		proxy.down.Store(false)
		browse(t, page, form, 200, "Declined (1)")

		// The company is accredited while the form is open, so the error page has no form. It must still show the note.
		other := c.apply("Oakwood")
		page, form = fillIn(t, link, other, "declined", "first line\nsecond line")
		c.setStatus(other, registry.OrgActive, "")
		browse(t, page, form, 409, shown)
	})
}

func TestClerkCanFindSubmittedDecisions(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		good := c.apply("Evergreen")
		bad := c.apply("Falcon")
		link, _ := c.startDesk(c.url, t.TempDir())
		page, form := fillIn(t, link, good, "approved", "extract 4711")
		browse(t, page, form, 200, "Approved (1)")
		page, form = fillIn(t, link, bad, "declined", "no papers")
		browse(t, page, form, 200, "2 decisions are waiting")

		c.expectSent(c.download(link), "accredited Evergreen\ndeclined Falcon")
		expectNoText(t, browse(t, link, nil, 200, "Approved (0)"), "waiting to be signed")

		browse(t, link+"?q=evergreen", nil, 200, "extract 4711")
		expectNoText(t, browse(t, link+"?q=papers", nil, 200, `<div class="note">Declined ·`), "Evergreen")
		browse(t, link+"?q=anna@firm", nil, 200, "2 applications found")

		c.setStatus(good, registry.OrgRevoked, "")
		browse(t, link+"application?id="+string(good), nil, 200, "extract 4711")
		c.submit(rogue.Must(wallet.Deactivate(c.history(bad)).Sign(c.companyKey, time.Now())).Bytes())
		browse(t, link+"refresh?q=falcon", nil, 200, "No longer listed")
	})
}

func TestClerkPageRejectsFormWithoutVerdict(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		link, _ := c.startDesk(c.url, t.TempDir())
		id := c.apply("Nomad", atDomain(""), using())
		page, form := fillIn(t, link, id, "", "")
		form.Del("verdict")

		_, firstButton, _ := strings.Cut(browse(t, page, form, 409, "Choose one of the decisions"), "<button")
		if !strings.HasPrefix(firstButton, " hidden>") {
			t.Errorf("Enter presses <button%.60s, want a button without a verdict", firstButton)
		}
	})
}
