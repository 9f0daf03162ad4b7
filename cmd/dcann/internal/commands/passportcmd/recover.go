package passportcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/commands/recordcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/skew"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

type recoverOptions struct {
	change signing.Change
	undo   string
	choice recordcmd.KeysToKeepFlags
	keys   listedKeys
}

func newRecoverCommand(s *program.Session) *cobra.Command {
	opts := &recoverOptions{change: signing.NewChange(s)}
	c := &cobra.Command{
		Use:   "recover --key FILE [--undo OPERATION] (--rotation KEY,… --remove ID,… | --keep-keys) DID",
		Short: "undo changes made by weaker keys in the last 72 hours",
		Long: `Undoes an operation and all later ones, and restores the record to its state before them.

This is a low-level command. The usual command is dcann wallet recover, which needs only your
recovery sheet. An organisation has no sheet, so it uses this command, with its own identifier.

Your own later changes, including strands, are undone too. So if a key is only lost, use
dcann passport rotate, which undoes nothing. Both commands show what they remove.

--key must be stronger than the keys that signed the undone operations: it must come before them in
the restored record's list of rotation keys. If only one operation can be undone, --undo is
optional. Otherwise the command lists them, and you choose the first bad one.

The command fails until you have chosen which keys stay, and prints a command line for each choice.
After a theft, leave the stolen key out of --rotation, and name the listed keys with --remove, which
invalidates what they signed. --keep-keys keeps all others, as after your own mistake.`,
		Example: `  dcann passport history did:dcann:xz:b…    find the first operation that was not yours
  dcann passport recover --key safe.pem --undo b… --rotation safe.pem,new.pem --remove grant-1,auth-1 did:dcann:xz:b…
  dcann passport recover --key safe.pem --undo b… --keep-keys did:dcann:xz:b…    your own mistake`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}
	f := c.Flags()
	f.StringVar(&opts.undo, "undo", "", "the first operation to undo (see dcann passport history)")
	opts.choice.AddFlags(f)
	opts.keys.addFlags(f)
	form := recordcmd.ChangeCommandOptions{DIDFromWallet: true, AllowUnsigned: true, KeyHelp: "; must be stronger than the keys that signed the undone operations"}
	return recordcmd.ConfigureChangeCommand(c, &opts.change, form, func(ctx context.Context) error { return runRecover(ctx, opts) })
}

func runRecover(ctx context.Context, opts *recoverOptions) error {
	s := opts.change.Session
	undo := registry.OpID(opts.undo)
	return opts.change.SubmitAndPrint(ctx, func(ctx context.Context, at signing.Context, history *registry.Replay) (*wallet.Draft, error) {
		able, err := undoable(&opts.change, at)
		if err != nil {
			return nil, err
		}
		unnamed := func(op registry.EffectiveOperation) bool { return at.Inventory.EffectsOf(op.Seq).HasUnknownStrand() }
		if slices.ContainsFunc(able, unnamed) && opts.change.Unsigned == "" {
			// Ignore errors, because only the private strands' names are needed. The fetch fails if a thief has removed the key.
			_ = at.Inventory.FetchPrivateStrands(ctx, at.Client, at.Key)
		}
		if undo == "" {
			if undo, err = onlyUndoable(at.Inventory, able); err != nil {
				return nil, err
			}
		}

		d, err := wallet.Recover(history, undo)
		if err != nil {
			return nil, errtag.Usage(err)
		}
		explainRecovery(s, at.Inventory, d)
		return d, opts.choice.EditRecoveryDraft(s, history, d, opts.keys.additions()...)
	})
}

// undoable returns the operations that the signer can undo now. With --unsigned, the signer may be any key.
func undoable(change *signing.Change, at signing.Context) ([]registry.EffectiveOperation, error) {
	history := at.Inventory.History
	now := skew.CompareClocks(change.Session.Now(), at.Client).Server // the recovery window runs on the registry's clock
	if change.Unsigned != "" {
		return history.Lineage().Undoable(registry.MillisOf(now), history.Window()), nil
	}
	return wallet.Undoable(history, at.Key, now)
}

// onlyUndoable returns the only operation that can be undone. If there are several, its error lists them for the user to choose
// from.
func onlyUndoable(inv *walletdir.StrandInventory, able []registry.EffectiveOperation) (registry.OpID, error) {
	switch len(able) {
	case 0:
		return "", registry.Errorf(registry.Forbidden, "there is nothing in the last %v that this key can undo: "+
			"a key can only undo changes signed by weaker rotation keys (those listed after it). To replace a lost key, "+
			"use dcann passport rotate",
			inv.History.Window())
	case 1:
		return able[0].Op, nil
	}

	var lines []string
	for _, s := range able {
		lines = append(lines, fmt.Sprintf("  %s  %s  %-10s by %s", s.Op, s.Time.Time().Format(time.RFC3339), s.Act, s.Signer),
			"      "+text.EscapeControls(signing.FormatEffects(inv.EffectsOf(s.Seq))))
	}
	return "", errtag.Usagef("several operations can be undone; choose the first that is wrong with --undo, "+
		"which also undoes all later ones. If all are yours, use dcann passport rotate:\n%s", strings.Join(lines, "\n"))
}

// explainRecovery lists the operations that will be undone.
func explainRecovery(session *program.Session, inv *walletdir.StrandInventory, d *wallet.Draft) {
	stack := inv.History.Lineage().Stack
	at := slices.IndexFunc(stack, func(s registry.EffectiveOperation) bool { return s.Op == d.Undo })
	for _, s := range stack[at:] {
		session.Say("to be undone: the %s operation made at %s, signed by %s: %s", s.Act, s.Time.Time().Format(time.RFC3339), s.Signer,
			signing.FormatEffects(inv.EffectsOfUndoneOperation(s.Seq)))
	}
	if d.Record.Kind == registry.Passport {
		session.Say("if you made all these changes and have only lost a key, " +
			"dcann passport rotate replaces the key and undoes nothing")
	}
}
