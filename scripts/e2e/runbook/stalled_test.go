//go:build e2e && linux

package runbook

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

func await(ctx context.Context, t *testing.T, what string, ok func() bool) {
	t.Helper()
	if err := testkit.PollUntilOK(ctx, stepTimeout, testkit.ConditionAsErrorFunc(what, ok)); err != nil {
		t.Fatal(err)
	}
}

// contextBeforeDeadline returns a context that ends a minute before the deadline of "go test". At the deadline, "go test" would
// end the process without running the cleanups.
func contextBeforeDeadline(t *testing.T) context.Context {
	ctx := t.Context()
	if end, ok := t.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, end.Add(-time.Minute))
		t.Cleanup(cancel)
	}
	return ctx
}

// startFleet starts the initial voters, each on its own disk.
func startFleet(ctx context.Context, t *testing.T, env ...string) *fleet.Fleet {
	t.Helper()
	f := fleet.New(sitetest.NewWithDefaultSettings(t, sitetest.BinaryPath(t)), fleet.Config{Disks: true, Env: env})
	t.Cleanup(func() {
		for _, n := range f.VoterNodes() {
			if text, err := os.ReadFile(n.LogFile()); err == nil && t.Failed() {
				t.Logf("%s\n%s", n.Name, text)
			}
		}
	})

	for _, n := range f.VoterNodes() {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}

	awaitReady(ctx, t, f.VoterNodes()...)
	return f
}

func awaitReady(ctx context.Context, t *testing.T, nodes ...*fleet.Node) {
	t.Helper()
	for _, n := range nodes {
		await(ctx, t, n.Name+" is ready", func() bool { return n.IsReady(ctx) })
	}
}

// createAt makes a passport at one of the given nodes. It retries until the passport is acknowledged.
func createAt(ctx context.Context, nodes ...*fleet.Node) (registry.ID, error) {
	op, _, err := newCreateOp()
	if err != nil {
		return "", err
	}
	var urls []string
	for _, n := range nodes {
		urls = append(urls, n.URL())
	}

	c, err := client.New(strings.Join(urls, ","), client.Options{Retry: stepTimeout, Timeout: 5 * time.Second})
	if err != nil {
		return "", err
	}
	defer c.Close()

	_, err = c.Submit(ctx, op.Bytes())
	return op.ID, err
}

// checkRecords returns an error unless a linearizable read at n finds each of ids.
func checkRecords(ctx context.Context, n *fleet.Node, ids []registry.ID) error {
	c, err := client.New(n.URL(), client.Options{Retry: stepTimeout, Consistency: wire.Linearizable})
	if err != nil {
		return err
	}
	defer c.Close()
	for _, id := range ids {
		if _, err := c.Record(ctx, id); err != nil {
			return fmt.Errorf("%s: an acknowledged passport: %s: %w", n.Name, id, err)
		}
	}
	return nil
}

// The leader's disk stops accepting writes, so the node cannot even shut down normally. The other nodes must keep working, and
// one of them must become the leader. The stalled node reports that it is not ready, and then exits so that it will be restarted.
// When the disk works again, the node returns with every acknowledged write.
func TestLeaderWithStalledDiskExitsAndRecovers(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	testkit.FailUnlessRoot(t)
	ctx := contextBeforeDeadline(t)
	f := startFleet(ctx, t, "DCANN_SHUTDOWN_GRACE=1s")
	var ids []registry.ID

	createPassports := func(nodes ...*fleet.Node) {
		t.Helper()
		for range 5 {
			id, err := createAt(ctx, nodes...)
			if err != nil {
				t.Fatal(err)
			}
			ids = append(ids, id)
		}
	}

	createPassports(f.VoterNodes()...)
	var stalled *fleet.Node
	await(ctx, t, "a leader", func() bool {
		stalled, _ = f.LeaderAndTerm(ctx)
		return stalled != nil
	})

	var others []*fleet.Node
	for _, n := range f.VoterNodes() {
		if n != stalled {
			others = append(others, n)
		}
	}

	// Freeze the leader's disk. The other nodes must continue, and the leader must exit on its own.
	if err := stalled.FreezeDisk(); err != nil {
		t.Fatal(err)
	}
	var asking sync.WaitGroup // send the leader a write, because an idle leader would not notice the stall
	request, giveUp := context.WithCancel(ctx)
	asking.Go(func() { _, _ = createAt(request, stalled) })
	defer asking.Wait()
	defer giveUp()

	await(ctx, t, "the node whose disk hangs is not ready", func() bool { return !stalled.IsReady(ctx) })
	createPassports(others...)
	if stalled.IsReady(ctx) {
		t.Errorf("%s calls itself ready, while its disk hangs and others lead", stalled.Name)
	}

	await(ctx, t, "the process is ended", func() bool {
		text, err := os.ReadFile(stalled.LogFile())
		return err == nil && bytes.Contains(text, []byte("its disk hangs: the process is ended"))
	})

	await(ctx, t, "nothing of the process runs any more", func() bool { return stalled.IsExitBlockedOnDisk() || len(stalled.UnexpectedExitCounts()) > 0 })
	createPassports(others...)

	// Once the disk works again, the node restarts, and all nodes have every passport.
	if err := stalled.ThawDisk(); err != nil {
		t.Fatal(err)
	}
	const unavailable = "exit status 3"
	await(ctx, t, "the process is gone", func() bool { return len(stalled.UnexpectedExitCounts()) > 0 })
	if exits := stalled.UnexpectedExitCounts(); exits[unavailable] != 1 || len(exits) != 1 {
		t.Errorf("%s ended with %v, want %s, once", stalled.Name, exits, unavailable)
	}

	awaitReady(ctx, t, f.VoterNodes()...)
	createPassports(stalled)
	for _, n := range f.VoterNodes() {
		if err := checkRecords(ctx, n, ids); err != nil {
			t.Errorf("read after the recovery: %v", err)
		}
	}

	if _, err := f.RunClusterCommand(ctx, stalled, "check", "--full"); err != nil {
		t.Errorf("cluster check after the recovery: %v", err)
	}
	for _, n := range others {
		if exits := n.UnexpectedExitCounts(); len(exits) > 0 {
			t.Errorf("%s ended too: %v", n.Name, exits)
		}
	}
}
