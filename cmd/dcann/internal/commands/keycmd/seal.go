package keycmd

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/fileowner"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/internal/keyring"
)

type sealOptions struct {
	session           *program.Session
	keys              []string
	newPassphraseFile string
}

func newSealCommand(s *program.Session) *cobra.Command {
	opts := &sealOptions{session: s}
	c := &cobra.Command{
		Use:   "seal KEY…",
		Short: "encrypt keys with a passphrase, or change their passphrase",
		Long: `Encrypts each key file in place with a passphrase, in a format that age --decrypt can also open. If
you lose the passphrase, the key is lost. Existing copies of the file are not affected.

All commands and servers accept encrypted keys. They read the passphrase from --passphrase-file or
DCANN_PASSPHRASE, or prompt for it in a terminal.`,
		Example: `  dcann key seal alice.pem
  dcann key seal --passphrase-file old.txt --new-passphrase-file new.txt sign.pem`,
		Args:        cli.MinimumArgs("KEY"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(_ *cobra.Command, args []string) error {
			opts.keys = hostfs.ExpandWildcards(args)
			return runSeal(opts)
		},
	}
	c.Flags().StringVar(&opts.newPassphraseFile, "new-passphrase-file", "",
		"`file` with the new passphrase")
	return c
}

func runSeal(opts *sealOptions) error {
	s := opts.session
	keys, encrypted, err := openToRewrite(s, opts.keys)
	if err != nil {
		return errtag.Usage(err)
	}
	passphrase, err := s.Keyring().ReadNewPassphrase(opts.newPassphraseFile, encrypted)
	if err != nil {
		return err
	}
	return rewriteKeys(s, keys, "sealed", func(k *keyring.KeyFile) ([]byte, error) {
		k.Encrypted = true
		return keyfile.Encrypt(k.Plain, passphrase)
	})
}

func newUnsealCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:         "unseal KEY…",
		Short:       "remove the passphrase from keys",
		Long:        `Decrypts each key file in place, restoring the original file with mode 0600.`,
		Example:     `  dcann key unseal alice.pem`,
		Args:        cli.MinimumArgs("KEY"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE:        func(_ *cobra.Command, args []string) error { return runUnseal(s, hostfs.ExpandWildcards(args)) },
	}
}

func runUnseal(s *program.Session, names []string) error {
	keys, _, err := openToRewrite(s, names)
	if err != nil {
		return errtag.Usage(err)
	}
	return rewriteKeys(s, keys, "took the passphrase off", func(k *keyring.KeyFile) ([]byte, error) {
		k.Encrypted = false
		return k.Plain, nil
	})
}

// openToRewrite reads and decrypts all of the named keys, so that any failure occurs before a file is changed. It also reports
// whether any of the keys was encrypted.
func openToRewrite(s *program.Session, names []string) (keys []keyring.KeyFile, encrypted bool, _ error) {
	for _, name := range names {
		file, _ := s.Keyring().ResolveKeyPath(name)
		if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
			return nil, false, fmt.Errorf("%s is not a regular file", file)
		}

		k, err := keyring.ReadWithoutDecrypting(file)
		if err == nil && k.Encrypted && k.Public.Multikey() != "" {
			return nil, false, fmt.Errorf("%s has an OpenSSH passphrase: change it with ssh-keygen -p", file)
		} else if err == nil {
			k, err = s.Keyring().DecryptKey(k)
		}
		if err != nil {
			return nil, false, err
		}
		if k.Private == nil || k.Agent != nil {
			return nil, false, fmt.Errorf("%s has only a public key, which needs no passphrase", file)
		}

		keys = append(keys, k)
		encrypted = encrypted || k.Encrypted
	}
	return keys, encrypted, nil
}

// rewriteKeys atomically replaces each key file, following symlinks. It preserves the file's owner, so that a server can still
// read a key that root has encrypted.
func rewriteKeys(s *program.Session, keys []keyring.KeyFile, did string, content func(*keyring.KeyFile) ([]byte, error)) error {
	var views []keyView
	for _, k := range keys {
		text, err := content(&k)
		if err != nil {
			return err
		}

		file, err := filepath.EvalSymlinks(k.Path)
		if err != nil {
			return err
		}
		before, err := os.Stat(file)
		if err == nil {
			err = durable.Replace(file, text, 0o600)
		}
		if err != nil {
			return err
		}
		if err := fileowner.CopyOwnership(file, before); err != nil && fileowner.Of(before) != os.Geteuid() {
			s.Say("WARNING: %s is now owned by your user, since its previous owner could not be kept: %v", file, err)
		}

		s.Say("%s %s", did, k.Path)
		views = append(views, viewOf(k))
	}
	return s.Show(views, func(io.Writer) {})
}
