//go:build e2e && linux

package connector_test

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
)

// Of 300 rejected requests, at least one but fewer than 50 must be logged. This test needs the real binary, because zitadel/oidc
// writes to the process's default logger.
func TestBadRequestsDoNotFloodTheLog(t *testing.T) {
	t.Parallel()

	// One connector runs on the embedded store. Nothing is killed, so the seed does not matter.
	s := newFixture(t, "", 1, 0)
	p := s.connectors[0]
	const rounds = 100
	for i := range rounds {
		for _, r := range []*http.Request{
			request("POST", p.public, "/token", fmt.Sprint("grant_type=", i)),
			request("POST", p.public, "/token", "grant_type=authorization_code&client_id=app&client_secret=wrong"),
			request("GET", p.public, "/userinfo", "", "Authorization", "Bearer false"),
		} {
			if got, _ := s.send(p, "bad", nil, r); got.StatusCode/100 != 4 {
				t.Fatalf("%s: got %s, want a refusal", r.URL, got.Status)
			}
		}
	}

	p.end(os.Interrupt)
	if n := strings.Count(s.log(), "oidc_error.type"); n == 0 || n >= rounds/2 {
		t.Errorf("the log has %d of %d refusals, want a few", n, 3*rounds)
	}
}
