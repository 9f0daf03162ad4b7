package orgcmd

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/node/accreditation/clerkpage"
)

type deskOptions struct {
	examiner
	data, http string
}

func newDeskCommand(s *program.Session) *cobra.Command {
	opts := new(deskOptions)
	c := &cobra.Command{
		Use:   "desk --data DIR",
		Short: "serve a web page for reviewing accreditation applications",
		Long: `Serves a local web page where a clerk reviews applications, and approves, declines or requests
documents. The page holds no key. The clerk saves the decisions as one file, to sign with dcann sign
and send with dcann submit. Notes are stored in --data.

The page's URL contains a secret token. It is saved as ` + clerkpage.LinkFile + ` in --data, and printed in a terminal.
To rotate the token, delete that file and restart the command.`,
		Example: `  dcann org desk --data desk
  dcann sign --key accreditation.pem --out signed.json decisions.json
  dcann submit signed.json`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Serves},
		RunE:        func(c *cobra.Command, _ []string) error { return runDesk(c.Context(), s, opts) },
	}
	opts.add(c.Flags())
	c.Flags().StringVar(&opts.data, "data", "", "`directory` for the notes and the link")
	c.Flags().StringVar(&opts.http, "http", "127.0.0.1:7470", "loopback `address` of the page")
	cli.RequireFlags(c, "data")
	return c
}

func runDesk(ctx context.Context, s *program.Session, o *deskOptions) (err error) {
	if host, _, _ := net.SplitHostPort(o.http); !clerkpage.IsLoopback(host) {
		return errtag.Usagef("--http %q: expected a loopback address such as 127.0.0.1:7470; "+
			"from another machine, use an SSH tunnel", o.http)
	}

	if err := o.open(s); err != nil {
		return err
	}
	defer o.client.Close()
	d, err := clerkpage.Open(o.data, o.client, o.domains, s.Now)
	if err != nil {
		return errtag.Usagef("--data: %w", err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()

	listener, err := httpservice.ListenTCP(o.http)
	if err != nil {
		return errtag.Usagef("--http: %w", err)
	}
	defer listener.Close()
	link, err := d.WriteLinkFile(listener.Addr())
	if err != nil {
		return err
	}

	if !s.StdoutIsTerminal() { // keep the token out of log files
		link = "the link in " + filepath.Join(o.data, clerkpage.LinkFile)
	}
	s.Say("open %s", link)
	return d.Serve(ctx, listener, slog.New(slog.NewTextHandler(s.Stderr, nil)))
}
