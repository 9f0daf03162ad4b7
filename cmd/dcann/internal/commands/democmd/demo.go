// Package democmd is dcann demo. Package demo has its stories.
package democmd

import (
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/demo"
	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/node"
)

// NewCommand returns dcann demo.
func NewCommand(s *program.Session, dcann demo.Dcann) *cobra.Command {
	o := demo.Options{Dcann: dcann}
	c := &cobra.Command{
		Use:   "demo",
		Short: "run a local demo with registries, vaults and a shop",
		Long: `Starts the registries of two countries, one on three nodes, two vaults and a shop on this
machine. A provider registers its endpoint. A company resolves Alice's passport, and sees her
vault and her keys. The Raft leader is killed, and her next change is still made and proved.
The shop asks for her purchases, she says yes, and it reads them from a vault abroad. It is
refused her health data, after she has revoked, and after it was sold. She changes her vault,
and sees who read what. Every step verifies what it says.

Then all keeps running until you interrupt it, and you can be a holder yourself. It prints links
to the shop, the wallet and the explorer for your browser. It also prints the issuer, the client and
the secret of a connector, for your own web application at --app. The file env in its directory
has the settings for your shell, and a customer's grant to the shop for your own tests.
env.json has the same settings for programs.
--no-story gets there in a few seconds: it skips Alice's story, and starts one node for each
country and no attestor.

--full tells the story of the registry instead, on three nodes, with the curl command for each
step: a vault provider is accredited, a person makes a passport, the leader is killed,
a key is stolen and the passport taken back, a node is caught with an altered store. Then a
board admits a second country, which is cut off and suspended, and a passport moves away from it.
At last Alice accepts an offer, shows a confirmed phone number, and compares herself with
made-up people.

Nothing leaves this machine; without --data nothing stays.`,
		Example: `  dcann demo
  dcann demo --no-story --data demo    then, in another terminal: . demo/env
  dcann demo --full
  dcann demo --once && echo it works`,
		Args: cli.Exactly(),
	}

	c.Flags().BoolVar(&o.Once, "once", false, "end after the story; the exit code says whether it went well")
	c.Flags().BoolVar(&o.Full, "full", false, "tell the long story: failures, theft, proofs, federation, offers, links, comparison")
	c.Flags().BoolVar(&o.NoStory, "no-story", false, "only start the registries, the vaults, the shop and the wallet")
	c.Flags().StringVar(&o.Data, "data", "", "directory to keep the registry and the keys in (default: a temporary one)")
	c.Flags().StringVar(&o.HTTP, "http", "", "address of the first node (default "+node.DefaultHTTP+", or a free port)")
	c.Flags().StringVar(&o.App, "app", demo.DefaultApp, "`URL` of your own web application, which may use /callback and /webhook below it")

	c.RunE = func(c *cobra.Command, _ []string) error {
		if o.NoStory && (o.Once || o.Full) {
			return program.Usagef("--once and --full cannot be used with --no-story")
		}
		o.App = strings.TrimSuffix(strings.TrimSpace(o.App), "/")
		if !isLocalApp(o.App) {
			return program.Usagef("--app %q: expected an address on this machine, such as %s", o.App, demo.DefaultApp)
		}

		return demo.Run(c.Context(), s, o)
	}
	c.AddCommand(newLoginCommand(s))
	return c
}

// isLocalApp reports whether app is a plain HTTP address on this machine, without a query or a fragment.
func isLocalApp(app string) bool {
	u, err := url.Parse(app)
	if err != nil || u.Scheme != "http" {
		return false
	}
	return limit.NamesLoopback(u.Host) && !strings.ContainsAny(app, "?#")
}
