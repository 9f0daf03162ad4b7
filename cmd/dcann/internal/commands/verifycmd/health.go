package verifycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/internal/plumbing/errtext"
	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/internal/plumbing/sleep"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/program/render"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// NewHealthCommand returns dcann health.
func NewHealthCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "health [URL…]",
		Short: "check whether a server, or each node of a registry, is ready",
		Long: `Requests /readyz of any DCANN server, and prints the answer with its warnings. The exit code is 3
if a server is not ready or does not answer. With --retry, it waits.

Several URLs, also with commas between, get a row each. Without a URL, it checks each node that
--registry or DCANN_REGISTRY names. A single URL with a path is used as it is; in a list, a path is
that of the server's base.

It is the health check for a container, whose image has neither a shell nor curl.`,
		Example: `  dcann health http://127.0.0.1:7400
  dcann health https://n1.fr.example,https://n2.fr.example,https://n3.fr.example
  dcann health --retry 60s https://vault.example/dcann/readyz`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{program.OnlyReads: "yes"},
		RunE:        func(c *cobra.Command, args []string) error { return runHealth(c.Context(), s, args) },
	}
}

func runHealth(ctx context.Context, s *program.Session, args []string) error {
	if len(args) == 0 && !s.Command.Flags().Changed("registry") {
		return program.Usagef("dcann health expects the URL of a server, such as http://127.0.0.1:7400, " +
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

	said, err := awaitHealth(ctx, s, client, servers[0])
	if err != nil {
		return registry.Errorf(registry.Unavailable, "%s: %v", servers[0].Redacted(), err)
	}
	return s.Show(map[string]any{"ready": true, "answer": said}, func(w io.Writer) {
		for line := range strings.SplitSeq(said, "\n") {
			_ = program.PrintLine(w, "%s", line)
		}
	})
}

// nextURL matches a comma that does not belong to a URL's path or query.
var nextURL = regexp.MustCompile(`,[,\s]*((?i:https?)://|$)`)

// parseServers reads URLs with commas between them.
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

var errNoServer = program.Usagef("expected the URL of a server, such as http://127.0.0.1:7400, or several with commas between")

// serverHealth is a row of dcann health.
type serverHealth struct {
	URL      string   `json:"url"`
	Ready    bool     `json:"ready"`
	Warnings []string `json:"warnings"`
	Problem  string   `json:"problem,omitzero"` // why it is not ready
}

// showHealthOfAll asks all servers at once, so that a silent one delays no other.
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
		render.WriteTable(w, rows, "URL\tREADY\tDETAILS", func(row serverHealth) []string {
			if !row.Ready {
				return []string{row.URL, "no", row.Problem}
			}
			return []string{row.URL, "yes", cmp.Or(strings.Join(row.Warnings, "; "), "-")}
		})
	})
	if err != nil || unready == 0 {
		return err
	}
	return registry.Errorf(registry.Unavailable, "not ready: %d of %s", unready, render.Counted(len(rows), "server", "servers"))
}

// warningsIn splits the answer of a server that is ready. A node has "; and " between its warnings, an organisation's
// server has a line for each, and any other server has ", but ".
func warningsIn(answer string) []string {
	text := strings.TrimPrefix(answer, "ok")
	separator := ", but "
	switch {
	case strings.HasPrefix(text, "\n"):
		text = strings.ReplaceAll(text, "\nwarning: ", "\n")
		separator = "\n"
	case strings.Contains(text, "; and "):
		text = strings.TrimPrefix(text, ", but ")
		separator = "; and "
	}
	return slices.DeleteFunc(strings.Split(text, separator), func(warning string) bool { return warning == "" })
}

func healthOf(ctx context.Context, s *program.Session, client *http.Client, base *url.URL) serverHealth {
	probe := base
	if strings.Trim(base.Path, "/") != "" && !strings.HasSuffix(base.Path, wire.PathReady) {
		probe = base.JoinPath(wire.PathReady)
	}

	row := serverHealth{URL: outbound.Redact(base.String())}
	said, err := awaitHealth(ctx, s, client, probe)
	if err != nil {
		row.Problem = strings.TrimPrefix(errtext.Once(row.URL+" "+err.Error()), row.URL+" ")
		return row
	}

	row.Ready = true
	row.Warnings = warningsIn(said)
	return row
}

// awaitHealth asks until the server is ready, for as long as --retry says. It returns the server's text. Its error does not
// name the server.
func awaitHealth(ctx context.Context, s *program.Session, client *http.Client, u *url.URL) (string, error) {
	for end := time.Now().Add(s.Retry); ; {
		said, err := askServer(ctx, client, *u)
		if err == nil {
			return said, nil
		}
		if !time.Now().Before(end) || ctx.Err() != nil {
			return "", err
		}
		sleep.For(ctx, 200*time.Millisecond)
	}
}

// askServer asks u if it has a path. Otherwise it asks /readyz, and then the path of a gate's public address.
func askServer(ctx context.Context, client *http.Client, u url.URL) (string, error) {
	if u.Path != "" && u.Path != "/" {
		return askHealth(ctx, client, &u)
	}
	u.Path = wire.PathReady
	said, err := askHealth(ctx, client, &u)
	if !errors.Is(err, errWantsToken) {
		return said, err
	}
	u.Path = "/" + vault.PathReserved + "readyz"
	return askHealth(ctx, client, &u)
}

// errWantsToken is how a gate answers /readyz: it takes the path for that of a file.
var errWantsToken = errors.New("it answers 401, and requires a token")

func askHealth(ctx context.Context, client *http.Client, u *url.URL) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return "", err
	}
	answer, err := client.Do(r)
	if outer, ok := errors.AsType[*url.Error](err); ok {
		err = outer.Err
	}
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()

	if answer.StatusCode == http.StatusUnauthorized {
		return "", errWantsToken
	}
	body, err := io.ReadAll(io.LimitReader(answer.Body, 16<<10))
	said := strings.TrimSpace(string(body))

	var problem wire.Problem
	if answer.StatusCode != http.StatusOK && wire.Decode(body, &problem) == nil && problem.Detail != "" {
		return said, fmt.Errorf("it answers %d: %.1000q", answer.StatusCode, problem.Detail)
	}
	if err == nil && (answer.StatusCode != http.StatusOK || !strings.HasPrefix(said, "ok")) { // a proxy's own page can have 200
		err = fmt.Errorf("it answers %d: %.300q", answer.StatusCode, said)
	}
	return said, err
}
