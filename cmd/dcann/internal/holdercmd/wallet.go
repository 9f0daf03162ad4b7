package holdercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/durable"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

func NewWalletCommand(s *cli.Session) *cobra.Command {
	return cli.Group("wallet", "get a passport with its keys and recovery sheet, or get it back",
		`Your wallet directory (--wallet) keeps one passport with this device's keys. Commands about
that passport then need neither its identifier, nor --key, nor --registry.`,
		newWalletInitCommand(s), newWalletShowCommand(s), newWalletRecoverCommand(s),
		newWalletExportCommand(s), newWalletImportCommand(s))
}

func newWalletInitCommand(session *cli.Session) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "init [--sheet FILE]",
		Short: "make keys, a passport and its recovery sheet",
		Long: `Makes a passport at --registry, and this device's three keys: one changes the passport, one
signs grants, one opens your vaults. It then prints the recovery sheet: the identifier, 24
words and a QR code. The words are a stronger key, which the wallet does not keep. Put them on
paper: only they get the passport back when the device is lost or stolen.

If it is interrupted, type it again: it goes on with the same passport.`,
		Example: `  dcann wallet init --registry https://registry.example
  id=$(dcann wallet init --sheet sheet.txt)`,
		Args: cli.Exactly(),
	}
	c.Flags().StringVar(&file, "sheet", "", "write the sheet to this new `file`, and print only the identifier")
	session.Zone.Add(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		return withHolder(c.Context(), session, func(h *holder.Holder) error {
			if err := cli.CheckNewFile(file); err != nil && !h.Owner.Ready() {
				return cli.Usagef("--sheet: %w", err)
			}
			return h.Init(c.Context(), func(s holder.Sheet) error { return showSheet(session, s, file) })
		})
	}
	return c
}

func showSheet(session *cli.Session, s holder.Sheet, file string) error {
	text, err := s.Text()
	if err != nil {
		return err
	}
	v := struct {
		ID    registry.ID `json:"id"`
		Sheet string      `json:"sheet,omitzero"`
		File  string      `json:"file,omitzero"`
	}{ID: s.Passport, File: file}
	if file == "" {
		v.Sheet = text
		session.Say("your passport exists. Print or write down its recovery sheet now: it is never shown again")
		return session.Show(v, func(w io.Writer) { fmt.Fprint(w, text) })
	}
	if err := durable.Create(file, []byte(text), 0o600); err != nil {
		return fmt.Errorf("the passport exists, but its sheet was not written: %w: "+
			"type the command again with another --sheet", err)
	}
	session.Say("your passport exists. Print its recovery sheet, %s, and then delete that file: "+
		"whoever has it can take the passport", file)
	return session.Show(v, func(w io.Writer) { _ = cli.PrintLine(w, "%s", v.ID) })
}

func newWalletRecoverCommand(s *cli.Session) *cobra.Command {
	var r holder.Recovery
	var undo, keyFile string
	c := &cobra.Command{
		Use:   "recover [SHEET | --key FILE DID]",
		Short: "get your passport onto this device, and lock a thief out",
		Long: `Reads your recovery sheet from a file, or as you type it. It makes new keys, puts them into
the passport in the place of all weaker ones, and finds your strands and vaults.

It first goes through the changes of the last 72 hours. The first one that was not yours is
undone, with all after it; the others become final. With --yes, that is the first that did more
than add or remove strands.

The grants that the removed keys have signed stop. At a terminal you keep or revoke each. With
--yes they wait for dcann grant renew or dcann grant revoke, since a thief may have signed them.`,
		Example: `  dcann wallet recover --registry https://registry.example sheet.txt
  dcann wallet recover --keep-keys                             a second device; type the sheet
  dcann wallet recover --keep-keys --key safe.pem did:dcann:xz:b…   a passport that has no sheet`,
		Args: cli.AtMost("SHEET"),
	}
	f := c.Flags()
	f.StringVar(&undo, "undo", "", "the first operation that was not yours, or none (default: ask)")
	f.BoolVar(&r.KeepKeys, "keep-keys", false, "remove no key: your other devices go on working")
	f.StringVar(&keyFile, "key", "", signing.KeyHelp+", instead of a sheet")
	HolderFlags(s, c, true)
	c.RunE = func(c *cobra.Command, args []string) error {
		ctx := c.Context()
		if err := readRecovery(ctx, s, &r, strings.Join(args, ""), keyFile); err != nil {
			return cli.ConfigError(err)
		}
		r.Choose = func(changes []holder.Change) (registry.OpID, error) { return chooseUndo(ctx, s, changes, undo) }
		return withHolder(ctx, s, func(h *holder.Holder) error { return recoverWallet(ctx, s, h, r) })
	}
	return c
}

// readRecovery sets the passport and the key of r.
func readRecovery(ctx context.Context, s *cli.Session, r *holder.Recovery, arg, keyFile string) (err error) {
	if keyFile != "" {
		r.Passport, err = cli.ParseID(arg)
		r.Key = func([]jws.Multikey) (jws.PrivateKey, error) {
			key, err := s.Keyring().Key(keyFile)
			return key.PrivateKey, err
		}
		return err
	}
	var text []byte
	if arg == "" || arg == "-" {
		if s.Interactive() {
			s.Say("type the identifier and the 24 words of your sheet, then Enter and Ctrl-D")
		}
		text, err = s.ReadStdin(ctx, "the sheet", holder.MaxSheet)
	} else if text, err = cli.ReadAtMost(arg, holder.MaxSheet); errors.Is(err, fs.ErrNotExist) && strings.Contains(arg, " ") {
		err = cli.Usagef("there is no such file. To type the words, leave the argument out: your shell's history keeps it")
	}
	if err != nil {
		return err
	}
	sheet, err := holder.ParseSheet(text)
	r.Passport, r.Key = sheet.Passport, sheet.Key
	return err
}

// chooseUndo is holder.Recovery.Choose. undo is the flag's value.
func chooseUndo(ctx context.Context, s *cli.Session, changes []holder.Change, undo string) (registry.OpID, error) {
	asks := undo == "" && signing.Asks(s)
	for _, c := range changes {
		s.Say("%s: somebody %s (operation %s)", c.Time.UTC().Format(time.RFC3339), c.Words, c.Op)
		for _, effect := range c.Effects {
			s.Say("  %s", effect.Text)
		}
		if asks {
			if hers, err := s.Ask(ctx, "Was that you?"); err != nil || !hers {
				return c.Op, err
			}
		}
	}
	at := slices.IndexFunc(changes, func(c holder.Change) bool { return string(c.Op) == undo || undo == "" && c.Suspect })
	switch {
	case undo == "" && !s.Yes && !asks:
		return "", cli.Usagef("there is no terminal to ask at: name the first of these changes that was not yours with --undo, " +
			"or add --undo none, or --yes")
	case asks || undo == "none" || undo == "" && at < 0:
		return "", nil
	case at < 0:
		return "", cli.Usagef("--undo %.80q: expected one of these operations, or none", undo)
	}
	return changes[at].Op, nil
}

func recoverWallet(ctx context.Context, s *cli.Session, h *holder.Holder, r holder.Recovery) error {
	done, err := h.Recover(ctx, r)
	if err != nil {
		return err
	}
	if done.Undone != "" {
		s.Say("undone: operation %s, and all after it. To see whether files were deleted: dcann vault ls --deleted", done.Undone)
	}
	s.Say("this wallet has the passport now, with %s", render.Counted(len(done.Strands), "strand", "strands"))
	if done.Grants, err = h.Review(ctx, signing.Asks(s)); err != nil {
		s.Say("WARNING: not all your grants were looked at: %v. Go on with dcann grant list", err)
	}
	for _, g := range done.Grants {
		if g.Status == string(grant.KeyGone) {
			s.Say("the grant of %s to %s has stopped. To keep it: dcann grant renew %s", g.Issued.Format(time.RFC3339),
				g.Company, short(g))
		}
	}
	return s.Show(done, func(w io.Writer) { _ = cli.PrintLine(w, "%s", done.ID) })
}
