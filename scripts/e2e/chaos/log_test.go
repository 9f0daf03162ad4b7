//go:build e2e && linux

package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// checkpoints is the set of all checkpoints that any node has served during the run.
type checkpoints struct {
	mu   sync.Mutex
	seen map[string]bool
}

// The method collect polls one node's checkpoint twice a second until ctx is done. It accepts stale reads.
func (c *checkpoints) collect(ctx context.Context, url string) {
	for ; ctx.Err() == nil; time.Sleep(500 * time.Millisecond) {
		if text, err := probe.Get(ctx, direct, url+wire.PathCheckpoint+"?consistency=stale"); err == nil {
			c.add(string(text))
		}
	}
}

func (c *checkpoints) add(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.seen == nil {
		c.seen = make(map[string]bool)
	}
	c.seen[text] = true
}

// direct is a client that uses no proxy.
var direct = &http.Client{Transport: new(http.Transport), Timeout: 15 * time.Second}

// inspectLog checks that every acknowledged operation can be proved, and that all nodes serve the same final checkpoint. It also
// checks that each checkpoint seen during the run is consistent with the final one.
func (t *trial) inspectLog(ctx context.Context) error {
	if found, _, _ := t.checker.found(); len(found) > 0 { // the run has already failed, and nodes may not respond
		return nil
	}

	var clients []*client.Client
	for _, n := range t.fleet.Nodes() {
		c, err := client.New(n.URL(), client.Options{Transport: direct.Transport, Retry: endTimeout, Consistency: wire.Linearizable})
		if err != nil {
			return err
		}
		clients = append(clients, c)
	}

	trust, err := trustOf(ctx, clients[0])
	if err != nil {
		return err
	}
	for i, s := range t.checker.subjects {
		if err := prove(ctx, clients[i%len(clients)], trust, s); err != nil {
			return err
		}
	}

	last, err := t.oneCheckpoint(ctx)
	if err != nil {
		return err
	}
	for text := range t.checkpoints.seen {
		older, err := proof.ParseCheckpoint(text)
		if err == nil {
			err = clients[older.Size%int64(len(clients))].CheckConsistency(ctx, older, last)
		}
		if err != nil {
			return err
		}
	}

	fmt.Fprintf(t.out, "log: all nodes have one root at size %d, %d checkpoints agree with it, and %d passports are proved\n",
		last.Size, len(t.checkpoints.seen), len(t.checker.subjects))
	return nil
}

func trustOf(ctx context.Context, c *client.Client) (*proof.Trust, error) {
	key, err := c.CheckpointKey(ctx)
	if err != nil {
		return nil, err
	}
	text, err := proof.TrustOnly(key)
	if err != nil {
		return nil, err
	}
	return proof.ParseTrust(text)
}

// prove verifies a passport's bundle, and checks that it contains all acknowledged operations.
func prove(ctx context.Context, c *client.Client, trust *proof.Trust, s *history.PassportHistory) error {
	b, _, err := c.Bundle(ctx, s.ID, proof.Query{}, true)
	if err != nil {
		return err
	}
	a, err := proof.Verify(b, trust, nil, time.Now())
	if err != nil {
		return err
	}

	missing := s.AckedOperations()
	if replayed := a.Record(s.ID).History(); replayed != nil {
		for _, o := range replayed.Operations() {
			delete(missing, o.Operation.Name)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("the proof of %s from %s lacks %v", s.ID, c.Base(), slices.Sorted(maps.Keys(missing)))
	}
	return nil
}

// oneCheckpoint waits until all nodes serve the same checkpoint, and returns it.
func (t *trial) oneCheckpoint(ctx context.Context) (proof.Checkpoint, error) {
	return retry.Do(ctx, retry.Policy{For: endTimeout, First: 100 * time.Millisecond}, func() (proof.Checkpoint, error) {
		var shown []string
		var failed error
		for _, n := range t.fleet.Nodes() {
			text, err := probe.Get(ctx, direct, n.URL()+wire.PathCheckpoint+"?consistency=linearizable")
			shown = append(shown, string(text))
			failed = errors.Join(failed, err)
		}

		shown = slices.Compact(shown)
		if len(shown) == 1 && failed == nil {
			return proof.ParseCheckpoint(shown[0])
		}
		return proof.Checkpoint{}, errors.Join(fmt.Errorf("the nodes show the checkpoints %q", shown), failed)
	})
}
