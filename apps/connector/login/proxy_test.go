package login_test

import (
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
)

// An image, fetch, frame or prefetch request must get a 403 and no cookie, and must not use up the wallet's response.
func TestSubresourceOrPrefetchCannotStartOrFinishLogin(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	type fetchHeaders struct{ dest, mode, purpose string }
	setFetchHeaders := func(h fetchHeaders) {
		b.header.Set("Sec-Fetch-Dest", h.dest)
		b.header.Set("Sec-Fetch-Mode", h.mode)
		b.header.Set("Sec-Purpose", h.purpose)
	}

	answer := approvalURL(s.alice, b.begin("openid"), nil)
	tests := []fetchHeaders{
		{dest: "image", mode: "no-cors"},
		{dest: "empty", mode: "cors"},
		{dest: "iframe", mode: "navigate"},
		{dest: "document", mode: "navigate", purpose: "prefetch;prerender"},
	}

	for _, request := range tests {
		setFetchHeaders(request)
		for _, r := range []reply{b.authorize(), b.send(answer, nil)} {
			s.expectResponse(r, 403, "in the background")
			if len(r.Cookies()) > 0 {
				t.Errorf("request %+v: got the cookies %v, want none", request, r.Cookies())
			}
		}
	}

	setFetchHeaders(fetchHeaders{}) // an older browser sends no Sec-Fetch headers
	b.header.Set("Accept", "image/webp,image/png,image/*;q=0.8,*/*;q=0.5")
	if r := b.authorize(); r.StatusCode != 403 || len(r.Cookies()) > 0 {
		t.Errorf("image request: got %d and the cookies %v, want 403 and none", r.StatusCode, r.Cookies())
	}

	// A silent check in a frame (prompt=none) gets the usual OpenID Connect error instead.
	b.header.Set("Accept", "text/html,image/webp,*/*;q=0.8")
	setFetchHeaders(fetchHeaders{dest: "iframe", mode: "navigate"})
	s.expectErrorRedirect(b.authorize("prompt", "none"), "login_required", "")

	// A tab, a service worker and Node's fetch can all log in.
	for _, request := range []fetchHeaders{{dest: "document", mode: "navigate"}, {dest: "empty", mode: "navigate"}, {mode: "cors"}} {
		setFetchHeaders(request)
		b.code(approvalURL(s.alice, b.begin("openid"), nil))
	}

	// The wallet response that was rejected in the background is still valid.
	b.code(answer)
}

// By default nginx allows about 4 KB of response headers, and 8 KB for each line of a request. A login must fit, even with the
// longest URLs and 1500 bytes of state and nonce. The test pads with slashes, because URL escaping makes each one three bytes
// long.
func TestHeadersFitNginxDefaultLimits(t *testing.T) {
	s := newFixture(t)
	long := func(url string) string { return url + strings.Repeat("/", grant.MaxURL-len(url)) }
	longCallback := long("https://shop.example/back")
	longWallet := long(walletURL)
	s.setApplications(customers.Application{ID: "shop", Secret: secret, RedirectURIs: []string{callback, longCallback}})
	s.restart()
	b := s.browser()

	// checkSizes checks the sizes of a response and of the request that follows it. It returns the redirect's target.
	checkSizes := func(r reply) string {
		t.Helper()
		var header strings.Builder
		rogue.Must(0, r.Header.Write(&header))
		to := r.Header.Get("Location")
		if refresh := regexp.MustCompile(`content="0; url=(.*?)"`).FindStringSubmatch(r.body); refresh != nil {
			to = html.UnescapeString(refresh[1])
		}
		cookies := fmt.Sprint(b.client.Jar.Cookies(rogue.Must(url.Parse(issuer))))
		if header.Len() > 4000 || len(cookies) > 7000 || len(to) > 8000 {
			t.Errorf("the header has %d bytes, the cookies have %d, and the address has %d, want at most 4000, 7000 and 8000", header.Len(), len(cookies), len(to))
		}
		return to
	}

	for _, size := range []struct{ state, nonce int }{{1499, 1}, {1, 1499}, {750, 750}} {
		state := strings.Repeat("/", size.state)
		nonce := strings.Repeat("/", size.nonce)
		for _, address := range []string{longWallet, walletURL} {
			page := b.authorize("redirect_uri", longCallback, "state", state, "nonce", nonce, "prompt", "select_account")
			checkSizes(page)
			request := rogue.Must(grant.ParseLink(checkSizes(b.chooseWallet(page, address))))
			response := b.send(approvalURL(s.alice, request, nil), nil)
			to := rogue.Must(url.Parse(checkSizes(response)))
			if !to.Query().Has("code") || to.Query().Get("state") != state {
				t.Fatalf("sizes %+v: got the redirect %s, want a code and the state", size, to)
			}
		}

		rogue.Must(grant.ParseLink(checkSizes(b.authorize("redirect_uri", longCallback, "state", state, "nonce", nonce)))) // a returning customer
		for range 10 {
			checkSizes(b.authorize())
		}
	}
}
