package democmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/demo"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/protocols/attest"
)

func newLoginCommand(s *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "login",
		Short: "run a mock OpenID Connect provider, to try dcann attestor",
		Long: `Serves a login at which anybody is whoever she types, and prints its issuer. It takes any client id
and secret, and checks nothing. So it answers only on this machine.`,
		Example: "  dcann demo login --http localhost:7461",
		Args:    cli.Exactly(),
	}

	address := c.Flags().String("http", "localhost:7461", "address on loopback, host:port")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if !attest.OnLoopback("http://" + *address) {
			return program.Usagef("--http %q: expected localhost:PORT or 127.0.0.1:PORT", *address)
		}
		issuer, err := demo.ServeLogin(c.Context(), *address)
		if err != nil {
			return program.Usage(err)
		}
		fmt.Fprintln(s.Stdout, issuer)
		<-c.Context().Done()
		return nil
	}
	return c
}
