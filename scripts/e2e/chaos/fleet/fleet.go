package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit/cgroup"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry"
)

// Country is the registry's country. No real country has this code.
const Country = registry.Country("xa")

// Voters is the number of founding members. The node after them is the replica.
const Voters = 3

// elsewhere is the number of a place in the network that no node has. The nodes have the numbers below it.
const elsewhere = Voters + 1

// Config says what to run, and where.
type Config struct {
	Binary string // the dcann to run
	Dir    string // an empty directory with a short path, for everything
	Wires  bool   // a network namespace for each node: needs root
	Disks  bool   // a file system for each node: needs root
	Env    []string
	Log    *slog.Logger

	Init        []string // further arguments of dcann cluster init
	MemoryBytes int64    // the limit of each node, or 0 for none: needs root
}

// Fleet is the nodes and the network between them. Its methods are safe for concurrent use.
type Fleet struct {
	config Config
	wires  Wires
	nodes  []*Node
	clocks bool // whether they can be set wrong
	quit   chan struct{}
	once   sync.Once
	guards sync.WaitGroup // supervisors and copiers of logs
}

// New sets everything up, but starts no node. If it fails, it removes the network and the file systems that
// it made.
func New(ctx context.Context, c Config) (f *Fleet, err error) {
	f = &Fleet{config: c, quit: make(chan struct{})}
	defer func() {
		if err != nil {
			err = errors.Join(err, f.Close())
		}
	}()

	if f.clocks, err = builtForChaos(c.Binary); err != nil {
		return f, err
	}
	f.wires, err = NewWires(elsewhere+1, c.Wires)
	if err != nil {
		f.wires = nil
		return f, err
	}

	args := []string{"cluster", "init", "--dir", f.InitDir(), "--country", string(Country), "--set", "shutdown-delay=0s"}
	args = append(args, c.Init...)
	for i := range Voters + 1 {
		n := &Node{fleet: f, number: i, Name: fmt.Sprintf("n%d", i+1), Replica: i == Voters}
		if n.Address, n.HTTP, err = f.wires.Addresses(i); err != nil {
			return f, err
		}
		n.dir = f.path(n.Name)
		flag := "--node"
		if n.Replica {
			flag = "--replica"
		}
		args = append(args, flag, n.Name+"="+n.Address+","+n.HTTP)
		f.nodes = append(f.nodes, n)
	}
	if _, err := f.Command(ctx, args...); err != nil {
		return f, err
	}

	for _, n := range f.nodes {
		if err := f.provision(n); err != nil {
			return f, err
		}
	}
	return f, nil
}

// provision gives a node its disk and its memory.
func (f *Fleet) provision(n *Node) (err error) {
	if err := os.MkdirAll(n.dir, 0o700); err != nil {
		return err
	}
	if f.config.Disks {
		if n.disk, err = newDisk(n.dir, f.path(n.Name+".img"), diskSize); err != nil {
			return err
		}
	}
	if f.config.MemoryBytes > 0 {
		n.memory, err = cgroup.New(f.config.MemoryBytes)
	}
	return err
}

// InitDir returns the directory that dcann cluster init has written.
func (f *Fleet) InitDir() string { return f.path("d") }

func (f *Fleet) path(name string) string { return filepath.Join(f.config.Dir, name) }

// Nodes returns all nodes, the replica last.
func (f *Fleet) Nodes() []*Node { return f.nodes }

// VoterNodes returns the founding members.
func (f *Fleet) VoterNodes() []*Node { return f.nodes[:Voters] }

// Replica returns the node that never votes.
func (f *Fleet) Replica() *Node { return f.nodes[Voters] }

// HasWires reports whether cables can be cut.
func (f *Fleet) HasWires() bool { return f.config.Wires }

// HasDisks reports whether the nodes have file systems of their own.
func (f *Fleet) HasDisks() bool { return f.config.Disks }

// HasClocks reports whether the nodes' clocks can be set wrong.
func (f *Fleet) HasClocks() bool { return f.clocks }

// Command runs dcann as an operator would, and returns its output.
func (f *Fleet) Command(ctx context.Context, args ...string) (string, error) {
	c := exec.Command(f.config.Binary, args...)
	c.Env = append(os.Environ(), f.config.Env...)
	r, err := proc.Exec(ctx, c)
	return r.Stdout + r.Stderr, cmp.Or(err, r.Err())
}

// NodeCommand runs dcann cluster what --admin …, with the operator's address of n.
func (f *Fleet) NodeCommand(ctx context.Context, n *Node, what string, args ...string) (string, error) {
	return f.Command(ctx, append([]string{"cluster", what, "--admin", n.admin()}, args...)...)
}

// Cut loses everything that the node from sends to the node to, until Mend. It needs Config.Wires.
func (f *Fleet) Cut(from, to *Node) error { return f.wires.Cut(from.number, to.number) }

// Mend ends a Cut.
func (f *Fleet) Mend(from, to *Node) error { return f.wires.Mend(from.number, to.number) }

// Heal mends all cables and disks, continues frozen nodes, sets all clocks right, and starts every node that
// does not run.
func (f *Fleet) Heal(ctx context.Context) error {
	var errs []error
	for _, n := range f.nodes {
		if f.config.Wires {
			for _, other := range f.nodes {
				if n != other {
					errs = append(errs, f.Mend(n, other))
				}
			}
		}
		if n.disk != nil {
			errs = append(errs, n.disk.thaw(), n.disk.free())
		}
		n.Continue()
		errs = append(errs, n.SetClock(0), n.Start())
	}
	return errors.Join(append(errs, ctx.Err())...)
}

// Close ends all nodes and removes the network and the file systems, whatever state they are in. Config.Dir
// remains. Close may be called twice.
func (f *Fleet) Close() (err error) {
	f.once.Do(func() {
		close(f.quit)
		var errs []error
		for _, n := range f.nodes {
			if n.disk != nil {
				errs = append(errs, n.disk.thaw())
			}
			n.Kill()
		}
		f.guards.Wait()

		for _, n := range f.nodes {
			if n.disk != nil {
				errs = append(errs, n.disk.close())
			}
			if n.memory != nil {
				errs = append(errs, n.memory.Close())
			}
		}
		if f.wires != nil {
			errs = append(errs, f.wires.Close())
		}
		err = errors.Join(errs...)
	})
	return err
}

// sleep waits for d. It returns false as soon as the fleet is being closed.
func (f *Fleet) sleep(d time.Duration) bool {
	select {
	case <-f.quit:
		return false
	case <-time.After(d):
		return true
	}
}
