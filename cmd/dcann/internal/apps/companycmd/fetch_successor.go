package companycmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

type fetchSuccessorOptions struct {
	grantOptions
	name, provider string
}

func newFetchSuccessorCommand(s *program.Session) *cobra.Command {
	opts := &fetchSuccessorOptions{grantOptions: newGrantOptions(s)}
	return opts.addVaultFlags(&cobra.Command{
		Use:   "successor --key FILE GRANT NAME PROVIDER",
		Short: "fetch the grant that replaces one whose vault is gone",
		Long: `Fetches a replacement grant when the old vault is gone and cannot redirect you. Get the new grant's
NAME and PROVIDER from the holder. If the holder signed it as the successor of GRANT, with the same
terms, it is printed and appended to the GRANT file.`,
		Example:     `  dcann fetch successor --key sign.pem alice.grant bciq… did:dcann:xz:b…`,
		Args:        cli.ExactArgs("GRANT", "NAME", "PROVIDER"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, args []string) error {
			opts.grantFile = args[0]
			opts.name = args[1]
			opts.provider = args[2]
			return runFetchSuccessor(c.Context(), opts)
		},
	})
}

func runFetchSuccessor(ctx context.Context, opts *fetchSuccessorOptions) error {
	name, err := grant.ParseName(input.CleanToken(opts.name))
	if err != nil {
		return errtag.Usagef("NAME: %v", err)
	}
	provider, err := program.ParseID(opts.provider)
	if err != nil {
		return err
	}

	return opts.withGrant(ctx, func(c *company.Company, old *grant.Grant) error {
		access, err := c.ResumeAt(ctx, old, provider, name)
		if err != nil {
			return err
		}
		return showGranted(opts.session, access, nil)
	})
}
