//go:build e2e && linux

// Package traffic measures one node under realistic user traffic: single writes, and strand removals that the node must erase.
package traffic

import (
	"flag"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/scripts/bench/internal/measure"
	"github.com/dcann/dcann/scripts/bench/internal/population"
)

const (
	writeRate = 20 // single writes a second

	kilobyte = 1e3
	megabyte = 1e6
)

// -dir and -other-dir are copies of a registry that scripts/bench/kept.sh has grown. The run modifies them.
var (
	dir          = flag.String("dir", "", "a copy of a grown registry")
	otherProgram = flag.String("other", "", "the absolute path of the dcann to compare with")
	otherDir     = flag.String("other-dir", "", "a second copy, for that program")
	memoryMiB    = flag.Int64("memory", 0, "each node's memory limit in MiB; 0: none")
	rounds       = flag.Int("rounds", 5, "the rounds of the comparison")
	duration     = flag.Duration("duration", 16*time.Minute, "how long the row writes takes")
)

// run holds the state of one sub-benchmark.
type run struct {
	b          *testing.B
	node       *measure.Node
	grown      *population.Population
	otherGrown *population.Population // set only in the sub-benchmark "compare"
}

// BenchmarkTraffic prints rows of a Markdown table. "scripts/bench.sh --traffic" runs one sub-benchmark at a time, each on a
// fresh copy of the registry.
func BenchmarkTraffic(b *testing.B) {
	defer proc.RemoveBinaries()
	if *dir == "" || *rounds < 1 {
		b.Fatal("give -dir and -rounds, as scripts/bench.sh --traffic does")
	}

	b.Run("writes", onNode((*run).singleWrites))
	b.Run("growth", onNode((*run).growth))
	b.Run("erasure", onNode((*run).erasure))
	b.Run("compare", onNode((*run).compare))
}

func onNode(row func(*run) error) func(*testing.B) {
	return func(b *testing.B) {
		grown, err := population.Load(filepath.Join(*dir, "population"))
		if err != nil {
			b.Fatalf("%v: grow the registry anew, in an empty directory", err)
		}

		s := sitetest.NewWithDefaultSettings(b, sitetest.BinaryPath(b))
		s.Must(row(&run{b: b, grown: grown, node: measure.StartNode(s, *dir, *memoryMiB)}))
	}
}

func report(what, target, measured, details string) {
	fmt.Printf("| %s | %s | %s | %s |\n", what, target, measured, details)
}
