//go:build e2e

package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// childDir is the environment variable that turns the test binary into a child process: a node that writes to the given directory
// until it is killed.
const childDir = "DCANN_CLUSTER_TEST_CHILD"

func TestMain(m *testing.M) {
	if dir := os.Getenv(childDir); dir != "" {
		fmt.Println("error", child(dir))
		os.Exit(1)
	}

	*wantedSeed = testkit.FaultSeed() // the -seed flag overrides this default
	os.Exit(m.Run())
}

// The function child runs a node that writes until it is killed. As often as it can, the node flushes, truncates the Raft log,
// erases records and runs erasure scrubs. A kill may therefore interrupt any of these steps. The process prints "have ID HEAD
// INDEX" for each acknowledged write, and "gone ID - INDEX" for each acknowledged erasure.
func child(dir string) error {
	n, err := open(context.Background(), dir, func(c *Config) {
		onRealDisk(c)
		c.FlushInterval = time.Millisecond
		c.FlushBytes = 1
		c.LogBytes = 512 << 10
	})
	if err != nil {
		return err
	}
	if err := n.prepare(context.Background()); err != nil {
		return err
	}

	fmt.Println("ready")
	errs := make(chan error)
	for range 8 {
		go func() { errs <- n.writeForEver() }()
	}

	go func() { errs <- n.writeBurstsForEver() }()
	go func() { errs <- n.eraseForEver() }()
	return <-errs
}

// writeBurstsForEver submits so many create operations at once that their batch is split into several Raft entries.
func (n *node) writeBurstsForEver() error {
	for {
		ops := make([]*registry.Operation, 3*minSplitBatch)
		for i := range ops {
			_, ops[i] = newPassport()
		}

		var burst errgroup.Group
		for _, op := range ops {
			burst.Go(func() error {
				if _, err := n.Submit(context.Background(), op); err != nil {
					return err
				}
				fmt.Println("have", op.ID, op.Name, n.AppliedIndex())
				return nil
			})
		}

		if err := burst.Wait(); err != nil {
			return err
		}
	}
}

func (n *node) writeForEver() error {
	for {
		p, op := newPassport()
		for range 3 {
			if _, err := n.Submit(context.Background(), op); err != nil {
				return err
			}
			p.setHead(op)
			fmt.Println("have", p.id, p.head, n.AppliedIndex())
			op = p.next(registry.Update)
			time.Sleep(10 * time.Millisecond)
		}
	}
}

func (n *node) eraseForEver() error {
	for {
		p, op := newPassport()
		if _, err := n.Submit(context.Background(), op); err != nil {
			return err
		}

		op = p.next(registry.Deactivate)
		if _, err := n.Submit(context.Background(), op); err != nil {
			return err
		}

		p.setHead(op)
		if err := n.eraseWhenFinal(p); err != nil {
			return err
		}

		fmt.Println("gone", p.id, "-", n.AppliedIndex())
		for range 3 {
			if err := n.ScrubErasedData(context.Background()); err != nil {
				return err
			}
			_ = n.data.SetScrubbedIndex(0) // forces the next scrub to do real work, which the kill may interrupt
		}
	}
}

// A child process that writes to a data directory is killed and restarted four times. Every write and erasure that it
// acknowledged must survive.
func TestKillLosesNoAcknowledgedWrite(t *testing.T) {
	t.Parallel()
	const rounds = 4
	dir := t.TempDir()
	have := map[registry.ID]registry.OpID{}
	gone := map[registry.ID]bool{}
	var highest uint64
	for range rounds {
		index := runAndKill(t, dir, have, gone)
		highest = max(highest, index)
		checkNoLogGapOnDisk(t, dir, highest)
	}

	if len(have) == 0 || len(gone) == 0 {
		t.Fatalf("precondition not met: %d records acknowledged, %d erased", len(have), len(gone))
	}
	n := start(t, dir, nil)
	for id, head := range have {
		v, err := n.st.Record(id)
		if err != nil {
			t.Fatalf("acknowledged record %s: %v", id, err)
		}
		if v.Head != head {
			// The child may have written a later update, and been killed before it reported that update.
			if _, err := n.st.RecordAtVersion(id, head); err != nil {
				t.Fatalf("acknowledged operation %s of %s: %v", head, id, err)
			}
		}
	}

	for id := range gone {
		if v, err := n.st.Record(id); err != nil || v.Status != registry.Erased {
			t.Errorf("record %s: got %+v, %v, want it erased", id, v, err)
		}
	}

	if err := n.st.VerifyContent(t.Context()); err != nil {
		t.Error(err)
	}
	t.Logf("%d rounds: %d records, %d erased", rounds, len(have), len(gone))
}

// runAndKill runs a child process on dir for a while, and kills it. It records the acknowledged writes in the map "have" and the
// acknowledged erasures in the map "gone". It returns the highest Raft index among them.
func runAndKill(t *testing.T, dir string, have map[registry.ID]registry.OpID, gone map[registry.ID]bool) (index uint64) {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	cmd := exec.Command(exe)
	cmd.Env = append(os.Environ(), childDir+"="+dir)
	p := proc.Start(t, cmd)

	// Kill the child shortly after its first erasure, so that it is likely to be in an erasure scrub.
	if err := p.AwaitCondition(t.Context(), testkit.ConditionAsErrorFunc("an erasure", func() bool { return strings.Contains(p.CapturedOutput(), "\ngone ") })); err != nil {
		t.Fatal(err)
	}
	time.Sleep(rand.N(300 * time.Millisecond))
	if code := p.SignalAndWait(os.Kill); code != -1 {
		t.Fatal("the child ended by itself")
	}

	for line := range strings.Lines(p.CapturedOutput()) {
		f := strings.Fields(line)
		if len(f) != 4 || !strings.HasSuffix(line, "\n") { // the kill may cut a line off
			continue
		}
		at, _ := strconv.ParseUint(f[3], 10, 64)
		index = max(index, at)
		switch id := registry.ID(f[1]); f[0] {
		case "have":
			have[id] = registry.OpID(f[2])
		case "gone":
			gone[id] = true
		}
	}
	return index
}

// checkNoLogGapOnDisk checks the files of a killed node. There must be no gap between the state and the Raft log, and one of the
// two must reach the last acknowledged index.
func checkNoLogGapOnDisk(t *testing.T, dir string, acknowledged uint64) {
	t.Helper()
	st, err := state.Open(filepath.Join(dir, "state"), state.Options{ReadOnly: true, CacheBytes: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}

	db, err := boltlog.Open(filepath.Join(dir, "raft", raftlog.FileName), boltlog.NewBoltOptions(0))
	if err != nil {
		t.Fatal(errors.Join(err, st.Close()))
	}

	durable, err := st.DurableIndex()
	if err != nil {
		t.Error(err)
	}

	first, last := bounds(t, db)
	if first > durable+1 || max(last, durable) < acknowledged {
		t.Errorf("log %d..%d, state durable up to %d: want no gap, and all entries up to the acknowledged %d", first, last, durable, acknowledged)
	}
	if err := errors.Join(db.Close(), st.Close()); err != nil {
		t.Error(err)
	}
}
