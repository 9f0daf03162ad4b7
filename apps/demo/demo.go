// Package demo is what dcann demo runs: real servers on this machine, and a story told on them that verifies what it says.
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
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/setting"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry/jws"
)

// Dcann runs another dcann command in this process, as if it were typed, and writes its result to stdout.
// The root command implements it. So the demonstration runs the same commands that an operator types.
type Dcann func(ctx context.Context, stdout io.Writer, args ...string) error

// Env is what the demonstration needs of the command that runs it.
type Env struct {
	Dcann  Dcann
	Stdout io.Writer // gets the story
	Say    func(format string, args ...any)
	Now    func() time.Time

	// Variables are the environment of the servers, in the form of os.Environ.
	Variables []string

	ReadNode func(path string) (node.Config, error) // reads a node's settings
	ReadKey  func(path string) (jws.PrivateKey, error)
}

// Options are the flags of dcann demo.
type Options struct {
	Data, HTTP, App     string
	Once, Full, NoStory bool
}

// Run starts the servers, tells a story, and serves until ctx ends.
func Run(ctx context.Context, env Env, o Options) (err error) {
	data := o.Data
	temporary := data == ""
	if temporary {
		if data, err = os.MkdirTemp("", "dcann-demo-"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(data)) }()
	}
	if data, err = filepath.Abs(data); err != nil {
		return errtag.Usage(err)
	}

	// Neither signal ends a node, so this process must stop the nodes. SIGPIPE comes when the reader of a
	// pipe has ended, such as head.
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	d := demo{Env: env, data: data, app: o.App,
		once: o.Once, full: o.Full, noStory: o.NoStory, temporary: temporary}
	return d.run(ctx, o.HTTP)
}

// demo is one demonstration.
type demo struct {
	Env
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
		return errtag.Usagef("--data: %s holds a registry of one node, which the demo cannot use: expected a new directory, "+
			"or one from an earlier dcann demo",
			d.data)
	}

	if http == "" {
		http = freeOr(setting.WithDefaults(node.Config{}).HTTP)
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

	s, err := newStory(nodes, d.data)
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
