package passportcmd

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/recordcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/strands"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

func NewPassportCommand(s *cli.Session) *cobra.Command {
	return cli.Group("passport", "own a data passport: make it, change it, get it back",
		`A passport is an identifier that you own by its rotation keys, strongest first. Any of
them can change it; what a weaker one did, a stronger one can undo for 72 hours.

Each change is shown in words before it is signed. If it takes anything away, a terminal is
asked, and a script gets a warning.`,
		append(signing.Writing(newPassportCreateCommand(s), signing.WithUnsigned(s, own(s, ownDID|ownKey, newPassportUpdateCommand(s))),
			signing.WithUnsigned(s, own(s, ownDID|ownKey, newPassportRotateCommand(s))), signing.WithUnsigned(s, own(s, ownDID, newPassportRecoverCommand(s))),
			// These two need the identifier, so that nobody ends a passport while trying out a command.
			signing.WithUnsigned(s, own(s, ownKey, newPassportDeactivateCommand(s))), signing.WithUnsigned(s, own(s, ownKey, newPassportEraseCommand(s)))),
			newPassportListCommand(s), own(s, ownDID, newPassportShowCommand(s)), own(s, ownDID, recordcmd.NewHistoryCommand(s, "passport")),
			signing.WithYes(s, own(s, ownDID|ownKey, newPassportMoveCommand(s))), own(s, ownDID, recordcmd.NewCheckCommand(s, "passport")))...)
}

func newPassportCreateCommand(s *cli.Session) *cobra.Command {
	var rotate, grant, auth []string
	var keyFile, country string
	var strand strands.Flags
	c := &cobra.Command{
		Use:   "create --rotation KEY[,KEY…]",
		Short: "make a passport; prints its identifier",
		Long: `Makes a passport and prints its identifier, alone, on standard output.

The first rotation key is the strongest. Keep it apart, in a safe: it takes the passport
back from whoever steals the key you use every day. Listed keys (--grant-key, --auth-key)
sign permissions and log-ins; they cannot change the passport. A first strand can be
given with it (--id, --provider, …: see dcann strand add).`,
		Example: `  dcann passport create --rotation safe.pem,daily.pem --grant-key phone.pem
  dcann passport create --rotation z6Mk…,daily.pem --key daily.pem
  id=$(dcann passport create --rotation alice.pem)`,
		Args: cli.Exactly(),
	}
	f := c.Flags()
	f.StringSliceVar(&rotate, "rotation", nil, signing.RotationHelp)
	f.StringSliceVar(&grant, "grant-key", nil, "keys that sign permissions: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&auth, "auth-key", nil, "keys that prove who asks: [ID=]FILE or [ID=]MULTIKEY")
	f.StringVar(&keyFile, "key", "", "rotation key to sign with (default: the first key file of --rotation)")
	f.StringVar(&country, "country", "", "country of birth (default: that of the registry)")
	strand.Add(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		record := &registry.Record{Kind: registry.Passport}
		if err := signing.AddKeys(s, record, registry.UseGrant, grant); err != nil {
			return err
		}
		if err := signing.AddKeys(s, record, registry.UseAuth, auth); err != nil {
			return err
		}
		var disclosures []registry.Disclosure
		if strand.Given() {
			d, err := strand.Disclosure()
			if err != nil {
				return err
			}
			disclosures = append(disclosures, d)
		}
		result, err := signing.Create(c.Context(), s, record, rotate, keyFile, country, disclosures)
		if err != nil {
			return err
		}
		s.Say("the passport exists; whoever holds its keys owns it")
		return signing.ShowResult(s, result, string(result.ID))
	}
	cli.Required(c, "rotation")
	return c
}

func newPassportShowCommand(s *cli.Session) *cobra.Command {
	var keyFile string
	c := &cobra.Command{
		Use:   "show [--key FILE] DID",
		Short: "show a passport as the registry has it",
		Long: `Shows a record: its keys, the strands that anyone may see and where they lead. Its holder
also sees her granted strands; dcann resolve shows only what others see.
A deactivated or erased one is shown as what is left of it.`,
		Example: `  dcann passport show did:dcann:xz:b…
  dcann passport show --key alice.pem -o json did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
		RunE: func(c *cobra.Command, args []string) error {
			return withRecord(c.Context(), s, args[0], "", func(reg *client.Client, r wire.Record) error {
				return showPassport(c.Context(), s, reg, r, keyFile)
			})
		},
	}
	c.Flags().StringVar(&keyFile, "key", "", signing.SeeingKeyHelp)
	return c
}
