package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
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
		text, _, err := a.PublicKey(keyArg)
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
	c, err := a.Client()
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

// trusted is a trust file.
type trusted struct {
	*proof.Trust
	text []byte
	from string // where it is from, for people
}

var errNoTrust = cli.Usagef("there is no trust file: name one with --trust; dcann trust > trust.txt makes one")

// trust reads the file of --trust, or else the wallet's trust file, or else the one that the wallet keeps
// with the proof of id. id can be empty. The error is errNoTrust if there is none of them.
func (a *app) trust(id registry.ID) (trusted, error) {
	if a.trustFile != "" {
		return readTrust(a.trustFile)
	}
	if a.Wallet == "" {
		return trusted{}, errNoTrust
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
	if text, err = cli.ReadAtMost(path, proof.MaxTrust); a.trustFile == "" && errors.Is(err, fs.ErrNotExist) {
		err = errNoTrust
	}
	return text, path, err
}

func readTrust(path string) (t trusted, err error) {
	t.from = path
	if t.text, err = cli.ReadAtMost(path, proof.MaxTrust); err != nil {
		return t, err
	}
	if t.Trust, err = proof.ParseTrust(t.text); err != nil {
		return t, cli.Usagef("%s: %w", path, err)
	}
	return t, nil
}

// trustFor returns what the wallet checks a bundle from c against: --trust, or else the root zone, or else
// what trust finds. Without any of these, it takes c's word for its key. To a file that has begun that way,
// it adds the keys of the believed registries, unless it has a log of their country.
func (a *app) trustFor(ctx context.Context, c *client.Client, b *proof.Bundle, believed []*client.Client) (trusted, error) {
	if a.trustFile == "" {
		if t, err := a.zoneTrust(ctx, b); !errors.Is(err, cli.ErrNoZone) {
			return t, err
		}
	}
	t, err := a.trust(b.Record.ID)
	switch _, pinned := a.Wallet.ProofFiles(b.Record.ID); {
	case errors.Is(err, errNoTrust):
		t, believed = trusted{new(proof.Trust), []byte("quorum none\n"), "the key that the registry states"}, append(believed, c)
	case err != nil || t.from != pinned:
		return t, err
	}
	for _, node := range believed {
		key, err := node.CheckpointKey(ctx)
		if _, wrong := proof.TrustOnly(key); cmp.Or(err, wrong) != nil {
			return t, cmp.Or(err, wrong)
		}
		origin, _, _ := strings.Cut(key, "+")
		if country, _ := proof.SplitOrigin(origin); !slices.ContainsFunc(t.Logs(),
			func(l proof.Log) bool { return l.Country == country }) {
			t.text = append([]byte("log "+key+"\n"), t.text...)
		}
		if t.Trust, err = proof.ParseTrust(t.text); err != nil {
			return t, err
		}
	}
	return t, nil
}

// zoneTrust returns what the root zone demands of a bundle. Its text also names the countries that the
// passport has left, so that the bundle can be verified later without the zone.
func (a *app) zoneTrust(ctx context.Context, b *proof.Bundle) (trusted, error) {
	z, signers, err := a.inZone(ctx, b.Country())
	if err != nil {
		return trusted{}, err
	}
	t, named := trusted{signers, z.TrustFile(z.Find(b.Country())), "the root zone"}, map[registry.Country]bool{b.Country(): true}
	for _, closing := range b.Record.Closings {
		if donor := z.Find((&proof.Bundle{Log: closing.Log}).Country()); donor != nil && !named[donor.Code] {
			named[donor.Code], t.text = true, append(t.text, donor.EverLines()...)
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
