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
)

// The registry is rolled back to before a key rotation. A new wallet cannot notice that, but the proofs that the release's wallet
// has stored must reveal it.
func TestUpgradedWalletDetectsRollback(t *testing.T) {
	forLastRelease(t, func(t *testing.T, s *site) {
		node := s.oneNode()
		s.env = append(s.env, "DCANN_PROOF_WAIT="+stepTimeout.String())
		s.newKeys("first", "second")
		s.save("trust.txt", s.run("trust"))
		alice := s.run("passport create --rotation first.pem")

		// Copy the node's data, and then let the wallet see a second operation proved.
		s.stopServer("xa/n1", syscall.SIGTERM)
		s.must(os.CopyFS(s.path("earlier"), os.DirFS(s.path("xa/n1/data"))))
		s.serve("xa/n1")
		s.run("passport rotate --key first.pem --rotation second.pem %s", alice)
		s.run("resolve --trust trust.txt %s", alice)
		s.stopServer("xa/n1", syscall.SIGTERM)

		// Today's node starts on the copy, which has only the first operation.
		s.dcann = s.current
		s.start("xa/n1", "serve --config xa/n1/node.yaml --min-free 32MiB --data earlier")
		s.awaitText(node+"/readyz", "")
		s.run("resolve --wallet new-wallet --trust trust.txt %s", alice)
		s.expectFailure("2 were proved before", "passport check --retry 0 %s", alice)
		s.expectFailure("unverifiable", "resolve --retry 0 --trust trust.txt %s", alice)
	})
}

// The registry takes a create, and its answer is lost. Today's program must send the same bytes again.
func TestUpgradedWalletResendsUnansweredWrite(t *testing.T) {
	forLastRelease(t, func(t *testing.T, s *site) {
		node, err := url.Parse(s.oneNode())
		s.must(err)

		// Until answering is set, the proxy forwards each write and then cuts the connection.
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

		s.newKeys("alice")
		s.expectFailure("outbox", "passport create --registry %s --retry 0 --rotation alice.pem", proxy.URL)

		s.dcann = s.current
		answering.Store(true)
		alice := s.run("passport create --registry %s --rotation alice.pem", proxy.URL)
		s.run("resolve %s", alice)
		if events := s.run("watch --until-now"); strings.Count(events, " create ") != 1 {
			t.Errorf("got these events, want exactly one create:\n%s", events)
		}
	})
}

// Today's program replaces a sheet in both ways. The release must go on with that wallet directory, and accept the new sheet.
func TestReleasedWalletOpensPassportAfterNewSheet(t *testing.T) {
	forLastRelease(t, func(t *testing.T, s *site) {
		s.oneNode()
		alice := s.run("wallet init --sheet first.txt")

		s.dcann = s.current
		s.run("wallet recover --yes --new-sheet second.txt first.txt")
		s.run("wallet recover --yes --lost-sheet --new-sheet third.txt")

		s.dcann = s.old
		s.expectOutput(alice, "wallet show")
		s.run("passport update --yes --remove auth-2")
		s.expectFailure("use a newer sheet", "wallet recover --wallet finder --yes first.txt")
		s.expectOutput(alice, "wallet recover --wallet phone --yes --undo none third.txt")
	})
}
