package holdercmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/cmd/dcann/internal/strands"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
)

func NewStrandEditCommand(session *cli.Session) *cobra.Command {
	var s strands.Flags
	c := holding(session, &cobra.Command{
		Use:   "edit STRAND",
		Short: "change the classes, tags or visibility of a strand in a vault",
		Long: `Changes what you name, and leaves the rest. The strand's gate learns of it first, so its
grants go on. A grant stops for a strand that gets a class which the grant lacks.`,
		Example: `  dcann strand edit purchases --tag groceries,books`,
		Args:    cli.Exactly("STRAND"),
	}, false, func(ctx context.Context, h *holder.Holder, args []string) error {
		given := session.Command.Flags().Changed
		if !given("class") && !given("tag") && !given("visibility") {
			return cli.Usagef("nothing to change: expected --class, --tag or --visibility")
		}
		edited, err := h.Edit(ctx, args[0], func(strand *registry.Strand) {
			if given("class") {
				strand.Class = cli.Expand(dpv.PersonalDataPrefix, s.Class)
			}
			if given("tag") {
				strand.Tags = s.Tags
			}
			if given("visibility") {
				strand.Visibility = registry.Visibility(s.Visibility)
			}
		})
		if err != nil {
			return err
		}
		return session.Did(edited, "strand %s is changed", edited.ID)
	})
	s.AddDescription(c)
	c.Flags().Lookup("visibility").DefValue = ""
	return c
}

func NewStrandMoveCommand(s *cli.Session) *cobra.Command {
	var to, invitation string
	c := holding(s, &cobra.Command{
		Use:   "move STRAND… --to DID",
		Short: "take strands to another provider, with their files and grants",
		Long: `Copies the files to the new provider, changes your passport, gives each grant that you confirm
a successor there, and deletes the old place. The old vault sends companies on to the new one, so
they need not ask you again. Strands that share a grant move together.

If it is interrupted, type it again: it goes on where it was. Of a file that changes at both
vaults meanwhile, you get both versions. A transfer that stands still ends after a minute, or --timeout.`,
		Example: `  dcann strand move purchases --to did:dcann:xz:b…`,
		Args:    cli.AtLeast("STRAND"),
	}, true, func(ctx context.Context, h *holder.Holder, args []string) error {
		provider, err := cli.ParseID(to)
		if err != nil {
			return err
		}
		moved, err := h.Move(ctx, args, provider, invitation)
		if err != nil {
			return err
		}
		return s.Did(moved, "%s keeps %s now; %s went along", moved.Strands[0].Vault,
			render.Counted(len(moved.Strands), "strand", "strands"),
			render.Counted(len(moved.Grants), "grant", "grants"))
	})
	c.Flags().StringVar(&to, "to", "", "identifier of the new provider")
	c.Flags().StringVar(&invitation, "invitation", "", invitationHelp)
	cli.Required(c, "to")
	return c
}

// RevokeStrand revokes the grants of a strand of the wallet's own passport, before dcann strand remove takes it out.
// That goes on without the vault: it is what she can do when the vault is silent.
func RevokeStrand(ctx context.Context, s *cli.Session, passport string, which strands.Which) {
	if o, err := holder.ReadOwner(s.Wallet); err != nil || !o.Ready() || string(o.Passport) != passport {
		return
	}
	err := withHolder(ctx, s, func(h *holder.Holder) error {
		if err := h.Open(ctx); err != nil {
			return err
		}
		return h.RevokeStrand(ctx,
			func(d registry.Disclosure) bool { return d.Strand.ID == which.ID || string(d.Digest) == which.Digest })
	})
	if err != nil {
		s.Say("WARNING: the strand's grants are not revoked: %v. They stop with the strand, but would come back with it: "+
			"revoke them when you can (dcann grant list)", err)
	}
}
