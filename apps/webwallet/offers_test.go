package webwallet

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/registry"
)

func TestHostServesOfferList(t *testing.T) {
	h := newHost(t, LocalHostname, "xz")
	empty := get(h, LocalHostname+offers.Path)
	if want := `{"v":1,"companies":[]}`; empty.Body.String() != want {
		t.Errorf("empty list: got %s, want %s", empty.Body, want)
	}
	if got := get(h, LocalHostname+offers.Path+"?tag=bicycle").Code; got != 400 {
		t.Errorf("with a query: got status %d, want 400", got)
	}

	company := offers.Company{Record: []byte("{}"), Offers: []string{strings.Repeat("x", 5000)}}
	h.publishOffers(offers.ListResponse{V: 1, Companies: []offers.Company{company}})
	packed := get(h, LocalHostname+offers.Path, "Accept-Encoding", "gzip", "If-None-Match", empty.Header().Get("Etag"))
	if packed.Code != 200 || packed.Header().Get("Content-Encoding") != "gzip" || packed.Body.Len() > 1000 {
		t.Errorf("a new list: got %d with %d bytes, want 200 with at most 1000 bytes of gzip", packed.Code, packed.Body.Len())
	}

	again := get(h, LocalHostname+offers.Path, "Accept-Encoding", "gzip", "If-None-Match", packed.Header().Get("Etag"))
	if again.Code != 304 {
		t.Errorf("the same list: got %d, want 304", again.Code)
	}
}

// A host never fetches offers from a private address, with one exception: it may fetch from localhost if it trusts only test
// countries, such as xz. The test runs its own server on a private address, and counts the connections to that server.
func TestOfferFetchDoesNotDialPrivateAddress(t *testing.T) {
	var dialled atomic.Int32
	private := httptest.NewUnstartedServer(http.NotFoundHandler())
	private.Config.ConnState = func(net.Conn, http.ConnState) { dialled.Add(1) }
	private.Start()
	defer private.Close()

	address := private.Listener.Addr().String()
	_, port, _ := net.SplitHostPort(address)
	guarded := fetch.NewTransport(nil)
	fetchAt := func(h *Server, domain string) error {
		_, err := offers.FetchOffersFile(t.Context(), companies{h, guarded, fetch.WithLocalhost(guarded)}.Transport(t.Context()), domain)
		return err
	}

	testOnly := newHost(t, LocalHostname, "xz")
	mixed := newHost(t, LocalHostname, "xz", "fr")
	for _, err := range []error{fetchAt(testOnly, address), fetchAt(mixed, address), fetchAt(mixed, "localhost:"+port)} {
		if !errors.Is(err, registry.Unavailable) || dialled.Load() > 0 {
			t.Fatalf("got %v, and the server was dialled: %v, want Unavailable and no connection", err, dialled.Load() > 0)
		}
	}

	if err := fetchAt(testOnly, "localhost:"+port); !errors.Is(err, registry.NotFound) {
		t.Errorf("localhost from a host of test countries: got %v, want the server's NotFound", err)
	}
}
