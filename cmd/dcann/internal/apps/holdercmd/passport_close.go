package holdercmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
)

type passportCloseOptions struct {
	WalletOptions
	out     string
	abandon bool
}

func NewPassportCloseCommand(s *program.Session) *cobra.Command {
	opts := new(passportCloseOptions)
	c := &cobra.Command{
		Use:   "close --out FILE",
		Short: "export your data, delete it at all vaults, and deactivate your passport",
		Long: `Closes your wallet's passport, and deletes its data at all vaults, including vaults that you have
left. It stops all writes, revokes all grants, and exports your files, grants and receipts like
dcann vault export. It then deletes your folders and deactivates the passport.

Nothing is deleted unless every vault has responded and the export is complete. If the command is
interrupted, rerun it. After 72 hours, you can remove the passport from its registry with
dcann passport erase.`,
		Example:     `  dcann passport close --out last-copy.zip`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
		RunE: func(c *cobra.Command, _ []string) error {
			if opts.out == "-" || opts.out == "" {
				return errtag.Usagef("--out: expected the name of a file")
			}
			return opts.withDevice(c.Context(), func(dev *holder.Device) error {
				return runPassportClose(c.Context(), opts, dev)
			})
		},
	}
	opts.AddFlags(s, c)
	c.Flags().StringVar(&opts.out, "out", "", "ZIP file for your files, grants and receipts")
	program.EditedFile.MarkFlagAsOutput(c.Flags(), "out")
	c.Flags().BoolVar(&opts.abandon, "abandon", false, "close even if files are damaged or vaults are unreachable; you lose that data")
	cli.RequireFlags(c, "out")
	return c
}

func runPassportClose(ctx context.Context, opts *passportCloseOptions, dev *holder.Device) error {
	closed := struct {
		ID   registry.ID           `json:"id"`
		Copy *holder.ExportSummary `json:"copy,omitzero"` // nil unless this run wrote an export
	}{ID: dev.Owner.Passport}
	p, err := dev.Open(ctx)
	if err != nil {
		return err
	}
	if err := opts.session.RejectUnusedPassphrase(encryptAfterwards); err != nil {
		return err
	}

	showProgress(opts.session, p.Exports)
	closed.Copy, err = p.Closing.Close(ctx, opts.out, opts.abandon)
	if closed.Copy != nil {
		opts.session.Say("%s", contentInWords(closed.Copy))
	}
	if err != nil {
		return err
	}
	return opts.session.ReportSuccess(closed, "your passport is deactivated. After 72 hours you can erase it: dcann passport erase %s",
		closed.ID)
}
