// Package demo implements "dcann demo". It starts real servers on this machine, and runs a story on them: a scripted walkthrough
// that checks the result of each step.
//
// The stories are in story.go. The short story shows a passport and a grant, with two registries, two gates and a shop. The long
// story adds faults and further applications. Both run the commands that they print, and manage their servers as an operator
// does.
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

// CommandRunner runs a dcann command in this process, and writes its output to stdout. The root command implements it, so the
// demo runs the same commands that an operator types.
type CommandRunner func(ctx context.Context, stdout io.Writer, args ...string) error

// Env holds the dependencies that the calling command provides to the demo.
type Env struct {
	Dcann  CommandRunner
	Stdout io.Writer // receives the story's text
	Say    func(format string, args ...any)

	// Variables are the environment variables for the server processes, in the form of os.Environ.
	Variables []string
}

// Options are the flags of "dcann demo".
type Options struct {
	Data, HTTP, App     string
	Once, Full, NoStory bool
}

// Run starts the servers, runs a story, and keeps serving until ctx ends.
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

	// Nodes do not exit on SIGHUP or SIGPIPE, so this process must catch both and stop the nodes. SIGPIPE arrives when the output
	// is piped to a program that has exited, such as head.
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	if err := run(ctx, env, o); ctx.Err() == nil {
		return err
	}
	return nil // an interrupt by the user is not an error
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
	case !o.NoStory && !o.Full: // the long story has already started the attestor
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

// freeOr returns address if it is free, and otherwise a loopback address with port 0.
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
