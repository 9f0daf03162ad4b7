package holdercmd

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder/walletexport"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/internal/text"
)

// walletExportView is the result of "dcann wallet export" and "dcann wallet import".
type walletExportView struct {
	File      string `json:"file"`
	Wallet    string `json:"wallet"`
	Files     int    `json:"files"`
	Encrypted bool   `json:"sealed"`
}

type walletExportOptions struct {
	session *program.Session
	plain   bool
	file    string
}

func newWalletExportCommand(s *program.Session) *cobra.Command {
	opts := &walletExportOptions{session: s}
	c := &cobra.Command{
		Use:   "export FILE",
		Short: "export your wallet directory to a passphrase-encrypted file",
		Long: `Writes your keys, strands, grants, receipts and proofs to a new file, as a backup or to move to
another machine. It does not include your recovery sheet, or keys outside the wallet directory.

The passphrase comes from --passphrase-file or DCANN_PASSPHRASE, or you are prompted twice. The file
is an age-encrypted tar.gz, so other tools can open it. Use - for standard output.`,
		Example:     `  dcann wallet export wallet.age`,
		Args:        cli.ExactArgs("FILE"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(_ *cobra.Command, args []string) error {
			opts.file = args[0]
			return runWalletExport(opts)
		},
	}
	c.Flags().BoolVar(&opts.plain, "no-passphrase", false, "do not encrypt the file; anyone who can read it gets your keys")
	cli.MarkLastArgAsOutput(c, program.NewOrStdout)
	return c
}

func runWalletExport(opts *walletExportOptions) error {
	if opts.session.Wallet == "" {
		return cli.ErrNoWallet
	}
	if opts.file == program.StdoutPath && opts.session.StdoutIsTerminal() {
		return errtag.Usagef("an export cannot be written to a terminal: name a file, or send standard output to a file or a pipe")
	}
	if err := opts.session.RejectUnusedPassphrase("leave out --no-passphrase"); err != nil && opts.plain {
		return err
	}

	content, files, err := walletexport.Export(opts.session.Wallet)
	if err == nil && !opts.plain {
		content, err = encryptExport(opts.session, content)
	}
	if err == nil {
		err = opts.session.Write(opts.file, content, 0o600)
	}
	if err != nil {
		return program.ClassifyConfigError(err)
	}

	care := "Nobody can open it without the passphrase, not even you"
	if opts.plain {
		care = "It is not encrypted: whoever reads it has your keys"
	}
	if opts.file == program.StdoutPath { // nothing may follow the export on stdout, even with -o json
		opts.session.Say("exported %s of %s. %s", text.CountWithNoun(files, "file", "files"), opts.session.Wallet, care)
		return nil
	}
	v := walletExportView{opts.file, string(opts.session.Wallet), files, !opts.plain}
	return opts.session.ReportSuccess(v, "%s has %s of %s. %s", v.File, text.CountWithNoun(files, "file", "files"), v.Wallet, care)
}

func encryptExport(s *program.Session, content []byte) ([]byte, error) {
	passphrase, err := s.Keyring().ReadNewPassphrase("", false)
	if err != nil {
		return nil, err
	}
	return keyfile.Encrypt(content, passphrase)
}

type walletImportOptions struct {
	session *program.Session
	file    string
}

func newWalletImportCommand(s *program.Session) *cobra.Command {
	opts := &walletImportOptions{session: s}
	return &cobra.Command{
		Use:   "import FILE",
		Short: "import a wallet directory from an export",
		Long: `Creates the wallet directory from a dcann wallet export file, atomically. The directory must be new
or empty, so nothing is overwritten. Use - for standard input.

The copy has the same keys as the original. If the old device is lost, or you want separate keys per
device, use dcann wallet recover instead.`,
		Example: `  dcann wallet import wallet.age
  dcann wallet import --wallet restored wallet.age`,
		Args:        cli.ExactArgs("FILE"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(_ *cobra.Command, args []string) error {
			opts.file = args[0]
			return runWalletImport(opts)
		},
	}
}

func runWalletImport(opts *walletImportOptions) error {
	if opts.session.Wallet == "" {
		return cli.ErrNoWallet
	}
	v, err := importWallet(opts.session, opts.file)
	if err != nil {
		return program.ClassifyConfigError(err)
	}
	return opts.session.ReportSuccess(v, "%s has %s now. To see what has changed since the export: dcann passport check", v.Wallet,
		text.CountWithNoun(v.Files, "file", "files"))
}

func importWallet(s *program.Session, file string) (v walletExportView, err error) {
	if err := walletexport.CheckDirEmpty(s.Wallet); err != nil { // fail before prompting for a passphrase
		return v, err
	}
	content, encrypted, err := readExport(s, file)
	if err != nil {
		return v, err
	}

	v = walletExportView{File: file, Wallet: string(s.Wallet), Encrypted: encrypted}
	if v.Encrypted {
		if content, err = s.Keyring().DecryptWithPassphrase(file, content); err != nil {
			return v, errtag.Usage(fmt.Errorf("%s: %w", file, err))
		}
	}
	v.Files, err = walletexport.Import(s.Wallet, content)
	return v, err
}

// readExport reads a file written by "dcann wallet export". It checks the header and the size first, to reject other files
// without reading them in full.
func readExport(s *program.Session, file string) (content []byte, encrypted bool, _ error) {
	// ASCII armor makes an encrypted export a third larger.
	const limit = walletexport.MaxBytes / 2 * 3
	in := s.Stdin
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			return nil, false, errtag.Usage(err)
		}
		defer f.Close()
		in = f
	}

	r := bufio.NewReaderSize(in, keyfile.MaxBytes)
	start, err := r.Peek(keyfile.MaxBytes)
	if err != nil && err != io.EOF {
		return nil, false, errtag.Usage(err)
	}
	_, err = keyfile.Parse(start)
	encrypted = errors.Is(err, keyfile.ErrEncrypted)
	if !encrypted {
		if err := walletexport.CheckHeader(start); err != nil {
			return nil, false, err
		}
	}
	if info, err := os.Stat(file); err == nil && file != "-" && info.Size() > limit {
		return nil, false, errtag.Usagef("the file %s is too large (%s): the limit for a wallet export is %s",
			file, program.FormatBytes(info.Size()),
			program.FormatBytes(limit))
	}

	content, err = input.ReadLimited(r, file, limit)
	return content, encrypted, err
}
