package grant_test

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// The table of format test cases for grants and assertions is in apps/gate/testdata.

// validFacts returns facts under which Check allows a read with the example grant.
func validFacts() *grant.Facts {
	holder := recordOf(alice, registry.UseGrant)
	holder.Strands = []registry.Digest{"digest"}
	return &grant.Facts{
		Now:      now,
		Deposit:  grant.Deposit{Time: now.Unix(), Key: alice.Key.Public().Multikey()},
		Path:     "s/8f3c",
		Action:   grant.Read,
		TokenKey: shop.Key.Public().Multikey(),
		Strands:  []grant.Strand{{Digest: "digest", Class: []string{purchases}}, {Digest: "earlier", Class: []string{health}}},
		Holder:   grant.Party{Record: holder},
		Grantee:  shopParty(),
		Provider: grant.Party{
			Record:    &registry.Record{Roles: []registry.Role{registry.RoleProvider}},
			OrgStatus: registry.OrgActive,
		},
	}
}

// The test adds faults cumulatively, from the lowest-priority reason to the highest. Each new fault must take precedence over all
// earlier ones.
func TestCheckReturnsHighestPriorityReason(t *testing.T) {
	g := exampleGrant()
	f := validFacts()
	unproved := func(r grant.Reason) *grant.Error { return grant.Errorf(r, "no proof") }

	cases := []struct {
		want  grant.Reason
		fault func()
	}{
		{"", func() {}},
		// The example grant allows four accesses in 30 days, and lasts for 90 days.
		{grant.TooFrequent, func() { f.Accesses.Recent = []int64{now.Unix() - 9000, now.Unix(), now.Unix(), now.Unix()} }},
		{grant.ClassChanged, func() { f.Strands[1].Digest = "digest" }},
		{grant.StrandGone, func() { f.Strands = nil }},
		{grant.KeyGone, func() { f.Holder.Record.Keys[0].Retired = new(now.Unix() - 1) }},
		{grant.PassportInactive, func() { f.Holder.Record = nil }},
		{grant.PassportMoving, func() { f.Holder.Moving = true }},
		{grant.UseNotAccredited, func() { f.Grantee.Uses[0].Max.Life = 89 }},
		{grant.EpochChanged, func() { f.Grantee.Epoch++ }},
		{grant.GranteeInactive, func() { f.Grantee.OrgStatus = registry.OrgPending }},
		{grant.ProviderInactive, func() { f.Provider.OrgStatus = registry.OrgSuspended }},
		{grant.Unverifiable, func() { f.Provider.Unproved = unproved(grant.Unverifiable) }},
		{grant.CountrySuspended, func() { f.Grantee.Unproved = unproved(grant.CountrySuspended) }},
		{grant.CountryUnreachable, func() { f.Holder.Unproved = unproved(grant.CountryUnreachable) }},
		{grant.OutsideGrant, func() { f.Action = grant.Append }},
		{grant.Paused, func() { f.Deposit.Stopped = grant.Paused }},
		{grant.Expired, func() { f.Now = time.Unix(g.Exp, 0) }},
		{grant.Replaced, func() { f.Deposit.Stopped = grant.Replaced }},
		{grant.Revoked, func() { f.Deposit.Stopped = grant.Revoked }},
	}

	for _, step := range cases {
		step.fault()
		if err := grant.Check(&g.Content, f); grant.ReasonOf(err) != step.want {
			t.Fatalf("%q (%v), want %q", grant.ReasonOf(err), err, step.want)
		}
	}
}

// Accesses stores only the last few access times. Check must reach the same decisions as a model that keeps all of them.
func TestFrequencyLimitMatchesReferenceModel(t *testing.T) {
	base := exampleGrant().Content
	rapid.Check(t, func(t *rapid.T) {
		g := base
		f := validFacts()
		g.Actions = []grant.Action{grant.Read, grant.Append}

		g.Frequency = registry.Frequency{
			N:   rapid.IntRange(1, 4).Draw(t, "n"),
			Per: registry.Days(rapid.IntRange(1, 3).Draw(t, "days")),
		}

		var all []time.Time
		var lastRead time.Time

		// The pauses, in seconds, are close to the one-hour and one-day boundaries.
		for _, pause := range rapid.SliceOfN(rapid.SampledFrom([]int{0, 1, 3599, 3600, 82800, 86400}), 1, 40).Draw(t, "pauses") {
			f.Now = f.Now.Add(time.Duration(pause) * time.Second)
			f.Action = rapid.SampledFrom(g.Actions).Draw(t, "action")
			inWindow := 0
			for _, at := range all {
				if f.Now.Sub(at) < g.Frequency.Per.Duration() {
					inWindow++
				}
			}

			// Reads within an hour of a counted read belong to the same access.
			sameAccess := f.Action == grant.Read && f.Now.Sub(lastRead) < time.Hour
			err := grant.Check(&g, f)
			if wantAllowed := sameAccess || inWindow < g.Frequency.N; (err == nil) != wantAllowed {
				t.Fatalf("%d accesses in the window: got %v, want allowed: %t", inWindow, err, wantAllowed)
			}
			if err == nil && !sameAccess {
				all = append(all, f.Now)
				f.Accesses = f.Accesses.Add(f.Action, g.Frequency, f.Now)
				if f.Action == grant.Read {
					lastRead = f.Now
				}
			}
		}
	})
}

// A request must be unexpired, signed by a current key of an active company, and within that company's accreditation. The
// shop is accredited for purchases for up to 90 days, and the request is valid for ten minutes.
func TestExpiredForgedOrUnaccreditedRequestIsRejected(t *testing.T) {
	cases := []struct {
		name string
		edit func(*grant.Ask, *grant.Party, *time.Time)
		want error
	}{
		{"good", func(*grant.Ask, *grant.Party, *time.Time) {}, nil},
		{
			"suspended",
			func(_ *grant.Ask, p *grant.Party, _ *time.Time) { p.OrgStatus = registry.OrgSuspended },
			grant.GranteeInactive,
		},
		{"forged", func(_ *grant.Ask, p *grant.Party, _ *time.Time) {
			p.Record.Keys[0].Key = seededKey(1).Public().Multikey()
		}, registry.BadSignature},
		{
			"key retired",
			func(_ *grant.Ask, p *grant.Party, _ *time.Time) { p.Record.Keys[0].Retired = new(int64(1)) },
			grant.KeyGone,
		},
		{"expired", func(_ *grant.Ask, _ *grant.Party, at *time.Time) { *at = at.Add(time.Hour) }, registry.Invalid},
		{"another class", func(a *grant.Ask, _ *grant.Party, _ *time.Time) { a.Class = []string{health} }, grant.UseNotAccredited},
		{"too long", func(a *grant.Ask, _ *grant.Party, _ *time.Time) { a.Life = 91 }, grant.UseNotAccredited},
		{"no domain", func(_ *grant.Ask, p *grant.Party, _ *time.Time) { p.Record.Domain = "" }, registry.Forbidden},
	}
	for _, c := range cases {
		a := exampleAsk()
		p := shopParty()
		at := now
		c.edit(&a, &p, &at)
		if err := must(a.Sign(shop, now, 10*time.Minute)).Check(p, at); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, err, c.want)
		}
	}
}

// A redirect must use https on the company's domain or a subdomain, without a fragment. For localhost, it must use http and
// the same port.
func TestRedirectMustStayOnCompanyDomain(t *testing.T) {
	for domain, cases := range map[string]map[string]bool{
		"shop.example": {
			"https://shop.example/":                 true,
			"https://eu.Shop.example:8443/a?b=c":    true,
			"https://myshop.example/":               false,
			"https://shop.example.evil.example/":    false,
			"https://shop.example@evil.example/":    false,
			"http://shop.example/":                  false,
			`https://evil.example\.shop.example/`:   false,
			"https://evil.example#.shop.example":    false,
			"https://shop.example/#a":               false,
			"javascript://shop.example/%0aalert(1)": false,
			"//shop.example/":                       false,
			"http://localhost:80/":                  false,
		},
		"localhost:8080": {"http://localhost:8080/back": true, "http://localhost:8081/": false, "https://localhost:8080/": false},
	} {
		for address, good := range cases {
			a := exampleAsk()
			p := shopParty()
			a.RedirectURI, p.Record.Domain = address, domain
			r, err := a.Sign(shop, now, time.Minute)
			if err == nil {
				err = r.Check(p, now)
			}
			if (err == nil) != good {
				t.Errorf("redirect to %s for the domain %s: got error %v, want valid: %t", address, domain, err, good)
			}
		}
	}
}

func TestParseRequestValidatesHeaderAndPayload(t *testing.T) {
	payload := string(must(jws.DecodeBase64(strings.Split(exampleRequest().Text(), ".")[1])))

	// Each case sets the header, or replaces the text c.old with c.new in the payload.
	cases := []struct{ header, old, new, wantText string }{
		// This one is valid: EdDSA is accepted as the algorithm's name, and other OAuth members are ignored.
		{header: `"alg":"EdDSA","kid":"sign-1"`, old: `"state"`, new: `"scope":"openid","nbf":1.5,"state"`},
		{header: `"alg":"Ed25519","kid":"sign-1","typ":"dcann-grant+jwt"`, wantText: "header.typ"},
		{header: `"alg":"none","kid":"sign-1"`, wantText: "header.alg"},
		{header: "", old: "urn:dcann:wallet", new: "https://vault.example/", wantText: "aud"},
		{header: "", old: `"response_type":"none"`, new: `"response_type":"code"`, wantText: "response_type"},
		{header: "", old: `"retention"`, new: `"retension"`, wantText: "unknown member"},
		{header: "", old: "urn:dcann:strand", new: "payment", wantText: "type"},
		{header: "", old: `"life":"P90D"`, new: `"life":"P398D"`, wantText: "life"},
		{header: "", old: `"nonce":"nonce-1"`, new: `"nonce":"a\u001b"`, wantText: "nonce"},
		{header: "", old: `"state":"state-1"`, new: `"state":"a","state":"b"`, wantText: "duplicate"},
	}

	for _, c := range cases {
		if c.header == "" {
			c.header = `"alg":"Ed25519","kid":"sign-1"`
		}
		input := jws.EncodeBase64([]byte("{"+c.header+"}")) + "." + jws.EncodeBase64([]byte(strings.Replace(payload, c.old, c.new, 1)))
		r, err := grant.ParseRequest(input + "." + jws.EncodeBase64(must(shop.Key.Sign([]byte(input)))))
		if err == nil {
			err = r.Check(shopParty(), now)
		}
		if (err == nil) != (c.wantText == "") || !strings.Contains(fmt.Sprint(err), c.wantText) {
			t.Errorf("%s %s: got %v, want %q", c.header, c.new, err, c.wantText)
		}
	}
}

// ParseLink finds the request despite brackets, quotes, a byte order mark, a line break or a tracking parameter.
func TestParseLinkToleratesCopyAndPaste(t *testing.T) {
	r := exampleRequest()
	link := r.Link("https://wallet.example/")
	for _, text := range []string{
		link, r.Text(), " <" + link + ">.\r\n", "\ufeff“" + link + "”", link[:70] + "\r\n  " + link[70:],
		link + "&utm=1",
	} {
		if got, err := grant.ParseLink(text); err != nil || got.Text() != r.Text() {
			t.Errorf("ParseLink(%q) did not return the request: %v", text, err)
		}
	}

	for _, cut := range []string{link[:400], link[:len(link)-10]} {
		if _, err := grant.ParseLink(cut); err == nil || !strings.Contains(err.Error(), "cut off") {
			t.Errorf("truncated link: got %v, want an error that says it is cut off", err)
		}
	}

	if _, err := grant.ParseLink("https://wallet.example/"); err == nil || !strings.Contains(err.Error(), "#request=") {
		t.Errorf("link without a fragment: got %v, want an error that names #request=", err)
	}
}

// The redirect for a denial keeps the company's own query, and returns the state without letting it inject parameters.
func TestDenialURLEscapesStateParameter(t *testing.T) {
	a := exampleAsk()
	a.RedirectURI = "https://shop.example/back?from=mail"
	a.State = "a&grant=x #y"
	q := must(url.Parse(must(a.Sign(shop, now, time.Minute)).Denied())).Query()
	switch {
	case q.Get("state") != a.State:
		t.Errorf("query of the redirect: Get('state') = %v, want %v", q.Get("state"), a.State)
	case q.Get("from") != "mail":
		t.Errorf("query of the redirect: Get('from') = %v, want mail", q.Get("from"))
	case q.Get("error") != "access_denied":
		t.Errorf("query of the redirect: Get('error') = %v, want access_denied", q.Get("error"))
	case q.Has("grant"):
		t.Error("query of the redirect: the state has injected a parameter named grant")
	}
}

// A grant matches a request if it has the same nonce, terms and company, and lasts no longer than requested. Each map key is a
// substring of the expected error. The empty key is the valid case: a grant that ends a day earlier.
func TestGrantMustMatchRequest(t *testing.T) {
	cases := map[string]func(*grant.Content){
		"":       func(c *grant.Content) { c.Exp -= 86400 },
		"nonce":  func(c *grant.Content) { c.Nonce = "other" },
		"terms":  func(c *grant.Content) { c.Consideration = &grant.Consideration{Kind: "discount", Percent: 100} },
		"longer": func(c *grant.Content) { c.Exp++ },
		"is for": func(c *grant.Content) { c.Grantee.ID = vault.ID },
	}
	for wantText, edit := range cases {
		c := exampleGrant().Content
		edit(&c)
		if err := exampleAsk().AnsweredBy(&c, shop.ID); (err == nil) != (wantText == "") ||
			!strings.Contains(fmt.Sprint(err), wantText) {
			t.Errorf("got %v, want %q", err, wantText)
		}
	}
}

// Receipts are numbered from 0, and each refers to its predecessor. Each case has at most one fault. Its map key is a substring
// of the expected error, or is empty for the valid chain.
func TestBrokenReceiptChainIsDetected(t *testing.T) {
	good := receiptChain(grant.EventGranted, grant.EventRead, grant.EventRead, grant.EventRevoked, grant.EventRead)
	other := receiptChain(grant.EventGranted, grant.EventRevoked)
	cases := map[string][]*grant.Receipt{
		"":                {good[0], good[1], good[1], good[2], good[3]}, // a repeated receipt is harmless
		"before number 1": {good[1], good[2]},
		"between 0 and 2": {good[0], good[2], good[3]},
		"two histories":   {good[0], good[1], other[1]}, // two different receipts with number 1
		"signed evidence": good,                         // a read after the revocation
	}

	for wantText, receipts := range cases {
		chains, faults := grant.Chains{}, []string{}
		for _, r := range receipts {
			if err := chains.Add(must(grant.ParseReceipt(r.Text()))); err != nil {
				faults = append(faults, err.Error())
			}
		}

		wantFaults := 1
		if wantText == "" {
			wantFaults = 0
		}
		if len(faults) != wantFaults || !strings.Contains(strings.Join(faults, ""), wantText) {
			t.Errorf("got %q, want %q", faults, wantText)
		}
	}
}

// The key is retired at the time of the first receipt. The second receipt is signed a minute later.
func TestReceiptIsRejectedIfSignedAfterKeyRetirement(t *testing.T) {
	receipts := receiptChain(grant.EventGranted, grant.EventRead)
	record := recordOf(vault, registry.UseSign)
	record.Keys[0].Retired = new(now.Unix())
	if err := receipts[0].Verify(record); err != nil {
		t.Errorf("receipt from before the key's retirement: unexpected error: %v", err)
	}
	if err := receipts[1].Verify(record); !errors.Is(err, grant.KeyGone) {
		t.Errorf("receipt from after the key's retirement: got %v, want %v", err, grant.KeyGone)
	}
	if err := receipts[0].Verify(recordOf(shop, registry.UseSign)); !errors.Is(err, registry.BadSignature) {
		t.Errorf("with another key: got %v, want a bad signature", err)
	}
}

func ExampleContent_Words() {
	words := exampleGrant().Words()
	fmt.Println(strings.Join(words.Enforced, "\n"))
	fmt.Println(strings.Join(words.Promised, "\n"))
	// Output:
	// They may read your data of this kind: Purchases and Spending Habit.
	// That holds until 16 February 2027, unless you revoke it earlier.
	// They may come at most 4 times in 30 days, and you get a receipt each time.
	// They use it only for: Service Personalisation.
	// They keep it for at most 90 days.
	// They pass it on to nobody.
	// You get 2.50 EUR every 30 days.
}
