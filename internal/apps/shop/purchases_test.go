package shop

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// The shop's page sums purchases in euros. Each of Alice's costs 20.00, and each POST /buy adds olive oil for €11.
func TestShopReadsAndAppendsPurchases(t *testing.T) {
	w := gatetest.New(t)
	v := w.Vault(nil)
	org := w.Company(nil)
	alice := w.Passport()
	r := w.Resolver()
	path := alice.AddStrand(v, "purchases", registry.Granted, gatetest.Purchases).Strand.Path

	// Alice has one old purchase, and two that are always recent. One of those is in another currency.
	for month, currency := range map[string]string{"2001-01": "EUR", "2098-01": "USD", "2099-01": "EUR"} {
		line := `{"id":"1","orderDate":"` + month + `-01","seller":"Corner Shop","name":"<b>Tea","orderQuantity":1,"price":"20.00",` +
			`"priceCurrency":"` + currency + `","PRICE":"1"}`
		u := vault.Upload{Body: strings.NewReader(line), Size: -1}
		if err := alice.At(v).Put(t.Context(), path, "purchase/"+month+".amazon.ndjson", u); err != nil {
			t.Fatal(err)
		}
	}

	c := company.New(org.Signer, r, company.Options{})
	defer c.Close()
	site := (&Shop{
		URL:      "https://shop.example",
		Wallet:   "https://wallet.example/",
		Company:  c,
		Resolver: r,
		Show:     ShowHTML,
	}).Handler()
	var cookie string

	// visit sends a request to the shop, and checks that the page has each wanted text.
	visit := func(method, address string, want ...string) http.Header {
		t.Helper()
		request := httptest.NewRequest(method, address, strings.NewReader("product="+url.QueryEscape("Olive oil")))
		answer := httptest.NewRecorder()
		request.Header = http.Header{"Cookie": {cookie}, "Content-Type": {"application/x-www-form-urlencoded"}}
		site.ServeHTTP(answer, request)
		for _, text := range want {
			if !strings.Contains(answer.Body.String(), text) {
				t.Errorf("%s lacks %q:\n%s", address, text, answer.Body)
			}
		}
		return answer.Header()
	}

	// connect approves the shop's request at route, and checks the page to which Alice returns.
	connect := func(route string, want ...string) {
		t.Helper()
		asked := visit("GET", route)
		cookie, _, _ = strings.Cut(asked.Get("Set-Cookie"), ";")
		request := rogue.Must(grant.ParseLink(asked.Get("Location")))
		visit("GET", request.Approved(alice.Give(v, request.Approve(v.ID, []string{path}, 1, 0, w.Now()))), want...)
	}

	// A grant of records covers the last year.
	connect("/ask-records", "€20.00, mostly on &lt;b&gt;Tea", "2 purchases since 20", "leaves out 1 not paid in euros.")
	visit("POST", "/buy")
	visit("GET", "/", "€31.00", "3 purchases since", ", including 1 from this shop.")

	// A grant of files also covers the old purchase: 20 + 20 + 11. The fixture's file a.txt cannot be read as purchases.
	connect("/ask", "€51.00", "4 purchases, including 1 from", "We skipped 1 file ")
	visit("POST", "/buy")
	visit("GET", "/", "€62.00", "4 purchases, including 1 from")
}

func TestSinceCoversTwelveMonths(t *testing.T) {
	if got := Since(time.Date(2027, 3, 31, 12, 0, 0, 0, time.UTC)); got != "2026-04" {
		t.Errorf("Since(31 March 2027) = %s, want 2026-04", got)
	}
}
