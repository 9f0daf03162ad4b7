package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
)

// Country is the registry's country. No real country has this code.
const Country = registry.Country("xa")

// VoterCount is the number of founding members. The fleet has one more node, the replica.
const VoterCount = 3

// spareHost is the number of a network host that no node uses. The nodes have the lower numbers.
const spareHost = VoterCount + 1

// Config describes the environment in which the nodes run.
type Config struct {
	Namespaces bool         // give each node its own network namespace; needs root
	Disks      bool         // give each node its own file system; needs root
	Env        []string     // extra environment variables for all nodes
	Log        *slog.Logger // logs unexpected node exits; may be nil

	Init        []string // extra arguments for "dcann cluster init"
	MemoryBytes int64    // memory limit per node; 0 means none, and a limit needs root
}

// Fleet is a registry's nodes and the network between them. Its methods are safe for concurrent use.
type Fleet struct {
	site   *sitetest.Site
	config Config
	wires  Network
	nodes  []*Node
	clocks bool // whether the binary supports clock faults
	quit   chan struct{}
	guards sync.WaitGroup // the goroutines that supervise processes and copy server logs
}

// New sets up a fleet at an empty site, but starts no node. Everything is removed when the test ends.
func New(s *sitetest.Site, c Config) *Fleet {
	s.T.Helper()
	s.EnableLogFiles()
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	f := &Fleet{site: s, config: c, quit: make(chan struct{}), wires: NewNetwork(s, spareHost+1, c.Namespaces)}

	var err error
	f.clocks, err = builtForChaos(s.Program)
	s.Must(err)

	args := []string{"cluster", "init", "--dir", f.ClusterDir(), "--country", string(Country), "--set", "shutdown-delay=0s"}
	args = append(args, c.Init...)
	for i := range VoterCount + 1 {
		n := &Node{fleet: f, number: i, Name: fmt.Sprintf("n%d", i+1), Replica: i == VoterCount}
		n.Address, n.HTTP = f.wires.Addresses(i)
		f.provision(n)
		flag := "--node"
		if n.Replica {
			flag = "--replica"
		}
		args = append(args, flag, n.Name+"="+n.Address+","+n.HTTP)
		f.nodes = append(f.nodes, n)
	}

	s.T.Cleanup(f.stop)
	proc.Output(s.T, s.CommandForProgram(s.Program, args...))
	return f
}

// provision sets up a node's disk, environment and memory limit.
func (f *Fleet) provision(n *Node) {
	s := f.site
	n.dir = s.Path(n.Name)
	s.Must(os.MkdirAll(n.dir, 0o700))

	var err error
	if f.config.Disks {
		n.disk, err = newDisk(n.dir, s.Path(n.Name+".img"), diskSize)
		s.Must(err)
		s.T.Cleanup(func() {
			if err := n.disk.close(); err != nil {
				s.T.Error(err)
			}
		})
	}

	// All clients share one IP address, so the per-address rate limits are disabled.
	n.site = s.WithEnv("DCANN_DATA="+n.DataDir(), fmt.Sprint("DCANN_MIN_FREE=", MinFreeDiskBytes), fmt.Sprint("DCANN_LOG_BYTES=", RetainedRaftLogBytes),
		"DCANN_REQUESTS_PER_SECOND=-1", "DCANN_CREATIONS_PER_HOUR=-1")
	if f.clocks {
		n.site = n.site.WithEnv("DCANN_CHAOS_CLOCK=" + n.clockFile())
	}
	if f.config.MemoryBytes > 0 {
		n.site, err = n.site.WithMemoryLimit(f.config.MemoryBytes)
		s.Must(err)
	}
}

// ClusterDir returns the directory that "dcann cluster init" has written.
func (f *Fleet) ClusterDir() string { return f.site.Path("d") }

// Nodes returns all nodes, the replica last.
func (f *Fleet) Nodes() []*Node { return f.nodes }

// VoterNodes returns the founding members.
func (f *Fleet) VoterNodes() []*Node { return f.nodes[:VoterCount] }

// Replica returns the node that never votes.
func (f *Fleet) Replica() *Node { return f.nodes[VoterCount] }

// HasNetworkNamespaces reports whether each node has its own network namespace, so that links can be cut.
func (f *Fleet) HasNetworkNamespaces() bool { return f.config.Namespaces }

// SupportsDiskFaults reports whether the nodes have file systems of their own.
func (f *Fleet) SupportsDiskFaults() bool { return f.config.Disks }

// SupportsClockFaults reports whether the nodes' clocks can be set wrong.
func (f *Fleet) SupportsClockFaults() bool { return f.clocks }

// RunDcann runs dcann as an operator would, and returns its output.
func (f *Fleet) RunDcann(ctx context.Context, args ...string) (string, error) {
	r, err := proc.Exec(ctx, f.site.CommandForProgram(f.site.Program, args...))
	return r.Stdout + r.Stderr, cmp.Or(err, r.Err())
}

// RunClusterCommand runs "dcann cluster" with the given subcommand against n's admin socket.
func (f *Fleet) RunClusterCommand(ctx context.Context, n *Node, subcommand string, args ...string) (string, error) {
	return f.RunDcann(ctx, append([]string{"cluster", subcommand, "--admin", n.admin()}, args...)...)
}

// CutLink drops all packets in one direction between two nodes, until RestoreLink is called. It needs Config.Namespaces.
func (f *Fleet) CutLink(from, to *Node) error { return f.wires.Cut(from.number, to.number) }

// RestoreLink undoes CutLink.
func (f *Fleet) RestoreLink(from, to *Node) error { return f.wires.Mend(from.number, to.number) }

// RepairAllFaults restores all links and disks, resumes frozen nodes, resets all clocks, and starts every node that is down.
func (f *Fleet) RepairAllFaults(ctx context.Context) error {
	var errs []error
	for _, n := range f.nodes {
		if f.config.Namespaces {
			for _, other := range f.nodes {
				if n != other {
					errs = append(errs, f.RestoreLink(n, other))
				}
			}
		}
		if n.disk != nil {
			errs = append(errs, n.disk.thaw(), n.disk.free())
		}
		n.Unfreeze()
		errs = append(errs, n.SetClockOffset(0), n.Start())
	}
	return errors.Join(append(errs, ctx.Err())...)
}

// stop kills all nodes, whatever state they are in.
func (f *Fleet) stop() {
	close(f.quit)
	for _, n := range f.nodes {
		if n.disk != nil {
			if err := n.disk.thaw(); err != nil { // a process that waits for a frozen disk cannot end
				f.site.T.Error(err)
			}
		}
		n.Kill()
	}
	f.guards.Wait()
}

// sleep waits for d, and returns true. If the fleet is stopped first, sleep returns false immediately.
func (f *Fleet) sleep(d time.Duration) bool {
	select {
	case <-f.quit:
		return false
	case <-time.After(d):
		return true
	}
}
