package companycmd

import (
	"context"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/resolver/company"
)

func NewTokenCommand(s *program.Session) *cobra.Command {
	opts := newGrantOptions(s)
	return opts.addVaultFlags(&cobra.Command{
		Use:   "token --key FILE GRANT",
		Short: "get an access token for a grant, for curl and other clients",
		Long: `Prints a bearer token that is valid for a few minutes, and the locations that accept it. Anyone with
the token can use the grant, so send it nowhere else. For GRANT, see dcann fetch.`,
		Example:     `  curl -H "Authorization: Bearer $(dcann token --key sign.pem alice.grant)" https://vault.example/s/k3v…/`,
		Args:        cli.ExactArgs("GRANT"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(c *cobra.Command, args []string) error {
			opts.grantFile = args[0]
			return runToken(c.Context(), &opts)
		},
	})
}

func runToken(ctx context.Context, opts *grantOptions) error {
	return opts.withAccess(ctx, func(access *company.Access) error {
		t, err := access.TokenSource(ctx).Token()
		if err != nil {
			return err
		}
		opts.session.Say("for %s", strings.Join(access.Locations(), " "))
		return opts.session.Show(struct {
			Token     string    `json:"token"`
			Expires   time.Time `json:"expires"`
			Locations []string  `json:"locations"`
		}{t.AccessToken, t.Expiry.UTC().Truncate(time.Second), access.Locations()},
			func(w io.Writer) { _ = program.PrintLine(w, "%s", t.AccessToken) })
	})
}
