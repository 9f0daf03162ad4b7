package keycmd

import (
	"cmp"
	"io"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/registry/jws"
)

func NewCommand(s *program.Session) *cobra.Command {
	return cli.NewGroupCommand("key", "generate and inspect keys",
		`A key is an Ed25519 or ECDSA P-256 key file. Its public key is written as a Multikey (z6Mk… or
zDn…), which is what a passport lists. dcann writes PKCS#8 PEM with mode 0600, and also reads SEC1,
DER, JWK and OpenSSH keys. To list a key in a record, the public key is enough.

Key files can be anywhere. Named keys are stored in your wallet directory (--wallet). Commands
accept a key's name in place of a file, unless a file with that name exists.

For a key in a hardware module, the file has two lines: "ssh-agent" followed by the agent's socket
path, and the key's line from ssh-add -L. See guides/hardware.md in the manual.`,
		newNewCommand(s), newShowCommand(s), newListCommand(s), newSealCommand(s), newUnsealCommand(s))
}

type keyView struct {
	Key       jws.Multikey  `json:"key"`
	Algorithm jws.Algorithm `json:"algorithm"`
	File      string        `json:"file"`
	// Encrypted is true for an encrypted key. "dcann key list" leaves Key and Algorithm empty for such a key.
	Encrypted bool `json:"sealed,omitzero"`
}

func viewOf(k keyring.KeyFile) keyView {
	return keyView{Key: k.Public.Multikey(), Algorithm: k.Public.Algorithm(), File: k.Path, Encrypted: k.Encrypted}
}

func showKey(s *program.Session, k keyring.KeyFile) error {
	v := viewOf(k)
	return s.PrintIdentifier(v, "public key", string(v.Key))
}

func newShowCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:         "show KEY",
		Short:       "print the public key of a key file or a wallet key",
		Example:     `  dcann key show alice.pem`,
		Args:        cli.ExactArgs("KEY"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE:        func(_ *cobra.Command, args []string) error { return runShow(s, args[0]) },
	}
}

func runShow(s *program.Session, name string) error {
	file, _ := s.Keyring().ResolveKeyPath(name)
	key, err := keyring.ReadWithoutDecrypting(file)
	if err == nil && key.Public.Multikey() == "" { // the public key is encrypted too
		key, err = s.Keyring().DecryptKey(key)
	}
	if err != nil {
		return errtag.Usage(err)
	}
	return showKey(s, key)
}

func newListCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:         "list",
		Short:       "list the keys in your wallet directory",
		Example:     `  dcann key list`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE:        func(*cobra.Command, []string) error { return runList(s) },
	}
}

func runList(s *program.Session) error {
	names, err := s.Wallet.Keys()
	if err != nil {
		return err
	}

	views := make(map[string]keyView, len(names))
	var rows [][]string
	for _, name := range names {
		file, _ := s.Wallet.KeyFile(name)
		key, err := keyring.ReadWithoutDecrypting(file)
		if err != nil {
			return errtag.Usage(err)
		}
		views[name] = viewOf(key)
		rows = append(rows, []string{name, cmp.Or(string(views[name].Key), "encrypted: dcann key show opens it")})
	}
	return s.Show(views, func(w io.Writer) { program.PrintLabelledRows(w, 12, rows) })
}
