package holdercmd

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/registry"
)

func newWalletShowCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "show",
		Short: "show which passport your wallet directory has",
		Long: `Shows the wallet's directory, its passport, the registry that it asks, and the names of this
device's keys. It needs no network. What the passport holds, dcann passport show says.`,
		Example: `  dcann wallet show`,
		Args:    cli.Exactly(),
		RunE:    func(*cobra.Command, []string) error { return showWallet(s) },
	}
}

func showWallet(s *cli.Session) error {
	if s.Wallet == "" {
		return cli.ErrNoWallet
	}
	o, err := holder.ReadOwner(s.Wallet)
	switch {
	case err != nil:
		return cli.ConfigError(err)
	case o.Unfinished != "" && !o.Ready():
		return cli.Usagef("dcann wallet %s is not finished: type it again", o.Unfinished)
	case !o.Ready():
		return cli.Usagef("the wallet directory %s has no passport: see dcann wallet init, or dcann wallet recover", s.Wallet)
	}
	v := struct {
		Directory string          `json:"directory"`
		ID        registry.ID     `json:"id"`
		Registry  string          `json:"registry"`
		Keys      holder.KeyNames `json:"keys"`
	}{cli.Absolute(string(s.Wallet)), o.Passport, outbound.Redact(o.Registry), o.Keys}
	return s.Show(v, func(w io.Writer) {
		cli.PrintTable(w, [][]string{
			{"directory", v.Directory},
			{"passport", string(v.ID)},
			{"registry", v.Registry},
			{"keys", v.Keys.Rotation + ", " + v.Keys.Grant + ", " + v.Keys.Auth},
		})
	})
}
