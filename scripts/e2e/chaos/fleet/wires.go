package fleet

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// Network connects the nodes, which are numbered from 0.
type Network interface {
	// Addresses returns where a node listens for other nodes, and for clients.
	Addresses(node int) (peer, http string)
	// Prefix returns the command prefix that runs a program in the node's network namespace.
	Prefix(node int) []string
	Cut(from, to int) error
	Mend(from, to int) error
}

// loopback is a Network on the loopback interface, in which no link can be cut. It holds two addresses for each node.
type loopback []string

// newLoopback reserves the ports, so that they are still free when a node restarts.
func newLoopback(s *sitetest.Site, nodes int) loopback {
	found := make(loopback, 2*nodes)
	host := testkit.RandomLoopbackIP()
	for i := range found {
		found[i] = s.FreeAddressOn(host)
	}
	return found
}

func (l loopback) Addresses(node int) (string, string) { return l[2*node], l[2*node+1] }

func (loopback) Prefix(int) []string { return nil }
func (loopback) Cut(int, int) error  { return errors.New("loopback: nothing to cut") }
func (loopback) Mend(int, int) error { return errors.New("loopback: nothing to mend") }

// The type namespaces is a Network that gives each node its own network namespace. The nodes and the clients are all on one
// bridge.
type namespaces struct {
	prefix string // prefix of every name; kept short, because interface names are limited to 15 characters
	subnet string // the first three bytes of all addresses
	nodes  int
}

func newNamespaces(t testing.TB, nodes int) *namespaces {
	testkit.FailUnlessRoot(t)
	n := &namespaces{prefix: fmt.Sprintf("dc%05x", rand.IntN(1<<20)), nodes: nodes}
	taken, err := run("ip", "-o", "-4", "route", "show")
	if err != nil {
		t.Fatal(err)
	}
	for n.subnet == "" || strings.Contains(taken, n.subnet+".") {
		n.subnet = fmt.Sprintf("10.%d.%d", 128+rand.IntN(127), rand.IntN(256))
	}

	t.Cleanup(func() {
		if err := n.remove(); err != nil {
			t.Error(err)
		}
	})
	if err := n.build(); err != nil {
		t.Fatal(err)
	}
	return n
}

func (n *namespaces) build() error {
	steps := [][]string{
		{"link", "add", n.bridge(), "type", "bridge"},
		{"addr", "add", n.subnet + ".254/24", "dev", n.bridge()},
		{"link", "set", n.bridge(), "up"},
	}
	for i := range n.nodes {
		out := fmt.Sprintf("%sv%d", n.prefix, i)
		steps = append(steps,
			[]string{"netns", "add", n.name(i)},
			[]string{"link", "add", out, "type", "veth", "peer", "name", "eth0", "netns", n.name(i)},
			[]string{"link", "set", out, "master", n.bridge(), "up"},
			[]string{"-n", n.name(i), "link", "set", "lo", "up"},
			[]string{"-n", n.name(i), "addr", "add", n.ip(i) + "/24", "dev", "eth0"},
			[]string{"-n", n.name(i), "link", "set", "eth0", "up"},
		)
	}

	for _, s := range steps {
		if _, err := run("ip", s...); err != nil {
			return err
		}
	}
	return nil
}

func (n *namespaces) bridge() string    { return n.prefix + "br" }
func (n *namespaces) name(i int) string { return fmt.Sprintf("%sn%d", n.prefix, i) }
func (n *namespaces) ip(i int) string   { return fmt.Sprintf("%s.%d", n.subnet, i+1) }

func (n *namespaces) Addresses(i int) (string, string) { return n.ip(i) + ":7500", n.ip(i) + ":7400" }

// Prefix enters only the network namespace. "ip netns exec" would also create a mount namespace. That namespace would hold the
// other nodes' file systems, and they could then not be unmounted.
func (n *namespaces) Prefix(i int) []string {
	return []string{"nsenter", "--net=/run/netns/" + n.name(i), "--"}
}

// nowhere is an Ethernet address that no node has. The bridge broadcasts frames with this destination, and every node drops them.
const nowhere = "02:00:00:de:ad:00"

func (n *namespaces) Cut(from, to int) error {
	_, err := run("ip", "-n", n.name(from), "neigh", "replace", n.ip(to), "lladdr", nowhere, "dev", "eth0", "nud", "permanent")
	return err
}

func (n *namespaces) Mend(from, to int) error {
	_, err := run("ip", "-n", n.name(from), "neigh", "flush", "to", n.ip(to), "dev", "eth0", "nud", "all")
	return err
}

// remove deletes the namespaces and the bridge. It skips any that do not exist because the setup failed.
func (n *namespaces) remove() error {
	var errs []error
	for i := range n.nodes {
		if _, err := os.Stat("/run/netns/" + n.name(i)); err == nil {
			_, err := run("ip", "netns", "del", n.name(i))
			errs = append(errs, err)
		}
	}
	if _, err := net.InterfaceByName(n.bridge()); err == nil {
		_, err := run("ip", "link", "del", n.bridge())
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// run runs a system command and returns its output.
func run(name string, args ...string) (string, error) {
	return proc.ExecOutput(context.Background(), exec.Command(name, args...))
}

// NewNetwork returns a network for the given number of nodes. The network lasts until the test ends. If useNamespaces is set, the
// nodes get network namespaces, which need root. Otherwise they use loopback.
func NewNetwork(s *sitetest.Site, nodeCount int, useNamespaces bool) Network {
	if useNamespaces {
		return newNamespaces(s.T, nodeCount)
	}
	return newLoopback(s, nodeCount)
}
