//go:build linux

package distance

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/wire"
)

// dcann returns a command of the site's program. The words of line have no spaces.
func (s *Site) dcann(line string) *exec.Cmd {
	w := s.world

	// This program carries all packets, so it must get a processor before those that it starts.
	cmd := s.command(append([]string{"nice", "-n", "5", s.program}, strings.Fields(line)...)...)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"),
		"SSL_CERT_FILE=" + w.Path("tls-cert.pem"),
		"SSL_CERT_DIR=" + w.Path("no-other-authorities"),
		"DCANN_WALLET=" + w.Path(s.name+".wallet"),
	}
	return cmd
}

// Try runs a command of dcann at the site, and returns its output.
func (s *Site) Try(format string, args ...any) (string, error) {
	line := fmt.Sprintf(format, args...)
	result, err := proc.Exec(s.world.Ctx, s.dcann(line))
	if err == nil && result.Code != 0 {
		err = fmt.Errorf("dcann %.80s: exit code %d: %s", line, result.Code, strings.TrimSpace(result.Stderr))
	}
	return strings.TrimSpace(result.Stdout), err
}

// Run is Try for a command that must succeed.
func (s *Site) Run(format string, args ...any) string {
	out, err := s.Try(format, args...)
	s.world.Must(err)
	return out
}

// Get asks from the site, and returns the body of an answer with the status 200.
func (s *Site) Get(url string) ([]byte, error) { return probe.Body(s.Client.Get(url)) }

// A Server is a process at a site.
type Server struct {
	Site *Site
	URL  string // the base of /readyz and its other paths, for programs at the same site

	name    string
	line    string
	command func(line string) *exec.Cmd
	process *proc.Process // nil before its first start
}

// serve starts a server, and does not wait for it.
func (s *Site) serve(name, url, format string, args ...any) *Server {
	return s.add(&Server{Site: s, URL: url, name: name, line: fmt.Sprintf(format, args...), command: s.dcann})
}

// add starts a server, which the world ends with the others.
func (s *Site) add(server *Server) *Server {
	s.world.mu.Lock()
	s.world.servers = append(s.world.servers, server)
	s.world.mu.Unlock()

	server.start()
	return server
}

func (s *Server) start() {
	w := s.Site.world
	var err error
	s.process, err = proc.LaunchWithLog(s.command(s.line), w.Path(s.name+".log"))
	w.Must(err)
}

func (s *Server) awaitReady() {
	w := s.Site.world
	w.Await(s.name, func() error {
		select {
		case <-s.process.Done():
			w.Must(fmt.Errorf("%s has ended by itself", s.name))
		default:
		}
		_, err := s.Site.Get(s.URL + wire.PathReady)
		return err
	})
}

// Stop ends the server in good order.
func (s *Server) Stop() {
	defer s.kill()
	if code := s.process.Stop(syscall.SIGTERM); code != 0 {
		s.Site.world.Must(fmt.Errorf("%s has the exit code %d after SIGTERM: expected 0", s.name, code))
	}
}

// StartWith starts a stopped server again, with some flags in place of others, and waits until it is ready.
func (s *Server) StartWith(flags, replaced string) {
	s.line = strings.Replace(s.line, replaced, flags, 1)
	s.start()
	s.awaitReady()
}

// Pause suspends the process until resume is called.
func (s *Server) Pause() (resume func()) {
	s.process.Signal(syscall.SIGSTOP)
	return func() { s.process.Signal(syscall.SIGCONT) }
}

func (s *Server) kill() {
	if s.process != nil {
		s.process.Close()
	}
}

// Pid returns the ID of the server's process.
func (s *Server) Pid() int { return s.process.Pid() }

// PeakMemory returns the most resident memory that the process has had, in bytes.
func (s *Server) PeakMemory() (int64, error) { return s.process.PeakMemory() }

// metric applies probe.Metric to the server's metrics.
func (s *Server) metric(prefix string, texts ...string) (sum float64, found bool) {
	page, err := s.Site.Get(s.URL + wire.PathMetrics)
	s.Site.world.Must(err)
	return probe.Metric(page, prefix, texts...)
}
