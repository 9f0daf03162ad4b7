package passportcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

func newPassportRecoverCommand(s *cli.Session) *cobra.Command {
	var keyFile, undo string
	var rotate, remove, grant, auth []string
	c := &cobra.Command{
		Use:   "recover --key FILE [--undo OPERATION] [--rotation KEY,…] DID",
		Short: "undo what weaker keys did in the last 72 hours",
		Long: `Takes an operation off, and all that came after it, and puts the record back that was in
force before. --key must stand, in the rotation of that record, before the keys that signed
what is taken off. Without --undo, the only operation that can be undone is; if there are
several, they are listed and you choose the first that is wrong.

What you did yourself in that time is taken off too, strands included. So after a mere loss,
use dcann passport rotate, which undoes nothing. Both say in words what goes, and ask a terminal.

If a key was stolen, name new ones with --rotation: else the thief's key is back too.
If a device was stolen, also take its listed keys off with --remove: the grants that they have
signed stop. The command says which listed keys stay.`,
		Example: `  dcann passport history did:dcann:xz:b…    find the first operation that was not yours
  dcann passport recover --key safe.pem --undo b… --rotation safe.pem,new.pem did:dcann:xz:b…
  dcann passport recover --key safe.pem --undo b… --rotation safe.pem --remove grant-1 did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
		RunE: func(c *cobra.Command, args []string) error {
			listed := signing.KeyEdit{Remove: remove, Add: []signing.Addition{{Use: registry.UseGrant, Args: grant}, {Use: registry.UseAuth, Args: auth}}}
			return takeBack(c.Context(), s, args[0], keyFile, registry.OpID(undo), rotate, listed)
		},
	}
	f := c.Flags()
	f.StringVar(&keyFile, "key", "", signing.KeyHelp+", stronger than the signers of what is undone")
	f.StringVar(&undo, "undo", "", "the first operation to take off (see dcann passport history)")
	f.StringSliceVar(&rotate, "rotation", nil, "new "+signing.RotationHelp+" (default: as before)")
	f.StringSliceVar(&remove, "remove", nil, "ids of listed keys to take off the record that comes back")
	f.StringSliceVar(&grant, "grant-key", nil, "keys to list for signing permissions: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&auth, "auth-key", nil, "keys to list for proving who asks: [ID=]FILE or [ID=]MULTIKEY")
	cli.Required(c, "key")
	return c
}

func takeBack(ctx context.Context, session *cli.Session, arg, keyFile string, undo registry.OpID, rotate []string, listed signing.KeyEdit) error {
	keys, _, err := session.Keyring().Rotation(rotate)
	if err != nil {
		return err
	}
	next := func(ctx context.Context, at signing.Context, history *registry.Replay) (*wallet.Draft, error) {
		able, err := undoable(session, at)
		if err != nil {
			return nil, err
		}
		unnamed := func(s registry.Standing) bool { return at.Inventory.Did(s.Seq).Unnamed() }
		if slices.ContainsFunc(able, unnamed) && session.Unsigned == "" {
			_ = at.Inventory.Fetch(ctx, at.Client, at.Key) // only for names; it fails if a thief has removed the key
		}
		if undo == "" {
			if undo, err = onlyUndoable(at.Inventory, able); err != nil {
				return nil, err
			}
		}
		d, err := wallet.Recover(history, undo)
		if err != nil {
			return nil, cli.Usage(err)
		}
		if keys != nil {
			d.Record.Rotation = keys
		}
		before := slices.Clone(d.Record.Keys)
		if err := signing.EditKeys(session, d.Record, listed); err != nil {
			return nil, cli.ConfigError(err)
		}
		explainRecovery(session, at.Inventory, d)
		sayWhichStay(session, before, d.Record)
		return d, nil
	}
	_, result, err := signing.Operate(ctx, session, arg, keyFile, next)
	if err != nil {
		return err
	}
	return signing.ShowChanged(session, result)
}

// undoable returns the operations that the signer can undo now. With --unsigned, that may be any key.
func undoable(s *cli.Session, at signing.Context) ([]registry.Standing, error) {
	history := at.Inventory.History
	if s.Unsigned != "" {
		return history.Lineage().Undoable(registry.MillisOf(s.Now()), history.Window()), nil
	}
	return wallet.Undoable(history, at.Key, s.Now())
}

// onlyUndoable returns the only one of the operations that can be undone. If there are several, the user must choose.
func onlyUndoable(inv *holder.Inventory, able []registry.Standing) (registry.OpID, error) {
	switch len(able) {
	case 0:
		return "", registry.Errorf(registry.Forbidden, "there is nothing in the last %v that this key can undo: it must stand in "+
			"the rotation before the key that signed the change. To replace a lost key, use dcann passport rotate",
			inv.History.Window())
	case 1:
		return able[0].Op, nil
	}
	var lines []string
	for _, s := range able {
		lines = append(lines, fmt.Sprintf("  %s  %s  %-10s by %s", s.Op, s.Time.Time().Format(time.RFC3339), s.Act, s.Signer),
			"      "+cli.Visible(signing.InOneLine(inv.Did(s.Seq))))
	}
	return "", cli.Usagef("several operations can be undone; choose the first that is wrong with --undo, it takes off those "+
		"after it too. If all are yours, use dcann passport rotate:\n%s", strings.Join(lines, "\n"))
}

// sayWhichStay names the keys of before that r still lists, and that may still sign.
func sayWhichStay(s *cli.Session, before []registry.Key, r *registry.Record) {
	var ids []string
	for _, k := range r.Keys {
		if k.Retired == nil && slices.ContainsFunc(before, func(b registry.Key) bool { return b.Key == k.Key }) {
			ids = append(ids, k.ID+" ("+render.Uses(k.Use)+")")
		}
	}
	if ids == nil {
		return
	}
	command := "dcann passport update"
	if r.Kind == registry.Organisation {
		command = "dcann org update"
	}
	s.Say("these keys stay listed: %s. If a lost device or a thief has one, take it off: %s --remove ID",
		strings.Join(ids, ", "), command)
}

// explainRecovery lists the operations that will be undone. It warns if a key that signed one stays in the
// rotation.
func explainRecovery(session *cli.Session, inv *holder.Inventory, d *wallet.Draft) {
	stack := inv.History.Lineage().Stack
	at := slices.IndexFunc(stack, func(s registry.Standing) bool { return s.Op == d.Undo })
	for _, s := range stack[at:] {
		session.Say("to be taken off: the %s of %s, signed by %s: %s", s.Act, s.Time.Time().Format(time.RFC3339), s.Signer,
			signing.InOneLine(inv.Did(s.Seq)))
		if slices.Contains(d.Record.Rotation, s.Signer) {
			session.Say("  note: that key stays in the rotation; if it was stolen, recover with --rotation and without it")
		}
	}
	if d.Record.Kind == registry.Passport {
		session.Say("if all that was yours, and a key is only lost, dcann passport rotate replaces the key and undoes nothing")
	}
}
