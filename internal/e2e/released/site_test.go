//go:build e2e

package released_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/e2e/released"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// stepTimeout limits each step. It is long, since the machine may be busy.
const stepTimeout = 2 * time.Minute

func TestMain(m *testing.M) {
	defer proc.RemoveBinaries()
	m.Run()
}

// A site is a directory in which a user types commands, first with a released program and then with today's.
type site struct {
	t            *testing.T
	dir          string // a short path: it holds sockets
	release      released.Release
	old, current string // the two programs. A stored sample has no old one
	dcann        string // the one in use
	env          []string
	running      map[string]*process
	notes        notes
}

// The releases whose programs run beside today's. Of the others, only the samples are opened.
var (
	first      = released.All()[0]
	digestless = released.All()[releaseIndex("0c226d3")] // the last whose gate has no digests
	unmarked   = released.All()[releaseIndex("895a4e1")] // the last whose gate does not mark its responses, and whose nodes do not report health
	last       = released.Last()
)

// forReleases runs test once for each of the releases, at a site of its own.
func forReleases(t *testing.T, test func(*testing.T, *site), releases ...released.Release) {
	t.Parallel()
	for _, r := range releases {
		t.Run(r.String(), func(t *testing.T) {
			t.Parallel()
			test(t, siteOf(t, r))
		})
	}
}

// forLastRelease runs test at a site of the release in the variable last, whose program is in use at first.
func forLastRelease(t *testing.T, test func(*testing.T, *site)) { forReleases(t, test, last) }

// siteOf makes an empty site, at which the program of a release is in use.
func siteOf(t *testing.T, r released.Release) *site {
	s := newSite(t)
	var err error
	s.old, err = r.Binary(t.Context())
	s.must(err)
	s.release = r
	s.dcann = s.old
	return s
}

// newSite makes an empty site, at which today's program is in use.
func newSite(t *testing.T) *site {
	s := &site{t: t, current: proc.Binary(t), running: map[string]*process{}}
	s.dcann = s.current
	s.release = last
	s.notes = notes{Texts: map[string]string{}, Shown: map[string]any{}}
	var err error
	s.dir, err = os.MkdirTemp("", "site-")
	s.must(err)
	t.Cleanup(func() { s.must(os.RemoveAll(s.dir)) })
	s.env = []string{"HOME=" + s.dir, "DCANN_RETRY=" + stepTimeout.String(), "DCANN_PROOF_WAIT=0", "DCANN_NO_NOTICES=true"}
	return s
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

func (s *site) save(name, text string) {
	s.t.Helper()
	s.must(os.WriteFile(s.path(name), []byte(text+"\n"), 0o600))
}

// command splits line at spaces. The command sees none of the user's own settings.
func (s *site) command(line string) *exec.Cmd {
	cmd := exec.Command(s.dcann, strings.Fields(line)...)
	cmd.Dir = s.dir
	cmd.Env = slices.Clone(s.env)
	return cmd
}

// try runs dcann to its end, and returns its standard output. The error has all that it printed.
func (s *site) try(format string, args ...any) (string, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*stepTimeout)
	defer cancel()
	out, err := proc.Check(ctx, s.command(fmt.Sprintf(format, args...)))
	return strings.TrimSpace(out), err
}

// run is try for a command that must succeed.
func (s *site) run(format string, args ...any) string {
	s.t.Helper()
	out, err := s.try(format, args...)
	s.must(err)
	return out
}

// expectOutput runs a command that must succeed and print want.
func (s *site) expectOutput(want, format string, args ...any) {
	s.t.Helper()
	if out := s.run(format, args...); !strings.Contains(out, want) {
		s.t.Errorf("dcann %s printed\n%s\nexpected %q", fmt.Sprintf(format, args...), out, want)
	}
}

// expectFailure runs a command that must fail and give this reason.
func (s *site) expectFailure(reason, format string, args ...any) {
	s.t.Helper()
	if out, err := s.try(format, args...); err == nil || !strings.Contains(err.Error(), reason) {
		s.t.Errorf("dcann %s: %v\n%s\nexpected it to fail with %q", fmt.Sprintf(format, args...), err, out, reason)
	}
}

// A process is a server that the site has started.
type process struct {
	*proc.Process
	line string
}

// start runs a server under a name.
func (s *site) start(name, format string, args ...any) {
	s.t.Helper()
	line := fmt.Sprintf(format, args...)
	s.running[name] = &process{proc.Start(s.t, s.command(line)), line}
}

// stopServer sends a signal to a server and waits until it has ended. It returns the line that starts it again.
func (s *site) stopServer(name string, signal syscall.Signal) (line string) {
	s.t.Helper()
	p := s.running[name]
	delete(s.running, name)
	if code := p.Stop(signal); signal == syscall.SIGTERM && code != 0 {
		s.t.Fatalf("%s ended with exit code %d, want 0", name, code)
	}
	return p.line
}

// await asks until check returns nil. It gives up at once if a server ends by itself.
func (s *site) await(check func() error) {
	s.t.Helper()
	testkit.Within(s.t, stepTimeout, func() error {
		err := check()
		if err == nil {
			return nil
		}
		for name, p := range s.running {
			select {
			case <-p.Done():
				s.t.Fatalf("%s has ended", name)
			default:
			}
		}
		return err
	})
}

// awaitText asks url until it answers 200 with want in the body, and returns the body.
func (s *site) awaitText(url, want string) (body string) {
	s.t.Helper()
	s.await(func() (err error) {
		var status int
		if status, body, err = get(url); err == nil && (status != http.StatusOK || !strings.Contains(body, want)) {
			err = fmt.Errorf("%s: %d %s: expected 200 and %q", url, status, body, want)
		}
		return err
	})
	return body
}

func get(url string) (status int, body string, err error) {
	res, err := (&http.Client{Timeout: stepTimeout}).Get(url)
	if err != nil {
		return 0, "", err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	return res.StatusCode, string(text), err
}

func (s *site) address() string { return s.addressOn(testkit.Loopback()) }

// addressOn reserves a free address, and notes it so that a later run of a sample can replace it.
func (s *site) addressOn(host string) string {
	address := testkit.AddressOn(s.t, host)
	s.notes.Addresses = append(s.notes.Addresses, address)
	return address
}
