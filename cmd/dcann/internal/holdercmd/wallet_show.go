package holdercmd

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/registry"
)

type walletShowOptions struct {
	session *cli.Session
}

func newWalletShowCommand(s *cli.Session) *cobra.Command {
	opts := &walletShowOptions{session: s}
	return &cobra.Command{
		Use:   "show",
		Short: "show which passport your wallet directory has",
		Long: `Shows the wallet's directory, its passport, the registry that it asks, and the names of this
device's keys. It needs no network. What the passport holds, dcann passport show says.`,
		Example: `  dcann wallet show`,
		Args:    cli.Exactly(),
		RunE: func(*cobra.Command, []string) error {
			return runWalletShow(opts)
		},
	}
}

func runWalletShow(opts *walletShowOptions) error {
	if opts.session.Wallet == "" {
		return cli.ErrNoWallet
	}
	o, err := holder.ReadOwner(opts.session.Wallet)
	if err == nil {
		err = o.CheckReady(opts.session.Wallet)
	}
	if err != nil {
		return cli.ConfigError(err)
	}
	v := struct {
		Directory string          `json:"directory"`
		ID        registry.ID     `json:"id"`
		Registry  string          `json:"registry"`
		Keys      holder.KeyNames `json:"keys"`
	}{cli.Absolute(string(opts.session.Wallet)), o.Passport, outbound.Redact(o.Registry), o.Keys}
	return opts.session.Show(v, func(w io.Writer) {
		cli.PrintTable(w, [][]string{
			{"directory", v.Directory},
			{"passport", string(v.ID)},
			{"registry", v.Registry},
			{"keys", v.Keys.Rotation + ", " + v.Keys.Grant + ", " + v.Keys.Auth},
		})
	})
}
