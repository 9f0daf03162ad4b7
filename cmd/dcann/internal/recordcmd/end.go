package recordcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// NewEndCommand completes a command whose operation carries no record.
func NewEndCommand(s *cli.Session, c *cobra.Command, end func(*registry.Replay) *wallet.Draft) *cobra.Command {
	var keyFile string
	c.Flags().StringVar(&keyFile, "key", "", signing.KeyHelp)
	c.Args = cli.Exactly("DID")
	c.RunE = func(c *cobra.Command, args []string) error {
		_, result, err := signing.Operate(c.Context(), s, args[0], keyFile, func(_ context.Context, _ signing.Context, history *registry.Replay) (*wallet.Draft, error) {
			return end(history), nil
		})
		if err != nil {
			return err
		}
		return signing.ShowChanged(s, result)
	}
	cli.Required(c, "key")
	return c
}
