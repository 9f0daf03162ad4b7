package passportcmd

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/internal/holder"
)

// What a command takes from the wallet of dcann wallet init if it is left out.
type ownDefaults int

const (
	ownDID ownDefaults = 1 << iota
	ownKey
)

// own lets a command about a passport do without its DID, its --key, or both.
func own(s *cli.Session, defaults ownDefaults, c *cobra.Command) *cobra.Command {
	if defaults&ownDID != 0 {
		c.Use = strings.TrimSuffix(c.Use, "DID") + "[DID]"
		c.Args = cli.AtMost("DID")
	}
	if defaults&ownKey != 0 {
		c.Use = strings.Replace(c.Use, "--key FILE", "[--key FILE]", 1)
		c.Flags().Lookup("key").Usage += " (default: that of dcann wallet init)"
	}
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		keyless := defaults&ownKey != 0 && !c.Flags().Changed("key")
		if len(args) > 0 && !keyless {
			return run(c, args)
		}
		o, err := holder.ReadOwner(s.Wallet)
		switch {
		case err != nil:
			return cli.ConfigError(err)
		case len(args) == 0 && !o.Ready():
			return cli.Usagef("%s expects DID, since your wallet has no passport: see %[1]s --help, or dcann wallet init",
				c.CommandPath())
		case len(args) == 0:
			args = []string{string(o.Passport)}
		case !o.Ready() || args[0] != string(o.Passport):
			return run(c, args)
		}
		if signing.UseRegistryOf(s, o); keyless {
			s.Keyring().Own, _ = s.Wallet.KeyFile(o.Keys.Rotation)
			if err := c.Flags().Set("key", s.Keyring().Own); err != nil {
				return err
			}
		}
		return run(c, args)
	}
	return c
}
