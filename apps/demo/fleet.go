package demo

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/setting"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// patience is how long the demonstration waits for a node or an election before it fails.
const patience = 2 * time.Minute

// nodeFile is the configuration of a node in its directory, as dcann cluster init names it.
const nodeFile = "node.yaml"

// fleet is the servers that a story runs. In the long story, nodes are one cluster.
type fleet struct {
	Env
	dir   string // as dcann cluster init writes it
	nodes []*process

	others []*process // the gates; in the long story, the second country and the resolver
}

// openFleet creates the cluster below the demonstration's data, or opens the one that an earlier
// demonstration left there.
func (d *demo) openFleet(ctx context.Context, http string) (*fleet, error) {
	c := &fleet{Env: d.Env, dir: filepath.Join(d.data, "cluster")}
	if _, err := os.Lstat(c.dir); errors.Is(err, fs.ErrNotExist) {
		if err := c.init(ctx); err != nil {
			return nil, err
		}
	}

	configs, err := filepath.Glob(filepath.Join(c.dir, "*", nodeFile))
	if err != nil {
		return nil, err
	}
	if len(configs) == 0 {
		return nil, errtag.Usagef("--data: %s holds no node's data: expected a new directory, or one from an earlier dcann demo",
			c.dir)
	}

	for i, config := range configs {
		dir := filepath.Dir(config)
		n := &process{name: filepath.Base(dir), config: config, ready: filepath.Join(dir, "ready"), log: filepath.Join(dir, "log"),
			env: d.Variables}
		if _, port, _ := net.SplitHostPort(http); i == 0 && port != "0" {
			n.http = http
		}
		c.nodes = append(c.nodes, n)
	}
	return c, nil
}

// init writes the directory of a new cluster.
func (c *fleet) init(ctx context.Context) error {
	free, err := freeAddresses(3 * addressesOfNode)
	if err != nil {
		return err
	}
	args := []string{"cluster", "init", "--dir", c.dir, "--country", string(node.DefaultDevCountry), withoutSocket}
	for i := range 3 {
		args = append(args, "--node", fmt.Sprintf("n%d=%s,%s", i+1, free[2*i], free[2*i+1]))
	}

	if err := c.Dcann(ctx, io.Discard, args...); err != nil {
		return err
	}
	return setOperatorAddresses(c.dir, free[6:])
}

// ask runs a command that asks a node, and decodes its answer. The command may answer and fail: dcann cluster
// check does if the nodes differ.
func (c *fleet) ask(ctx context.Context, n *process, limit time.Duration, answer any, args ...string) error {
	var out bytes.Buffer
	args = append(args, "--config", n.config, "--timeout", limit.String(), "--output", "json")
	if err := c.Dcann(ctx, &out, args...); out.Len() == 0 {
		return err
	}
	return json.Unmarshal(out.Bytes(), answer)
}

// start starts nodes and waits until they answer.
func start(ctx context.Context, nodes ...*process) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for _, n := range nodes {
		if err := os.Remove(n.ready); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := n.start(); err != nil {
			return err
		}
	}

	for _, n := range nodes {
		if err := n.wait(ctx); err != nil {
			return err
		}
	}
	return nil
}

// stop stops all nodes at the same time, each with time for a clean shutdown.
func (c *fleet) stop() {
	var work sync.WaitGroup
	for _, n := range slices.Concat(c.nodes, c.others) {
		work.Go(func() { n.signal(syscall.SIGTERM, 2*setting.WithDefaults(node.Config{}).ShutdownGrace) })
	}
	work.Wait()
}

// watch lets the registry run until ctx is done, also across a sleep of the machine, and reports each node that ends.
func (c *fleet) watch(ctx context.Context) error {
	var work sync.WaitGroup
	defer work.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	ended := make(chan *process)
	for _, n := range c.nodes {
		work.Go(func() { c.confirmClock(ctx, n) })
		work.Go(func() {
			select {
			case <-n.ended:
			case <-ctx.Done():
				return
			}
			select {
			case ended <- n:
			case <-ctx.Done():
			}
		})
	}

	for range c.nodes {
		select {
		case <-ctx.Done():
			return nil
		case n := <-ended:
			if ctx.Err() != nil {
				return nil
			}
			c.Say("node %s has exited; start it again with: dcann serve --config %s %s", n.name, n.config,
				strings.Join(n.args, " "))
		}
	}
	return errors.New("all nodes have exited")
}

// leader waits until a node leads, and returns it.
func (c *fleet) leader(ctx context.Context) (*process, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		for _, n := range c.nodes {
			if !n.running() {
				continue
			}
			var o wire.Overview
			if err := c.ask(ctx, n, time.Second, &o, "cluster", "status"); err != nil {
				continue
			}
			i := slices.IndexFunc(c.nodes, func(n *process) bool { return n.name == o.Leader })
			if i >= 0 && c.nodes[i].running() { // others may still name a dead leader
				return c.nodes[i], nil
			}
		}

		if !timeutil.Sleep(ctx, 20*time.Millisecond) {
			return nil, registry.Errorf(registry.Unavailable, "the cluster has no leader: %v", ctx.Err())
		}
	}
}
