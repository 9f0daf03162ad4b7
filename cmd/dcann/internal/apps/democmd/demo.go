// Package democmd implements "dcann demo". The scenarios are in package demo.
package democmd

import (
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/demo"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/node"
)

func NewCommand(s *program.Session, runDcann demo.CommandRunner) *cobra.Command {
	var o demo.Options
	c := &cobra.Command{
		Use:   "demo",
		Short: "run a local demo with registries, vaults and a shop",
		Long: `Runs two countries' registries (one on three nodes), two vaults and a shop on this machine, and
plays a story in which every step is verified. A provider registers its endpoint, and a company
resolves Alice's passport to her vault and keys. The Raft leader is killed, and her next change
still succeeds with a proof. Alice approves the shop's request, and the shop reads her purchases
from a vault abroad. The shop is denied her health data, and loses access after a revocation and
after it is sold. Alice moves to another vault, and sees who read what.

The servers then run until you interrupt them. The demo prints links to Alice's passport, the
explorer, the API reference, a node's home page, the shop and the wallet. The file env in the demo's
directory has shell settings, a connector's issuer and secrets for your own web application at
--app, and a customer's grant to the shop for your tests. env.json has the same for programs.

--no-story starts in a few seconds: it skips the story and the attestor, and runs one node per
country.

--full plays a longer story instead, which begins in the same way. A stolen passport is recovered,
and an altered proof and a tampered node are detected. Alice accepts an offer, shows a verified
phone number, and compares herself with synthetic peers. Finally, a country is cut off and
suspended, and a passport moves out of it.

No data leaves this machine, and nothing is kept without --data.`,
		Example: `  dcann demo
  dcann demo --no-story --data demo    then, in another terminal: . demo/env
  dcann demo --full
  dcann demo --once && echo it works`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Serves},
	}

	c.Flags().BoolVar(&o.Once, "once", false, "exit after the story; the exit code reports success or failure")
	c.Flags().BoolVar(&o.Full, "full", false, "play the long story: failures, theft, proofs, federation, offers, links, comparison")
	c.Flags().BoolVar(&o.NoStory, "no-story", false, "only start the registries, the vaults, the shop and the wallet")
	c.Flags().StringVar(&o.Data, "data", "", "directory for the registry's data and keys (default: a temporary directory)")
	c.Flags().StringVar(&o.HTTP, "http", "", "address of the first node (default "+settingtag.WithDefaults(node.Config{}).HTTP+", or a free port)")
	c.Flags().StringVar(&o.App, "app", demo.DefaultAppURL, "`URL` of your own web application, which may use /callback and /webhook under it")

	c.RunE = func(c *cobra.Command, _ []string) error {
		if o.NoStory && (o.Once || o.Full) {
			return errtag.Usagef("--once and --full cannot be used with --no-story")
		}
		o.App = strings.TrimSuffix(strings.TrimSpace(o.App), "/")
		if !isLocalApp(o.App) {
			return errtag.Usagef("--app %q: expected an address on this machine, such as %s", o.App, demo.DefaultAppURL)
		}

		return demo.Run(c.Context(), demo.Env{Dcann: runDcann, Stdout: s.Stdout, Say: s.Say, Variables: serverVariables(s)}, o)
	}
	c.AddCommand(newLoginCommand(s))
	return c
}

// serverVariables returns the environment for the demo's servers: this process's environment without DCANN_ variables and
// NOTIFY_SOCKET.
func serverVariables(s *program.Session) (env []string) {
	for name, value := range s.Env {
		if !strings.HasPrefix(name, program.EnvPrefix) && name != "NOTIFY_SOCKET" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// isLocalApp reports whether app is a plain HTTP address on this machine, without a query or a fragment.
func isLocalApp(app string) bool {
	u, err := url.Parse(app)
	if err != nil || u.Scheme != "http" {
		return false
	}
	return limit.IsLoopbackHost(u.Host) && !strings.ContainsAny(app, "?#")
}
