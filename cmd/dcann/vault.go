package main

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/vault"
)

func newVaultCommand(a *app) *cobra.Command {
	return cli.Group("vault", "keep your data with a provider",
		`A vault keeps each of your strands as a folder of files. A file is named STRAND/NAME, such as
purchases/2026/march.json. The provider can read what it keeps. Begin with dcann wallet init.`,
		newVaultAddCommand(a), newVaultPutCommand(a), newVaultGetCommand(a), newVaultLsCommand(a), newVaultRmCommand(a),
		newVaultUndeleteCommand(a))
}

const invitationHelp = "the code that the provider has given you, if it wants one"

func newVaultAddCommand(a *app) *cobra.Command {
	var s strandFlags
	var invitation string
	c := a.holding(&cobra.Command{
		Use:   "add STRAND --class CLASS [--provider DID]",
		Short: "get a place at a provider, and add its strand to your passport",
		Long: `Gets an empty place from a provider's gate, and adds a strand for it to your passport. Its
classes say what kind of data it holds: a company gets a strand only if it asks for all of them.
If it is interrupted, type it again.`,
		Example: `  dcann vault add purchases --class PurchasesAndSpendingHabit --provider did:dcann:xz:b…
  dcann vault add health --class Health`,
		Args: cli.Exactly("STRAND"),
	}, true, func(ctx context.Context, h *holder.Holder, args []string) error {
		want := registry.Strand{ID: args[0], Provider: registry.ID(s.provider), Visibility: registry.Visibility(s.visibility),
			Class: expand(dpv.PersonalDataPrefix, s.class), Tags: s.tags}
		added, err := h.Add(ctx, want, invitation)
		if err != nil {
			return err
		}
		return a.Did(added, "%s keeps your strand %s. Put files there with: dcann vault put %[2]s FILE", added.Vault, added.ID)
	})
	c.Flags().StringVar(&s.provider, "provider", "", "identifier of the provider (default: that of your other strands)")
	c.Flags().StringVar(&invitation, "invitation", "", invitationHelp)
	s.addDescription(c)
	cli.Required(c, "class")
	return c
}

// inVault splits STRAND/NAME.
func inVault(arg string) (strand, name string) {
	strand, name, _ = strings.Cut(arg, "/")
	return strand, name
}

func newVaultLsCommand(a *app) *cobra.Command {
	var deleted bool
	c := a.holding(&cobra.Command{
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
			return errors.Join(a.showDeleted(list), unreached)
		case strand == "":
			return a.showStrands(h.Strands(ctx))
		}
		s, path, err := h.Place(ctx, strand)
		if err != nil {
			return err
		}
		items, err := s.List(ctx, path, folder)
		if err != nil {
			return err
		}
		return showTable(a, items, "SIZE\tMODIFIED\tNAME", func(f vault.Item) []string {
			if strings.HasSuffix(f.Name, "/") {
				return []string{"", "", f.Name}
			}
			return []string{cli.ByteCount(f.Size), when(f.Modified), f.Name}
		})
	})
	c.Flags().BoolVar(&deleted, "deleted", false, "list what was deleted or overwritten, and can be brought back")
	return c
}

func (a *app) showStrands(list []holder.Strand) error {
	return showTable(a, list, "STRAND\tVAULT\tVISIBILITY\tCLASS", func(s holder.Strand) []string {
		return []string{s.ID, s.Vault, string(s.Visibility),
			strings.ReplaceAll(strings.Join(s.Class, ","), dpv.PersonalDataPrefix, "")}
	})
}

func (a *app) showDeleted(list []holder.Deleted) error {
	return showTable(a, list, "DELETED\tKEPT UNTIL\tSIZE\tVERSION\tNAME", func(d holder.Deleted) []string {
		return []string{when(d.Deleted.Deleted), when(d.Until), cli.ByteCount(d.Size), d.ID, d.Place + "/" + d.Name}
	})
}

// showTable shows a list: as JSON, or as a table with a row for each element. An empty table has no head.
func showTable[T any](a *app, list []T, head string, row func(T) []string) error {
	return a.Show(list, func(w io.Writer) { writeTable(w, list, head, row) })
}

func writeTable[T any](w io.Writer, list []T, head string, row func(T) []string) {
	rows := [][]string{strings.Split(head, "\t")}
	for _, element := range list {
		rows = append(rows, row(element))
	}
	if len(list) > 0 {
		cli.PrintTable(w, rows)
	}
}

func when(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func newVaultRmCommand(a *app) *cobra.Command {
	return a.holding(&cobra.Command{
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
			return a.Did(fileView{Strand: strand}, "strand %s is deleted", strand)
		}
		s, path, err := h.Place(ctx, strand)
		if err == nil {
			err = s.Delete(ctx, path, name)
		}
		if err != nil {
			return err
		}
		return a.Did(fileView{Strand: strand, Name: name}, "deleted %s", args[0])
	})
}

func newVaultUndeleteCommand(a *app) *cobra.Command {
	var version string
	c := a.holding(&cobra.Command{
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
			a.Say("brought back %s/%s", d.Place, d.Name)
		}
		if err != nil {
			return err
		}
		if back == nil {
			a.Say("no file of %s was missing", strand)
		}
		return a.Show(back, func(io.Writer) {})
	})
	c.Flags().StringVar(&version, "version", "", "bring back this version, as dcann vault ls --deleted shows it")
	return c
}
