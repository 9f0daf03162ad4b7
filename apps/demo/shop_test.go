package demo

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/shop"
)

func TestShopSuggestsSampleOrdersOnlyIfCustomerHasNone(t *testing.T) {
	request := httptest.NewRequest(http.MethodGet, "/", nil)
	request.Header.Set("Accept", "text/html")

	for _, purchases := range [][]shop.Purchase{nil, {{Name: "Olive oil", Price: "11.00", Currency: "EUR"}}} {
		response := httptest.NewRecorder()
		showPage(response, request, shop.Page{Vault: "Vault One", Since: "2026-02", Purchases: purchases})

		got := strings.Contains(response.Body.String(), exportFile)
		if want := len(purchases) == 0; got != want {
			t.Errorf("with %d purchases: page names %s = %t, want %t", len(purchases), exportFile, got, want)
		}
	}
}
