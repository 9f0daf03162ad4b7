package login_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// The method cancel presses the Cancel button on the chooser page. Any extra arguments are additional form fields, as name-value
// pairs.
func (b *browser) cancel(page reply, extra ...string) reply {
	id := loginField.FindStringSubmatch(page.body)[1]
	return b.send(issuer+"/wallet", with(url.Values{"login": {id}, "cancel": {"1"}}, extra))
}

func TestCancelReturnsAccessDeniedAndEndsTheLogin(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	page := b.authorize()
	s.expectResponse(page, 200, `<button name="cancel"`)
	request, err := grant.ParseLink(b.chooseWallet(page, walletURL).Header.Get("Location"))
	if err != nil {
		t.Fatal(err)
	}

	s.expectResponse(s.browser().cancel(page), 400, "another browser")
	s.expectErrorRedirect(b.cancel(page, "redirect_uri", "https://other.example/"), "access_denied", "cancelled")
	if got := s.provider.Stats(); got.Denied != 1 {
		t.Errorf("got the stats %+v, want 1 denied", got)
	}

	// The wallet may still be open in another tab. Its approval must fail after the cancellation.
	s.expectResponse(b.send(approvalURL(s.alice, request, nil), nil), 400, "already been completed")

	posted := b.cancel(b.authorize("response_mode", "form_post"))
	s.expectResponse(posted, 200, `name="error" value="access_denied"`)
}

// The company's name must be HTML-escaped and isolated in <bdi>. A registry rejects names with direction marks, but accepts
// right-to-left letters.
func TestLoginPagesEscapeCompanyName(t *testing.T) {
	s := newFixture(t)
	s.expectResponse(s.browser().authorize(), 200, "<bdi>Shop</bdi>")

	s.config.ID = s.NewCompanyWithName("<b>Shop</b> \u05d0").ID
	s.restart()
	page := s.browser().send(issuer+"/answer?state=x", nil)
	s.expectResponse(page, 400, "<bdi>&lt;b&gt;Shop&lt;/b&gt; \u05d0</bdi>")
}

var linkTarget = regexp.MustCompile(`<a href="([^"]*)"`)

func TestErrorPageLinksOnlyToAccreditedDomain(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	b.header.Set("Referer", "https://other.example/")
	b.header.Set("X-Forwarded-Host", "other.example")

	for _, page := range []reply{
		b.authorize("redirect_uri", "https://other.example/back"),
		b.authorize("client_id", "nobody", "redirect_uri", "https://other.example/back"),
		b.send(issuer+"/answer?state=x&redirect_uri=https://other.example/", nil),
	} {
		links := linkTarget.FindAllStringSubmatch(page.body, -1)
		if len(links) != 1 || links[0][1] != "https://shop.example/" || strings.Contains(page.body, "other.example") {
			t.Errorf("want one link, to the company's domain, in\n%s", page.body)
		}
	}
}

// A connector responds with 404 at its own root URL, so a link to that URL would be a dead end.
func TestErrorPageDoesNotLinkToTheConnectorItself(t *testing.T) {
	s := newFixture(t)
	for issuer, wantLink := range map[string]bool{"https://shop.example": false, "https://id.shop.example": true} {
		s.config.Issuer = issuer
		s.restart()

		page := s.browser().send(issuer+"/answer?state=x", nil)
		s.expectResponse(page, 400, "<bdi>Shop</bdi>")
		if got := linkTarget.MatchString(page.body); got != wantLink {
			t.Errorf("issuer %s: the page has a link: got %v, want %v\n%s", issuer, got, wantLink, page.body)
		}
	}
}

func TestErrorPageDoesNotNameSuspendedCompany(t *testing.T) {
	s := newFixture(t)
	const expired = issuer + "/answer?state=x"
	s.expectResponse(s.browser().send(expired, nil), 400, "<bdi>Shop</bdi>")

	s.shop.PublishAccreditation(registry.OrgSuspended, 1)
	s.ExpireCaches()
	page := s.browser().send(expired, nil)
	if page.StatusCode != 400 || strings.Contains(page.body, "<bdi>") || linkTarget.MatchString(page.body) {
		t.Errorf("got %d, want 400 without the company's name and link:\n%s", page.StatusCode, page.body)
	}
}
