package keycmd

import (
	"cmp"
	"io"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/keyfile"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

func NewCommand(s *cli.Session) *cobra.Command {
	return cli.Group("key", "make keys and look at them",
		`A key is a file, for Ed25519 or ECDSA P-256. Its public half is written as a Multikey,
z6Mk… or zDn…, and is what a passport lists. dcann writes PKCS#8 in PEM, with mode 0600. It also
reads SEC1, DER, JWK and the keys of OpenSSH. Where a key is only listed, its public half is enough.

A key file can be anywhere. A key with a name is a file in your wallet directory (--wallet):
other commands take the name where they take a file, unless a file of that name is there.`,
		newKeyNewCommand(s), newKeyShowCommand(s), newKeyListCommand(s), newKeySealCommand(s), newKeyUnsealCommand(s))
}

type keyView struct {
	Key       jws.Multikey  `json:"key"`
	Algorithm jws.Algorithm `json:"algorithm"`
	File      string        `json:"file"`
	Sealed    bool          `json:"sealed,omitzero"` // key list leaves Key and Algorithm empty then
}

func newKeyNewCommand(s *cli.Session) *cobra.Command {
	var alg, out, name string
	var seal bool
	c := &cobra.Command{
		Use:   "new (--out FILE | --name NAME)",
		Short: "make a key; prints its public half",
		Long: `Makes a private key, writes it to a file that only you can read, and prints the
public half. An existing file is never written over.`,
		Example: `  dcann key new --out alice.pem
  dcann key new --alg ES256 --name phone
  dcann key new --seal --out safe.pem`,
		Args: cli.Exactly(),
		RunE: func(*cobra.Command, []string) error {
			if alg != string(jws.Ed25519) && alg != string(jws.ES256) {
				return cli.Usagef("--alg %q: expected Ed25519 or ES256", alg)
			}
			if (out == "") == (name == "") {
				return cli.Usagef("dcann key new needs either --out FILE or --name NAME, for a key in your wallet directory, not both")
			}
			key, err := jws.GenerateKey(jws.Algorithm(alg))
			if err != nil {
				return err
			}
			if seal {
				out, err = createSealed(s, out, name, key)
			} else if name != "" {
				out, err = s.Wallet.CreateKey(name, key)
			} else {
				err = wallet.CreateKey(out, key)
			}
			if err != nil {
				return cli.Usage(err)
			}
			s.Say("wrote the private key to %s: keep it, nobody can give it back to you", out)
			return showKey(s, cli.KeyFile{Key: keyfile.Key{Public: key.Public()}, Path: out, Sealed: seal})
		},
	}
	c.Flags().StringVar(&alg, "alg", string(jws.Ed25519), "Ed25519, or ES256 (ECDSA P-256)")
	c.Flags().StringVar(&out, "out", "", "file to write the private key to")
	c.Flags().StringVar(&name, "name", "", "name to keep the key under in your wallet directory, instead of --out")
	c.Flags().BoolVar(&seal, "seal", false, "seal the key with a passphrase, as dcann key seal does")
	cli.Choices(c, "alg", string(jws.Ed25519), string(jws.ES256))
	return c
}

func newKeyShowCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:     "show KEY",
		Short:   "print the public half of a key file, or of a key in your wallet directory",
		Example: `  dcann key show alice.pem`,
		Args:    cli.Exactly("KEY"),
		RunE: func(_ *cobra.Command, args []string) error {
			file, _ := s.Keyring().KeyPath(args[0])
			key, err := cli.PeekKey(file)
			if err == nil && key.Public.Multikey() == "" {
				key, err = s.Keyring().Unsealed(key)
			}
			if err != nil {
				return cli.Usage(err)
			}
			return showKey(s, key)
		},
	}
}

func newKeyListCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "list the keys in your wallet directory",
		Example: `  dcann key list`,
		Args:    cli.Exactly(),
		RunE: func(*cobra.Command, []string) error {
			names, err := s.Wallet.Keys()
			if err != nil {
				return err
			}
			views := make(map[string]keyView, len(names))
			for _, name := range names {
				file, _ := s.Wallet.KeyFile(name)
				key, err := cli.PeekKey(file)
				if err != nil {
					return cli.Usage(err)
				}
				views[name] = viewOf(key)
			}
			return s.Show(views, func(w io.Writer) {
				var rows [][]string
				for _, name := range names {
					rows = append(rows, []string{name, cmp.Or(string(views[name].Key), "sealed: dcann key show opens it")})
				}
				cli.PrintNamed(w, 12, rows)
			})
		},
	}
}

func viewOf(k cli.KeyFile) keyView {
	return keyView{Key: k.Public.Multikey(), Algorithm: k.Public.Algorithm(), File: k.Path, Sealed: k.Sealed}
}

func showKey(s *cli.Session, k cli.KeyFile) error {
	v := viewOf(k)
	return s.Show(v, func(w io.Writer) { _ = cli.PrintLine(w, "%s", v.Key) })
}
