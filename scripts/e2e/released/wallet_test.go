//go:build e2e

package released_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// The registry is rolled back to before a key rotation. A wallet without stored proofs cannot detect the rollback. An upgraded
// wallet must detect it, using the proofs that the old release stored.
func TestUpgradedWalletDetectsRollback(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	node := s.StartSingleNode()
	s.Env = append(s.Env, "DCANN_PROOF_WAIT="+sitetest.Timeout.String())
	s.CreateKeyFiles("first", "second")
	s.WriteFile("trust.txt", s.Run("trust"))
	alice := s.Run("passport create --rotation first.pem")

	// Copy the node's data, and then let the wallet verify a proof of a second operation.
	s.StopServer("xa/n1", syscall.SIGTERM)
	s.Must(os.CopyFS(s.Path("earlier"), os.DirFS(s.Path("xa/n1/data"))))
	s.StartNode("xa/n1")
	s.Run("passport rotate --yes --key first.pem --rotation second.pem %s", alice)
	s.Run("resolve --trust trust.txt %s", alice)
	s.StopServer("xa/n1", syscall.SIGTERM)

	// Start the current node on the copy, which has only the first operation.
	s.Program = s.current
	s.StartServer("xa/n1", "serve --config xa/n1/node.yaml --min-free 32MiB --data earlier")
	s.AwaitResponseContaining(node+"/readyz", "")
	s.Run("resolve --wallet new-wallet --trust trust.txt %s", alice)
	s.ExpectFailure("2 were proved before", "passport check --retry 0 %s", alice)
	s.ExpectFailure("unverifiable", "resolve --retry 0 --trust trust.txt %s", alice)
}

// The registry accepts a create operation, but the response is lost. After the upgrade, the wallet must resend the same bytes.
func TestWalletResendsUnconfirmedWriteAfterUpgrade(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	node, err := url.Parse(s.StartSingleNode())
	s.Must(err)

	// Until the "answering" flag is set, the proxy forwards each write and then cuts the connection.
	var answering atomic.Bool
	forward := httputil.NewSingleHostReverseProxy(node)

	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && !answering.Load() {
			forward.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()

	s.CreateKeyFiles("alice")
	s.ExpectFailure("outbox", "passport create --registry %s --retry 0 --rotation alice.pem", proxy.URL)

	s.Program = s.current
	answering.Store(true)
	alice := s.Run("passport create --registry %s --rotation alice.pem", proxy.URL)
	s.Run("resolve %s", alice)
	if events := s.Run("watch --until-now"); strings.Count(events, " create ") != 1 {
		t.Errorf("got these events, want exactly one create:\n%s", events)
	}
}

// The current program replaces the recovery sheet twice: once with the old sheet, and once with --lost-sheet. The previous
// release must still work with that wallet directory, and accept the newest sheet.
func TestDowngradedWalletAcceptsNewestRecoverySheet(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	s.StartSingleNode()
	alice := s.Run("wallet init --sheet first.txt")

	s.Program = s.current
	s.Run("wallet recover --yes --new-sheet second.txt first.txt")
	s.Run("wallet recover --yes --lost-sheet --new-sheet third.txt")

	s.Program = s.old
	s.ExpectOutput(alice, "wallet show")
	s.Run("passport update --yes --remove auth-2")
	s.ExpectFailure("use a newer sheet", "wallet recover --wallet finder --yes first.txt")
	s.ExpectOutput(alice, "wallet recover --wallet phone --yes --undo none third.txt")
}
