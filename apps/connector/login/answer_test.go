package login_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

func TestInvalidWalletResponsesAreRejected(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	bob := s.NewPassport()
	bobsGrant := s.storeAndGrant(bob, b.begin("openid email"))
	removed := s.alice.AddKey("grant-2", registry.UseGrant, jws.Ed25519)
	s.alice.Keys = s.alice.Keys[:len(s.alice.Keys)-1]
	s.alice.PublishChanges()

	// edited returns a wallet response in which Alice approves the request, after the given function has altered that request.
	edited := func(edit func(*grant.Request)) func(*grant.Request) string {
		return func(r *grant.Request) string {
			edit(r)
			return approvalURL(s.alice, r, nil)
		}
	}

	// Each case has the scopes to request besides openid, a substring of the expected error, and the wallet's response.
	tests := []struct {
		scope, refusal string
		answer         func(*grant.Request) string
	}{
		{"", "the person said no", (*grant.Request).Denied},
		{"", "expired", func(r *grant.Request) string {
			return rogue.Must(r.SignedIn(s.alice.Grant, nil, time.Now().Add(-time.Hour)))
		}},
		{"", "the sign-in is for " + string(s.vault.ID), edited(func(r *grant.Request) { r.Company = s.vault.ID })},
		{"", "nonce of another request", edited(func(r *grant.Request) { r.Nonce = s.browser().begin("openid").Nonce })},
		{"", "key-gone", func(r *grant.Request) string { return rogue.Must(r.SignedIn(removed, nil, time.Now())) }},
		{" email", "grant of another passport", func(r *grant.Request) string { return approvalURL(s.alice, r, bobsGrant) }},
		{" email", "no sign-in", func(r *grant.Request) string { return r.Approved(bobsGrant) }},
		{" email", "names no grant", func(r *grant.Request) string { return approvalURL(s.alice, r, nil) }},
		{" email address", "lacks", func(r *grant.Request) string { return approvalURL(bob, r, bobsGrant) }},
	}

	for _, c := range tests {
		request := b.begin("openid" + c.scope)
		s.expectErrorRedirect(b.send(c.answer(request), nil), "access_denied", c.refusal)
	}

	s.SetLookupFault(s.alice.ID, gatetest.RespondUnavailable)
	s.expectErrorRedirect(b.send(approvalURL(s.alice, b.begin("openid"), nil), nil), "temporarily_unavailable", "try again")
	if rows := append(s.rows("customer/"), s.rows("login/outcome/")...); len(rows) > 0 {
		t.Errorf("refused answers have left the rows %q, want none", rows)
	}
	if log := s.log.String(); strings.Contains(log, "did:") || !strings.Contains(log, "key-gone") {
		t.Errorf("got the log %q, want reasons and no identifier", log)
	}

	// Stats must report the first case as denied, the other eight as refused, and the registry outage as failed.
	if got := s.provider.Stats(); got.Denied != 1 || got.Refused != 8 || got.Failed != 1 || got.SignedIn != 0 {
		t.Errorf("got the stats %+v, want 1 denied, 8 refused, 1 failed and none signed in", got)
	}
}

func TestLoginCompletesOnceAndOnlyInOriginalBrowser(t *testing.T) {
	s := newFixture(t)
	const elsewhere = "started in another browser"
	otherBrowser, ownBrowser := s.browser(), s.browser()
	own := ownBrowser.begin("openid")

	// A wallet response that reaches the wrong browser invalidates its login, even across a restart.
	answer := approvalURL(s.alice, otherBrowser.begin("openid"), nil)
	s.expectResponse(ownBrowser.send(answer, nil), 400, elsewhere)
	s.restart()
	s.expectErrorRedirect(otherBrowser.send(answer, nil), "access_denied", "has reached another browser")
	s.expectResponse(ownBrowser.chooseWallet(otherBrowser.authorize(), walletURL), 400, elsewhere)
	if len(s.rows("customer/")) > 0 {
		t.Error("an invalidated login has made a customer")
	}

	// A wallet response works only once, even with a copy of the cookies.
	second := ownBrowser.begin("openid") // in another tab
	answer = approvalURL(s.alice, own, nil)
	twin := ownBrowser.clone()
	code := ownBrowser.code(answer)
	s.expectResponse(ownBrowser.send(answer, nil), 400, "already been completed")
	s.expectErrorRedirect(twin.send(answer, nil), "access_denied", "used before")
	s.expectResponse(s.redeem(code), 200, "id_token") // the reload did not invalidate the code
	ownBrowser.code(approvalURL(s.alice, second, nil))

	// Unknown and expired logins fail.
	s.expectResponse(ownBrowser.send(issuer+"/answer?state=x", nil), 400, elsewhere)
	late := ownBrowser.begin("openid")
	s.advanceClock(time.Hour)
	s.expectResponse(ownBrowser.send(approvalURL(s.alice, late, nil), nil), 400, "has expired")
}

// expectLoginsRefused changes the company's accreditation during a login. That login and a new one must both fail.
func (s *fixture) expectLoginsRefused(status registry.OrgStatus, epoch uint64, refusal string) {
	b := s.browser()
	underWay := b.begin("openid")
	s.shop.PublishAccreditation(status, epoch)
	query := s.callbackQuery(b.send(approvalURL(s.alice, underWay, nil), nil))
	if query.Has("code") || !strings.Contains(query.Get("error_description"), refusal) {
		s.Errorf("login in progress: the application got %v, want no code and the error %q", query, refusal)
	}
	s.expectErrorRedirect(b.authorize(), "unauthorized_client", refusal)
}

func TestLoginFailsForSuspendedCompany(t *testing.T) {
	newFixture(t).expectLoginsRefused(registry.OrgSuspended, 1, "is suspended")
}

func TestLoginFailsAfterOwnershipChange(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	old := s.storeAndGrant(s.alice, b.begin("openid email"))
	s.expectLoginsRefused(registry.OrgActive, 2, "is in ownership epoch 2")

	s.config.Epoch = 2 // the new owner's connector
	s.restart()
	s.signIn()
	s.ExpireCaches()
	s.expectErrorRedirect(b.send(approvalURL(s.alice, b.begin("openid email"), old), nil), "access_denied", "epoch-changed")
}

func TestAnonymousRequestsDoNotFillTheStore(t *testing.T) {
	s := newFixture(t)
	b := s.browser()
	var answers []string
	for range 420 {
		answers = append(answers, b.begin("openid").Denied())
	}

	if cookies := fmt.Sprint(b.client.Jar.Cookies(rogue.Must(url.Parse(issuer)))); len(cookies) > 4000 {
		t.Errorf("the browser has %d bytes of cookies, want at most 4000", len(cookies))
	}

	// Each wallet response that arrives in the wrong browser may store a row to invalidate its login. The argument "want" is the
	// expected number of rows.
	sendAnswersFrom := func(address func(int) string, want int) {
		t.Helper()
		stranger := s.browser()
		for i, answer := range answers {
			stranger.address = address(i)
			stranger.send(answer, nil)
		}
		if n := len(s.rows("login/outcome/")); n != want {
			t.Errorf("there are %d rows, want %d", n, want)
		}
	}

	if len(s.rows("login/outcome/")) > 0 {
		t.Error("logins that nobody has answered have rows")
	}

	// One address can cause only a few rows, and is rate-limited.
	sendAnswersFrom(func(int) string { return "192.0.2.1:1" }, 10)
	b.address = "192.0.2.1:1"
	for i := 0; b.authorize().StatusCode != 429; i++ {
		if i > 1000 {
			t.Fatal("one address has no limit")
		}
	}

	// All addresses share a rate limit of 400 responses. The responses to the ten logins above are sent again. They count against
	// the limit a second time, but add no rows. The total is therefore 400 - 10 = 390 rows.
	sendAnswersFrom(func(i int) string { return fmt.Sprintf("198.18.%d.%d:1", i/256, i%256) }, 390)

	// A genuine wallet response in the wrong browser still invalidates its login when the rate limits are exhausted.
	otherBrowser, ownBrowser := s.browser(), s.browser()
	ownBrowser.address = "192.0.2.2:1"
	answer := approvalURL(s.alice, otherBrowser.begin("openid"), nil)
	for _, spent := range answers[:11] {
		ownBrowser.send(spent, nil)
	}

	ownBrowser.send(answer, nil)
	s.expectErrorRedirect(otherBrowser.send(answer, nil), "access_denied", "has reached another browser")

	// New logins remove the expired rows.
	s.advanceClock(3 * time.Hour)
	for range 15 {
		s.signIn()
	}

	if n := len(s.rows("login/outcome/")); n != 15 {
		t.Errorf("there are %d rows, want the old ones to be gone", n)
	}
}

// Both scopes cover the same data under the same grant, but only "address" has the action Subscribe.
func TestSubscriptionIsCreatedOnlyIfScopeAllowsIt(t *testing.T) {
	s := newFixture(t)
	subscribing := scope()
	subscribing.Actions = []grant.Action{grant.Read, grant.Subscribe}
	s.config.Scopes["address"] = subscribing
	s.config.Scopes["kept"] = scope("address")
	s.restart()
	b := s.browser()
	g := s.storeAndGrant(s.alice, b.begin("openid address"))

	for _, name := range []string{"kept", "address"} {
		b.code(approvalURL(s.alice, b.begin("openid "+name), g))
		got := rogue.Must(s.config.Store.Customer(t.Context(), "shop", s.alice.ID)).Permissions[0].Subscribed
		if got != (name == "address") {
			t.Errorf("after the scope %s, subscribed is %v, want %v", name, got, !got)
		}
	}
}
