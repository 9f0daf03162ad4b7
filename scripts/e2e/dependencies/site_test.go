//go:build e2e && linux

package dependencies

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// site is a directory in which commands and servers run.
type site struct {
	t   *testing.T
	dir string
	env []string

	registry string // host:port, after startRegistry
	provider string // after startGate
}

func newSite(t *testing.T) *site {
	dir := testkit.SocketDir(t)
	return &site{t: t, dir: dir, env: []string{"DCANN_WALLET=" + filepath.Join(dir, "wallet"), "NO_PROXY=*", "no_proxy=*"}}
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

func (s *site) write(name, text string) {
	storagetest.Must(s.t, os.WriteFile(s.path(name), []byte(text+"\n"), 0o600))
}

// command returns a call of dcann. The arguments are split at spaces.
func (s *site) command(format string, args ...any) *exec.Cmd {
	return e2e.Command(s.dir, s.env, proc.Binary(s.t), strings.Fields(fmt.Sprintf(format, args...))...)
}

// run runs a command that must succeed, and returns its output.
func (s *site) run(format string, args ...any) string {
	s.t.Helper()
	return strings.TrimSpace(proc.Output(s.t, s.command(format, args...)))
}

// serve starts a server, and waits until /readyz at address is 200.
func (s *site) serve(address, format string, args ...any) *proc.Process {
	s.t.Helper()
	p := proc.Start(s.t, s.command(format, args...))
	storagetest.Must(s.t, p.Await(s.t.Context(), func() error { return expect("200 ", readyz(address)) }))
	return p
}

// startRegistry starts a single node, and writes trust.txt.
func (s *site) startRegistry() *proc.Process {
	s.registry = "127.0.0.1:" + testkit.Port(s.t)
	node := s.serve(s.registry, "serve --dev --country xz --data registry --min-free 1MiB --http %s", s.registry)
	s.env = append(s.env, "DCANN_REGISTRY=http://"+s.registry)
	s.write("trust.txt", s.run("trust --retry %v", testkit.Patience)) // a node is ready before its first checkpoint
	s.env = append(s.env, "DCANN_TRUST="+s.path("trust.txt"))
	return node
}

// register makes an active provider, whose sign key is in sign.pem.
func (s *site) register(endpoint string) (id string) {
	s.run("key new --out rotation.pem")
	s.run("key new --out sign.pem")
	id = s.run("org create --rotation rotation.pem --sign-key sign.pem --name Vault --role provider --endpoint %s", endpoint)
	s.run("org status --accreditation-key registry/accreditation.pem --status active %s", id)
	return id
}

// startGate starts a gate with one customer. The caller adds inject, cause and repair to the returned fault.
func (s *site) startGate(flags string) fault {
	port := testkit.Port(s.t)
	monitor := testkit.Address(s.t)
	s.provider = s.register("http://localhost:" + port + "/")
	s.serve(monitor, "gate --provider %s --sign-key sign.pem --data gate --http 127.0.0.1:%s --monitor %s --refresh 1s "+
		"--min-free 1MiB %s", s.provider, port, monitor, flags)
	noWarning := func() error { return expect("200 ok\n$", readyz(monitor)) }
	testkit.Until(s.t, noWarning)

	s.run("wallet init --sheet sheet.txt")
	s.run("vault add notes --class Interest --provider %s --yes", s.provider)

	uploads := 0
	return fault{
		works: func() error {
			if err := noWarning(); err != nil {
				return err
			}
			uploads++
			name := fmt.Sprint(uploads, ".txt")
			s.write(name, "a note")
			return proc.Run(s.t, s.command("vault put notes %s", name)).Err()
		},
		health: func() string {
			if err := expect("(200 ok|503 not ready)\n$", readyz("127.0.0.1:"+port+"/dcann")); err != nil {
				s.t.Fatalf("the public /readyz reveals a cause: %v", err)
			}
			return readyz(monitor)
		},
	}
}

var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: testkit.Patience}

// get returns the status and the body of an answer, or the error.
func get(url string) string {
	answer, err := client.Get(url)
	if err != nil {
		return err.Error()
	}
	defer answer.Body.Close()

	body, err := io.ReadAll(answer.Body)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%d %s", answer.StatusCode, body)
}

func readyz(address string) string { return get("http://" + address + "/readyz") }

// expect returns an error unless the start of answer matches a regular expression.
func expect(pattern, answer string) error {
	if !regexp.MustCompile("^" + pattern).MatchString(answer) {
		return fmt.Errorf("got %q: expected %q", answer, pattern)
	}
	return nil
}
