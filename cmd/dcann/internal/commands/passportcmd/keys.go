package passportcmd

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/commands/recordcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// listedKeys holds the flags that add keys to a passport, or remove them.
type listedKeys struct{ grant, auth, remove []string }

// addFlags adds --grant-key and --auth-key.
func (k *listedKeys) addFlags(f *pflag.FlagSet) {
	f.StringSliceVar(&k.grant, "grant-key", nil, "grant-signing keys to add: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&k.auth, "auth-key", nil, "login keys to add: [ID=]FILE or [ID=]MULTIKEY")
}

// addEditFlags adds the flags of addFlags, and --remove.
func (k *listedKeys) addEditFlags(f *pflag.FlagSet) {
	k.addFlags(f)
	f.StringSliceVar(&k.remove, "remove", nil, "IDs of listed keys to remove")
}

func (k *listedKeys) edit() signing.KeyEdit {
	return signing.KeyEdit{Remove: k.remove,
		Add: []signing.Addition{{Use: registry.UseGrant, Args: k.grant}, {Use: registry.UseAuth, Args: k.auth}}}
}

type updateOptions struct {
	change signing.Change
	keys   listedKeys
	retire []string
}

func newUpdateCommand(s *program.Session) *cobra.Command {
	opts := &updateOptions{change: signing.NewChange(s)}
	c := &cobra.Command{
		Use:   "update --key FILE DID",
		Short: "add, retire or remove the keys that a passport lists",
		Long: `Changes the listed keys that you name, and keeps everything else. It fetches the record, verifies
its history, and signs the whole new record.

A retired key can no longer sign, but its existing signatures stay valid. Removing a key invalidates
everything that it signed.`,
		Example: `  dcann passport update --key alice.pem --grant-key phone.pem did:dcann:xz:b…
  dcann passport update --key alice.pem --retire grant-1 --grant-key grant-2=new.pem did:dcann:xz:b…`,
		Annotations: map[string]string{cli.Effect: cli.Loses},
	}
	opts.keys.addEditFlags(c.Flags())
	c.Flags().StringSliceVar(&opts.retire, "retire", nil, "IDs of listed keys to retire")
	form := recordcmd.Form{OwnDID: true, OwnKey: true, Unsigned: true}
	return recordcmd.BindChange(c, &opts.change, form, func(ctx context.Context) error { return runUpdate(ctx, opts) })
}

func runUpdate(ctx context.Context, opts *updateOptions) error {
	if len(opts.keys.grant)+len(opts.keys.auth)+len(opts.keys.remove)+len(opts.retire) == 0 {
		return program.Usagef("nothing to change: give --grant-key, --auth-key, --retire or --remove")
	}
	s := opts.change.Session
	edit := opts.keys.edit()
	return opts.change.Update(ctx, registry.Passport, func(_ signing.Context, history *registry.Replay, r *registry.Record) error {
		edit.Retire = opts.retire
		edit.At = s.Clock()
		return signing.EditKeys(s, r, history.Operations(), edit)
	})
}

type rotateOptions struct {
	change   signing.Change
	rotation []string
	keys     listedKeys
}

func newRotateCommand(s *program.Session) *cobra.Command {
	opts := &rotateOptions{change: signing.NewChange(s)}
	c := &cobra.Command{
		Use:   "rotate --key FILE --rotation KEY[,KEY…] DID",
		Short: "replace a passport's rotation keys, as after losing a device",
		Long: `Replaces the rotation keys, strongest first. For 72 hours, an old rotation key that is stronger than
--key can undo this.

This is a low-level command. The usual command is dcann wallet recover, which needs your recovery
sheet.

Use this command after losing a device: it undoes no changes. Also remove the device's listed keys
with --remove, because they can sign grants and access your vaults. Removing a key invalidates the
grants that it signed. The command shows which keys remain. If someone has used the device to change
the passport, use dcann passport recover instead.`,
		Example: `  dcann passport rotate --key safe.pem --rotation newsafe.pem,daily.pem did:dcann:xz:b…
  dcann passport rotate --key safe.pem --rotation safe.pem,new.pem --remove grant-1 \
      --grant-key grant-2=new-grant.pem did:dcann:xz:b…`,
		Annotations: map[string]string{cli.Effect: cli.Loses},
	}
	c.Flags().StringSliceVar(&opts.rotation, "rotation", nil, signing.RotationHelp)
	opts.keys.addEditFlags(c.Flags())
	form := recordcmd.Form{OwnDID: true, OwnKey: true, Unsigned: true, KeyHelp: ", from the current rotation"}
	recordcmd.BindChange(c, &opts.change, form, func(ctx context.Context) error { return runRotate(ctx, opts) })
	cli.Required(c, "rotation")
	return c
}

func runRotate(ctx context.Context, opts *rotateOptions) error {
	s := opts.change.Session
	rotation, _, err := s.Keyring().Rotation(opts.rotation)
	if err != nil {
		return err
	}

	return opts.change.Update(ctx, registry.Passport, func(at signing.Context, history *registry.Replay, r *registry.Record) error {
		r.Rotation = rotation
		if err := signing.EditKeys(s, r, history.Operations(), opts.keys.edit()); err != nil {
			return err
		}

		before := history.InForce()
		if slices.ContainsFunc(before.Rotation, func(k jws.Multikey) bool { return !r.Entitled(k) }) {
			sayWhichStay(s, before.Keys, r)
			sayWhatBecomesFinal(&opts.change, at)
		}
		return nil
	})
}

// sayWhatBecomesFinal names the changes that the signer could still undo. The next operation makes them final.
func sayWhatBecomesFinal(change *signing.Change, at signing.Context) {
	able, _ := undoable(change, at) // signing the draft reports a bad key
	for _, op := range able {
		change.Session.Say("note: this command does not undo the change made at %s: %s. If you did not make that change, "+
			"use dcann passport recover instead",
			op.Time.Time().Format(time.RFC3339), signing.InOneLine(at.Inventory.Did(op.Seq)))
	}
}

// sayWhichStay names the keys of before that r still lists, and that may still sign.
func sayWhichStay(s *program.Session, before []registry.Key, r *registry.Record) {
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
	s.Say("these keys stay listed: %s. If a lost device or a thief has one, remove it: %s --remove ID",
		strings.Join(ids, ", "), command)
}
