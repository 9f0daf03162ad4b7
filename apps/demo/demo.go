// Package demo is what dcann demo runs: real servers on this machine, and a story told on them that verifies what it says.
//
// The stories are in story.go. The short one is that of a passport and a grant: two registries, two gates and a shop. The long
// one adds faults and further applications. Both run the commands that they print, and manage their servers as an operator does.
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
	"syscall"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/node"
)

// Dcann runs another dcann command in this process, as if it were typed, and writes its result to stdout.
// The root command implements it. So the demonstration runs the same commands that an operator types.
type Dcann func(ctx context.Context, stdout io.Writer, args ...string) error

// Env is what the demonstration needs of the command that runs it.
type Env struct {
	Dcann  Dcann
	Stdout io.Writer // gets the story
	Say    func(format string, args ...any)

	// Variables are the environment of the servers, in the form of os.Environ.
	Variables []string
}

// Options are the flags of dcann demo.
type Options struct {
	Data, HTTP, App     string
	Once, Full, NoStory bool
}

// Run starts the servers, tells a story, and serves until ctx ends.
func Run(ctx context.Context, env Env, o Options) (err error) {
	if o.Data == "" {
		if o.Data, err = os.MkdirTemp("", "dcann-demo-"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(o.Data)) }()
	}
	if o.Data, err = filepath.Abs(o.Data); err != nil {
		return errtag.Usage(err)
	}
	if _, err := os.Lstat(filepath.Join(o.Data, "raft")); err == nil {
		return errtag.Usagef("--data: %s holds a registry of one node, which the demo cannot use: expected a new directory, "+
			"or one from an earlier dcann demo", o.Data)
	}

	if o.HTTP == "" {
		o.HTTP = freeOr(settingtag.WithDefaults(node.Config{}).HTTP)
	}
	if _, _, err := net.SplitHostPort(o.HTTP); err != nil {
		return errtag.Usagef("--http %q: expected host:port", o.HTTP)
	}

	// Neither signal ends a node, so this process must stop the nodes. SIGPIPE comes when the reader of a
	// pipe has ended, such as head.
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	if err := run(ctx, env, o); ctx.Err() == nil {
		return err
	}
	return nil // interrupted: the reader has seen enough
}

const opening = `Starting two countries locally. Alice and Corner Shop are in xz, and two vaults are in xy.
The xz registry runs as three processes. Each step below runs live and checks its result.

`

func run(ctx context.Context, env Env, o Options) error {
	s, err := newStory(env, o)
	if err != nil {
		return err
	}

	nodes := 3
	if o.NoStory {
		nodes = 1
		fmt.Fprint(env.Stdout, "Starting two countries locally. You and Corner Shop are in xz, and two vaults are in xy.\n")
	} else {
		fmt.Fprint(env.Stdout, opening)
	}
	stop, err := s.servers.open(ctx, o.HTTP, nodes)
	if err != nil {
		return err
	}
	defer stop()

	switch {
	case o.NoStory:
		err = s.servers.startVaults(ctx)
	case o.Full:
		err = s.playLong(ctx)
	default:
		err = s.playShort(ctx)
	}

	switch {
	case err != nil:
		return err
	case o.Once && o.Full:
		fmt.Fprint(env.Stdout, "\nThe servers have stopped. Omit --once to keep them running.\n")
		return nil
	case o.Once:
		fmt.Fprint(env.Stdout, "\nThe servers have stopped. Omit --once to keep them running, or add --full for a longer demo.\n")
		return nil
	case !o.NoStory && !o.Full: // the long story has started it
		if err := s.servers.startAttestor(ctx); err != nil {
			return err
		}
	}
	h := handover{sh: s.sh, servers: s.servers, orders: s.orders}
	return h.run(ctx, filepath.Join(o.Data, envFile))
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
