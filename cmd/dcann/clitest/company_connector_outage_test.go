package clitest

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
)

// startLogin requests the connector's login page, and returns the response's status and Location header.
func (c *runningConnector) startLogin() (status int, location string) {
	query := url.Values{"client_id": {"app"}, "redirect_uri": {connectorCallback}, "response_type": {"code"},
		"scope": {"openid"}, "state": {"state"}, "nonce": {"nonce"}}
	browser := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	page := rogue.Must(browser.Get(c.issuer + "/authorize?" + query.Encode()))
	defer page.Body.Close()
	_, _ = io.Copy(io.Discard, page.Body)
	return page.StatusCode, page.Header.Get("Location")
}

func TestRegistryOutageBlocksConnectorSignInsButNotReads(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newOutageFixture(t)
		f.down.Store(true)
		time.Sleep(6 * time.Minute) // long enough for access tokens to expire, and for cached proofs to become stale

		f.check(f.read())
		if status, location := f.startLogin(); !strings.Contains(location, "error=temporarily_unavailable") {
			t.Errorf("a login during the outage: got %d %s, want the error temporarily_unavailable", status, location)
		}
	})
}
