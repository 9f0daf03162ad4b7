package holdercmd

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/cmd/dcann/internal/strands"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/vault"
)

func NewVaultCommand(s *cli.Session) *cobra.Command {
	return cli.Group("vault", "keep your data with a provider",
		`A vault keeps each of your strands as a folder of files. A file is named STRAND/NAME, such as
purchases/2026/march.json. The provider can read what it keeps. Begin with dcann wallet init.`,
		newVaultAddCommand(s), newVaultPutCommand(s), newVaultGetCommand(s), newVaultLsCommand(s), newVaultRmCommand(s),
		newVaultUndeleteCommand(s))
}

const invitationHelp = "the code that the provider has given you, if it wants one"

func newVaultAddCommand(session *cli.Session) *cobra.Command {
	var s strands.Flags
	var invitation string
	c := holding(session, &cobra.Command{
		Use:   "add STRAND --class CLASS [--provider DID]",
		Short: "get a place at a provider, and add its strand to your passport",
		Long: `Gets an empty place from a provider's gate, and adds a strand for it to your passport. Its
classes say what kind of data it holds: a company gets a strand only if it asks for all of them.
If it is interrupted, type it again.`,
		Example: `  dcann vault add purchases --class PurchasesAndSpendingHabit --provider did:dcann:xz:b…
  dcann vault add health --class Health`,
		Args: cli.Exactly("STRAND"),
	}, true, func(ctx context.Context, h *holder.Holder, args []string) error {
		want := registry.Strand{ID: args[0], Provider: registry.ID(s.Provider), Visibility: registry.Visibility(s.Visibility),
			Class: cli.Expand(dpv.PersonalDataPrefix, s.Class), Tags: s.Tags}
		added, err := h.Add(ctx, want, invitation)
		if err != nil {
			return err
		}
		return session.Did(added, "%s keeps your strand %s. Put files there with: dcann vault put %[2]s FILE", added.Vault, added.ID)
	})
	c.Flags().StringVar(&s.Provider, "provider", "", "identifier of the provider (default: that of your other strands)")
	c.Flags().StringVar(&invitation, "invitation", "", invitationHelp)
	s.AddDescription(c)
	cli.Required(c, "class")
	return c
}

// inVault splits STRAND/NAME.
func inVault(arg string) (strand, name string) {
	strand, name, _ = strings.Cut(arg, "/")
	return strand, name
}

func newVaultLsCommand(session *cli.Session) *cobra.Command {
	var deleted bool
	c := holding(session, &cobra.Command{
		Use:   "ls [STRAND[/FOLDER]]",
		Short: "list your strands, or the files of one",
		Example: `  dcann vault ls
  dcann vault ls purchases/2026
  dcann vault ls --deleted`,
		Args: cli.AtMost("STRAND"),
	}, false, func(ctx context.Context, h *holder.Holder, args []string) error {
		strand, folder := inVault(strings.Join(args, ""))
		switch {
		case deleted:
			list, unreached := h.Deleted(ctx, strand, folder)
			return errors.Join(showDeleted(session, list), unreached)
		case strand == "":
			return showStrands(session, h.Strands(ctx))
		}
		s, path, err := h.Place(ctx, strand)
		if err != nil {
			return err
		}
		items, err := s.List(ctx, path, folder)
		if err != nil {
			return err
		}
		return render.ShowTable(session, items, "SIZE\tMODIFIED\tNAME", func(f vault.Item) []string {
			if strings.HasSuffix(f.Name, "/") {
				return []string{"", "", f.Name}
			}
			return []string{cli.ByteCount(f.Size), render.When(f.Modified), f.Name}
		})
	})
	c.Flags().BoolVar(&deleted, "deleted", false, "list what was deleted or overwritten, and can be brought back")
	return c
}

func showStrands(session *cli.Session, list []holder.Strand) error {
	return render.ShowTable(session, list, "STRAND\tVAULT\tVISIBILITY\tCLASS", func(s holder.Strand) []string {
		return []string{s.ID, s.Vault, string(s.Visibility),
			strings.ReplaceAll(strings.Join(s.Class, ","), dpv.PersonalDataPrefix, "")}
	})
}

func showDeleted(s *cli.Session, list []holder.Deleted) error {
	return render.ShowTable(s, list, "DELETED\tKEPT UNTIL\tSIZE\tVERSION\tNAME", func(d holder.Deleted) []string {
		return []string{render.When(d.Deleted.Deleted), render.When(d.Until), cli.ByteCount(d.Size), d.ID, d.Place + "/" + d.Name}
	})
}

func newVaultRmCommand(session *cli.Session) *cobra.Command {
	return holding(session, &cobra.Command{
		Use:   "rm STRAND[/NAME]",
		Short: "delete a file, or a whole strand",
		Long: `Deletes a file. With only a strand, it asks first, and then revokes the strand's grants,
deletes all its files, and takes it out of your passport. For four days dcann vault undelete
brings the files back, but no grant.`,
		Example: `  dcann vault rm purchases/2026.json
  dcann vault rm purchases`,
		Args: cli.Exactly("STRAND[/NAME]"),
	}, true, func(ctx context.Context, h *holder.Holder, args []string) error {
		strand, name := inVault(args[0])
		if strand == args[0] { // "purchases/$file" with a variable that is not set must not delete the strand
			if err := h.Remove(ctx, strand); err != nil {
				return err
			}
			return session.Did(fileView{Strand: strand}, "strand %s is deleted", strand)
		}
		s, path, err := h.Place(ctx, strand)
		if err == nil {
			err = s.Delete(ctx, path, name)
		}
		if err != nil {
			return err
		}
		return session.Did(fileView{Strand: strand, Name: name}, "deleted %s", args[0])
	})
}

func newVaultUndeleteCommand(s *cli.Session) *cobra.Command {
	var version string
	c := holding(s, &cobra.Command{
		Use:   "undelete STRAND[/NAME]",
		Short: "bring back what was deleted or overwritten in the last four days",
		Long: `Brings back the last version of a file; what has its name now is deleted in turn. With only a
strand, it brings back the strand if that is gone, and each file that is missing in it.
dcann vault ls --deleted lists all versions.`,
		Example: `  dcann vault undelete purchases/2026.json
  dcann vault undelete purchases`,
		Args: cli.Exactly("STRAND[/NAME]"),
	}, false, func(ctx context.Context, h *holder.Holder, args []string) error {
		strand, name := inVault(args[0])
		back, err := h.Undelete(ctx, strand, name, version)
		for _, d := range back {
			s.Say("brought back %s/%s", d.Place, d.Name)
		}
		if err != nil {
			return err
		}
		if back == nil {
			s.Say("no file of %s was missing", strand)
		}
		return s.Show(back, func(io.Writer) {})
	})
	c.Flags().StringVar(&version, "version", "", "bring back this version, as dcann vault ls --deleted shows it")
	return c
}
