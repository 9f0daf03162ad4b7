//go:build e2e && linux

package distance

import (
	"fmt"
	"strings"
	"syscall"

	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry/wire"
)

// Get sends a GET request from the site, and returns the response body. A status other than 200 is an error.
func (s *Site) Get(url string) ([]byte, error) { return probe.ReadOKBody(s.Client.Get(url)) }

// A Server is a process at a site.
type Server struct {
	*sitetest.Process
	Site *Site
	URL  string // base URL, for clients at the same site
}

// serve starts a server, and does not wait for it.
func (s *Site) serve(name, url, format string, args ...any) *Server {
	server := &Server{Process: s.NewServer(name, format, args...), Site: s, URL: url}
	server.Start()
	return server
}

func (s *Server) awaitReady() {
	w := s.Site.world
	w.Await(s.Name, func() error {
		select {
		case <-s.Done():
			w.Must(fmt.Errorf("%s has ended by itself", s.Name))
		default:
		}
		_, err := s.Site.Get(s.URL + wire.PathReady)
		return err
	})
}

// StartWith restarts a stopped server with an edited command line, and waits until the server is ready. The "replaced" argument
// is the text to remove from the command line, and "flags" is the text to insert in its place.
func (s *Server) StartWith(flags, replaced string) {
	s.Args = strings.Fields(strings.Replace(strings.Join(s.Args, " "), replaced, flags, 1))
	s.Start()
	s.awaitReady()
}

// Pause suspends the process until the returned function is called.
func (s *Server) Pause() (resume func()) {
	s.Signal(syscall.SIGSTOP)
	return func() { s.Signal(syscall.SIGCONT) }
}

// metric fetches the server's metrics, and sums the matching samples with probe.SumMetric.
func (s *Server) metric(prefix string, texts ...string) (sum float64, found bool) {
	page, err := s.Site.Get(s.URL + wire.PathMetrics)
	s.Site.world.Must(err)
	return probe.SumMetric(page, prefix, texts...)
}
