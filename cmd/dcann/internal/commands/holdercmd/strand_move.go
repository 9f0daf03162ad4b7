package holdercmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/program/render"
)

type strandMoveOptions struct {
	Access
	to           string
	move         holder.MoveOptions
	cancel, list bool
	fromCopy     string
	grants       []string
	strands      []string
}

// NewStrandMoveCommand returns dcann strand move.
func NewStrandMoveCommand(s *program.Session) *cobra.Command {
	opts := new(strandMoveOptions)
	c := &cobra.Command{
		Use:   "move STRAND… --to DID",
		Short: "move strands to another provider, with their files and grants",
		Long: `Copies the files to the new provider, compares them, changes your passport, gives each grant that
you confirm a successor there, compares again, and deletes the old place. The old vault sends
companies on to the new one, so they need not ask you again. Strands that share a grant move together.

If it is interrupted, type it again on any of your devices, or add --cancel. From the first
comparison on, the old place takes no writes. It is not deleted while it has a damaged file, and
only with --yes at a vault that keeps no deleted files. A transfer that stands still ends after a
minute, or --timeout.

If the old vault is dead, --from-copy takes files and grants from what dcann vault export or your
browser has saved. Only the grants that you name go along, since you may have revoked one after
the copy. Nothing is deleted, and your wallet keeps trying to end the old grants.`,
		Example: `  dcann strand move purchases --to did:dcann:xz:b…
  dcann strand move --list
  dcann strand move purchases --cancel
  dcann strand move purchases --to did:dcann:xz:b… --from-copy copy.zip --grant "Corner Shop"`,
		Args: func(c *cobra.Command, args []string) error {
			if opts.list {
				return nil
			}
			return cli.AtLeast("STRAND")(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			opts.strands = args
			run, err := opts.choose(c)
			if err != nil {
				return err
			}
			return withPassport(c.Context(), opts, run)
		},
	}
	opts.AddFlags(s, c, true)
	f := c.Flags()
	f.StringVar(&opts.to, "to", "", "identifier of the new provider")
	f.StringVar(&opts.move.Invitation, "invitation", "", invitationHelp)
	f.BoolVar(&opts.list, "list", false, "list the moves that are unfinished or were undone")
	f.BoolVar(&opts.cancel, "cancel", false,
		"keep the strand where your passport has it, and delete its place at the other vault")
	f.BoolVar(&opts.move.Abandon, "abandon", false,
		"give up damaged files, what a copy lacks, a place whose vault does not answer, and the old place of an earlier move")
	f.BoolVar(&opts.move.Finish, "finish", false, "also merge and delete an old place whose move no vault lists as unfinished")
	f.BoolVar(&opts.move.KeepDeleted, "keep-deleted", false,
		"when you finish a move: do not copy again what you have deleted at the new vault")
	f.StringVar(&opts.fromCopy, "from-copy", "", "take the files and grants from this copy, not from the old vault")
	f.StringArrayVar(&opts.grants, "grant", nil,
		"with --from-copy: a grant that goes along, or a company for all its grants (default: prompt in a terminal; none with --yes)")
	return c
}

// choose checks the flags, and returns what they ask for.
func (opts *strandMoveOptions) choose(c *cobra.Command) (_ func(context.Context, *strandMoveOptions, *holder.Passport) error,
	err error) {
	opts.move.Final = opts.prompt.Yes
	named := c.Flags().Changed("to")
	if named {
		opts.move.To, err = program.ParseID(opts.to)
	}

	rescue := c.Flags().Changed("from-copy")
	unfitForRescue := opts.list || opts.cancel || opts.move.Finish
	unfitForList := named || opts.cancel || opts.move.Abandon
	switch {
	case rescue && (unfitForRescue || opts.move.KeepDeleted):
		return nil, program.Usagef("--from-copy cannot be used with --list, --cancel, --finish or --keep-deleted")
	case !rescue && opts.grants != nil:
		return nil, program.Usagef("--grant needs --from-copy: a normal move prompts for each grant")
	case opts.list && unfitForList:
		return nil, program.Usagef("--list cannot be used with --to, --cancel or --abandon")
	case opts.move.Finish && (opts.list || opts.cancel):
		return nil, program.Usagef("--finish cannot be used with --list or --cancel")
	case opts.list:
		return runListMoves, err
	case opts.cancel:
		return runCancelMove, err
	case !named:
		return nil, program.Usagef("%s needs --to: see %[1]s --help", c.CommandPath())
	case rescue:
		return runMoveFromCopy, err
	}
	return runStrandMove, err
}

func runStrandMove(ctx context.Context, opts *strandMoveOptions, p *holder.Passport) error {
	moved, err := p.Moves.Move(ctx, opts.strands, opts.move)
	if err != nil {
		return err
	}
	return opts.report(moved, moved)
}

func runMoveFromCopy(ctx context.Context, opts *strandMoveOptions, p *holder.Passport) error {
	done, err := p.Rescues.Move(ctx, opts.fromCopy, opts.strands, holder.RescueOptions{To: opts.move.To,
		Invitation: opts.move.Invitation, Grants: opts.grants, Ask: opts.prompt.Asks(), Abandon: opts.move.Abandon})
	if err != nil {
		return err
	}
	return opts.report(done, done.Moved)
}

func (opts *strandMoveOptions) report(result any, moved holder.Moved) error {
	return opts.session.Did(result, "%s keeps %s now; %s went along", moved.Strands[0].Vault,
		render.Counted(len(moved.Strands), "strand", "strands"),
		render.Counted(len(moved.Grants), "grant", "grants"))
}

func runCancelMove(ctx context.Context, opts *strandMoveOptions, p *holder.Passport) error {
	var all []holder.Unfinished
	for _, name := range opts.strands {
		cancelled, err := p.Moves.Cancel(ctx, name, opts.move)
		if err != nil {
			return err
		}
		all = append(all, cancelled...)
		if cancelled == nil {
			opts.session.Say("no move of %s was found, so nothing was cancelled. "+
				"If an unfinished move left copies of the strand's files at another vault, name that vault's provider with --to", name)
		}
	}
	return opts.session.Did(all, "cancelled %s", render.Counted(len(all), "move", "moves"))
}

func runListMoves(ctx context.Context, opts *strandMoveOptions, p *holder.Passport) error {
	list, unreached := p.Moves.Unfinished(ctx, opts.strands...)
	err := render.ShowTable(opts.session, list, "STRAND\tSTAGE\tOTHER VAULT\tPROVIDER", func(u holder.Unfinished) []string {
		return []string{u.Strand, string(u.Stage), u.Vault, string(u.Other)}
	})
	return errors.Join(err, unreached, p.Vaults.Incomplete())
}

// warnOfMoves tells her of unfinished moves. It is a by-product of another command, so it ignores vaults that do not answer.
func warnOfMoves(s *program.Session, list []holder.Unfinished) {
	for _, u := range list {
		s.Say("WARNING: %v", u.Problem())
	}
}
