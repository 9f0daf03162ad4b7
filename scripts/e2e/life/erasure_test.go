//go:build e2e && linux

package life

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
	"github.com/dcann/dcann/scripts/e2e/chaos/load"
)

// This file checks that erased keys and strands are removed from the nodes' files in time. The periodic erasure scrub removes
// them.

const pendingMetric = "dcann_erasure_oldest_pending_seconds"

// usualPeriods is the number of erasure scrub intervals for which erased data may stay on disk, once the replica has joined. A
// small registry needs two intervals. The other four allow for backups and restarts, which do not get faster when the test
// shortens the interval.
const usualPeriods = 6

// watchDeadline scans one node's files after another until ctx is done. It fails if an erased secret stays on disk for too long.
func watchDeadline(ctx context.Context, c *country, all *secrets) error {
	var longest time.Duration
	var joining time.Time // the last time that the replica was seen still joining
	readsRaftLog := false

	nodes := c.Nodes()
	for turn := 0; timeutil.Sleep(ctx, c.scrubEvery/3); turn++ {
		began := time.Now()
		if !c.joined.Load() {
			joining = began
		}
		found, err := all.scanner().scan(nodes[turn%len(nodes)].DataDir())
		if err != nil {
			return err
		}

		for s, file := range found {
			if filepath.Base(file) == "raft.db" {
				readsRaftLog = true
			}
			if s.erased.IsZero() {
				continue
			}

			// Data that was erased while the replica was joining may stay for as long as the erase-within setting allows. Data
			// that was erased later has a tighter limit.
			limit := c.eraseWithin
			if s.erased.After(joining) {
				limit = usualPeriods * c.scrubEvery
			}
			age := began.Sub(s.erased)
			if age > limit {
				return fmt.Errorf("%s has %s, %v after its erasure: expected at most %v", file, s.what, age, limit)
			}
			longest = max(longest, age)
		}
	}

	// Check that the search works at all: it must have found a secret in a Raft log.
	if !readsRaftLog {
		return errors.New("no key or strand was ever found in a Raft log: the search lacks its encoding")
	}
	c.logf("erased data was seen in a file for up to %.0f s", longest.Seconds())
	return nil
}

// checkErased runs after the holders have stopped writing. Before the "erase-within" deadline, each node must report that no
// erasure is pending. The node's files must then contain no erased secret.
func checkErased(c *country, all *secrets) error {
	began := time.Now()
	if err := applyDueErasures(c); err != nil {
		return err
	}

	files := all.scanner()
	for _, n := range c.Nodes() {
		err := poll(c.ctx, c.eraseWithin-time.Since(began), func() error {
			age, err := c.metric(n, pendingMetric)
			if err == nil && age > 0 {
				return fmt.Errorf("an erasure has waited for %.0f s on %s: expected none after erase-within", age, n.Name)
			}
			return err
		})
		if err != nil {
			return err
		}

		// A scan may miss rows that a compaction moves, so retry until it has found every secret that was not erased.
		if err := c.await(func() error { return checkFiles(c, files, n) }); err != nil {
			return err
		}
	}

	c.logf("no file has erased data, %.0f s after the last write", time.Since(began).Seconds())
	return nil
}

// applyDueErasures submits a write to each node and reads it back. Applying the write makes the node drop every strand whose
// recovery window has ended.
func applyDueErasures(c *country) error {
	for _, n := range c.Nodes() {
		node, err := c.client(n)
		if err != nil {
			return err
		}
		create, err := load.NewCreateOperation(fleet.Country)
		if err != nil {
			return err
		}

		if _, err := node.Submit(c.ctx, create.Bytes()); err != nil {
			return err
		}
		if _, err := node.Record(c.ctx, create.ID); err != nil {
			return err
		}
	}
	return nil
}

// checkFiles fails the run if a node's files contain an erased secret. If the scan misses a secret that was not erased,
// checkFiles returns an error instead, so that the caller can retry.
func checkFiles(c *country, files *scanner, n *fleet.Node) error {
	found, err := files.scan(n.DataDir())
	if err != nil {
		return err
	}

	for s, file := range found {
		if !s.erased.IsZero() {
			c.check(fmt.Errorf("%s reports that no erasure waits, but %s has %s, erased at %s", n.Name, file, s.what, s.erased.Format(time.TimeOnly)))
		}
	}
	for _, s := range files.patterns {
		if s.erased.IsZero() && found[s] == "" {
			return fmt.Errorf("no file of %s has %s, which was not erased: the search lacks an encoding", n.Name, s.what)
		}
	}
	return nil
}
