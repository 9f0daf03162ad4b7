package holdercmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/keyfile"
	"github.com/dcann/dcann/registry/durable"
)

// exported is the result of dcann wallet export and import.
type exported struct {
	File   string `json:"file"`
	Wallet string `json:"wallet"`
	Files  int    `json:"files"`
	Sealed bool   `json:"sealed"`
}

func newWalletExportCommand(s *cli.Session) *cobra.Command {
	var plain bool
	c := &cobra.Command{
		Use:   "export FILE",
		Short: "write your wallet directory to one file, sealed with a passphrase",
		Long: `Writes your keys, strands, grants, receipts and proofs to a new file: a backup, or the way to
another machine. Keys outside the wallet directory are not in it, and neither is your sheet.

The passphrase is that of --passphrase-file or DCANN_PASSPHRASE, or else you type it twice.
The file is a tar.gz that is sealed with age, so other tools open it too.`,
		Example: `  dcann wallet export wallet.age`,
		Args:    cli.Exactly("FILE"),
	}
	c.Flags().BoolVar(&plain, "no-passphrase", false, "do not seal it: whoever reads the file has your keys")
	c.RunE = func(_ *cobra.Command, args []string) error {
		file := args[0]
		if s.Wallet == "" {
			return cli.ErrNoWallet
		}
		if err := cli.CheckNewFile(file); err != nil {
			return cli.Usage(err)
		}
		archive, files, err := holder.Export(s.Wallet)
		if err == nil && !plain {
			archive, err = seal(s, archive)
		}
		if err == nil {
			err = durable.Create(file, archive, 0o600)
		}
		if err != nil {
			return cli.ConfigError(err)
		}
		care := "Nobody can open it without the passphrase, not even you"
		if plain {
			care = "It is not sealed: whoever reads it has your keys"
		}
		return s.Did(exported{file, string(s.Wallet), files, !plain}, "%s has %s of %s. %s", file, render.Counted(files, "file", "files"),
			s.Wallet, care)
	}
	return c
}

func seal(s *cli.Session, content []byte) ([]byte, error) {
	passphrase, err := s.Keyring().NewPassphrase("", false)
	if err != nil {
		return nil, err
	}
	return keyfile.Seal(content, passphrase)
}

func newWalletImportCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "import FILE",
		Short: "make a wallet directory from an export",
		Long: `Makes the wallet directory from a file of dcann wallet export: all of it, or nothing. The
directory must be new or empty, so nothing is written over.

The copy has the same keys as the original. If the old device is lost, or if you want keys for
each device, use dcann wallet recover instead.`,
		Example: `  dcann wallet import wallet.age
  dcann wallet import --wallet restored wallet.age`,
		Args: cli.Exactly("FILE"),
		RunE: func(_ *cobra.Command, args []string) error {
			if s.Wallet == "" {
				return cli.ErrNoWallet
			}
			v, err := importWallet(s, args[0])
			if err != nil {
				return cli.ConfigError(err)
			}
			return s.Did(v, "%s has %s now. To see what has changed since the export: dcann passport check", v.Wallet,
				render.Counted(v.Files, "file", "files"))
		},
	}
}

func importWallet(s *cli.Session, file string) (v exported, err error) {
	if err := holder.CheckEmpty(s.Wallet); err != nil { // before she types a passphrase
		return v, err
	}
	archive, err := cli.ReadAtMost(file, holder.MaxExport/2*3) // the armor of a seal adds a third
	if err != nil {
		return v, err
	}
	_, sealed := keyfile.Parse(archive[:min(len(archive), keyfile.MaxBytes)])
	v = exported{File: file, Wallet: string(s.Wallet), Sealed: errors.Is(sealed, keyfile.ErrSealed)}
	if v.Sealed {
		if archive, err = s.Keyring().Unseal(file, archive); err != nil {
			return v, cli.Usage(fmt.Errorf("%s: %w", file, err))
		}
	}
	v.Files, err = holder.Import(s.Wallet, archive)
	return v, err
}
