package zone

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestAnEndpointAtAPrivateAddressIsNoticed(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	if !isGuarded(t.Context(), server.URL) {
		t.Errorf("%s counts as an address that resolvers reach", server.URL)
	}
}
