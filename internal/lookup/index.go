package lookup

import (
	"bytes"
	"context"
	_ "embed"
	"html/template"
	"net/http"
	"strings"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/registry"
)

// This file serves the home page. The page shows only what is already public in /readyz, the registry's description and the
// published checkpoint. It queries no other server, so it also works on a node without a leader.

// The links in indexHTML are relative, because a proxy may put the server under a path.
//
//go:embed index.html
var indexHTML string

func parseIndex(words template.FuncMap) *template.Template {
	return template.Must(template.New("index").Funcs(words).Parse(indexHTML))
}

// HomePage is the content of the home page.
type HomePage struct {
	Resolver  bool
	Countries []registry.Country // on a node: the node's country; empty until the node has a policy
	Health    readiness.Report
	Contact   string

	Voters     VoterStatus         // zero on a resolver
	Checkpoint *HomePageCheckpoint // nil on a resolver, and before a node's first checkpoint
	Age        time.Duration       // age of Checkpoint
}

// HomePageCheckpoint is what the home page shows of a node's published checkpoint.
type HomePageCheckpoint struct {
	Size int64
	Time time.Time
}

// VoterStatus is a node's view of the voters in its cluster.
type VoterStatus struct {
	Total      int
	Lost       []string // names of the voters that the node cannot reach
	Leaderless bool     // the node has had no leader for longer than an election takes
}

// Reached returns the number of voters that the node reaches, including itself.
func (v VoterStatus) Reached() int { return v.Total - len(v.Lost) }

// WritesStopped reports whether the node lacks a leader or a quorum, and so cannot commit writes.
func (v VoterStatus) WritesStopped() bool {
	return v.Total > 0 && (v.Leaderless || 2*v.Reached() <= v.Total)
}

// ExampleID returns a well-formed identifier that no record can have: its hash is all zeros.
func (p HomePage) ExampleID() string {
	return "did:dcann:" + string(p.Countries[0]) + ":bciq" + strings.Repeat("a", 52)
}

// RegisterHomePage registers the home page at "/". The templateFuncs argument holds the explorer's template functions, so that
// all pages format countries, numbers and times alike. The pageContent callback returns the content that differs between nodes
// and resolvers.
func (s *Server) RegisterHomePage(templateFuncs template.FuncMap, pageContent func(context.Context) HomePage) {
	indexTemplate := parseIndex(templateFuncs)
	s.AddRoute([]string{http.MethodGet, http.MethodHead}, "/", func(c *echo.Context) error {
		content := pageContent(c.Request().Context())
		content.Health = s.report(s.config.Checks())
		content.Contact = s.config.Contact

		var page bytes.Buffer
		if err := indexTemplate.Execute(&page, content); err != nil {
			return err
		}

		return s.resolves.static("text/html; charset=utf-8", page.Bytes())(c)
	})
}
