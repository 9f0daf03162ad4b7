package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver"
)

func newTrustCommand(a *app) *cobra.Command {
	var keyArg, origin string
	c := &cobra.Command{
		Use:   "trust [--key KEY --origin ORIGIN]",
		Short: "print a trust file for the log of a registry",
		Long: `Prints a trust file (C2SP tlog-policy) that names the key of a registry's log, and demands
no witness. Proofs are checked against such a file: the one of --trust, or trust.txt in
your wallet directory.

Without flags, the registry is asked for its key. Compare that key with the one that the
operator has published elsewhere. An operator makes the file from the checkpoint key itself.`,
		Example: `  dcann trust > trust.txt
  dcann trust --key checkpoint-key.pem --origin registry.example/fr`,
		Args: cli.Exactly(),
	}
	c.Flags().StringVar(&keyArg, "key", "", "the checkpoint key: a key file or a Multikey")
	c.Flags().StringVar(&origin, "origin", "", "with --key: the name of the log, HOST/COUNTRY, or HOST/COUNTRY/EPOCH after a restore")
	c.RunE = func(c *cobra.Command, _ []string) error {
		key, err := a.logKey(c.Context(), keyArg, origin)
		if err != nil {
			return err
		}
		text, err := proof.TrustOnly(key)
		if err != nil {
			return cli.ConfigError(err)
		}
		return a.Show(map[string]string{"key": key, "trust": string(text)}, func(w io.Writer) { fmt.Fprint(w, cli.VisibleLines(string(text))) })
	}
	return c
}

// logKey returns the verifier key that the flags describe or, without them, the one that the registry states.
func (a *app) logKey(ctx context.Context, keyArg, origin string) (string, error) {
	if (keyArg == "") != (origin == "") {
		return "", cli.Usagef("dcann trust needs both --key and --origin, or neither")
	}
	if keyArg != "" {
		text, _, err := a.Keyring().PublicKey(keyArg)
		if err != nil {
			return "", err
		}
		public, err := jws.ParseMultikey(string(text))
		if err != nil {
			return "", err
		}
		key, err := notary.VerifierKey(origin, public)
		return key, cli.ConfigError(err)
	}
	c, err := a.Network().Client()
	if err != nil {
		return "", err
	}
	defer c.Close()
	key, err := c.CheckpointKey(ctx)
	if err == nil {
		a.Say("this key is the registry's own word: compare it with the one that its operator has published")
	}
	return key, err
}

var errNoTrust = cli.Usagef("there is no trust file: get the one that the registry's operator publishes, and name it with " +
	"--trust. For a trial, dcann trust > trust.txt takes the registry's own word")

// trust reads the file of --trust, or else the wallet's trust file, or else the one that the wallet keeps
// with the proof of id. id can be empty. The error is errNoTrust if there is none of them.
func (a *app) trust(id registry.ID) (wallet.Trusted, error) {
	if a.trustFile != "" {
		return readTrust(a.trustFile)
	}
	if a.Wallet == "" {
		return wallet.Trusted{}, errNoTrust
	}
	t, err := readTrust(a.Wallet.TrustFile())
	if errors.Is(err, fs.ErrNotExist) && id != "" {
		_, pinned := a.Wallet.ProofFiles(id)
		t, err = readTrust(pinned)
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = errNoTrust
	}
	return t, err
}

// trustText returns the file of --trust, or else the wallet's trust file, without parsing it.
func (a *app) trustText() (text []byte, path string, err error) {
	if path = a.trustFile; path == "" && a.Wallet != "" {
		path = a.Wallet.TrustFile()
	}
	if text, err = cli.ReadTrust(path); a.trustFile == "" && errors.Is(err, fs.ErrNotExist) {
		err = errNoTrust
	}
	return text, path, err
}

func readTrust(path string) (wallet.Trusted, error) {
	text, err := cli.ReadTrust(path)
	if err != nil {
		return wallet.Trusted{}, err
	}
	trust, err := proof.ParseTrust(text)
	if err != nil {
		return wallet.Trusted{}, cli.Usagef("%s: %w", path, err)
	}
	return wallet.Trusted{Trust: trust, Text: text, From: path}, nil
}

// demandedTrust returns what the user wants a bundle to be checked against: --trust, or else the root zone, or
// else what trust finds for all records.
func (a *app) demandedTrust(ctx context.Context, b *proof.Bundle) (wallet.Trusted, error) {
	if a.trustFile == "" {
		if t, err := a.zoneTrust(ctx, b); !errors.Is(err, cli.ErrNoZone) {
			return t, err
		}
	}
	t, err := a.trust("")
	if errors.Is(err, errNoTrust) {
		err = wallet.ErrNoTrust
	}
	return t, err
}

// zoneTrust returns what the root zone demands of a bundle. Its text also names the countries that the
// passport has left, so that the bundle can be verified later without the zone.
func (a *app) zoneTrust(ctx context.Context, b *proof.Bundle) (wallet.Trusted, error) {
	z, signers, err := a.inZone(ctx, b.Country())
	if err != nil {
		return wallet.Trusted{}, err
	}
	t := wallet.Trusted{Trust: signers, Text: z.TrustFile(z.Find(b.Country())), From: "the root zone"}
	named := map[registry.Country]bool{b.Country(): true}
	for _, closing := range b.Record.Closings {
		if donor := z.Find((&proof.Bundle{Log: closing.Log}).Country()); donor != nil && !named[donor.Code] {
			named[donor.Code], t.Text = true, append(t.Text, donor.EverLines()...)
		}
	}
	return t, nil
}

// inZone returns the root zone, and the signers of a country that it has not suspended. The error can be
// cli.ErrNoZone.
func (a *app) inZone(ctx context.Context, country registry.Country) (*federation.Zone, *proof.Trust, error) {
	f, err := a.zone.Follow(ctx, a.Session)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	home, err := f.Registry(ctx, country)
	if e, ok := errors.AsType[*resolver.Error](err); ok {
		err = e.Refusal()
	}
	return f.Zone(), home.Signers, err
}
