package verifycmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

type healthOptions struct {
	session *cli.Session
	url     string
}

// NewHealthCommand returns dcann health.
func NewHealthCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "health URL",
		Short: "check whether a server is ready",
		Long: `Requests /readyz of any DCANN server, and prints the answer with its warnings. A URL with a path is
used as it is. The exit code is 3 if the server is not ready or does not answer. With --retry, it waits.

It is the health check for a container, whose image has neither a shell nor curl.`,
		Example: `  dcann health http://127.0.0.1:7400
  dcann health --retry 60s https://vault.example/dcann/readyz`,
		Args: cli.Exactly("URL"),
		RunE: func(c *cobra.Command, args []string) error {
			return runHealth(c.Context(), &healthOptions{session: s, url: args[0]})
		},
	}
}

func runHealth(ctx context.Context, opts *healthOptions) error {
	s := opts.session
	u, err := url.Parse(strings.TrimSpace(opts.url))
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	if !isHTTP || u.Host == "" {
		return cli.Usagef("expected the URL of a server, such as http://127.0.0.1:7400")
	}

	said, err := awaitHealth(ctx, s, u)
	if err != nil {
		return err
	}
	return s.Show(map[string]any{"ready": true, "answer": said}, func(w io.Writer) {
		for line := range strings.SplitSeq(said, "\n") {
			_ = cli.PrintLine(w, "%s", line)
		}
	})
}

// awaitHealth asks until the server is ready, for as long as --retry says. It returns the server's text.
func awaitHealth(ctx context.Context, s *cli.Session, u *url.URL) (string, error) {
	transport, err := s.Network().Transport()
	if err != nil {
		return "", err
	}
	client := &http.Client{Transport: transport, Timeout: s.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

	for end := time.Now().Add(s.Retry); ; {
		said, err := askServer(ctx, client, *u)
		if err == nil {
			return said, nil
		}
		if !time.Now().Before(end) || ctx.Err() != nil {
			return "", registry.Errorf(registry.Unavailable, "%v", err)
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
		}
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
var errWantsToken = errors.New("the server answers 401: it requires a token")

func askHealth(ctx context.Context, client *http.Client, u *url.URL) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return "", err
	}
	answer, err := client.Do(r)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()

	if answer.StatusCode == http.StatusUnauthorized {
		return "", fmt.Errorf("%s %w", u.Redacted(), errWantsToken)
	}
	body, err := io.ReadAll(io.LimitReader(answer.Body, 16<<10))
	said := strings.TrimSpace(string(body))

	var problem wire.Problem
	if answer.StatusCode != http.StatusOK && wire.Decode(body, &problem) == nil && problem.Detail != "" {
		return said, fmt.Errorf("%s answers %d: %.1000q", u.Redacted(), answer.StatusCode, problem.Detail)
	}
	if err == nil && (answer.StatusCode != http.StatusOK || !strings.HasPrefix(said, "ok")) { // a proxy's own page can have 200
		err = fmt.Errorf("%s answers %d: %.300q", u.Redacted(), answer.StatusCode, said)
	}
	return said, err
}
