package main

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

const keyHelp = "key file of a rotation key to sign with"

func newPassportUpdateCommand(a *app) *cobra.Command {
	var keyFile string
	var grant, auth, remove, retire []string
	c := &cobra.Command{
		Use:   "update --key FILE DID",
		Short: "add, retire or remove the keys that a passport lists",
		Long: `Changes the listed keys. What is not named stays as it is: the record is fetched,
its history verified, and signed anew as a whole.

A retired key signs nothing any more, but what it signed before stands. A removed key
takes all that it signed with it.`,
		Example: `  dcann passport update --key alice.pem --grant-key phone.pem did:dcann:xz:b…
  dcann passport update --key alice.pem --retire grant-1 --grant-key grant-2=new.pem did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
	}
	f := c.Flags()
	f.StringVar(&keyFile, "key", "", keyHelp)
	f.StringSliceVar(&grant, "grant-key", nil, "keys to list for signing permissions: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&auth, "auth-key", nil, "keys to list for proving who asks: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&retire, "retire", nil, "ids of listed keys that sign no more")
	f.StringSliceVar(&remove, "remove", nil, "ids of listed keys to take off")
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(grant)+len(auth)+len(remove)+len(retire) == 0 {
			return cli.Usagef("nothing to change: expected --grant-key, --auth-key, --retire or --remove")
		}
		return a.change(c.Context(), args[0], keyFile, registry.Passport, func(r *registry.Record) error {
			add := []addition{{registry.UseGrant, grant}, {registry.UseAuth, auth}}
			return a.editKeys(r, keyEdit{remove: remove, retire: retire, at: a.Clock(), add: add})
		})
	}
	cli.Required(c, "key")
	return c
}

// keyEdit is a change of the listed keys. It is applied in the order of the fields.
type keyEdit struct {
	remove, retire []string
	at             int64 // time of retirement
	add            []addition
}

type addition struct {
	use  registry.Use
	args []string
}

func (a *app) editKeys(r *registry.Record, e keyEdit) error {
	for _, id := range e.remove {
		if slices.Contains(e.retire, id) {
			return cli.Usagef("--retire and --remove both name %q: a retired key stays listed, a removed one does not", id)
		}
		if err := wallet.RemoveKey(r, id); err != nil {
			return err
		}
	}
	for _, id := range e.retire {
		if err := wallet.RetireKey(r, id, e.at); err != nil {
			return err
		}
	}
	for _, add := range e.add {
		if err := a.addKeys(r, add.use, add.args); err != nil {
			return err
		}
	}
	return nil
}

func newPassportRotateCommand(a *app) *cobra.Command {
	var keyFile string
	var rotate, remove, grant, auth []string
	c := &cobra.Command{
		Use:   "rotate --key FILE --rotation KEY[,KEY…] DID",
		Short: "change the keys that own a passport, as after a lost device",
		Long: `Puts new rotation keys in the place of the old, strongest first. For 72 hours a key of
the old rotation that is stronger than --key can undo it.

This is the command for a lost device: it undoes nothing. Take the device's listed keys off with
--remove, since they can sign grants and open your vaults. The command names those that stay.
If somebody has changed the passport with the device, use dcann passport recover instead.`,
		Example: `  dcann passport rotate --key safe.pem --rotation newsafe.pem,daily.pem did:dcann:xz:b…
  dcann passport rotate --key safe.pem --rotation safe.pem,new.pem --remove grant-1 \
      --grant-key grant-2=new-grant.pem did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
	}
	f := c.Flags()
	f.StringVar(&keyFile, "key", "", keyHelp+" (of the old rotation)")
	f.StringSliceVar(&rotate, "rotation", nil, rotationHelp)
	f.StringSliceVar(&remove, "remove", nil, "ids of listed keys to take off")
	f.StringSliceVar(&grant, "grant-key", nil, "keys to list for signing permissions: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&auth, "auth-key", nil, "keys to list for proving who asks: [ID=]FILE or [ID=]MULTIKEY")
	c.RunE = func(c *cobra.Command, args []string) error {
		keys, _, err := a.Keyring().Rotation(rotate)
		if err != nil {
			return err
		}
		listed := keyEdit{remove: remove, add: []addition{{registry.UseGrant, grant}, {registry.UseAuth, auth}}}
		edit := func(at desk, history *registry.Replay, r *registry.Record) error {
			r.Rotation = keys
			if err := a.editKeys(r, listed); err != nil {
				return err
			}
			before := history.InForce()
			if slices.ContainsFunc(before.Rotation, func(k jws.Multikey) bool { return !r.Entitled(k) }) {
				a.sayWhichStay(before.Keys, r)
				a.sayWhatBecomesFinal(at)
			}
			return nil
		}
		return a.changeAt(c.Context(), args[0], keyFile, registry.Passport, edit)
	}
	cli.Required(c, "key", "rotation")
	return c
}

// sayWhatBecomesFinal names the changes that the signer could undo now, and no longer after another operation.
func (a *app) sayWhatBecomesFinal(at desk) {
	able, _ := a.undoable(at) // the draft is signed by the same key
	for _, s := range able {
		a.Say("note: the change of %s stays: %s. If that was not you, use dcann passport recover instead",
			s.Time.Time().Format(time.RFC3339), inOneLine(at.inventory.Did(s.Seq)))
	}
}

func newPassportDeactivateCommand(a *app) *cobra.Command {
	return a.endCommand(&cobra.Command{
		Use:   "deactivate --key FILE DID",
		Short: "end a passport; for 72 hours a stronger key can bring it back",
		Long: `Ends a passport: it leads nowhere any more and is answered as deactivated. A stronger
rotation key can undo it for 72 hours; after them it is final and can be erased.`,
		Example: `  dcann passport deactivate --key alice.pem did:dcann:xz:b…`,
	}, wallet.Deactivate)
}

func newPassportEraseCommand(a *app) *cobra.Command {
	return a.endCommand(&cobra.Command{
		Use:   "erase --key FILE DID",
		Short: "remove what a registry holds of a deactivated passport, for ever",
		Long: `Removes the operations and strands of a passport that was deactivated more than 72 hours
ago. That there was one, and its last operation's name, stay. Nothing brings it back.`,
		Example: `  dcann passport erase --key alice.pem did:dcann:xz:b…`,
	}, wallet.Erase)
}

// endCommand completes a command whose operation carries no record.
func (a *app) endCommand(c *cobra.Command, end func(*registry.Replay) *wallet.Draft) *cobra.Command {
	var keyFile string
	c.Flags().StringVar(&keyFile, "key", "", keyHelp)
	c.Args = cli.Exactly("DID")
	c.RunE = func(c *cobra.Command, args []string) error {
		_, result, err := a.operate(c.Context(), args[0], keyFile, func(_ context.Context, _ desk, history *registry.Replay) (*wallet.Draft, error) {
			return end(history), nil
		})
		if err != nil {
			return err
		}
		return a.changed(result)
	}
	cli.Required(c, "key")
	return c
}
