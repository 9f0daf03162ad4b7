//go:build unix

package gate_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/apps/storage/dir"
)

// These benchmarks alternate between two cases and compare them. Run them with -benchtime 1x. scripts/bench/README.md has the
// thresholds.

// costs holds the measurements of one case, keyed by unit.
type costs map[string][]float64

// exactProcessorTime returns the process's CPU time like processorTime, but with microsecond resolution.
func exactProcessorTime() time.Duration {
	var u syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// The method measure runs the given function, and records that function's CPU time, wall time and allocations.
func (c costs) measure(work func()) {
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	began := time.Now()
	used := exactProcessorTime()

	work()

	c["cpu-ms"] = append(c["cpu-ms"], (exactProcessorTime()-used).Seconds()*1000)
	c["wall-ms"] = append(c["wall-ms"], time.Since(began).Seconds()*1000)
	runtime.ReadMemStats(&after)
	c["allocated-KiB"] = append(c["allocated-KiB"], float64(after.TotalAlloc-before.TotalAlloc)/1024)
}

// reportRatios reports each median of the first case, and the ratio of the second case's median to the first's.
func reportRatios(b *testing.B, cases [2]costs) {
	median := func(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }
	for unit, base := range cases[0] {
		b.ReportMetric(median(base), unit)
		b.ReportMetric(median(cases[1][unit])/median(base), "x-"+unit)
	}
}

// oldVault is a stopped gate with a backup and a long journal. The journal records deletions by all customers, and the erasure of
// one customer in a thousand.
type oldVault struct {
	*scene
	backup []byte
	erased int // the number of erased customers
}

func newOldVault(b *testing.B, customers, deletions int) oldVault {
	s := sceneIn(gatetest.New(b), func(c *gate.Config) { c.Revocations = filepath.Join(b.TempDir(), "journal") })
	g := s.vault.Gate
	var backup bytes.Buffer
	s.noError(g.StopBackground(b.Context()))
	s.noError(g.AddCustomers(b.Context(), customers, 0, nil))
	s.noError(g.WriteBackup(b.Context(), &backup, false))
	s.noError(g.Close())

	journal := must(os.OpenFile(s.vault.Config.Revocations, os.O_WRONLY|os.O_APPEND, 0))
	out := bufio.NewWriter(journal)
	for i := range deletions {
		must(out.WriteString(gate.DeletionJournalLine(i%customers, fmt.Sprint("old-", i))))
	}
	erased := 0
	for i := 0; i < customers; i += 1000 {
		must(out.WriteString(gate.EraseJournalLine(i)))
		erased++
	}
	s.noError(out.Flush())
	s.noError(journal.Close())
	return oldVault{s, backup.Bytes(), erased}
}

// The method restore loads the backup and the journal into a new store, and returns the store's path.
func (v oldVault) restore() string {
	path := filepath.Join(v.TempDir(), "rows")
	rows := must(boltdb.Open(path))
	defer rows.Close()
	journal := must(os.Open(v.vault.Config.Revocations))
	defer journal.Close()

	done := must(gate.Restore(v.Context(), bytes.NewReader(v.backup), rows, nil, gate.RestoreOptions{Journals: []io.Reader{journal}}))
	v.equal("replayed", done.Replayed, v.erased)
	return path
}

// BenchmarkOldGateRestore compares the cost of restoring a vault with that of restoring a vault ten times as large.
func BenchmarkOldGateRestore(b *testing.B) {
	customers := benchSize(10_000, 100)
	vaults := [2]oldVault{newOldVault(b, customers, 10*customers), newOldVault(b, 10*customers, 100*customers)}
	cases := [2]costs{{}, {}}
	for range 3 {
		for i, v := range vaults {
			cases[i].measure(func() { v.restore() })
		}
	}
	reportRatios(b, cases)
}

// BenchmarkOldGateFirstStart compares the first start after a restore with the next one.
func BenchmarkOldGateFirstStart(b *testing.B) {
	v := newOldVault(b, 1000, benchSize(1_000_000, 1000))
	restored := must(os.ReadFile(v.restore()))
	ordinary := costs{}
	first := costs{}

	for range rounds {
		path := filepath.Join(b.TempDir(), "rows")
		v.noError(os.WriteFile(path, restored, 0o600))
		c := v.vault.Config
		c.Rows = must(boltdb.Open(path))

		for _, start := range []costs{first, ordinary} {
			var g *gate.Gate
			start.measure(func() {
				g = must(gate.New(b.Context(), c))
				warningsOf(g.ReadinessChecks(b.Context()))
			})
			v.noError(g.Close())
		}
		v.noError(c.Rows.Close())
	}
	reportRatios(b, [2]costs{ordinary, first})
}

// vaultWithFiles returns a gate whose customers have 100 files each.
func vaultWithFiles(b *testing.B, files int) *gate.Gate {
	root := b.TempDir()
	blobs := must(dir.Open(root))
	b.Cleanup(func() { blobs.Close() })
	s := sceneIn(gatetest.New(b), func(c *gate.Config) {
		c.Blobs = blobs
		c.Revocations = filepath.Join(b.TempDir(), "journal")
	})
	s.noError(s.vault.Gate.StopBackground(b.Context()))

	// The blobs are hard links to a few empty files, which is much faster to set up.
	original := ""
	s.noError(s.vault.Gate.AddCustomers(b.Context(), files/100, 100, func(name string) {
		path := filepath.Join(root, name[:1], name)
		if os.Link(original, path) != nil { // no original exists yet, or the original has too many hard links
			original = path
			s.noError(os.WriteFile(path, nil, 0o600))
		}
	}))
	return s.vault.Gate
}

// BenchmarkOldGateErase compares the cost of "dcann gate customer erase" at gates with 5,000 and 500,000 files.
func BenchmarkOldGateErase(b *testing.B) {
	gates := [2]*gate.Gate{vaultWithFiles(b, benchSize(5000, 1000)), vaultWithFiles(b, benchSize(500_000, 2000))}
	cases := [2]costs{{}, {}}
	for customer := range rounds {
		for i, g := range gates {
			cases[i].measure(func() {
				must(g.CustomerManager().Get(b.Context(), gate.CustomerID(customer)))
				must(g.CustomerManager().BeginErase(b.Context(), gate.CustomerID(customer)))
			})
		}
	}
	reportRatios(b, cases)
}
