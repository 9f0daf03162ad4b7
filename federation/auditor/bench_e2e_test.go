//go:build e2e && linux

package auditor

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

var (
	subjects = flag.Int("subjects", 400_000, "of the log in BenchmarkAudit, which has twice as many entries")
	baseline = flag.String("baseline", "", "another dcann that BenchmarkAudit gives the same work")
)

func TestMain(m *testing.M) {
	defer proc.RemoveBinaries()
	m.Run()
}

// BenchmarkAudit runs "dcann audit" on a synthetic country-sized log (see ledger.addPassports), which this process serves over
// HTTP. It prints the wall time, CPU time and peak resident memory of each run.
func BenchmarkAudit(b *testing.B) {
	programs := []*program{{name: "this", path: proc.DcannBinaryPath(b), data: b.TempDir()}}
	if *baseline != "" {
		programs = append(programs, &program{name: "baseline", path: *baseline, data: b.TempDir()})
	}
	c := newBenchCountry(b)
	runAll := func(what string) {
		for _, p := range programs {
			c.run(p, what)
		}
	}

	passports := testkit.BenchmarkProblemSize(*subjects, 2000) / 4
	c.grow(passports / 8)
	runAll("first audit, first eighth")
	smallHeap, smallSubjects := c.liveHeap(programs[0])

	c.grow(passports - passports/8 - passports/100)
	backup := c.view
	c.grow(passports / 100)
	runAll("first audit, the rest")
	runAll("restart")
	largeHeap, largeSubjects := c.liveHeap(programs[0])
	stateBytes := c.stateBytes(programs[0])
	if *baseline != "" {
		upgraded := &program{name: "this", path: programs[0].path, data: programs[1].data}
		c.run(upgraded, "upgrade from the baseline")
	}

	c.grow(min(passports/100, 1600)) // worst case: just too few leaves to trigger a flush, so the restart replays them all
	for _, p := range programs {
		c.killAfterAudit(p)
	}
	runAll("restart after kill -9")

	c.restore(backup)
	runAll("after a restore that loses 1%")

	fmt.Printf("live heap after a start, with Pebble's cache: %d KiB for %d subjects, %d KiB for %d\n",
		smallHeap>>10, smallSubjects, largeHeap>>10, largeSubjects)
	b.ReportMetric(float64(largeHeap-smallHeap)/float64(largeSubjects-smallSubjects), "heap-B/subject")
	b.ReportMetric(float64(stateBytes)/float64(largeSubjects), "disk-B/subject")
}

// A program is one release of dcann, with its data directory.
type program struct{ name, path, data string }

// benchCountry is a fake registry that publishes a fresh seal before each run.
type benchCountry struct {
	*fixture
	ledger    *ledger
	passports []passport
	view      rogue.Snapshot
	trustFile string
}

func newBenchCountry(b *testing.B) *benchCountry {
	c := &benchCountry{fixture: newFixture(b), trustFile: filepath.Join(b.TempDir(), "trust.txt")}
	c.ledger = &ledger{random: rand.New(rand.NewPCG(1, 1)), timeline: c.TimelineNumber, now: time.Now().UnixMilli()}
	c.view = c.SealAndSnapshot().WithReplacedLog(nil)
	return c
}

func (c *benchCountry) grow(passports int) {
	c.passports = c.ledger.addPassports(passports, c.passports)
	c.view = c.view.WithExtendedLog(c.ledger.leaves)
}

// publish appends a seal with the same map root and the current time, and serves the log.
func (c *benchCountry) publish() {
	g := c.ledger
	root, _, _ := g.leaves[len(g.leaves)-1].AsSeal()
	g.now = time.Now().UnixMilli()
	g.leaves = append(g.leaves, rogue.Must(merkle.NewSeal(root, g.timeline, g.now)))

	c.view = c.view.WithExtendedLog(g.leaves)
	c.node.SetHandler(c.view)
	mustSucceed(os.WriteFile(c.trustFile, []byte("log "+c.VerifierKey()+"\nquorum none\n"), 0o600))
}

// The method restore starts a new log from a backup. The new ledger has no map, so c.publish still works afterwards, but c.grow
// does not.
func (c *benchCountry) restore(backup rogue.Snapshot) {
	c.Registry = c.RestoreFromBackup(c.Registry)
	c.ledger = &ledger{timeline: c.TimelineNumber, leaves: slices.Clone(backup.Leaves)}
	c.view = c.SealAndSnapshot().WithReplacedLog(c.ledger.leaves)
}

func (c *benchCountry) command(p *program, flags ...string) *exec.Cmd {
	c.publish()
	return exec.Command(p.path, append([]string{"audit", "--trust", c.trustFile, "--data", p.data, c.node.URL}, flags...)...)
}

func (c *benchCountry) run(p *program, what string) {
	audit := c.command(p, "--once")
	var output strings.Builder
	audit.Stdout = &output
	audit.Stderr = &output

	began := time.Now()
	mustSucceed(audit.Start())
	peakKiB := watchPeakMemory(audit.Process.Pid)
	if err := audit.Wait(); err != nil {
		c.Fatalf("%s, %s: %v: %s", what, p.name, err, &output)
	}

	cpu := audit.ProcessState.UserTime() + audit.ProcessState.SystemTime()
	fmt.Printf("%-30s %-8s %9d leaves %7.1f s %7.1f s of CPU %5d MiB\n",
		what, p.name, c.view.Size, time.Since(began).Seconds(), cpu.Seconds(), <-peakKiB>>10)
}

// watchPeakMemory polls a child process's peak resident memory. When the child exits, watchPeakMemory sends the result, in KiB.
// Polling is needed because the figure from Wait would include the parent's memory at the time of the fork.
func watchPeakMemory(pid int) <-chan int64 {
	result := make(chan int64, 1)
	go func() {
		var peakKiB int64
		for range time.Tick(20 * time.Millisecond) {
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
			_, line, running := strings.Cut(string(status), "VmHWM:")
			if !running {
				break
			}
			_, _ = fmt.Sscan(line, &peakKiB)
		}
		result <- peakKiB
	}()
	return result
}

func (c *benchCountry) killAfterAudit(p *program) {
	audit := c.command(p)
	mustSucceed(audit.Start())
	defer audit.Wait()
	defer audit.Process.Kill()

	dir := rogue.Must(witness.MakeLogDir(p.data, c.Origin))
	testkit.RetryUntilOKWithin(c, time.Hour, testkit.ConditionAsErrorFunc("the end of the audit", func() bool {
		stored, _ := readStoredLog(dir)
		return stored.size == c.view.Size
	}))
}

func (c *benchCountry) stateBytes(p *program) (total int64) {
	dir := rogue.Must(witness.MakeLogDir(p.data, c.Origin))
	for _, entry := range rogue.Must(os.ReadDir(dir.FilePath(stateDir))) {
		total += rogue.Must(entry.Info()).Size()
	}
	return total
}

// liveHeap runs an in-process auditor on p's data directory, and returns its live heap size and the number of subjects.
func (c *benchCountry) liveHeap(p *program) (bytes int64, subjects int) {
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // a second GC empties the sync.Pools
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}

	c.publish()
	config := c.config
	config.Data = p.data
	config.Trust = rogue.Must(proof.ParseLogs([]byte("log " + c.VerifierKey())))
	before := heap()
	a := New(config)
	defer a.Close()
	mustSucceed(a.AuditPublishedCheckpoints(c.Context()))
	return heap() - before, a.Progress().Subjects
}
