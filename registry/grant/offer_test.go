package grant_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// exampleListing returns the content of the example offer in apps/FORMAT.md.
func exampleListing() grant.Listing {
	l := grant.Listing{Ask: exampleAsk(), ID: "city-bike", Title: "Money for your purchases", Tags: []string{"bicycle", "sport"}}
	l.State, l.Nonce = "", ""
	return l
}

func exampleOffer() *grant.Offer { return must(exampleListing().Sign(shop, now, grant.MaxOfferLife)) }

func payloadOf(text string) string {
	return string(must(jws.DecodeBase64(strings.Split(text, ".")[1])))
}

// offerWith makes one text replacement in the example offer's payload, and signs the result.
func offerWith(by grant.Signer, typ, old, new string) string {
	payload := strings.Replace(payloadOf(exampleOffer().Text()), old, new, 1)
	return must(jws.Sign(by.Key, string(by.ID)+"#"+by.KeyID, typ, []byte(payload))).Compact()
}

// apps/FORMAT.md must show the payload and signature that the code produces for the example offer.
func TestExampleOfferMatchesFormatSpec(t *testing.T) {
	want := fmt.Sprintf("The offer's payload:\n\n    %s\n\nThe offer's signature:\n\n    %s\n",
		payloadOf(exampleOffer().Text()), strings.Split(exampleOffer().Text(), ".")[2])
	if !strings.Contains(string(must(os.ReadFile("../../apps/FORMAT.md"))), want) {
		t.Errorf("apps/FORMAT.md should have\n%s", want)
	}
}

// A company signs offers, requests and assertions with the same key. The typ header must prevent one kind from being accepted as
// another.
func TestOfferCannotBeConfusedWithOtherTokens(t *testing.T) {
	const issuer = "https://vault.example/"
	assertion := must(grant.Assert(shop, issuer, now))
	for _, text := range []string{exampleRequest().Text(), assertion} {
		asOffer := must(jws.Sign(shop.Key, string(shop.ID)+"#sign-1", grant.TypOffer, []byte(payloadOf(text)))).Compact()
		if _, err := grant.ParseRequest(asOffer); err == nil {
			t.Errorf("ParseRequest accepted %s with the typ of an offer", payloadOf(text))
		}
		if _, err := grant.ParseAssertion(asOffer, issuer, now); err == nil {
			t.Errorf("ParseAssertion accepted %s with the typ of an offer", payloadOf(text))
		}
		if _, err := grant.ParseOffer(text); err == nil {
			t.Errorf("ParseOffer accepted %s, which is not an offer", payloadOf(text))
		}
	}

	for _, typ := range []string{grant.TypRequest, "JWT"} {
		if _, err := grant.ParseOffer(offerWith(shop, typ, "", "")); err == nil {
			t.Errorf("ParseOffer accepted the typ %s", typ)
		}
	}
}

// CheckOffers validates each line of a company's offers file. The cases modify the example offer, whose company is accredited to
// use purchase data for up to 90 days. Passing two empty strings to offerWith leaves the payload unchanged.
func TestInvalidOffersAreReported(t *testing.T) {
	with := func(old, new string) string { return offerWith(shop, grant.TypOffer, old, new) }
	forger := grant.Signer{ID: shop.ID, KeyID: shop.KeyID, Key: vault.Key}
	cases := map[string]struct {
		line string
		want error
	}{
		"markup stays text":  {with("Money", "<b>Money</b>"), nil},
		"forged":             {offerWith(forger, grant.TypOffer, "", ""), registry.BadSignature},
		"of another company": {must(exampleListing().Sign(vault, now, time.Hour)).Text(), registry.Forbidden},
		"expired":            {must(exampleListing().Sign(shop, now.Add(-time.Hour), time.Hour)).Text(), grant.Expired},
		"in the future":      {must(exampleListing().Sign(shop, now.Add(time.Hour), time.Hour)).Text(), registry.Invalid},
		// This offer's lifetime is one second longer than MaxOfferLife.
		"valid too long":    {with(`"exp":1797592000`, `"exp":1797592001`), registry.Invalid},
		"another class":     {with(purchases, health), grant.UseNotAccredited},
		"beyond a bound":    {with(`"life":"P90D"`, `"life":"P91D"`), grant.UseNotAccredited},
		"foreign redirect":  {with("shop.example", "evil.example"), registry.Forbidden},
		"huge":              {with("Money", strings.Repeat("x", grant.MaxText)), registry.TooLarge},
		"a long title":      {with("Money", strings.Repeat("x", grant.MaxTitle)), registry.Invalid},
		"an escape":         {with("Money", `\u001b[2J`), registry.Invalid},
		"right to left":     {with("Money", `\u202eMoney`), registry.Invalid},
		"markup in a tag":   {with("sport", "<b>"), registry.Invalid},
		"a tag twice":       {with("sport", "bicycle"), registry.Invalid},
		"a colon in the id": {with("city-bike", "a:b"), registry.Invalid},
		"a nonce":           {with(`"v":1`, `"v":1,"nonce":"n"`), registry.Invalid},
		"a later version":   {with(`"v":1`, `"v":2`), registry.Invalid},
	}

	for name, c := range cases {
		// The offer is on line 3, after a byte order mark, a comment and an empty line.
		lines := grant.CheckOffers([]byte("\ufeff# a note\r\n\r\n "+c.line+" \r\n"), shop.ID, shopParty(), now)
		if len(lines) != 1 || lines[0].Number != 3 {
			t.Fatalf("%s: got %v, want one result, for line 3", name, lines)
		}
		if err := lines[0].Err; !errors.Is(err, c.want) && (err == nil || !errors.Is(registry.KindOf(err), c.want)) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}

	suspended := shopParty()
	suspended.OrgStatus = registry.OrgSuspended
	if err := exampleOffer().Check(suspended, now); !errors.Is(err, grant.GranteeInactive) {
		t.Errorf("offer of a suspended company: got %v, want %v", err, grant.GranteeInactive)
	}

	// A repeated offer ID is rejected, and reading stops with an error after 20 offers.
	lines := grant.CheckOffers([]byte(strings.Repeat(exampleOffer().Text()+"\n", 30)), shop.ID, shopParty(), now)
	switch {
	case len(lines) != 21:
		t.Errorf("30 copies of one offer: len(lines) = %v, want 21", len(lines))
	case lines[0].Err != nil:
		t.Errorf("30 copies of one offer: lines[0].Err = %v, want nil", lines[0].Err)
	case lines[1].Err == nil:
		t.Error("30 copies of one offer: the second was accepted, want an error for its repeated id")
	case !errors.Is(lines[20].Err, registry.TooLarge):
		t.Errorf("30 copies of one offer: lines[20].Err = %v, want %v", lines[20].Err, registry.TooLarge)
	}
}

// A wallet turns an offer into a request with a new nonce. AcceptedBy succeeds only for a grant that approves such a request on
// the same terms.
func TestOfferIsAcceptedOnlyByMatchingGrant(t *testing.T) {
	o := exampleOffer()
	r := o.Request()
	g := must(r.Approve(vault.ID, []string{"s/1"}, shopEpoch, 0, now).Sign(alice))
	if err := o.AcceptedBy(&g.Content); err != nil {
		t.Errorf("AcceptedBy(matching grant): unexpected error: %v", err)
	}
	if r.Nonce == o.Request().Nonce {
		t.Errorf("two requests share the nonce %s, want a new one each time", r.Nonce)
	}
	if back := r.Approved(g); !strings.HasPrefix(back, "https://shop.example/back?provider=") {
		t.Errorf("the holder is redirected to %s, want the offer's redirect URI with the provider", back)
	}

	richer := g.Content
	richer.Consideration = &grant.Consideration{Kind: "discount", Percent: 100}
	if o.AcceptedBy(&exampleGrant().Content) == nil {
		t.Error("AcceptedBy(grant for another request) = nil, want an error")
	}
	if o.AcceptedBy(&richer) == nil {
		t.Error("AcceptedBy(grant with other terms) = nil, want an error")
	}
}

func FuzzOffer(f *testing.F) {
	fuzzParts(f, exampleOffer().Text(), func(t *testing.T, text string) {
		o, err := grant.ParseOffer(text)
		if err != nil {
			return
		}
		if err := o.Check(shopParty(), now); (err == nil) != (text == exampleOffer().Text()) ||
			strings.ContainsAny(o.Title, "\x1b\r\n") {
			t.Errorf("offer %q: Check = %v, want a printable title and success only for the seed", o.Title, err)
		}
	})
}
