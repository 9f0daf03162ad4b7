package holdercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/strands"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/vault"
)

func NewVaultCommand(s *program.Session) *cobra.Command {
	return cli.NewGroupCommand("vault", "store and manage your files at a provider",
		`A vault stores each of your strands as a folder of files. Files are addressed as STRAND/NAME, such
as purchases/2026/march.json. The provider can read your files. Start with dcann wallet init.`,
		newVaultAddCommand(s), newVaultJoinCommand(s), newVaultPutCommand(s), newVaultGetCommand(s), newVaultLsCommand(s),
		newVaultRmCommand(s), newVaultUndeleteCommand(s), newVaultExportCommand(s))
}

const invitationHelp = "invitation code, if the provider requires one"

type vaultAddOptions struct {
	WalletOptions
	flags      strands.Flags
	invitation string
	strand     string
}

func newVaultAddCommand(s *program.Session) *cobra.Command {
	opts := new(vaultAddOptions)
	c := &cobra.Command{
		Use:   "add STRAND --class CLASS [--provider DID]",
		Short: "set up storage at a provider, and add its strand to your passport",
		Long: `Creates an empty folder at a provider's gate, and adds a strand for it to your passport. The classes
describe its data: a company can access the strand only if it requests all of them. If the command
is interrupted, rerun it.`,
		Example: `  dcann vault add purchases --class PurchasesAndSpendingHabit --provider did:dcann:xz:b…
  dcann vault add health --class Health`,
		Args:        cli.ExactArgs("STRAND"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Commits},
		RunE: func(c *cobra.Command, args []string) error {
			opts.strand = args[0]
			return withPassport(c.Context(), opts, runVaultAdd)
		},
	}

	opts.AddFlags(s, c)
	c.Flags().StringVar(&opts.flags.Provider, "provider", "", "identifier of the provider (default: your other strands' provider)")
	c.Flags().StringVar(&opts.invitation, "invitation", "", invitationHelp)
	opts.flags.AddMetadataFlags(c)
	cli.RequireFlags(c, "class")
	return c
}

func runVaultAdd(ctx context.Context, opts *vaultAddOptions, p *holder.Passport) error {
	want := registry.Strand{ID: opts.strand, Provider: registry.ID(opts.flags.Provider),
		Visibility: registry.Visibility(opts.flags.Visibility),
		Class:      cli.ExpandVocabularyTerms(dpv.PersonalDataPrefix, opts.flags.Class), Tags: opts.flags.Tags}
	added, err := p.Vaults.AddStrand(ctx, want, opts.invitation)
	if err != nil {
		return err
	}
	return opts.session.ReportSuccess(added, "%s keeps your strand %s. Put files there with: dcann vault put %[2]s FILE", added.Vault,
		added.ID)
}

func newVaultJoinCommand(s *program.Session) *cobra.Command {
	return new(argsOptions).bind(s, &cobra.Command{
		Use:   "join CODE",
		Short: "redeem an invitation that carries your existing folders",
		Long: `Redeems a code from a provider that already stores your files. Each of its folders becomes a private
strand of your passport, and the command lists what is in them. No company gets access. The code
names its provider, and works for only one passport. If the command is interrupted, rerun it.`,
		Example:     "  dcann vault join k3v…@did:dcann:fr:b…",
		Args:        cli.ExactArgs("CODE"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Commits},
	}, runVaultJoin)
}

func runVaultJoin(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	joined, err := p.Vaults.RedeemInvitation(ctx, opts.args[0])
	if err != nil {
		return err
	}

	var items []vault.Item
	for _, strand := range joined {
		opts.session.Say("%s keeps your strand %s, with the class %s", strand.Vault, strand.ID, classNames(strand))
		s, path, err := p.Vaults.SessionForStrand(ctx, strand.ID)
		if err != nil {
			return err
		}
		found, err := s.List(ctx, path, "")
		if err != nil {
			return fmt.Errorf("the invitation is redeemed, but the files of %s cannot be listed: %w", strand.ID, err)
		}
		for _, item := range found {
			item.Name = strand.ID + "/" + item.Name
			items = append(items, item)
		}
	}
	return showItems(opts.session, items)
}

// splitVaultPath splits an argument of the form STRAND/NAME.
func splitVaultPath(arg string) (strand, name string) {
	strand, name, _ = strings.Cut(arg, "/")
	return strand, name
}

type vaultLsOptions struct {
	WalletOptions
	deleted bool
	path    string
}

func newVaultLsCommand(s *program.Session) *cobra.Command {
	opts := new(vaultLsOptions)
	c := &cobra.Command{
		Use:   "ls [STRAND[/FOLDER]]",
		Short: "list your strands, or the files in a strand",
		Long: `Without an argument, lists your strands with their vault, visibility and data classes. With a
strand or a folder, lists its files with their size and modification time.

--deleted lists the deleted and overwritten files that dcann vault undelete can still restore.`,
		Example: `  dcann vault ls
  dcann vault ls purchases/2026
  dcann vault ls --deleted`,
		Args:        cli.OptionalArg("STRAND"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, args []string) error {
			opts.path = strings.Join(args, "")
			return withPassport(c.Context(), opts, runVaultLs)
		},
	}
	opts.AddFlags(s, c)
	c.Flags().BoolVar(&opts.deleted, "deleted", false, "list deleted and overwritten files that can be restored")
	return c
}

func runVaultLs(ctx context.Context, opts *vaultLsOptions, p *holder.Passport) error {
	if err := p.Closing.CheckNotClosed(); err != nil {
		return err
	}

	strand, folder := splitVaultPath(opts.path)
	switch {
	case opts.deleted:
		list, unreached := p.Trash.List(ctx, strand, folder)
		return errors.Join(showDeleted(opts.session, list), unreached, p.Vaults.CheckStrandListComplete())
	case strand == "":
		return errors.Join(showStrands(opts.session, p.Vaults.Strands(ctx)), p.Vaults.CheckStrandListComplete())
	}

	s, path, err := p.Vaults.SessionForStrand(ctx, strand)
	if err != nil {
		return err
	}
	if err := p.Vaults.WarnOfLostFiles(ctx, s); err != nil {
		return err
	}
	items, err := s.List(ctx, path, folder)
	if err != nil {
		return err
	}

	moves, _ := p.Moves.ListUnfinishedMovesOfStrand(ctx, strand)
	warnOfMoves(opts.session, moves)
	return showItems(opts.session, items)
}

func showItems(session *program.Session, items []vault.Item) error {
	return render.PrintTableOrJSON(session, items, "SIZE\tMODIFIED\tNAME", func(f vault.Item) []string {
		if strings.HasSuffix(f.Name, "/") {
			return []string{"", "", f.Name}
		}
		if f.Damaged {
			f.Name += "  (DAMAGED)"
		}
		return []string{program.FormatBytes(f.Size), render.FormatTime(f.Modified), f.Name}
	})
}

func showStrands(session *program.Session, list []holder.Strand) error {
	return render.PrintTableOrJSON(session, list, "STRAND\tVAULT\tVISIBILITY\tCLASS", func(s holder.Strand) []string {
		return []string{s.ID, s.Vault, string(s.Visibility), classNames(s)}
	})
}

func classNames(s holder.Strand) string {
	return strings.ReplaceAll(strings.Join(s.Class, ","), dpv.PersonalDataPrefix, "")
}

func showDeleted(s *program.Session, list []holder.TrashItem) error {
	return render.PrintTableOrJSON(s, list, "DELETED\tKEPT UNTIL\tSIZE\tVERSION\tNAME", func(d holder.TrashItem) []string {
		return []string{render.FormatTime(d.Deleted.Deleted), render.FormatTime(d.Until), program.FormatBytes(d.Size), d.ID, d.Place + "/" + d.Name}
	})
}

func newVaultRmCommand(s *program.Session) *cobra.Command {
	return new(argsOptions).bind(s, &cobra.Command{
		Use:   "rm STRAND[/NAME]",
		Short: "delete a file, or a whole strand",
		Long: `Deletes a file or a whole strand. For a strand, it prompts, then revokes the strand's grants,
deletes all its files, and removes it from your passport. dcann vault undelete can restore the files
for four days, but not the grants.

A vault that stores its files on an upstream server does not keep deleted files. In that case, the
command also prompts for a single file.`,
		Example: `  dcann vault rm purchases/2026.json
  dcann vault rm purchases`,
		Args:        cli.ExactArgs("STRAND[/NAME]"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}, runVaultRm)
}

func runVaultRm(ctx context.Context, opts *argsOptions, p *holder.Passport) error {
	path := opts.args[0]
	strand, name := splitVaultPath(path)
	// Delete the strand only if the path has no slash, so that "purchases/$file" cannot delete it when $file is unset.
	if strand == path {
		if err := p.Vaults.RemoveStrand(ctx, strand); err != nil {
			return err
		}
		return opts.session.ReportSuccess(fileView{Strand: strand}, "strand %s is deleted", strand)
	}
	if err := p.Trash.DeleteFile(ctx, strand, name); err != nil {
		return err
	}
	return opts.session.ReportSuccess(fileView{Strand: strand, Name: name}, "deleted %s", path)
}

type vaultUndeleteOptions struct {
	WalletOptions
	version string
	at      string
	path    string
}

func newVaultUndeleteCommand(s *program.Session) *cobra.Command {
	opts := new(vaultUndeleteOptions)
	c := &cobra.Command{
		Use:   "undelete STRAND[/NAME]",
		Short: "restore files deleted or overwritten in the last four days",
		Long: `Restores a file's previous version. The current version, if any, becomes a deleted version; in a
terminal, the command asks first. Given only a strand, it restores all the strand's missing files,
and the strand itself if it was deleted. It also restores files that were deleted at the strand's
previous vault. To list all versions, run dcann vault ls --deleted.

--at restores each file to its version at that time, and lists the files created since. If the
strand has moved since then, a file without such a version gets its oldest one.`,
		Example: `  dcann vault undelete purchases/2026.json
  dcann vault undelete purchases
  dcann vault undelete purchases --at 2026-03-01T12:00:00Z`,
		Args:        cli.ExactArgs("STRAND[/NAME]"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(c *cobra.Command, args []string) error {
			opts.path = args[0]
			return withPassport(c.Context(), opts, runVaultUndelete)
		},
	}

	opts.AddFlags(s, c)
	c.Flags().StringVar(&opts.version, "version", "", "restore this version, from dcann vault ls --deleted")
	c.Flags().StringVar(&opts.at, "at", "", "restore the versions from this `time`, such as 2026-03-01T12:00:00Z")
	return c
}

func runVaultUndelete(ctx context.Context, opts *vaultUndeleteOptions, p *holder.Passport) error {
	strand, name := splitVaultPath(opts.path)
	sel := holder.UndeleteSelection{File: name, Version: opts.version}
	if opts.session.Command.Flags().Changed("at") {
		var err error
		sel.At, err = time.Parse(time.RFC3339, strings.ToUpper(strings.TrimSpace(opts.at)))
		if err != nil || opts.version != "" {
			return errtag.Usagef("--at %.40q: expected a time with its zone, such as 2026-03-01T12:00:00Z; also, "+
				"--at cannot be used with --version", opts.at)
		}
		if time.Since(sel.At) > 4*24*time.Hour {
			opts.session.Say("WARNING: a vault keeps versions for four days, and --at is further back than that, " +
				"so some versions from that time may be gone")
		}
	}

	back, err := p.Trash.Undelete(ctx, strand, sel)
	for _, d := range back {
		opts.session.Say("brought back %s/%s", d.Place, d.Name)
	}
	if name == "" {
		moves, _ := p.Moves.ListUnfinishedMoves(ctx, strand)
		warnOfMoves(opts.session, moves)
	}

	switch {
	case err != nil:
		return err
	case back == nil && !sel.At.IsZero():
		opts.session.Say("nothing was restored: no file of %s had a different version at the time given with --at", strand)
	case back == nil:
		opts.session.Say("no file of %s was missing", strand)
	}
	return opts.session.Show(back, func(io.Writer) {})
}
