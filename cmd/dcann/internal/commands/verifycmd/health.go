package verifycmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func NewHealthCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "health [URL…]",
		Short: "check whether a server, or each node of a registry, is ready",
		Long: `Requests /readyz from any DCANN server, and prints the response with its warnings. The exit code is
3 if a server is not ready or is unreachable. Use --retry to wait. The container image has no shell
or curl, so use this command as its health check.

Without a URL, it checks every node in --registry or DCANN_REGISTRY. With several URLs, as arguments
or comma-separated, it prints one row each: the role, the version, and for a node its lag, which is
how far its data may be behind the leader's.

A single URL with a path is requested unchanged. In a list, a path is treated as the server's base
path.`,
		Example: `  dcann health http://127.0.0.1:7400
  dcann health https://n1.fr.example,https://n2.fr.example,https://n3.fr.example
  dcann health --retry 60s https://vault.example/dcann/readyz`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE:        func(c *cobra.Command, args []string) error { return runHealth(c.Context(), s, args) },
	}
}

func runHealth(ctx context.Context, s *program.Session, args []string) error {
	if len(args) == 0 && !s.Command.Flags().Changed("registry") {
		return errtag.Usagef("dcann health expects the URL of a server, such as http://127.0.0.1:7400, " +
			"or the nodes in --registry or DCANN_REGISTRY")
	}

	list := s.Registry
	if len(args) > 0 {
		list = strings.Join(args, ",")
	}
	servers, err := parseServers(list)
	if err != nil {
		return err
	}

	transport, err := s.Network().Transport()
	if err != nil {
		return err
	}
	client := &http.Client{Transport: transport, Timeout: s.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	if len(args) == 0 || len(servers) > 1 {
		return showHealthOfAll(ctx, s, client, servers)
	}

	return showHealthOfOne(ctx, s, client, servers[0])
}

// showHealthOfOne prints the server's response text unchanged, because scripts match it. The role, version and lag go to standard
// error. They are printed only in a terminal, since cron would mail them after each run.
func showHealthOfOne(ctx context.Context, s *program.Session, client *http.Client, server *url.URL) error {
	plain, err := awaitHealth(ctx, s, client, *server)
	if err != nil {
		return registry.Errorf(registry.Unavailable, "%s: %v", server.Redacted(), err)
	}

	described := plain
	isReadiness := strings.Trim(server.Path, "/") == "" || strings.HasSuffix(server.Path, wire.PathReady)
	if isReadiness && plain.Role == "" {
		described, _ = askServer(ctx, client, withJSONQuery(*server)) // the description is optional
	}

	result := struct {
		Answer string `json:"answer"`
		Ready  bool   `json:"ready"`
		readiness.ServerInfo
	}{plain.text, true, described.ServerInfo}
	return s.Show(result, func(w io.Writer) {
		if result.Role != "" && s.StderrIsTerminal() {
			s.Say("%s, version %s%s", result.Role, result.Version, text.PrefixIfNotEmpty(", lag ", formatLag(result.LagSeconds)))
		}
		for line := range strings.SplitSeq(plain.text, "\n") {
			_ = program.PrintLine(w, "%s", line)
		}
	})
}

// nextURL matches a comma that separates two URLs, as opposed to one inside a path or query.
var nextURL = regexp.MustCompile(`,[,\s]*((?i:https?)://|$)`)

// parseServers parses a comma-separated list of URLs.
func parseServers(list string) (servers []*url.URL, _ error) {
	for _, text := range strings.Fields(nextURL.ReplaceAllString(list, " $1")) {
		u, err := url.Parse(text)
		isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
		if !isHTTP || u.Host == "" || strings.Contains(u.Host, ",") {
			return nil, errNoServer
		}
		servers = append(servers, u)
	}

	if servers == nil {
		return nil, errNoServer
	}
	return servers, nil
}

var errNoServer = errtag.Usagef("expected the URL of a server, such as http://127.0.0.1:7400, or several with commas between")

// serverHealth is one row in the output of "dcann health".
type serverHealth struct {
	URL      string   `json:"url"`
	Ready    bool     `json:"ready"`
	Warnings []string `json:"warnings"`
	Problem  string   `json:"problem,omitzero"` // why the server is not ready

	readiness.ServerInfo
}

func (h serverHealth) cells() []string {
	ready := "yes"
	details := strings.Join(h.Warnings, "; ")
	if !h.Ready {
		ready = "no"
		details = h.Problem
	}

	cells := []string{h.URL, ready, h.Role, h.Version, formatLag(h.LagSeconds), details}
	for i := range cells {
		cells[i] = cmp.Or(cells[i], "-")
	}
	return cells
}

func formatLag(seconds *float64) string {
	if seconds == nil {
		return ""
	}
	return fmt.Sprintf("%.1fs", *seconds)
}

// showHealthOfAll queries all servers concurrently, so that an unresponsive server does not delay the others.
func showHealthOfAll(ctx context.Context, s *program.Session, client *http.Client, servers []*url.URL) error {
	rows := make([]serverHealth, len(servers))
	var asking sync.WaitGroup
	for i, base := range servers {
		asking.Go(func() { rows[i] = healthOf(ctx, s, client, base) })
	}
	asking.Wait()

	unready := 0
	for _, row := range rows {
		if !row.Ready {
			unready++
		}
	}

	err := s.Show(map[string]any{"ready": unready == 0, "servers": rows}, func(w io.Writer) {
		render.WriteTable(w, rows, "URL\tREADY\tROLE\tVERSION\tLAG\tDETAILS", serverHealth.cells)
	})
	if err != nil || unready == 0 {
		return err
	}
	return registry.Errorf(registry.Unavailable, "not ready: %d of %s", unready, text.CountWithNoun(len(rows), "server", "servers"))
}

func healthOf(ctx context.Context, s *program.Session, client *http.Client, base *url.URL) serverHealth {
	probe := base
	if strings.Trim(base.Path, "/") != "" && !strings.HasSuffix(base.Path, wire.PathReady) {
		probe = base.JoinPath(wire.PathReady)
	}

	row := serverHealth{URL: outbound.RedactURLsInText(base.String())}
	response, err := awaitHealth(ctx, s, client, withJSONQuery(*probe))
	row.ServerInfo = response.ServerInfo
	if err != nil {
		row.Problem = strings.TrimPrefix(errtext.ShortenDialErrors(row.URL+" "+err.Error()), row.URL+" ")
		return row
	}

	row.Ready = true
	row.Warnings = response.Warnings
	return row
}
