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

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
)

// shopToken returns a new token from the gate at the provider's endpoint.
func (s *site) shopToken() string { return s.Run("token --key shop-sign.pem second.grant") }

// checkToken sends a token to the gate with the given /readyz URL, and returns an error unless the response has the given status.
// It requests a file outside the grant, so the status shows whether the gate knows the token's secret: 403 if it does, and 401 if
// it does not.
func (s *site) checkToken(readyz, token string, status int) error {
	r, err := http.NewRequestWithContext(s.T.Context(), http.MethodGet, strings.Replace(readyz, "dcann/readyz", "s/other/file", 1), nil)
	s.Must(err)
	r.Header.Set("Authorization", "Bearer "+token)
	answer, err := http.DefaultClient.Do(r)
	s.Must(err)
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

// restartGate restarts a gate with the given dcann binary.
func (s *site) restartGate(name, readyz, program string) {
	s.Program = program
	s.StartServer(name, "%s", s.StopServer(name, syscall.SIGTERM))
	s.AwaitResponseContaining(readyz, "")
}

// Two gates on one database are upgraded one at a time, and one is downgraded again. The shop can read after each step.
func TestGatesWithSharedDatabaseCanUpgradeInTurn(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	store := "--store " + storagetest.StartPostgres(t)(t) + " --upstream " + webDAV(t)
	g := s.StartGate(store)

	address := s.FreeAddress()
	sibling := "http://" + address + "/dcann/readyz"
	s.StartServer("sibling", "gate --provider %s --sign-key vault-sign.pem --data sibling --http %s --min-free 1MiB %s", g.Vault, address, store)
	s.AwaitResponseContaining(sibling, "")
	oldToken := s.shopToken()
	s.Must(s.checkToken(g.Readyz, oldToken, secretKnown))
	s.Must(s.checkToken(sibling, oldToken, secretKnown))

	expectOnlyNewTokens := func() {
		t.Helper()
		for _, gate := range []string{g.Readyz, sibling} {
			s.RetryUntilOK(func() error { return s.checkToken(gate, oldToken, secretUnknown) })
			s.Must(s.checkToken(gate, s.shopToken(), secretKnown))
		}
		for _, s.Program = range []string{s.old, s.current} {
			s.ExpectOutput("the file kept", "fetch get --key shop-sign.pem second.grant kept")
		}
	}

	// Once the first upgraded gate has rotated the secret for access tokens, both gates must reject the old tokens.
	s.restartGate("gate", g.Readyz, s.current)
	s.Run("gate rotate-secret --data gate")
	s.Must(s.checkToken(g.Readyz, oldToken, secretUnknown))
	expectOnlyNewTokens()

	s.restartGate("sibling", sibling, s.current)
	expectOnlyNewTokens()

	s.restartGate("gate", g.Readyz, s.old)
	expectOnlyNewTokens()
}

// webDAV returns the URL of a file server that gates can share.
func webDAV(t *testing.T) string {
	server := httptest.NewServer(&webdav.Handler{FileSystem: webdav.Dir(t.TempDir()), LockSystem: webdav.NewMemLS()})
	t.Cleanup(server.Close)
	return server.URL + "/"
}
