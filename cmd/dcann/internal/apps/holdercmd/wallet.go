package holdercmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/apps/holder/sheet"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
)

func NewWalletCommand(s *program.Session) *cobra.Command {
	return cli.NewGroupCommand("wallet", "create, recover, export or serve a wallet",
		`Your wallet directory (--wallet) holds one passport and this device's keys. Commands for that
passport do not need its identifier, --key or --registry.`,
		newWalletInitCommand(s), newWalletShowCommand(s), newWalletRecoverCommand(s),
		newWalletExportCommand(s), newWalletImportCommand(s))
}

type walletInitOptions struct {
	WalletOptions
	file string
}

func newWalletInitCommand(s *program.Session) *cobra.Command {
	opts := &walletInitOptions{WalletOptions: WalletOptions{session: s, prompt: signing.NewPrompt(s)}}
	c := &cobra.Command{
		Use:   "init [--sheet FILE]",
		Short: "create keys, a passport and its recovery sheet",
		Long: `Creates a passport at --registry, and three keys for this device: one to change the passport, one to
sign grants, and one to access your vaults. It then prints the recovery sheet: the identifier, 24
words and a QR code. The words encode a stronger key, which the wallet does not store. Keep them on
paper: they are the only way to recover the passport if the device is lost or stolen.

If the command is interrupted, rerun it to continue with the same passport.`,
		Example: `  dcann wallet init --registry https://registry.example
  id=$(dcann wallet init --sheet sheet.txt)`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(c *cobra.Command, _ []string) error {
			return runWalletInit(c.Context(), opts)
		},
	}
	c.Flags().StringVar(&opts.file, "sheet", "", "write the sheet to this new `file`, and print only the identifier")
	program.NewOrStdout.MarkFlagAsOutput(c.Flags(), "sheet")
	cli.AnnotateUnencryptedSecrets(c, cli.EncryptKeysAdvice)
	s.Zone.AddTo(c.Flags())
	return c
}

func runWalletInit(ctx context.Context, opts *walletInitOptions) error {
	return opts.withDevice(ctx, func(dev *holder.Device) error {
		return dev.CreateWalletAndPassport(ctx, func(s sheet.Sheet) error { return showSheet(opts.session, s, opts.file) })
	})
}

func showSheet(session *program.Session, s sheet.Sheet, file string) error {
	text, err := s.PrintableText("dcann wallet recover")
	if err != nil {
		return err
	}
	if file == program.StdoutPath {
		file = ""
	}
	v := struct {
		ID    registry.ID `json:"id"`
		Sheet string      `json:"sheet,omitzero"`
		File  string      `json:"file,omitzero"`
	}{ID: s.Passport, File: file}

	if file == "" {
		v.Sheet = text
		session.Say("your passport was created. Print or write down its recovery sheet now: it is never shown again")
		return session.Show(v, func(w io.Writer) { fmt.Fprint(w, text) })
	}

	if err := session.Write(file, []byte(text), 0o600); err != nil {
		return fmt.Errorf("the passport exists, but its recovery sheet was not written: %w: "+
			"type the command again with another --sheet", err)
	}
	session.Say("your passport was created. Print its recovery sheet, %s, and then delete that file: "+
		"whoever has it can take over the passport", file)
	return session.PrintIdentifier(v, "passport", string(v.ID))
}
