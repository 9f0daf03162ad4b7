package fleet

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/registry/wire"
)

// FailDiskWrites makes the node's file system reject all writes, as the kernel does after an error. CutPower remounts the file
// system, which clears the fault.
func (n *Node) FailDiskWrites() error {
	if _, err := run("mount", "-o", "remount,abort", n.dir); err != nil {
		return err
	}
	if os.WriteFile(filepath.Join(n.dir, "probe"), nil, 0o600) == nil {
		return fmt.Errorf("the disk of %s still takes writes", n.Name)
	}
	return nil
}

// SetFileDescriptorsExhausted sets the running process's file descriptor limit to 0, so that it cannot open files or connections.
// Passing false lifts the limit.
func (n *Node) SetFileDescriptorsExhausted(exhausted bool) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process == nil {
		return nil
	}

	var limit unix.Rlimit
	err := descriptorLimit(n.process.Pid(), nil, &limit)
	if err == nil {
		limit.Cur = limit.Max
		if exhausted {
			limit.Cur = 0
		}
		err = descriptorLimit(n.process.Pid(), &limit, nil)
	}
	if errors.Is(err, unix.ESRCH) { // the process has just exited
		return nil
	}
	return err
}

// BlockPeerPort drops all packets sent from the node's peer port, as a firewall would. The node can still dial its peers.
// BlockPeerPort needs Config.Namespaces.
func (n *Node) BlockPeerPort() (undo func() error, _ error) {
	spaces, ok := n.fleet.wires.(*namespaces)
	if !ok {
		return nil, errors.New("loopback: nothing to block")
	}
	_, port, _ := strings.Cut(n.Address, ":")
	rule := func(verb string) error {
		_, err := run("ip", "-n", spaces.name(n.number), "rule", verb, "ipproto", "tcp", "sport", port, "blackhole")
		return err
	}
	return func() error { return rule("del") }, rule("add")
}

// RestartWithEditedFile edits one of the node's configuration files and restarts the node. The returned function restores the
// file and restarts the node again.
func (n *Node) RestartWithEditedFile(file string, edit func(oldContent []byte) []byte) (undo func() error, _ error) {
	path := n.fleet.site.Path(filepath.Join("d", n.Name, file))
	oldContent, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	restart := func(content []byte) error {
		n.Kill()
		return errors.Join(os.WriteFile(path, content, 0o600), n.Start())
	}
	return func() error { return restart(oldContent) }, restart(edit(oldContent))
}

// ReadMetric returns the value of a metric without labels.
func (n *Node) ReadMetric(ctx context.Context, metricName string) (float64, error) {
	var text []byte
	if err := n.callAdmin(ctx, "GET", wire.PathMetrics, nil, &text); err != nil {
		return 0, err
	}
	value, found := probe.SumMetric(text, metricName+" ")
	if !found {
		return 0, fmt.Errorf("%s has no metric %s", n.Name, metricName)
	}
	return value, nil
}
