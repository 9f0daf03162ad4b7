package keycmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

type newOptions struct {
	session        *program.Session
	alg, out, name string
	seal           bool
}

func newNewCommand(s *program.Session) *cobra.Command {
	opts := &newOptions{session: s}
	c := &cobra.Command{
		Use:   "new (--out FILE | --name NAME)",
		Short: "generate a key; prints the public key",
		Long: `Generates a private key, writes it to a file that only you can read, and prints the public key. It
never overwrites an existing file.`,
		Example: `  dcann key new --out alice.pem
  dcann key new --alg ES256 --name phone
  dcann key new --seal --out safe.pem`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE:        func(*cobra.Command, []string) error { return runNew(opts) },
	}

	f := c.Flags()
	f.StringVar(&opts.alg, "alg", string(jws.Ed25519), "Ed25519, or ES256 (ECDSA P-256)")
	f.StringVar(&opts.out, "out", "", "file to write the private key to")
	program.NewFile.MarkFlagAsOutput(f, "out")
	f.StringVar(&opts.name, "name", "", "store the key under this name in your wallet directory, instead of --out")
	f.BoolVar(&opts.seal, "seal", false, "encrypt the key with a passphrase, like dcann key seal")
	cli.RestrictFlagValues(c, "alg", string(jws.Ed25519), string(jws.ES256))
	return c
}

func runNew(opts *newOptions) error {
	s := opts.session
	file := opts.out
	if opts.alg != string(jws.Ed25519) && opts.alg != string(jws.ES256) {
		return errtag.Usagef("--alg %q: expected Ed25519 or ES256", opts.alg)
	}
	if (opts.out == "") == (opts.name == "") {
		return errtag.Usagef("dcann key new needs either --out FILE or --name NAME, but not both; " +
			"--name saves the key in your wallet directory")
	}
	if err := s.RejectUnusedPassphrase("add --seal"); err != nil && !opts.seal {
		return err
	}

	key, err := jws.GenerateKey(jws.Algorithm(opts.alg))
	if err != nil {
		return err
	}
	switch {
	case opts.seal:
		file, err = createEncrypted(s, opts.out, opts.name, key)
	case opts.name != "":
		file, err = s.Wallet.CreateKey(opts.name, key)
	default:
		err = wallet.CreateKey(file, key)
	}
	if err != nil {
		return errtag.Usage(err)
	}

	s.Say("wrote the private key to %s: keep it safe, since it cannot be recovered", file)
	return showKey(s, keyring.KeyFile{Key: keyfile.Key{Public: key.Public()}, Path: file, Encrypted: opts.seal})
}

// createEncrypted writes a new, passphrase-encrypted key, either to the given path or under the given name in the wallet
// directory. The plaintext key never touches the disk.
func createEncrypted(s *program.Session, out, name string, key jws.PrivateKey) (file string, err error) {
	file = out
	if name != "" {
		var ok bool
		if file, ok = s.Wallet.KeyFile(name); !ok {
			return s.Wallet.CreateKey(name, key) // the name is invalid, so let CreateKey report the error
		}
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			return "", err
		}
	}

	exists := fmt.Errorf("%s exists: a key is never written over; name another file", file)
	if _, err := os.Lstat(file); err == nil {
		return "", exists // fail before prompting for a passphrase
	}

	passphrase, err := s.Keyring().ReadNewPassphrase("", false)
	if err != nil {
		return "", err
	}
	text, err := key.PEM()
	if err == nil {
		text, err = keyfile.Encrypt(text, passphrase)
	}
	if err == nil {
		err = durable.Create(file, text, 0o600)
	}
	if errors.Is(err, fs.ErrExist) {
		err = exists
	}
	return file, err
}
