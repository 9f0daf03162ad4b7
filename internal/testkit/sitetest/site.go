// Package sitetest runs dcann commands in a temporary directory. Servers run as real processes. A test can switch the binary
// between commands, as an upgrade does, and run commands in a namespace or a cgroup. Start reading at site.go. server.go starts
// and stops servers, and scenario.go supports tests with several goroutines.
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
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/cgroup"
	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// Timeout limits each step. It is long, since the machine may be busy.
const Timeout = 2 * time.Minute

// A Site is a directory and environment in which a test runs dcann commands as a user would. Methods that return no error fail
// the test instead.
type Site struct {
	T              testing.TB
	Dir            string // the path is kept short, because the directory contains Unix sockets
	Program        string // path of the dcann binary that the next command runs
	Env            []string
	Prefix         []string      // a command that wraps the program, for example to enter a namespace
	CommandTimeout time.Duration // a command is killed after this time
	Accreditation  string        // the accreditation key file that Accredit uses

	Running    map[string]*Process // keyed by the names given to StartServer
	Addresses  []string            // all addresses that the site has reserved
	Registries map[string]string   // the URL of each country's first node

	keepsLogs bool
}

// New returns an empty site that runs the binary from BinaryPath. Its commands retry until Timeout, and do not wait for proofs.
func New(t testing.TB) *Site {
	s := NewWithDefaultSettings(t, BinaryPath(t))
	s.Env = append(s.Env, "DCANN_RETRY="+Timeout.String(), "DCANN_PROOF_WAIT=0", "DCANN_NO_NOTICES=true")
	return s
}

// NewWithDefaultSettings makes an empty site whose commands have their default settings. The program's path must be absolute.
func NewWithDefaultSettings(t testing.TB, dcannPath string) *Site {
	s := &Site{T: t, Program: dcannPath, CommandTimeout: 2 * Timeout, Accreditation: "xa/accreditation.pem",
		Running: map[string]*Process{}, Registries: map[string]string{}}
	var err error
	s.Dir, err = os.MkdirTemp("", "site-")
	s.Must(err)
	s.Env = []string{"HOME=" + s.Dir}

	t.Cleanup(func() {
		if s.keepsLogs && t.Failed() {
			t.Logf("The logs and data are in %s. The logs end with:\n%s", s.Dir, s.lastLines())
		} else if err := os.RemoveAll(s.Dir); err != nil {
			t.Error(err)
		}
	})
	return s
}

// BinaryPath returns the path of the dcann binary to test: $DCANN if set, otherwise a build of this tree with these tags.
func BinaryPath(t testing.TB, buildTags ...string) string {
	t.Helper()
	given := os.Getenv("DCANN")
	if given == "" {
		return proc.DcannBinaryPath(t, buildTags...)
	}

	path, err := filepath.Abs(given)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// WithEnv returns a copy of the site, in the same directory, whose commands get additional environment variables.
func (s *Site) WithEnv(env ...string) *Site {
	other := *s
	other.Env = slices.Concat(s.Env, env)
	return &other
}

// WithCommandPrefix returns a copy of the site, in the same directory, that runs each command inside the given wrapper command.
// Any wrapper that the site already has stays outermost.
func (s *Site) WithCommandPrefix(prefix ...string) *Site {
	other := s.WithEnv("PATH=" + os.Getenv("PATH")) // the wrapper may need PATH to run other programs
	other.Prefix = slices.Concat(s.Prefix, prefix)
	return other
}

// WithMemoryLimit returns a copy of the site, in the same directory, whose processes share a memory limit, given in bytes.
// WithMemoryLimit needs root on Linux.
func (s *Site) WithMemoryLimit(maxBytes int64) (*Site, error) {
	group, err := cgroup.New(maxBytes)
	if err != nil {
		return nil, err
	}
	s.T.Cleanup(func() {
		if err := group.Close(); err != nil {
			s.T.Error(err)
		}
	})
	return s.WithCommandPrefix(group.CommandPrefix()...), nil
}

// Must fails the test at once if err is not nil.
func (s *Site) Must(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}

// Path returns the path of a file in the site's directory.
func (s *Site) Path(fileName string) string { return filepath.Join(s.Dir, fileName) }

// WriteFile writes a text and a newline to a file.
func (s *Site) WriteFile(name, text string) {
	s.T.Helper()
	s.Must(os.WriteFile(s.Path(name), []byte(text+"\n"), 0o600))
}

// ReadFile returns a file's content, without leading and trailing white space.
func (s *Site) ReadFile(fileName string) string {
	s.T.Helper()
	text, err := os.ReadFile(s.Path(fileName))
	s.Must(err)
	return strings.TrimSpace(string(text))
}

// Command returns a dcann command. It splits the given line at spaces to get the arguments.
func (s *Site) Command(commandLine string) *exec.Cmd {
	return s.CommandForProgram(s.Program, strings.Fields(commandLine)...)
}

// CommandForProgram returns a command that runs any program at the site. It inherits none of the user's environment.
func (s *Site) CommandForProgram(program string, args ...string) *exec.Cmd {
	argv := slices.Concat(s.Prefix, []string{program}, args)
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir = s.Dir
	cmd.Env = append([]string{}, s.Env...) // a nil Env would inherit the environment
	return cmd
}

// TryRun runs a dcann command, and returns its standard output. If the command fails, the error includes its output.
func (s *Site) TryRun(commandFormat string, args ...any) (string, error) {
	ctx, cancel := context.WithTimeout(s.T.Context(), s.CommandTimeout)
	defer cancel()
	out, err := proc.ExecOutput(ctx, s.Command(fmt.Sprintf(commandFormat, args...)))
	return strings.TrimSpace(out), err
}

// Run is like TryRun, but fails the test if the command fails.
func (s *Site) Run(commandFormat string, args ...any) string {
	s.T.Helper()
	out, err := s.TryRun(commandFormat, args...)
	s.Must(err)
	return out
}

// ExpectOutput runs a command that must succeed and print the wanted text.
func (s *Site) ExpectOutput(wantText, commandFormat string, args ...any) {
	s.T.Helper()
	if out := s.Run(commandFormat, args...); !strings.Contains(out, wantText) {
		s.T.Errorf("dcann %s printed\n%s\nexpected %q", fmt.Sprintf(commandFormat, args...), out, wantText)
	}
}

// ExpectFailure runs a command that must fail with an error that contains wantError.
func (s *Site) ExpectFailure(wantError, commandFormat string, args ...any) {
	s.T.Helper()
	if out, err := s.TryRun(commandFormat, args...); err == nil || !strings.Contains(err.Error(), wantError) {
		s.T.Errorf("dcann %s: %v\n%s\nexpected it to fail with %q", fmt.Sprintf(commandFormat, args...), err, out, wantError)
	}
}

// RetryUntilOK polls check() until it returns nil. It fails the test at once if a server exits unexpectedly.
func (s *Site) RetryUntilOK(check func() error) {
	s.T.Helper()
	testkit.RetryUntilOKWithin(s.T, Timeout, func() error {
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

// AwaitResponseContaining polls url until it responds with 200 and a body that contains the wanted text. It returns that body.
func (s *Site) AwaitResponseContaining(url, wantText string) (body string) {
	s.T.Helper()
	s.RetryUntilOK(func() (err error) {
		var status int
		if status, body, err = Get(url); err == nil && (status != http.StatusOK || !strings.Contains(body, wantText)) {
			err = fmt.Errorf("%s: %d %s: expected 200 and %q", url, status, body, wantText)
		}
		return err
	})
	return body
}

// Get returns the status and the body of a response.
func Get(url string) (status int, body string, err error) {
	res, text, err := probe.ReadResponse((&http.Client{Timeout: Timeout}).Get(url))
	if err != nil {
		return 0, "", err
	}
	return res.StatusCode, string(text), nil
}

// FreeAddress reserves a free loopback address.
func (s *Site) FreeAddress() string { return s.FreeAddressOn(testkit.RandomLoopbackIP()) }

// FreeAddressOn reserves a free address on host, and adds it to Addresses.
func (s *Site) FreeAddressOn(host string) string {
	address := testkit.FreeAddressOn(s.T, host)
	s.Addresses = append(s.Addresses, address)
	return address
}
