package holdercmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/strands"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
)

type strandEditOptions struct {
	Access
	flags  strands.Flags
	strand string
}

// NewStrandEditCommand returns dcann strand edit.
func NewStrandEditCommand(s *cli.Session) *cobra.Command {
	opts := new(strandEditOptions)
	c := &cobra.Command{
		Use:   "edit STRAND",
		Short: "change the classes, tags or visibility of a strand in a vault",
		Long: `Changes what you name, and leaves the rest. The strand's gate learns of it first, so its
grants go on. A grant stops for a strand that gets a class which the grant lacks.`,
		Example: `  dcann strand edit purchases --tag groceries,books`,
		Args:    cli.Exactly("STRAND"),
		RunE: func(c *cobra.Command, args []string) error {
			opts.strand = args[0]
			return withPassport(c.Context(), opts, runStrandEdit)
		},
	}
	opts.AddFlags(s, c, false)
	opts.flags.AddDescription(c)
	c.Flags().Lookup("visibility").DefValue = ""
	return c
}

func runStrandEdit(ctx context.Context, opts *strandEditOptions, p *holder.Passport) error {
	given := opts.session.Command.Flags().Changed
	if !given("class") && !given("tag") && !given("visibility") {
		return cli.Usagef("nothing to change: give --class, --tag or --visibility")
	}
	edited, err := p.Vaults.Edit(ctx, opts.strand, func(strand *registry.Strand) {
		if given("class") {
			strand.Class = cli.Expand(dpv.PersonalDataPrefix, opts.flags.Class)
		}
		if given("tag") {
			strand.Tags = opts.flags.Tags
		}
		if given("visibility") {
			strand.Visibility = registry.Visibility(opts.flags.Visibility)
		}
	})
	if err != nil {
		return err
	}
	return opts.session.Did(edited, "strand %s is changed", edited.ID)
}

// RevokeStrand revokes the grants of a strand of the wallet's own passport, before dcann strand remove takes it out.
// That goes on without the vault: it is what she can do when the vault is silent.
func (a *Access) RevokeStrand(ctx context.Context, passport string, which strands.Which) {
	s := a.session
	if o, err := holder.ReadOwner(s.Wallet); err != nil || !o.Ready() || string(o.Passport) != passport {
		return
	}
	err := withPassport(ctx, a, func(ctx context.Context, _ *Access, p *holder.Passport) error {
		return p.Revocations.OfStrand(ctx,
			func(d registry.Disclosure) bool { return d.Strand.ID == which.ID || string(d.Digest) == which.Digest })
	})
	if err != nil {
		s.Say("WARNING: the strand's grants are not revoked: %v. They stop working without the strand, "+
			"but would work again if it were restored: revoke them when you can (dcann grant list)", err)
	}
}
