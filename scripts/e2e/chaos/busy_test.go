//go:build e2e && linux

package chaos

import (
	"context"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// busyScene names the scenario in which no node is unhealthy. The nodes accept writes as fast as they can, while two busy loops
// per core compete for the CPU.
const busyScene = "busy"

const needlessHandover history.ViolationKind = "handover without a health fault"

// playBusy runs busyScene. It records a violation if a leader hands over leadership because it considers itself unhealthy.
func (t *trial) playBusy(ctx context.Context) error {
	before, err := t.handovers(ctx)
	if err != nil {
		return err
	}

	busy, stop := context.WithCancel(ctx)
	var work sync.WaitGroup
	defer work.Wait()
	defer stop()
	for range 2 * runtime.NumCPU() {
		work.Go(func() { _, _ = proc.Exec(busy, exec.Command("sh", "-c", "while :; do :; done")) })
	}
	work.Go(func() {
		for busy.Err() == nil { // an election can abort the command, which resumes its work when it is run again
			out, _ := t.fleet.RunDcann(busy, "bench", "fill", "-n", "10000000", "--batch", "50", "--conns", "16",
				"--ids", t.filled(), "--registry", t.fleet.Nodes()[0].URL())
			t.log.Info("fill", "output", out)
		}
	})

	if err := testkit.PollUntilOK(ctx, unhealthyTimeout, testkit.ConditionAsErrorFunc("dcann bench fill makes passports", func() bool {
		ids, err := os.Stat(t.filled())
		return err == nil && ids.Size() > 0
	})); err != nil {
		return err
	}

	for end := time.Now().Add(t.hold); time.Now().Before(end); {
		time.Sleep(500 * time.Millisecond) // poll often: receiving a snapshot resets a node's handover counter
		now, err := t.handovers(ctx)
		if err != nil {
			return err
		}
		for name := range now {
			if now[name] > before[name] {
				t.checker.add(history.Violation{Kind: needlessHandover, Detail: name + " was only busy: see its log"})
			}
		}
		before = now
	}
	return nil
}

// filled returns the path of the file that lists the passports created in busyScene.
func (t *trial) filled() string { return t.site.Path("filled.txt") }

// handovers returns how often each voter has handed over leadership because it was unhealthy.
func (t *trial) handovers(ctx context.Context) (map[string]float64, error) {
	counts := map[string]float64{}
	return counts, testkit.PollUntilOK(ctx, unhealthyTimeout, func() (err error) {
		for _, n := range t.fleet.VoterNodes() {
			if counts[n.Name], err = n.ReadMetric(ctx, "dcann_fitness_handovers_total"); err != nil {
				return err
			}
		}
		return nil
	})
}
