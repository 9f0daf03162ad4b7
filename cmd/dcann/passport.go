package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

func newPassportCommand(a *app) *cobra.Command {
	return cli.Group("passport", "own a data passport: make it, change it, get it back",
		`A passport is an identifier that you own by its rotation keys, strongest first. Any of
them can change it; what a weaker one did, a stronger one can undo for 72 hours.

Each change is shown in words before it is signed. If it takes anything away, a terminal is
asked, and a script gets a warning.`,
		append(writing(newPassportCreateCommand(a), a.signing(a.own(ownDID|ownKey, newPassportUpdateCommand(a))),
			a.signing(a.own(ownDID|ownKey, newPassportRotateCommand(a))), a.signing(a.own(ownDID, newPassportRecoverCommand(a))),
			// These two need the identifier, so that nobody ends a passport while trying out a command.
			a.signing(a.own(ownKey, newPassportDeactivateCommand(a))), a.signing(a.own(ownKey, newPassportEraseCommand(a)))),
			newPassportListCommand(a), a.own(ownDID, newPassportShowCommand(a)), a.own(ownDID, newHistoryCommand(a, "passport")),
			a.asking(a.own(ownDID|ownKey, newPassportMoveCommand(a))), a.own(ownDID, newCheckCommand(a, "passport")))...)
}

const rotationHelp = "keys that own it, strongest first: key files, or Multikeys (z6Mk…) of keys kept elsewhere"

func newPassportCreateCommand(a *app) *cobra.Command {
	var rotate, grant, auth []string
	var keyFile, country string
	var strand strandFlags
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
	f.StringSliceVar(&rotate, "rotation", nil, rotationHelp)
	f.StringSliceVar(&grant, "grant-key", nil, "keys that sign permissions: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&auth, "auth-key", nil, "keys that prove who asks: [ID=]FILE or [ID=]MULTIKEY")
	f.StringVar(&keyFile, "key", "", "rotation key to sign with (default: the first key file of --rotation)")
	f.StringVar(&country, "country", "", "country of birth (default: that of the registry)")
	strand.add(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		record := &registry.Record{Kind: registry.Passport}
		if err := a.addKeys(record, registry.UseGrant, grant); err != nil {
			return err
		}
		if err := a.addKeys(record, registry.UseAuth, auth); err != nil {
			return err
		}
		var disclosures []registry.Disclosure
		if strand.given() {
			d, err := strand.disclosure()
			if err != nil {
				return err
			}
			disclosures = append(disclosures, d)
		}
		result, err := a.create(c.Context(), record, rotate, keyFile, country, disclosures)
		if err != nil {
			return err
		}
		a.Say("the passport exists; whoever holds its keys owns it")
		return a.done(result, string(result.ID))
	}
	cli.Required(c, "rotation")
	return c
}

// create signs and submits the create operation of record. It pads a passport with decoys. Without country it
// uses the registry's country. An organisation without a jurisdiction gets the same country.
func (a *app) create(ctx context.Context, record *registry.Record, rotate []string, keyFile, country string,
	disclosures []registry.Disclosure) (client.Result, error) {
	keys, strongest, err := a.Keyring().Rotation(rotate)
	if err != nil {
		return client.Result{}, err
	}
	record.Rotation = keys
	switch {
	case keyFile != "":
		key, err := a.Key(keyFile)
		if err != nil {
			return client.Result{}, err
		}
		strongest = &key
	case strongest == nil:
		return client.Result{}, cli.Usagef("no key to sign with: expected a key file in --rotation, or --key")
	}
	sign := func(ctx context.Context, at desk) (wallet.Letter, error) {
		for _, s := range disclosures {
			if err := a.checkProvider(ctx, at, s.Strand.Provider); err != nil {
				return wallet.Letter{}, err
			}
		}
		d := wallet.Create(registry.Country(country), record)
		if country == "" {
			who, err := at.Registry(ctx)
			if err != nil {
				return wallet.Letter{}, err
			}
			d.Country = who.Country
		}
		if record.Kind == registry.Passport {
			if err := d.Pad(at.key, disclosures...); err != nil {
				return wallet.Letter{}, err
			}
		} else if record.Jurisdiction == "" {
			d.Record.Jurisdiction = d.Country
		}
		return at.sign(d)
	}
	_, result, err := a.write(ctx, errand{key: *strongest, sign: sign})
	return result, err
}

func newPassportShowCommand(a *app) *cobra.Command {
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
			return a.withRecord(c.Context(), args[0], "", func(reg *client.Client, r wire.Record) error {
				return a.showPassport(c.Context(), reg, r, keyFile)
			})
		},
	}
	c.Flags().StringVar(&keyFile, "key", "", seeingKeyHelp)
	return c
}
