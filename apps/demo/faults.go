package demo

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// providerMoves shows a write that succeeds although the leader was just killed.
func (s *story) providerMoves(ctx context.Context) error {
	leader, err := s.fleet.leader(ctx)
	if err != nil {
		return err
	}

	s.tell(fmt.Sprintf("The registry has three nodes, and %s is the leader. Its process is killed.\nAt that moment Vault One changes its endpoint.", leader.name))
	fmt.Fprintf(s.out, "\n   $ kill -KILL %d\n", leader.cmd.Process.Pid)
	s.killed = leader
	if err := leader.kill(); err != nil {
		return err
	}

	begun := time.Now()
	moved := *s.vault
	moved.Endpoints = []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: newVaultURL}}
	if _, err := s.operation(ctx, "provider-move", s.keys["vault"], registry.Content{
		Act: registry.Update, ID: s.provider, Prev: s.provider.Create(), Seq: 1, Record: &moved,
	}, http.StatusCreated); err != nil {
		return err
	}
	gap := time.Since(begun).Round(time.Millisecond)

	next, err := s.fleet.leader(ctx)
	if err != nil {
		return err
	}
	s.tell(fmt.Sprintf("The other two have elected %s. Writes paused for %v; reads went on.", next.name, gap))
	return nil
}

// nodeComesBack starts the killed node and compares the state of all three.
func (s *story) nodeComesBack(ctx context.Context) error {
	n := s.killed
	s.tell(fmt.Sprintf("Node %s is restarted with the same command, and catches up with the leader.\nThen the states of all three are compared.", n.name))
	fmt.Fprintf(s.out, "\n   $ dcann serve --config %s\n", n.config)

	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := n.start(); err != nil {
		return err
	}
	if err := n.wait(ctx); err != nil {
		return err
	}

	fmt.Fprintf(s.out, "   $ dcann cluster check --config %s\n", n.config)
	var report wire.CheckReport
	if err := s.fleet.ask(ctx, n, patience, &report, "cluster", "check"); err != nil {
		return err
	}
	for _, n := range report.Nodes {
		fmt.Fprintf(s.out, "   %s %.20s…%s\n", n.Name, n.Hash, n.Problem)
	}
	if !report.Equal {
		return fmt.Errorf("the demo's nodes should all have the same state, but their states differ: %+v", report)
	}

	for i := range s.fleet.nodes {
		if s.fleet.nodes[i] == n {
			s.asked = i
		}
	}
	return nil
}
