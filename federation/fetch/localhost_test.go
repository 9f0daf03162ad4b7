package fetch

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// The guarded transport refuses loopback. WithLocalhost allows the name localhost, but still no literal address.
func TestLocalhostTransportAllowsNameButNotLoopbackIP(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	byName := strings.Replace(server.URL, "127.0.0.1", "localhost", 1)
	guarded := NewTransport(nil)

	cases := []struct {
		transport http.RoundTripper
		url       string
		reached   bool
	}{
		{transport: WithLocalhost(guarded), url: byName, reached: true},
		{transport: WithLocalhost(guarded), url: server.URL, reached: false},
		{transport: guarded, url: byName, reached: false},
	}

	for _, c := range cases {
		answer, err := (&http.Client{Transport: c.transport}).Get(c.url)
		if err == nil {
			answer.Body.Close()
		}
		if (err == nil) != c.reached {
			t.Errorf("%T, GET %s: got error %v, want success: %t", c.transport, c.url, err, c.reached)
		}
	}

	if onlyLoopback("tcp", "192.0.2.1:8080", nil) == nil { // this only calls the check, and dials nothing
		t.Error("onlyLoopback accepted 192.0.2.1, want an error")
	}
}
