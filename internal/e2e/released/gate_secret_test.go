//go:build e2e

package released_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/internal/e2e/released"
	"github.com/dcann/dcann/internal/testkit/storagetest"
)

// permanentSecret is the last release whose gates never change the secret of their tokens.
var permanentSecret = released.All()[releaseIndex("f70fe3c")]

// shopToken returns a new token from the gate at the provider's endpoint.
func (s *site) shopToken() string { return s.run("token --key shop-sign.pem second.grant") }

// checkToken returns an error unless the gate with this /readyz answers a token with a status. It asks for a file outside the
// grant, so the token gets 403 if the gate knows its secret, and otherwise 401.
func (s *site) checkToken(readyz, token string, status int) error {
	r, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, strings.Replace(readyz, "dcann/readyz", "s/other/file", 1), nil)
	s.must(err)
	r.Header.Set("Authorization", "Bearer "+token)
	answer, err := http.DefaultClient.Do(r)
	s.must(err)
	defer answer.Body.Close()

	if answer.StatusCode != status {
		return fmt.Errorf("%s: got %s, want %d", r.URL, answer.Status, status)
	}
	return nil
}

const (
	secretKnown   = http.StatusForbidden
	secretUnknown = http.StatusUnauthorized
)

// restartGate starts the gate at the provider's endpoint again, with a program.
func (s *site) restartGate(g grants, program string) {
	s.stopServer("gate", syscall.SIGTERM)
	s.dcann = program
	s.start("gate", "%s", g.gate)
	s.awaitText(g.readyz, "")
}

func TestSingleGateEndsReleasedSecretAndCanGoBack(t *testing.T) {
	forReleases(t, func(_ *testing.T, s *site) {
		g := s.startGate()
		token := s.shopToken()
		s.must(s.checkToken(g.readyz, token, secretKnown))

		s.restartGate(g, s.current)
		s.must(s.checkToken(g.readyz, token, secretUnknown))
		s.run("grant revoke %s", g.revocable)

		s.restartGate(g, s.old)
		s.expectGateWorks()
	}, permanentSecret)
}

// Of two old gates on one database, one is upgraded, and the other is forgotten.
func TestSharedGatesEndReleasedSecretAtUpgrade(t *testing.T) {
	forReleases(t, func(t *testing.T, s *site) {
		store := "--store " + storagetest.Postgres(t)(t) + " --upstream " + webDAV(t)
		monitor := s.address()
		g := s.startGate(store, "--monitor "+monitor)
		s.run("gate upgrade --data gate")

		address := s.address()
		forgotten := "http://" + address + "/dcann/readyz"
		s.start("forgotten", "gate --provider %s --sign-key vault-sign.pem --data forgotten --http %s --min-free 1MiB %s",
			g.vault, address, store)
		s.awaitText(forgotten, "")

		// During the rolling upgrade, each release accepts the other's tokens.
		oldToken := s.shopToken()
		s.restartGate(g, s.current)
		s.must(s.checkToken(g.readyz, oldToken, secretKnown))
		s.must(s.checkToken(forgotten, s.shopToken(), secretKnown))
		s.awaitText("http://"+monitor+"/readyz", "dcann gate upgrade")
		s.expectFailure("dcann gate upgrade", "gate rotate-secret --data gate")

		// Afterwards the old secret opens nothing, not even at the old gate.
		s.run("gate upgrade --data gate")
		s.must(s.checkToken(g.readyz, oldToken, secretUnknown))
		s.await(func() error { return s.checkToken(forgotten, oldToken, http.StatusServiceUnavailable) })
		line := s.stopServer("forgotten", syscall.SIGKILL)
		s.dcann = s.old
		s.expectFailure("newer release", "%s", line)
		s.expectOutput("the file kept", "fetch get --key shop-sign.pem second.grant kept")

		// Once upgraded too, that gate shares the new secret, and can end it for both.
		s.dcann = s.current
		s.start("forgotten", "%s", line)
		s.awaitText(forgotten, "")
		token := s.shopToken()
		s.must(s.checkToken(forgotten, token, secretKnown))
		s.run("gate rotate-secret --data forgotten")
		s.must(s.checkToken(g.readyz, token, secretUnknown))
		s.expectOutput("the file kept", "fetch get --key shop-sign.pem second.grant kept")
	}, permanentSecret)
}

// webDAV returns the URL of a file server that gates can share.
func webDAV(t *testing.T) string {
	server := httptest.NewServer(&webdav.Handler{FileSystem: webdav.Dir(t.TempDir()), LockSystem: webdav.NewMemLS()})
	t.Cleanup(server.Close)
	return server.URL + "/"
}
