package holdercmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry"
)

type passportCloseOptions struct {
	Access
	out     string
	abandon bool
}

// NewPassportCloseCommand returns dcann passport close.
func NewPassportCloseCommand(s *program.Session) *cobra.Command {
	opts := new(passportCloseOptions)
	c := &cobra.Command{
		Use:   "close --out FILE",
		Short: "export your data, delete it at all vaults, and deactivate your passport",
		Long: `Ends the passport of your wallet, and begins at its vaults. It stops all writes, revokes all grants,
saves your files, grants and receipts as dcann vault export does, deletes your places, and
deactivates the passport. That includes places at vaults that you have left.

It deletes nothing unless every vault has answered and the copy is whole. If it is interrupted,
type it again. After 72 hours, dcann passport erase removes the passport from its registry.`,
		Example: `  dcann passport close --out last-copy.zip`,
		Args:    cli.Exactly(),
		RunE: func(c *cobra.Command, _ []string) error {
			if opts.out == "-" || opts.out == "" {
				return program.Usagef("--out: expected the name of a file")
			}
			return opts.withDevice(c.Context(), func(dev *holder.Device) error {
				return runPassportClose(c.Context(), opts, dev)
			})
		},
	}
	opts.AddFlags(s, c, true)
	c.Flags().StringVar(&opts.out, "out", "", "the ZIP file for your files, grants and receipts")
	c.Flags().BoolVar(&opts.abandon, "abandon", false, "give up damaged files, and what a vault keeps that does not answer")
	cli.Required(c, "out")
	return c
}

func runPassportClose(ctx context.Context, opts *passportCloseOptions, dev *holder.Device) error {
	closed := struct {
		ID   registry.ID  `json:"id"`
		Copy *holder.Copy `json:"copy,omitzero"` // if this command has written one
	}{ID: dev.Owner.Passport}
	p, err := dev.Open(ctx)
	if err != nil {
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
	return opts.session.Did(closed, "your passport is deactivated. After 72 hours you can erase it: dcann passport erase %s",
		closed.ID)
}
