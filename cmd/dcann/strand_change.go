package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
)

func newStrandEditCommand(a *app) *cobra.Command {
	var s strandFlags
	c := a.holding(&cobra.Command{
		Use:   "edit STRAND",
		Short: "change the classes, tags or visibility of a strand in a vault",
		Long: `Changes what you name, and leaves the rest. The strand's gate learns of it first, so its
grants go on. A grant stops for a strand that gets a class which the grant lacks.`,
		Example: `  dcann strand edit purchases --tag groceries,books`,
		Args:    cli.Exactly("STRAND"),
	}, false, func(ctx context.Context, h *holder.Holder, args []string) error {
		given := a.command.Flags().Changed
		if !given("class") && !given("tag") && !given("visibility") {
			return cli.Usagef("nothing to change: expected --class, --tag or --visibility")
		}
		edited, err := h.Edit(ctx, args[0], func(strand *registry.Strand) {
			if given("class") {
				strand.Class = expand(dpv.PersonalDataPrefix, s.class)
			}
			if given("tag") {
				strand.Tags = s.tags
			}
			if given("visibility") {
				strand.Visibility = registry.Visibility(s.visibility)
			}
		})
		if err != nil {
			return err
		}
		return a.Did(edited, "strand %s is changed", edited.ID)
	})
	s.addDescription(c)
	c.Flags().Lookup("visibility").DefValue = ""
	return c
}

func newStrandMoveCommand(a *app) *cobra.Command {
	var to, invitation string
	c := a.holding(&cobra.Command{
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
		return a.Did(moved, "%s keeps %s now; %s went along", moved.Strands[0].Vault,
			counted(len(moved.Strands), "strand", "strands"),
			counted(len(moved.Grants), "grant", "grants"))
	})
	c.Flags().StringVar(&to, "to", "", "identifier of the new provider")
	c.Flags().StringVar(&invitation, "invitation", "", invitationHelp)
	cli.Required(c, "to")
	return c
}

// revokeStrand revokes the grants of a strand of the wallet's own passport, before dcann strand remove takes it out.
// That goes on without the vault: it is what she can do when the vault is silent.
func (a *app) revokeStrand(ctx context.Context, passport string, which whichStrand) {
	if o, err := holder.ReadOwner(a.Wallet); err != nil || !o.Ready() || string(o.Passport) != passport {
		return
	}
	err := a.withHolder(ctx, func(h *holder.Holder) error {
		if err := h.Open(ctx); err != nil {
			return err
		}
		return h.RevokeStrand(ctx,
			func(d registry.Disclosure) bool { return d.Strand.ID == which.id || string(d.Digest) == which.digest })
	})
	if err != nil {
		a.Say("WARNING: the strand's grants are not revoked: %v. They stop with the strand, but would come back with it: "+
			"revoke them when you can (dcann grant list)", err)
	}
}
