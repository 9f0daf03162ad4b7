package holdercmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/text"
)

type strandMoveOptions struct {
	WalletOptions
	to           string
	move         holder.MoveOptions
	cancel, list bool
	fromCopy     string
	grants       []string
	strands      []string
}

func NewStrandMoveCommand(s *program.Session) *cobra.Command {
	opts := new(strandMoveOptions)
	c := &cobra.Command{
		Use:   "move STRAND… --to DID",
		Short: "move strands to another provider, with their files and grants",
		Long: `Moves strands to another provider, and deletes them at the old one. It copies and compares the
files, updates your passport, and creates a successor for each grant that you confirm. It then
compares the files again, and deletes the old folder. The old vault redirects companies, so they do
not have to ask you again. Strands that share a grant move together. A paused grant stops the move
until it works again, or you revoke it.

The old folder is read-only from the first comparison on. If the move is interrupted, rerun the
command on any of your devices, or add --cancel. A stalled transfer times out after a minute;
--timeout changes that limit. The old folder is not deleted while it has a damaged file. If its
vault does not keep deleted files, deleting it requires --yes, and only the copied files are
deleted.

If the old vault is gone, --from-copy reads the files and grants from an export made with
dcann vault export or the browser wallet. Only the grants that you name are moved, because you may
have revoked some since the export. Nothing is deleted, and your wallet keeps trying to revoke the
old grants.`,
		Example: `  dcann strand move purchases --to did:dcann:xz:b…
  dcann strand move --list
  dcann strand move purchases --cancel
  dcann strand move purchases --to did:dcann:xz:b… --from-copy copy.zip --grant "Corner Shop"`,
		Args: func(c *cobra.Command, args []string) error {
			if opts.list {
				return nil
			}
			return cli.MinimumArgs("STRAND")(c, args)
		},
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
		RunE: func(c *cobra.Command, args []string) error {
			opts.strands = args
			run, err := opts.choose(c)
			if err != nil {
				return err
			}
			return withPassport(c.Context(), opts, run)
		},
	}
	opts.AddFlags(s, c)
	f := c.Flags()
	f.StringVar(&opts.to, "to", "", "identifier of the new provider")
	f.StringVar(&opts.move.Invitation, "invitation", "", invitationHelp)
	f.BoolVar(&opts.list, "list", false, "list unfinished and undone moves")
	f.BoolVar(&opts.cancel, "cancel", false,
		"keep the strand where your passport points now, and delete its folder at the other vault")
	f.BoolVar(&opts.move.Abandon, "abandon", false,
		"accept losing unreadable files, files missing from the export, and data left at an unreachable vault or by an earlier move")
	f.BoolVar(&opts.move.Finish, "finish", false, "also merge and delete an old folder, even if no vault lists its move as unfinished")
	f.BoolVar(&opts.move.KeepDeleted, "keep-deleted", false,
		"when finishing a move, do not recopy files that you deleted at the new vault")
	f.StringVar(&opts.fromCopy, "from-copy", "", "read the files and grants from this export instead of the old vault")
	f.StringArrayVar(&opts.grants, "grant", nil,
		"with --from-copy: a grant to move, or a company for all its grants (default: prompt in a terminal; none with --yes)")
	return c
}

// The method choose validates the flags, and returns the function that implements the selected mode.
func (opts *strandMoveOptions) choose(c *cobra.Command) (_ func(context.Context, *strandMoveOptions, *holder.Passport) error,
	err error) {
	opts.move.Final = opts.session.Yes
	named := c.Flags().Changed("to")
	if named {
		opts.move.To, err = program.ParseID(opts.to)
	}

	rescue := c.Flags().Changed("from-copy")
	conflictsWithRescue := opts.list || opts.cancel || opts.move.Finish
	conflictsWithList := named || opts.cancel || opts.move.Abandon
	switch {
	case rescue && (conflictsWithRescue || opts.move.KeepDeleted):
		return nil, errtag.Usagef("--from-copy cannot be used with --list, --cancel, --finish or --keep-deleted")
	case !rescue && opts.grants != nil:
		return nil, errtag.Usagef("--grant needs --from-copy: a normal move prompts for each grant")
	case opts.list && conflictsWithList:
		return nil, errtag.Usagef("--list cannot be used with --to, --cancel or --abandon")
	case opts.move.Finish && (opts.list || opts.cancel):
		return nil, errtag.Usagef("--finish cannot be used with --list or --cancel")
	case opts.list:
		return runListMoves, err
	case opts.cancel:
		return runCancelMove, err
	case !named:
		return nil, errtag.Usagef("%s needs --to: see %[1]s --help", c.CommandPath())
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
	done, err := p.Rescues.MoveFromExport(ctx, opts.fromCopy, opts.strands, holder.RescueOptions{To: opts.move.To,
		Invitation: opts.move.Invitation, Grants: opts.grants, Ask: opts.prompt.IsInteractive(), Abandon: opts.move.Abandon})
	if err != nil {
		return err
	}
	return opts.report(done, done.MoveResult)
}

func (opts *strandMoveOptions) report(result any, moved holder.MoveResult) error {
	return opts.session.ReportSuccess(result, "%s keeps %s now; %s went along", moved.Strands[0].Vault,
		text.CountWithNoun(len(moved.Strands), "strand", "strands"),
		text.CountWithNoun(len(moved.Grants), "grant", "grants"))
}

func runCancelMove(ctx context.Context, opts *strandMoveOptions, p *holder.Passport) error {
	var all []holder.UnfinishedMove
	var failed error
	for _, name := range opts.strands {
		cancelled, err := p.Moves.CancelMove(ctx, name, opts.move)
		if err != nil {
			failed = errors.Join(failed, err)
			continue
		}
		all = append(all, cancelled...)
		if cancelled == nil {
			opts.session.Say("no move of %s was found, so nothing was cancelled. "+
				"If an unfinished move left copies of the strand's files at another vault, name that vault's provider with --to", name)
		}
	}
	if failed != nil && all == nil {
		return failed
	}
	return errors.Join(failed, opts.session.ReportSuccess(all, "cancelled %s", text.CountWithNoun(len(all), "move", "moves")))
}

func runListMoves(ctx context.Context, opts *strandMoveOptions, p *holder.Passport) error {
	list, unreached := p.Moves.ListUnfinishedMoves(ctx, opts.strands...)
	err := render.PrintTableOrJSON(opts.session, list, "STRAND\tSTAGE\tOTHER VAULT\tPROVIDER", func(u holder.UnfinishedMove) []string {
		return []string{u.Strand, string(u.Stage), u.Vault, string(u.Other)}
	})
	return errors.Join(err, unreached, p.Vaults.CheckStrandListComplete())
}

// warnOfMoves prints a warning for each unfinished move. The warnings are only a side note, so callers ignore unreachable vaults
// when they build the list.
func warnOfMoves(s *program.Session, list []holder.UnfinishedMove) {
	for _, u := range list {
		s.Say("WARNING: %v", u.AsError())
	}
}
