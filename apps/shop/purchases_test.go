package shop

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// customer simulates the browser of a customer, Alice, who visits the shop.
type customer struct {
	t       *testing.T
	shop    *Shop
	site    http.Handler
	cookies map[string]string
	vault   *gatetest.Vault
	alice   gatetest.Passport
	approve func(*grant.Request) *grant.Grant
}

// newCustomer starts a shop and a vault. Each of Alice's purchases costs 20.00, and each POST /buy adds olive oil for €11.
func newCustomer(t *testing.T) *customer {
	w := gatetest.New(t)
	v := w.NewVault(nil)
	org := w.NewCompany(nil)
	alice := w.NewPassport()
	r := w.NewResolver()
	path := alice.AddStrand(v, "purchases", registry.Granted, gatetest.Purchases).Strand.Path

	// Alice has one old purchase, and two dated far in the future so that they are always recent. One recent purchase is in
	// dollars.
	for month, currency := range map[string]string{"2001-01": "EUR", "2098-01": "USD", "2099-01": "EUR"} {
		line := `{"id":"1","orderDate":"` + month + `-01","seller":"Corner Shop","name":"<b>Tea","orderQuantity":1,"price":"20.00",` +
			`"priceCurrency":"` + currency + `","PRICE":"1"}`
		u := vault.Upload{Body: strings.NewReader(line), Size: -1}
		if err := alice.SessionAt(v).Put(t.Context(), path, "purchase/"+month+".amazon.ndjson", u); err != nil {
			t.Fatal(err)
		}
	}
	note := vault.Upload{Body: strings.NewReader(`{"added":{}}`), Size: -1}
	if err := alice.SessionAt(v).Put(t.Context(), path, "imports/1.purchase.amazon.json", note); err != nil {
		t.Fatal(err)
	}

	c := company.New(org.Signer, r, company.Options{})
	t.Cleanup(func() { c.Close() })
	s := &Shop{URL: "https://shop.example", Wallet: "https://wallet.example/", Company: c, Resolver: r, Show: WriteHTML}
	approve := func(request *grant.Request) *grant.Grant {
		return alice.GiveGrant(v, request.Approve(v.ID, []string{path}, 1, 0, w.Now()))
	}
	return &customer{t: t, shop: s, site: s.Handler(), cookies: map[string]string{}, vault: v, alice: alice, approve: approve}
}

// visit sends a request to the shop, and checks that the page has each wanted text.
func (c *customer) visit(method, address string, want ...string) *httptest.ResponseRecorder {
	c.t.Helper()
	request := httptest.NewRequest(method, address, strings.NewReader("product="+url.QueryEscape("Olive oil")))
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for name, value := range c.cookies {
		request.AddCookie(&http.Cookie{Name: name, Value: value})
	}

	answer := httptest.NewRecorder()
	c.site.ServeHTTP(answer, request)
	for _, cookie := range answer.Result().Cookies() {
		c.cookies[cookie.Name] = cookie.Value
	}
	for _, text := range want {
		if !strings.Contains(answer.Body.String(), text) {
			c.t.Errorf("%s lacks %q:\n%s", address, text, answer.Body)
		}
	}
	return answer
}

// The request method visits the route, and returns the grant request from the shop's redirect to the wallet.
func (c *customer) request(route string) *grant.Request {
	return rogue.Must(grant.ParseLink(c.visit("GET", route).Header().Get("Location")))
}

// connect approves the shop's request at route, and checks the page to which Alice returns.
func (c *customer) connect(route string, want ...string) *grant.Grant {
	c.t.Helper()
	request := c.request(route)
	g := c.approve(request)
	back := request.Approved(g)
	if request.SignIn {
		back = rogue.Must(request.SignedIn(c.alice.Grant, g, time.Now()))
	}
	c.visit("GET", back, want...)
	return g
}

// signIn responds to a new sign-in request with the existing grant g, and checks the page to which Alice returns.
func (c *customer) signIn(device grant.Signer, g *grant.Grant, want ...string) {
	c.t.Helper()
	c.visit("GET", rogue.Must(c.request("/ask-records").SignedIn(device, g, time.Now())), want...)
}

// Alice approves a grant on her tablet, and signs in on her phone with that grant. Removing the phone from her passport ends only
// the phone's session.
func TestRemovingDeviceEndsOnlyItsSession(t *testing.T) {
	for _, next := range []struct{ method, address string }{{"GET", "/"}, {"POST", "/buy"}} {
		tablet := newCustomer(t)
		g := tablet.connect("/ask-records", "Your purchases")

		phone := *tablet
		phone.cookies = map[string]string{}
		alice := tablet.alice
		key := alice.AddKey("grant-2", registry.UseGrant, jws.Ed25519)
		alice.PublishChanges()
		phone.signIn(key, g, "2 purchases since")

		alice.Keys = alice.Keys[:len(alice.Keys)-1]
		alice.PublishChanges()
		phone.visit(next.method, next.address, "We have signed you out")
		phone.visit("GET", "/read", "not connected")
		tablet.visit("GET", "/", "2 purchases since")
	}
}

func TestSignInWithRevokedGrantFails(t *testing.T) {
	c := newCustomer(t)
	g := c.connect("/ask-records", "Your purchases")
	rogue.Must(c.alice.SessionAt(c.vault).Revoke(t.Context(), g.Name))

	c.signIn(c.alice.Grant, g, "You have stopped sharing")
	c.visit("GET", "/read", "not connected")
}

func TestShopReadsAndAppendsPurchases(t *testing.T) {
	c := newCustomer(t)
	if page := c.visit("GET", "/", `href="/ask-records">Connect your passport`); strings.Contains(page.Body.String(), `"/ask"`) {
		t.Error("the home page offers a second way to share")
	}

	// This grant covers only the last year, so the page omits the purchase from 2001.
	c.connect("/ask-records", "€20.00, mostly on &lt;b&gt;Tea", "2 purchases since 20", "leaves out 1 not paid in euros.")
	c.visit("POST", "/buy")
	c.visit("GET", "/", "€31.00", "3 purchases since", ", including 1 from this shop.")

	// A grant for all files also covers the old purchase: 20 + 20 + 11. The fixture's file a.txt cannot be read as purchases.
	c.connect("/ask", "€51.00", "4 purchases, including 1 from", "We skipped 1 file ")
	c.visit("POST", "/buy")
	c.visit("GET", "/", "€62.00", "4 purchases, including 1 from", "also includes 1 other file.")
}

func TestSessionContinuesIfCustomerWithholdsPhoneNumber(t *testing.T) {
	c := newCustomer(t)
	c.connect("/ask-records", "Your purchases")

	request := &grant.Request{Ask: grant.Ask{State: "number", Links: []grant.LinkAsk{{Kind: grant.LinkMobile}}}}
	c.shop.keep("number", visit{request: request})
	c.cookies[numberCookie] = "number"
	c.visit("GET", "/confirmed?state=number&error=access_denied", "You declined to share your mobile number.", "€20.00", "Buy Olive oil")
}

func TestPurchaseTimesOutOnStalledVault(t *testing.T) {
	c := newCustomer(t)
	c.connect("/ask-records", "Your purchases")
	c.shop.timeout = 50 * time.Millisecond
	resume := make(chan struct{})
	defer close(resume)
	c.vault.SetHandler(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-resume }))

	began := time.Now()
	c.visit("POST", "/buy", "may not have been saved", ">Check your purchases</a>")
	if waited := time.Since(began); waited > time.Minute {
		t.Errorf("Buy waited for %v: expected the shop's own timeout to end that", waited)
	}
	if again := c.visit("GET", "/buy"); again.Header().Get("Location") != "/" {
		t.Errorf("the button gives %d %s: expected the home page", again.Code, again.Body)
	}
}

func TestShopAsksForTheLastTwelveMonths(t *testing.T) {
	if got := FirstRequestedMonth(time.Date(2027, 3, 31, 12, 0, 0, 0, time.UTC)); got != "2026-04" {
		t.Errorf("Since(31 March 2027) = %s, want 2026-04", got)
	}
}
