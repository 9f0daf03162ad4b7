package login_test

import (
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/apps/connector/customers"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
)

func TestBackgroundRequestsCannotStartOrFinishLogin(t *testing.T) {
	s := newScene(t)
	b := s.browser()
	as := func(request [3]string) {
		for i, name := range []string{"Sec-Fetch-Dest", "Sec-Fetch-Mode", "Sec-Purpose"} {
			b.header.Set(name, request[i])
		}
	}
	answer := yes(s.alice, b.begin("openid"), nil)
	for _, request := range [][3]string{{"image", "no-cors"}, {"empty", "cors"}, {"iframe", "navigate"},
		{"document", "navigate", "prefetch;prerender"}} {
		as(request)
		for _, r := range []reply{b.authorize(), b.send(answer, nil)} {
			s.says(r, 403, "in the background")
			if len(r.Cookies()) > 0 {
				t.Errorf("%v sets %v", request, r.Cookies())
			}
		}
	}
	as([3]string{}) // an older browser
	b.header.Set("Accept", "image/webp,image/png,image/*;q=0.8,*/*;q=0.5")
	if r := b.authorize(); r.StatusCode != 403 || len(r.Cookies()) > 0 {
		t.Errorf("a picture gets %d and %v", r.StatusCode, r.Cookies())
	}
	b.header.Set("Accept", "text/html,image/webp,*/*;q=0.8")
	as([3]string{"iframe", "navigate"})
	s.turnedBack(b.authorize("prompt", "none"), "login_required", "")
	// A tab, a service worker, and Node's fetch.
	for _, request := range [][3]string{{"document", "navigate"}, {"empty", "navigate"}, {"", "cors"}} {
		as(request)
		b.code(yes(s.alice, b.begin("openid"), nil))
	}
	b.code(answer)
}

func TestHeadersStayWithinTheDefaultsOfNginx(t *testing.T) {
	s := newScene(t)
	long := func(url string) string { return url + strings.Repeat("/", grant.MaxURL-len(url)) }
	back, hers := long("https://shop.example/back"), long(wallet)
	s.list(customers.Application{ID: "shop", Secret: secret, RedirectURIs: []string{callback, back}})
	s.restart()
	b := s.browser()
	// next checks both directions, and returns where the reply leads.
	next := func(r reply) string {
		t.Helper()
		var header strings.Builder
		rogue.Must(0, r.Header.Write(&header))
		to := r.Header.Get("Location")
		if refresh := regexp.MustCompile(`content="0; url=(.*?)"`).FindStringSubmatch(r.body); refresh != nil {
			to = html.UnescapeString(refresh[1])
		}
		cookies := fmt.Sprint(b.client.Jar.Cookies(rogue.Must(url.Parse(issuer))))
		if header.Len() > 4000 || len(cookies) > 7000 || len(to) > 8000 {
			t.Errorf("the header has %d bytes, the cookies have %d, and the address has %d", header.Len(), len(cookies), len(to))
		}
		return to
	}
	for _, size := range [][2]int{{1499, 1}, {1, 1499}, {750, 750}} {
		state, nonce := strings.Repeat("/", size[0]), strings.Repeat("/", size[1])
		for _, address := range []string{hers, wallet} {
			page := b.authorize("redirect_uri", back, "state", state, "nonce", nonce, "prompt", "select_account")
			next(page)
			request := rogue.Must(grant.ParseLink(next(b.choose(page, address))))
			if to := rogue.Must(url.Parse(next(b.send(yes(s.alice, request, nil), nil)))); !to.Query().Has("code") ||
				to.Query().Get("state") != state {
				t.Fatal(to)
			}
		}
		rogue.Must(grant.ParseLink(next(b.authorize("redirect_uri", back, "state", state, "nonce", nonce)))) // she returns
		for range 10 {
			next(b.authorize())
		}
	}
}
