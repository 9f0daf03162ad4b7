//go:build e2e

package released_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
)

func TestWalletOpens(t *testing.T) {
	from(t, "2f6334b", func(t *testing.T, s *site) {
		s.oneNode()
		vault := s.newVault()
		s.env = append(s.env, "DCANN_PROOF_WAIT="+patience.String())
		s.run("key new --name safe")
		s.run("key new --alg ES256 --name phone")
		alice := s.run("passport create --rotation safe,phone")
		s.run("strand add --key phone --provider %s --id health --path s/2 %s", vault, alice)
		keys := s.jsonValues(s.run("key list -o json"))

		s.dcann = s.today
		s.keeps("keys", keys, s.jsonValues(s.run("key list -o json")))
		s.run("passport check %s", alice)
		s.run("strand remove --key phone --id health %s", alice) // only the wallet knows a granted strand by its id
		s.run("passport check %s", alice)
	})
}

// The browser saves a sheet with other notes: in her language, and with its address.
func TestSheetsOpenInBothDirections(t *testing.T) {
	from(t, "ff90e8a", func(t *testing.T, s *site) {
		s.oneNode()
		alice := s.run("wallet init --sheet sheet.txt")
		text, err := os.ReadFile(s.path("sheet.txt"))
		s.must(err)
		s.save("browser.txt", regexp.MustCompile(`(#.*\n)+`).ReplaceAllString(string(text),
			"# Ist Ihr Telefon weg, öffnen Sie sofort https://wallet.example:7440/\n# und wählen Sie „Mein Telefon“.\n"))
		s.run("wallet recover --wallet second --yes browser.txt")
		s.dcann = s.today
		s.run("wallet recover --wallet third --yes sheet.txt")
		s.prints(alice, "passport show --wallet third")
	})
}

// A wallet's proofs and its resolver's counts are there to notice a registry that takes something back.
func TestWalletStillNoticesARollback(t *testing.T) {
	from(t, "2f6334b", func(t *testing.T, s *site) {
		node := s.oneNode()
		s.env = append(s.env, "DCANN_PROOF_WAIT="+patience.String())
		s.newKeys("first", "second")
		s.save("trust.txt", s.run("trust"))
		alice := s.run("passport create --rotation first.pem")
		s.end("xa/n1", syscall.SIGTERM)
		s.must(os.CopyFS(s.path("earlier"), os.DirFS(s.path("xa/n1/data"))))
		s.serve("xa/n1")
		s.run("passport rotate --key first.pem --rotation second.pem %s", alice)
		s.run("resolve --trust trust.txt %s", alice)
		s.end("xa/n1", syscall.SIGTERM)

		s.dcann = s.today
		s.start("xa/n1", "serve --config xa/n1/node.yaml --min-free 32MiB --data earlier")
		s.awaitText(node+"/readyz", "")
		s.run("resolve --wallet new-wallet --trust trust.txt %s", alice)
		s.refuses("2 were proved before", "passport check --retry 0 %s", alice)
		s.refuses("unverifiable", "resolve --retry 0 --trust trust.txt %s", alice)
	})
}

// The registry takes a create, and its answer is lost. Today's program must send the same bytes again.
func TestUnansweredWriteIsFinished(t *testing.T) {
	from(t, "2f6334b", func(t *testing.T, s *site) {
		node, err := url.Parse(s.oneNode())
		s.must(err)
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
		s.refuses("outbox", "passport create --registry %s --retry 0 --rotation alice.pem", proxy.URL)

		s.dcann = s.today
		answering.Store(true)
		alice := s.run("passport create --registry %s --rotation alice.pem", proxy.URL)
		s.run("resolve %s", alice)
		if events := s.run("watch --until-now"); strings.Count(events, " create ") != 1 {
			t.Errorf("expected one create:\n%s", events)
		}
	})
}

func TestFilesOfCommandsOpen(t *testing.T) {
	from(t, "51f2c8b", func(t *testing.T, s *site) {
		s.oneNode()
		s.save("trust.txt", s.run("trust"))
		s.env = append(s.env, "DCANN_TRUST=trust.txt", "DCANN_PROOF_WAIT="+patience.String(), "DCANN_PASSPHRASE=a few words")
		s.newKeys("safe", "new")
		bob := s.run("passport create --rotation safe.pem")
		s.run("key seal safe.pem")
		s.run("passport rotate --unsigned change.json --rotation new.pem %s", bob)
		s.run("watch --answers --until-now --state watched.db %s", bob)
		alice := s.run("wallet init --sheet sheet.txt")
		s.run("wallet export wallet.age")

		s.dcann = s.today
		s.run("sign --key safe.pem --out signed.txt change.json")
		s.run("submit signed.txt")
		s.prints(bob, "watch --answers --until-now --state watched.db %s", bob) // a first answer would be no change
		s.run("wallet import --wallet imported wallet.age")
		s.prints(alice, "passport show --wallet imported")
		s.run("passport check --wallet imported")
	})
}
