package democmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/apps/demo"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
)

func newLoginCommand(s *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "login",
		Short: "run a mock OpenID Connect provider, to try dcann attestor",
		Long: `Serves a mock login that accepts any identity, client ID and secret, and prints its issuer URL.
Because it checks nothing, it listens only on loopback.`,
		Example:     "  dcann demo login --http localhost:7461",
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Serves},
	}

	address := c.Flags().String("http", "localhost:7461", "loopback listen address, host:port")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if !attest.IsLoopbackURL("http://" + *address) {
			return errtag.Usagef("--http %q: expected localhost:PORT or 127.0.0.1:PORT", *address)
		}
		issuer, err := demo.ServeFakeIdentityProvider(c.Context(), *address)
		if err != nil {
			return errtag.Usage(err)
		}
		fmt.Fprintln(s.Stdout, issuer)
		<-c.Context().Done()
		return nil
	}
	return c
}
