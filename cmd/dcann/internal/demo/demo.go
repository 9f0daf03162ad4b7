// Package demo is dcann demo: real servers on this machine, and a story told on them that verifies what it says.
//
// The short story, in short.go, is that of a passport and a grant: two registries, two gates and a shop. The long one, in
// story.go, is that of a registry under faults. It speaks plain HTTP, like the curl commands that it prints. Both
// manage their servers with the commands that an operator types.
package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/node"
)

// Dcann runs another dcann command in this process, as if it were typed, and writes its result to stdout.
// Package main implements it. So the demonstration runs the same commands that an operator types.
type Dcann func(ctx context.Context, stdout io.Writer, args ...string) error

// NewCommand returns dcann demo.
func NewCommand(s *cli.Session, dcann Dcann) *cobra.Command {
	var once, full, noStory bool
	var data, http, app string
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

	c.Flags().BoolVar(&once, "once", false, "end after the story; the exit code says whether it went well")
	c.Flags().BoolVar(&full, "full", false, "tell the long story: failures, theft, proofs, federation, offers, links, comparison")
	c.Flags().BoolVar(&noStory, "no-story", false, "only start the registries, the vaults, the shop and the wallet")
	c.Flags().StringVar(&data, "data", "", "directory to keep the registry and the keys in (default: a temporary one)")
	c.Flags().StringVar(&http, "http", "", "address of the first node (default "+node.DefaultHTTP+", or a free port)")
	c.Flags().StringVar(&app, "app", defaultApp, "`URL` of your own web application, which may use /callback and /webhook below it")

	c.RunE = func(c *cobra.Command, _ []string) (err error) {
		if noStory && (once || full) {
			return cli.Usagef("--once and --full cannot be used with --no-story")
		}
		app = strings.TrimSuffix(strings.TrimSpace(app), "/")
		if !isLocalApp(app) {
			return cli.Usagef("--app %q: expected an address on this machine, such as %s", app, defaultApp)
		}

		temporary := data == ""
		if temporary {
			if data, err = os.MkdirTemp("", "dcann-demo-"); err != nil {
				return err
			}
			defer func() { err = errors.Join(err, os.RemoveAll(data)) }()
		}
		if data, err = filepath.Abs(data); err != nil {
			return cli.Usage(err)
		}

		// Neither signal ends a node, so this process must stop the nodes. SIGPIPE comes when the reader of a
		// pipe has ended, such as head.
		ctx, stop := signal.NotifyContext(c.Context(), syscall.SIGHUP, syscall.SIGPIPE)
		defer stop()
		d := demo{Session: s, dcann: dcann, data: data, app: app, once: once, full: full, noStory: noStory, temporary: temporary}
		return d.run(ctx, http)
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

// demo is one demonstration.
type demo struct {
	*cli.Session
	dcann     Dcann
	data      string // directory of the nodes and the story
	app       string // URL of the reader's application
	once      bool   // end after the story
	full      bool   // tell the long story
	noStory   bool   // only start the parties
	temporary bool   // data is removed at the end
}

// run tells one of the stories, with its first node at the address http.
func (d *demo) run(ctx context.Context, http string) error {
	if _, err := os.Lstat(filepath.Join(d.data, "raft")); err == nil {
		return cli.Usagef("--data: %s holds a registry of one node, which the demo cannot use: expected a new directory, "+
			"or one from an earlier dcann demo",
			d.data)
	}

	if http == "" {
		http = freeOr(node.DefaultHTTP)
	}
	tell := d.runGrants
	if d.full {
		tell = d.runFull
	}
	if err := tell(ctx, http); ctx.Err() == nil {
		return err
	}
	return nil // interrupted: the reader has seen enough
}

// childEnv returns the environment of the servers. The settings of this process are not meant for them.
func (d *demo) childEnv() (env []string) {
	for name, value := range d.Env {
		if !strings.HasPrefix(name, cli.VariablePrefix) && name != "NOTIFY_SOCKET" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// newDir makes the directory data/NAME-N, with the first number that is free.
func newDir(data, name string) (string, error) {
	for n := 1; ; n++ {
		dir := filepath.Join(data, fmt.Sprintf("%s-%d", name, n))
		if err := os.Mkdir(dir, 0o700); !errors.Is(err, fs.ErrExist) {
			return dir, err
		}
	}
}

// runFull starts three nodes, and tells the long story.
func (d *demo) runFull(ctx context.Context, http string) error {
	uses, err := d.newGrantStory()
	if err != nil {
		return err
	}

	nodes, err := d.openFleet(ctx, http)
	if err != nil {
		return err
	}
	defer nodes.stop()
	if err := start(ctx, nodes.nodes...); err != nil {
		return err
	}

	s, err := newStory(d.Session, nodes, d.data)
	if err != nil {
		return err
	}
	if err := d.tellStory(ctx, s); err != nil {
		return err
	}

	fmt.Fprint(d.Stdout, "\nThe last steps need vaults that run, and a shop. They start now, in a network of their own.\n\n")
	stop, err := uses.open(ctx, "127.0.0.1:0", 1)
	if err != nil {
		return err
	}
	defer stop()
	if err := uses.playUses(ctx, s.number+1); err != nil {
		return err
	}

	if d.once {
		d.sayEnded()
		return nil
	}
	s.farewell()
	uses.servers.fleet.nodes = slices.Concat(uses.servers.fleet.nodes, nodes.nodes, []*process{s.second}) // so that all are watched
	return uses.handOver(ctx, filepath.Join(d.data, envFile))
}

// freeOr returns address, or an address with any free port if another program uses it.
func freeOr(address string) string {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return "127.0.0.1:0"
	}
	if l.Close() != nil {
		return "127.0.0.1:0"
	}
	return address
}

func (d *demo) tellStory(ctx context.Context, s *story) error {
	until := ""
	if d.temporary {
		until = ",\nuntil it ends"
	}

	fmt.Fprintf(d.Stdout, "A registry of country %s runs on three nodes, each a process of its own:\n", s.country)
	for _, n := range s.fleet.nodes {
		fmt.Fprintf(d.Stdout, "  %s at %s\n", n.name, n.url)
	}
	fmt.Fprintf(d.Stdout, "The keys and signed operations of this story are in %s%s.\nAny node can be asked; min_index says which write it must have seen before it answers.\n", s.dir, until)
	if err := s.play(ctx); err != nil {
		return fmt.Errorf("demo step %d (%s) failed: %w", s.number, s.title, err)
	}
	return nil
}

func (d *demo) sayEnded() {
	fmt.Fprint(d.Stdout, "\nThat is the whole story, and every step was verified. The registry has stopped")
	if d.temporary {
		fmt.Fprint(d.Stdout, ", and its\nkeys are gone: without --once it keeps running, and --data DIR keeps the keys")
	}
	fmt.Fprint(d.Stdout, ".\n")
}

// farewell prints what to try next.
func (s *story) farewell() {
	first := s.fleet.nodes[0]
	fmt.Fprintf(s.out, `
That is the whole story, and every step was verified. The registry keeps running, any of
its nodes can be asked. Try, in another terminal:

  export DCANN_REGISTRY=%s
  dcann resolve %s
  dcann passport history %s
  dcann watch
  curl %s/v1/records/%s
  dcann key new --out me.pem && dcann passport create --rotation me.pem
  dcann cluster status --config %s
  dcann cluster transfer --config %s
`, first.url, s.provider, s.passport, s.resolver.url, s.bob, first.config, first.config)
}
