// Package sitetest types dcann commands in a temporary directory, and runs the servers that they start as real processes.
// A test can switch the program between commands, as an upgrade does. Start reading at site.go.
package sitetest

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// Timeout limits each step. It is long, since the machine may be busy.
const Timeout = 2 * time.Minute

// A Site is a directory in which a user types commands. Its methods end the test on a failure, unless they return an error.
type Site struct {
	T       *testing.T
	Dir     string // a short path: it holds sockets
	Program string // the dcann that the next command runs
	Env     []string

	Running    map[string]*Process // by the names given to Start
	Addresses  []string            // all that the site has reserved
	Registries map[string]string   // the URL of each country's first node
}

// New makes an empty site, at which this tree's program is in use.
func New(t *testing.T) *Site {
	s := &Site{T: t, Program: proc.Binary(t), Running: map[string]*Process{}, Registries: map[string]string{}}
	var err error
	s.Dir, err = os.MkdirTemp("", "site-")
	s.Must(err)
	t.Cleanup(func() { s.Must(os.RemoveAll(s.Dir)) })
	s.Env = []string{"HOME=" + s.Dir, "DCANN_RETRY=" + Timeout.String(), "DCANN_PROOF_WAIT=0", "DCANN_NO_NOTICES=true"}
	return s
}

// Must ends the test on an error.
func (s *Site) Must(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}

// Path returns the path of a file of the site.
func (s *Site) Path(name string) string { return filepath.Join(s.Dir, name) }

// Save writes a text and a newline to a file.
func (s *Site) Save(name, text string) {
	s.T.Helper()
	s.Must(os.WriteFile(s.Path(name), []byte(text+"\n"), 0o600))
}

// Read returns the text of a file, without the space around it.
func (s *Site) Read(name string) string {
	s.T.Helper()
	text, err := os.ReadFile(s.Path(name))
	s.Must(err)
	return strings.TrimSpace(string(text))
}

// Command splits line at spaces. The command sees none of the user's own settings.
func (s *Site) Command(line string) *exec.Cmd {
	cmd := exec.Command(s.Program, strings.Fields(line)...)
	cmd.Dir = s.Dir
	cmd.Env = slices.Clone(s.Env)
	return cmd
}

// Try runs dcann to its end, and returns its standard output. The error has all that it printed.
func (s *Site) Try(format string, args ...any) (string, error) {
	ctx, cancel := context.WithTimeout(s.T.Context(), 2*Timeout)
	defer cancel()
	out, err := proc.Check(ctx, s.Command(fmt.Sprintf(format, args...)))
	return strings.TrimSpace(out), err
}

// Run is Try for a command that must succeed.
func (s *Site) Run(format string, args ...any) string {
	s.T.Helper()
	out, err := s.Try(format, args...)
	s.Must(err)
	return out
}

// ExpectOutput runs a command that must succeed and print want.
func (s *Site) ExpectOutput(want, format string, args ...any) {
	s.T.Helper()
	if out := s.Run(format, args...); !strings.Contains(out, want) {
		s.T.Errorf("dcann %s printed\n%s\nexpected %q", fmt.Sprintf(format, args...), out, want)
	}
}

// ExpectFailure runs a command that must fail and give this reason.
func (s *Site) ExpectFailure(reason, format string, args ...any) {
	s.T.Helper()
	if out, err := s.Try(format, args...); err == nil || !strings.Contains(err.Error(), reason) {
		s.T.Errorf("dcann %s: %v\n%s\nexpected it to fail with %q", fmt.Sprintf(format, args...), err, out, reason)
	}
}

// A Process is a server that the site has started.
type Process struct {
	*proc.Process
	line string
}

// Start runs a server under a name.
func (s *Site) Start(name, format string, args ...any) {
	s.T.Helper()
	line := fmt.Sprintf(format, args...)
	s.Running[name] = &Process{proc.Start(s.T, s.Command(line)), line}
}

// StopServer sends a signal to a server and waits until it has ended. It returns the line that starts it again.
func (s *Site) StopServer(name string, signal syscall.Signal) (line string) {
	s.T.Helper()
	p := s.Running[name]
	delete(s.Running, name)
	if code := p.Stop(signal); signal == syscall.SIGTERM && code != 0 {
		s.T.Fatalf("%s ended with exit code %d, want 0", name, code)
	}
	return p.line
}

// Await asks until check returns nil. It gives up at once if a server ends by itself.
func (s *Site) Await(check func() error) {
	s.T.Helper()
	testkit.Within(s.T, Timeout, func() error {
		err := check()
		if err == nil {
			return nil
		}
		for name, p := range s.Running {
			select {
			case <-p.Done():
				s.T.Fatalf("%s has ended", name)
			default:
			}
		}
		return err
	})
}

// AwaitText asks url until it answers 200 with want in the body, and returns the body.
func (s *Site) AwaitText(url, want string) (body string) {
	s.T.Helper()
	s.Await(func() (err error) {
		var status int
		if status, body, err = Get(url); err == nil && (status != http.StatusOK || !strings.Contains(body, want)) {
			err = fmt.Errorf("%s: %d %s: expected 200 and %q", url, status, body, want)
		}
		return err
	})
	return body
}

// Get returns the status and the body of a response.
func Get(url string) (status int, body string, err error) {
	res, text, err := probe.Read((&http.Client{Timeout: Timeout}).Get(url))
	if err != nil {
		return 0, "", err
	}
	return res.StatusCode, string(text), nil
}

// Address reserves a free address on loopback.
func (s *Site) Address() string { return s.AddressOn(testkit.Loopback()) }

// AddressOn reserves a free address, and adds it to Addresses.
func (s *Site) AddressOn(host string) string {
	address := testkit.AddressOn(s.T, host)
	s.Addresses = append(s.Addresses, address)
	return address
}
