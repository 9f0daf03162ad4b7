package passportcmd

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/commands/recordcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// listedKeys holds the flags that add keys to a passport.
type listedKeys struct{ grant, auth []string }

func (k *listedKeys) addFlags(f *pflag.FlagSet) {
	f.StringSliceVar(&k.grant, "grant-key", nil, "grant-signing keys to add: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&k.auth, "auth-key", nil, "login keys to add: [ID=]FILE or [ID=]MULTIKEY")
}

func (k *listedKeys) additions() []signing.KeyAddition {
	return []signing.KeyAddition{{Use: registry.UseGrant, Args: k.grant}, {Use: registry.UseAuth, Args: k.auth}}
}

type updateOptions struct {
	change         signing.Change
	keys           listedKeys
	remove, retire []string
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
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}
	opts.keys.addFlags(c.Flags())
	c.Flags().StringSliceVar(&opts.remove, "remove", nil, "IDs of listed keys to remove")
	c.Flags().StringSliceVar(&opts.retire, "retire", nil, "IDs of listed keys to retire")
	form := recordcmd.ChangeCommandOptions{DIDFromWallet: true, KeyFromWallet: true, AllowUnsigned: true}
	return recordcmd.ConfigureChangeCommand(c, &opts.change, form, func(ctx context.Context) error { return runUpdate(ctx, opts) })
}

func runUpdate(ctx context.Context, opts *updateOptions) error {
	if len(opts.keys.grant)+len(opts.keys.auth)+len(opts.remove)+len(opts.retire) == 0 {
		return errtag.Usagef("nothing to change: give --grant-key, --auth-key, --retire or --remove")
	}
	s := opts.change.Session
	return opts.change.SubmitUpdateAndPrint(ctx, registry.Passport, func(_ signing.Context, history *registry.Replay, r *registry.Record) error {
		edit := signing.KeyEdit{Remove: opts.remove, Retire: opts.retire, At: s.NowUnix(), Add: opts.keys.additions()}
		return signing.EditKeys(s, r, history.Operations(), edit)
	})
}

type rotateOptions struct {
	change signing.Change
	choice recordcmd.KeysToKeepFlags
	keys   listedKeys
}

func newRotateCommand(s *program.Session) *cobra.Command {
	opts := &rotateOptions{change: signing.NewChange(s)}
	c := &cobra.Command{
		Use:   "rotate --key FILE --rotation KEY[,KEY…] DID",
		Short: "replace a passport's rotation keys",
		Long: `Replaces the rotation keys, strongest first. For 72 hours, an old rotation key that is stronger than
--key can undo this.

This is a low-level command. The usual command is dcann wallet recover, which needs your recovery
sheet.

It undoes no changes. If someone else has changed the passport, use dcann passport recover instead.

A lost device also has listed keys, which can sign grants and open your vaults. So if you drop a
key that is weaker than --key, the command fails until you have named each listed key with --remove,
which invalidates the grants that it signed, or have added --keep-keys.`,
		Example: `  dcann passport rotate --key safe.pem --rotation newsafe.pem,daily.pem did:dcann:xz:b…
  dcann passport rotate --key safe.pem --rotation safe.pem,new.pem --remove grant-1,auth-1 \
      --grant-key grant-2=new-grant.pem did:dcann:xz:b…`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}
	opts.choice.AddFlags(c.Flags())
	opts.keys.addFlags(c.Flags())
	form := recordcmd.ChangeCommandOptions{DIDFromWallet: true, KeyFromWallet: true, AllowUnsigned: true, KeyHelp: ", from the current rotation"}
	recordcmd.ConfigureChangeCommand(c, &opts.change, form, func(ctx context.Context) error { return runRotate(ctx, opts) })
	cli.RequireFlags(c, "rotation")
	return c
}

func runRotate(ctx context.Context, opts *rotateOptions) error {
	s := opts.change.Session
	return opts.change.SubmitUpdateAndPrint(ctx, registry.Passport, func(at signing.Context, history *registry.Replay, r *registry.Record) error {
		if err := opts.choice.EditKeys(s, history, r, opts.keys.additions()...); err != nil {
			return err
		}

		before := history.InForce()
		isDropped := func(k jws.Multikey) bool { return !r.Entitled(k) }
		if !slices.ContainsFunc(before.Rotation, isDropped) {
			return nil
		}
		sayWhatBecomesFinal(&opts.change, at)

		// Dropping the key that signs this operation is harmless, because the user evidently still has it. Dropping a key that is
		// weaker than the signing one suggests that a device was lost.
		rank := before.Rank(at.Key.Public().Multikey())
		if opts.change.Unsigned != "" {
			rank = 0
		}
		if rank < len(before.Rotation) && slices.ContainsFunc(before.Rotation[rank+1:], isDropped) {
			return opts.choice.RejectCompromisedKeys(s, r, nil, before.Keys)
		}
		recordcmd.WarnOfKeysStillListed(s, before.Keys, r)
		return nil
	})
}

// sayWhatBecomesFinal lists the changes that the signer could still undo, but that the next operation will make final.
func sayWhatBecomesFinal(change *signing.Change, at signing.Context) {
	able, _ := undoable(change, at) // a bad key is reported later, when signing
	for _, op := range able {
		change.Session.Say("note: this command does not undo the change made at %s: %s. If you did not make that change, "+
			"use dcann passport recover instead",
			op.Time.Time().Format(time.RFC3339), signing.FormatEffects(at.Inventory.EffectsOf(op.Seq)))
	}
}
