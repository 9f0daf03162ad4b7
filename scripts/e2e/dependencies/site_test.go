//go:build e2e && linux

package dependencies

import (
	"fmt"
	"net/http"
	"regexp"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// site holds the servers of one test case.
type site struct {
	*sitetest.Site
	registry string // host:port, set by startRegistry
	provider string // set by startGate
}

func newSite(t testing.TB) *site {
	s := &site{Site: sitetest.NewWithDefaultSettings(t, sitetest.BinaryPath(t))}
	s.Env = append(s.Env, "DCANN_PROOF_WAIT=0")
	return s
}

// serve starts a server, and waits until /readyz at address is 200.
func (s *site) serve(address, format string, args ...any) {
	s.T.Helper()
	s.StartServer(address, format, args...)
	s.AwaitResponseContaining("http://"+address+"/readyz", "")
}

func (s *site) startRegistry() (node *sitetest.Process) {
	node, s.registry = s.StartDevNode()
	return node
}

// startGate starts a gate with one customer. The caller must fill in the fields inject, cause and repair of the returned fault.
func (s *site) startGate(flags string) fault {
	port := testkit.FreePort(s.T)
	monitor := testkit.FreeAddress(s.T)
	s.provider = s.RegisterOrg("vault", "--name Vault --role provider --endpoint http://localhost:%s/", port)
	s.serve(monitor, "gate --provider %s --sign-key vault-sign.pem --data gate --http 127.0.0.1:%s --monitor %s --refresh 1s "+
		"--min-free 1MiB %s", s.provider, port, monitor, flags)
	noWarning := func() error { return expect("200 ok\n$", readyz(monitor)) }
	testkit.RetryUntilOK(s.T, noWarning)

	s.Run("wallet init --sheet sheet.txt")
	s.Run("vault add notes --class Interest --provider %s --yes", s.provider)

	uploads := 0
	return fault{
		works: func() error {
			if err := noWarning(); err != nil {
				return err
			}
			uploads++
			name := fmt.Sprint(uploads, ".txt")
			s.WriteFile(name, "a note")
			_, err := s.TryRun("vault put notes %s", name)
			return err
		},
		health: func() string {
			if err := expect("(200 ok|503 not ready)\n$", readyz("127.0.0.1:"+port+"/dcann")); err != nil {
				s.T.Fatalf("the public /readyz reveals a cause: %v", err)
			}
			return readyz(monitor)
		},
	}
}

var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: testkit.WaitTimeout}

// get returns the response's status and body, or the error text.
func get(url string) string {
	answer, body, err := probe.ReadResponse(client.Get(url))
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%d %s", answer.StatusCode, body)
}

func readyz(address string) string { return get("http://" + address + "/readyz") }

// expect returns an error unless the start of the response text matches a regular expression.
func expect(pattern, answer string) error {
	if !regexp.MustCompile("^" + pattern).MatchString(answer) {
		return fmt.Errorf("got %q: expected %q", answer, pattern)
	}
	return nil
}
