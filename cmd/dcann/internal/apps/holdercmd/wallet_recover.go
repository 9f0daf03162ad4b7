package holdercmd

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/apps/holder/sheet"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

type walletRecoverOptions struct {
	WalletOptions
	claim   holder.RecoverOptions
	undo    string
	keyFile string
	arg     string

	newSheet  string
	lostSheet bool
	abandon   bool
}

func newWalletRecoverCommand(s *program.Session) *cobra.Command {
	opts := new(walletRecoverOptions)
	c := &cobra.Command{
		Use:   "recover [SHEET | --key FILE DID]",
		Short: "recover your passport on this device, and lock out stolen keys",
		Long: `Recovers your passport with your recovery sheet, read from a file or typed in. It generates new
keys, replaces all weaker keys in the passport with them, and finds your strands and vaults.

It first reviews the last 72 hours of changes with you. The first change that was not yours is
undone, along with all later ones. Earlier changes become final. With --yes, or without a terminal,
the command lists the changes and stops: repeat it with --undo. To undo your own mistake and keep
your other devices, use --undo with --keep-keys.

Grants signed by the removed keys stop working. In a terminal, you keep or revoke each one. With
--yes, they stay inactive until you run dcann grant renew or dcann grant revoke, because a thief may
have signed them.

If somebody may have seen your sheet, add --new-sheet. The recovery then also replaces the sheet,
and removes all other devices and keys. The new sheet is written to the file before anything is
signed. If the command fails, keep both sheets and rerun it: an existing file is read, and never
overwritten. Afterwards, mark the old sheet as replaced, and keep it. If a restore of the registry
loses the replacement, repeat the command with both sheets. Vaults that saw the replacement may
accept no other new sheet, so the command refuses one unless you add --abandon.

If your sheet is lost, run the command with --lost-sheet and --new-sheet on the device that created
or last fully recovered the passport, not one added with --keep-keys. This replaces only the sheet,
and whoever finds the old one can undo it for 72 hours.

An unreachable vault does not stop the recovery. The exit code is 0, a warning names the vault, and
-o json has "incomplete": true.`,
		Example: `  dcann wallet recover --registry https://registry.example sheet.txt
  dcann wallet recover --keep-keys                             a second device; type the sheet
  dcann wallet recover --keep-keys --key safe.pem did:dcann:xz:b…   a passport that has no sheet
  dcann wallet recover --new-sheet new.txt sheet.txt           somebody has seen the sheet
  dcann wallet recover --new-sheet new.txt --lost-sheet        the sheet is lost`,
		Args:        cli.OptionalArg("SHEET"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
		RunE: func(c *cobra.Command, args []string) error {
			opts.arg = strings.Join(args, "")
			if err := opts.checkSheetFlags(c.Flags().Changed("new-sheet")); err != nil {
				return err
			}
			return runWalletRecover(c.Context(), opts)
		},
	}
	f := c.Flags()
	f.StringVar(&opts.undo, "undo", "", "the first operation to undo, or none (default: prompt)")
	f.BoolVar(&opts.claim.KeepKeys, "keep-keys", false, "keep the keys of your other devices, because none was lost or stolen")
	f.StringVar(&opts.keyFile, "key", "", signing.KeyFlagHelp+", instead of a sheet")
	f.StringVar(&opts.newSheet, "new-sheet", "", "replace the recovery sheet, and write the new one to this `file`")
	program.ResumableFile.MarkFlagAsOutput(f, "new-sheet")
	f.BoolVar(&opts.lostSheet, "lost-sheet", false, "with --new-sheet: sign with this device, because the old sheet is lost")
	f.BoolVar(&opts.abandon, "abandon", false, "with --new-sheet: give up a newer sheet that a restore of the registry has lost")
	opts.AddFlags(s, c)
	return c
}

func runWalletRecover(ctx context.Context, opts *walletRecoverOptions) (err error) {
	if err := opts.session.RejectUnusedPassphrase(cli.EncryptKeysAdvice, append(keyFilesOf(opts.session.Wallet), opts.keyFile)...); err != nil {
		return err
	}
	if opts.newSheet != "" {
		if opts.claim.NewSheet, err = openNewSheet(opts.session, opts.newSheet); err != nil {
			return err
		}
		opts.claim.NewSheet.Abandon = opts.abandon
	}

	run := replaceLostSheet
	if !opts.lostSheet {
		if err := readRecovery(ctx, opts.session, &opts.claim, opts.arg, opts.keyFile); err != nil {
			return program.ClassifyConfigError(err)
		}
		opts.claim.Choose = func(changes []holder.UndoableChange) (holder.ChangesToUndo, error) {
			return chooseUndo(ctx, opts, changes)
		}
		run = recoverWallet
	}
	if opts.newSheet != "" && !opts.lostSheet { // a new sheet locks the other device out, so don't advise an undo
		opts.changedElsewhere = "another device had changed the passport. If that was not you, " +
			"check dcann strand list, dcann grant list and dcann vault ls --deleted"
	}

	err = opts.withDevice(ctx, func(dev *holder.Device) error { return run(ctx, opts, dev) })
	warnIfUnconfirmed(opts, opts.claim.NewSheet, err)
	return err
}

// keyFilesOf returns the paths of a wallet directory's key files, ignoring errors.
func keyFilesOf(dir wallet.Dir) (files []string) {
	names, _ := dir.Keys()
	for _, name := range names {
		file, _ := dir.KeyFile(name)
		files = append(files, file)
	}
	return files
}

// readRecovery sets r's passport and recovery key. It normally reads both from a recovery sheet. With --key, it takes a DID and a
// key file instead.
func readRecovery(ctx context.Context, s *program.Session, r *holder.RecoverOptions, arg, keyFile string) (err error) {
	if keyFile != "" {
		r.Passport, err = program.ParseID(arg)
		r.Key = func([]jws.Multikey) (jws.PrivateKey, error) {
			key, err := s.Keyring().LoadSigner(keyFile)
			return key.PrivateKey, err
		}
		return err
	}

	var text []byte
	if arg == "" || arg == "-" {
		if s.IsInteractive() {
			s.Say("type the identifier and the 24 words of your recovery sheet, then Enter and Ctrl-D")
		}
		text, err = s.ReadStdin(ctx, "the sheet", sheet.MaxBytes)
	} else {
		text, err = program.ReadRawFile(arg, sheet.MaxBytes)
		if errors.Is(err, fs.ErrNotExist) && strings.Contains(arg, " ") {
			err = errtag.Usagef("there is no such file. To type the words of your recovery sheet, " +
				"omit the argument and enter them at the prompt, since arguments are saved in your shell's history")
		}
	}
	if err != nil {
		return err
	}

	paper, err := sheet.Parse(text)
	r.Passport = paper.Passport
	r.Key = paper.Key
	return err
}

// chooseUndo implements holder.RecoverOptions.Choose. It prints the passport's recent changes, and returns the earliest one that
// the holder wants to undo. The holder chooses with --undo, or else at a prompt.
func chooseUndo(ctx context.Context, opts *walletRecoverOptions, changes []holder.UndoableChange) (holder.ChangesToUndo, error) {
	s := opts.session
	undo := opts.undo
	asks := undo == "" && opts.prompt.IsInteractive()
	for _, c := range changes {
		s.Say("%s: somebody %s (operation %s)", c.Time.UTC().Format(time.RFC3339), c.Words, c.Op)
		for _, effect := range c.Effects {
			s.Say("  %s", effect.Text)
		}
		if asks {
			byHolder, err := s.AskYesNo(ctx, "Was that you?")
			if err == nil && !byHolder && opts.claim.KeepKeys {
				s.Say("--keep-keys would keep the thief's device, so all other devices will be removed. Add yours again afterwards")
			}
			if err != nil || !byHolder {
				return holder.ChangesToUndo{From: c.Op, Theft: true}, err
			}
		}
	}

	switch {
	case asks || undo == "none":
		return holder.ChangesToUndo{}, nil
	case undo == "":
		return holder.ChangesToUndo{}, errUndoNeeded(opts, changes)
	case !slices.ContainsFunc(changes, func(c holder.UndoableChange) bool { return string(c.Op) == undo }):
		return holder.ChangesToUndo{}, errtag.Usagef("--undo %.80q: expected one of the operations listed above, or the word 'none'", undo)
	}
	return holder.ChangesToUndo{From: registry.OpID(undo)}, nil
}

// errUndoNeeded prints the command line for each possible --undo value, and returns an error that asks the user to pick one.
// There is no default, because a thief's changes are signed with the holder's own device key. Only the holder can tell them
// apart.
func errUndoNeeded(opts *walletRecoverOptions, changes []holder.UndoableChange) error {
	s := opts.session
	asksToKeep := func(arg string) bool { return strings.HasPrefix(arg, "--keep-keys") }
	replacing := slices.DeleteFunc(slices.Clone(s.Args), asksToKeep)
	for _, c := range changes {
		undo := slices.Concat(replacing, []string{"--undo", string(c.Op)})
		s.Say("to undo the change of %s and all later ones: %s", c.Time.UTC().Format(time.RFC3339), cli.FormatCommandLine(undo))
	}
	if opts.newSheet == "" {
		s.Say("an undo removes all other devices, to lock a thief out. If the change was your own mistake, add --keep-keys")
	}
	s.Say("to keep all the changes: %s", cli.FormatCommandLine(slices.Concat(s.Args, []string{"--undo", "none"})))

	return errtag.Usagef("the passport has recent changes, and only you know which are yours: use --undo to name the first one " +
		"that was not. --undo none makes all of them final, including a thief's")
}

func recoverWallet(ctx context.Context, opts *walletRecoverOptions, dev *holder.Device) error {
	s := opts.session
	p, done, err := dev.Recover(ctx, opts.claim)
	if err != nil {
		return err
	}
	if done.Undone != "" {
		s.Say("operation %s and all later operations were undone. To see whether files were deleted, run dcann vault ls --deleted",
			done.Undone)
	}
	s.Say("this wallet has the passport now, with %s", text.CountWithNoun(len(done.Strands), "strand", "strands"))
	if done.NewSheet != nil {
		sayHowToKeep(s, done.NewSheet)
	}

	// An unreachable vault causes only a warning, because the recovery has already taken effect in the registry. An error would
	// prompt the user to rerun the command, which would replace the keys again.
	moves, err := p.Moves.ListUnfinishedMoves(ctx)
	if err != nil {
		s.Say("WARNING: not all your vaults were checked for unfinished moves: %v", err)
		done.Incomplete = true
	}
	warnOfMoves(s, moves)

	if done.Grants, err = p.Recovery.ReviewGrantsOfRemovedKeys(ctx, opts.prompt.IsInteractive()); err != nil {
		s.Say("WARNING: not all your grants could be checked: %v. Check them with dcann grant list", err)
		done.Incomplete = true
		if !opts.claim.KeepKeys || done.Undone != "" {
			s.Say("a vault that has not answered may accept the removed keys, and the grants that they signed, " +
				"until it sees the recovery in the registry")
		}
	}
	for _, g := range done.Grants {
		switch {
		case g.Status != string(grant.KeyGone):
		case !p.Recovery.CanReissue(g):
			s.Say("a grant to %s, dated %s, cannot be kept, because its strand is no longer at %s. To share again, approve a new "+
				"request of that company. To end this grant: dcann grant revoke %s",
				g.Company, g.Issued.Format(time.RFC3339), g.Vault, short(g))
		default:
			s.Say("a grant to %s, dated %s, has stopped working. A thief may have signed it, so renew it only if you gave it: "+
				"dcann grant renew %s", g.Company, g.Issued.Format(time.RFC3339), short(g))
		}
	}

	return s.PrintIdentifier(done, "passport", string(done.ID))
}
