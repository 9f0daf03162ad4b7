package passportcmd

import (
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/recordcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

func newPassportUpdateCommand(s *cli.Session) *cobra.Command {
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
	f.StringVar(&keyFile, "key", "", signing.KeyHelp)
	f.StringSliceVar(&grant, "grant-key", nil, "keys to list for signing permissions: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&auth, "auth-key", nil, "keys to list for proving who asks: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&retire, "retire", nil, "ids of listed keys that sign no more")
	f.StringSliceVar(&remove, "remove", nil, "ids of listed keys to take off")
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(grant)+len(auth)+len(remove)+len(retire) == 0 {
			return cli.Usagef("nothing to change: expected --grant-key, --auth-key, --retire or --remove")
		}
		return signing.Change(c.Context(), s, args[0], keyFile, registry.Passport, func(r *registry.Record) error {
			add := []signing.Addition{{Use: registry.UseGrant, Args: grant}, {Use: registry.UseAuth, Args: auth}}
			return signing.EditKeys(s, r, signing.KeyEdit{Remove: remove, Retire: retire, At: s.Clock(), Add: add})
		})
	}
	cli.Required(c, "key")
	return c
}

func newPassportRotateCommand(s *cli.Session) *cobra.Command {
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
	f.StringVar(&keyFile, "key", "", signing.KeyHelp+" (of the old rotation)")
	f.StringSliceVar(&rotate, "rotation", nil, signing.RotationHelp)
	f.StringSliceVar(&remove, "remove", nil, "ids of listed keys to take off")
	f.StringSliceVar(&grant, "grant-key", nil, "keys to list for signing permissions: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&auth, "auth-key", nil, "keys to list for proving who asks: [ID=]FILE or [ID=]MULTIKEY")
	c.RunE = func(c *cobra.Command, args []string) error {
		keys, _, err := s.Keyring().Rotation(rotate)
		if err != nil {
			return err
		}
		listed := signing.KeyEdit{Remove: remove, Add: []signing.Addition{{Use: registry.UseGrant, Args: grant}, {Use: registry.UseAuth, Args: auth}}}
		edit := func(at signing.Context, history *registry.Replay, r *registry.Record) error {
			r.Rotation = keys
			if err := signing.EditKeys(s, r, listed); err != nil {
				return err
			}
			before := history.InForce()
			if slices.ContainsFunc(before.Rotation, func(k jws.Multikey) bool { return !r.Entitled(k) }) {
				sayWhichStay(s, before.Keys, r)
				sayWhatBecomesFinal(s, at)
			}
			return nil
		}
		return signing.ChangeAt(c.Context(), s, args[0], keyFile, registry.Passport, edit)
	}
	cli.Required(c, "key", "rotation")
	return c
}

// sayWhatBecomesFinal names the changes that the signer could undo now, and no longer after another operation.
func sayWhatBecomesFinal(session *cli.Session, at signing.Context) {
	able, _ := undoable(session, at) // the draft is signed by the same key
	for _, s := range able {
		session.Say("note: the change of %s stays: %s. If that was not you, use dcann passport recover instead",
			s.Time.Time().Format(time.RFC3339), signing.InOneLine(at.Inventory.Did(s.Seq)))
	}
}

func newPassportDeactivateCommand(s *cli.Session) *cobra.Command {
	return recordcmd.NewEndCommand(s, &cobra.Command{
		Use:   "deactivate --key FILE DID",
		Short: "end a passport; for 72 hours a stronger key can bring it back",
		Long: `Ends a passport: it leads nowhere any more and is answered as deactivated. A stronger
rotation key can undo it for 72 hours; after them it is final and can be erased.`,
		Example: `  dcann passport deactivate --key alice.pem did:dcann:xz:b…`,
	}, wallet.Deactivate)
}

func newPassportEraseCommand(s *cli.Session) *cobra.Command {
	return recordcmd.NewEndCommand(s, &cobra.Command{
		Use:   "erase --key FILE DID",
		Short: "remove what a registry holds of a deactivated passport, for ever",
		Long: `Removes the operations and strands of a passport that was deactivated more than 72 hours
ago. That there was one, and its last operation's name, stay. Nothing brings it back.`,
		Example: `  dcann passport erase --key alice.pem did:dcann:xz:b…`,
	}, wallet.Erase)
}
