//go:build e2e && linux

// Package steady measures one node under sustained load, with the node's memory limited. It observes the node only from outside,
// so it can measure any release.
//
// A round of writes ends when the node has finished the resulting compactions. No round therefore leaves work to the next, and
// compaction can keep up with the measured rate. The rounds run in series. A series is repeated until its cost stops rising, and
// only the last series is reported.
package steady

import (
	"flag"
	"fmt"
	"log"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/scripts/bench/internal/measure"
	"github.com/dcann/dcann/scripts/bench/internal/population"
)

const maxRound = 100_000 // maximum writes per round

var (
	dir      = flag.String("dir", "", "a copy of a registry that scripts/bench/kept.sh has grown; BenchmarkSize changes it")
	memory   = flag.Int64("memory", 0, "the node's memory limit in MiB; 0: none")
	size     = flag.Int("size", 0, "how many passports the registry has")
	rounds   = flag.Int("rounds", 3, "how many rounds of each measurement count")
	duration = flag.Duration("duration", 10*time.Second, "how long a round of lookups takes")
)

func TestMain(m *testing.M) {
	defer proc.RemoveBinaries()
	m.Run()
}

// run holds the state and results of one BenchmarkSize run.
type run struct {
	size     int
	rounds   int
	duration time.Duration

	node    *measure.Node
	grown   *population.Population
	created int // passports that createSeries has added

	titles  []string
	figures []string
}

// BenchmarkSize measures one registry, and prints a table row of titles and a row of figures. "scripts/bench.sh --size" runs it
// for each registry size.
func BenchmarkSize(b *testing.B) {
	if *dir == "" || min(*size, *rounds) < 1 {
		b.Fatal("give -dir, -size and -rounds, as scripts/bench.sh --size does")
	}
	grown, err := population.Load(filepath.Join(*dir, "population"))
	if err != nil {
		b.Fatalf("%v: grow the registry anew, in an empty directory", err)
	}

	s := sitetest.NewWithDefaultSettings(b, sitetest.BinaryPath(b))
	r := &run{size: *size, rounds: *rounds, duration: *duration, grown: grown, node: measure.StartNode(s, *dir, *memory)}
	r.report("passports", float64(r.size))
	r.report("memory limit, MiB", float64(r.node.MemoryMiB))
	for _, step := range []func() error{r.creates, r.changes, r.lookups, r.lookupsBesideWrites, r.restarts} {
		s.Must(step())
	}

	fmt.Printf("| %s |\n| %s |\n", strings.Join(r.titles, " | "), strings.Join(r.figures, " | "))
}

func (r *run) report(title string, figure float64) {
	log.Printf("  %s: %.0f", title, figure)
	r.titles = append(r.titles, title)
	r.figures = append(r.figures, strconv.FormatFloat(figure, 'f', 0, 64))
}

func (r *run) reportWrites(kind string, c measure.WriteCost) {
	r.report(kind+"s a second", float64(c.Writes)/c.Elapsed.Seconds())
	r.report(kind+", µs", c.PerWrite(c.CPUTime.Microseconds()))
	r.report("Ed25519 verification beside the "+kind+"s, µs", c.Reference.MeanVerifyMicros())
	r.report(kind+", bytes to the Raft log", c.PerWrite(c.RaftLogBytes))
	r.report(kind+", bytes to tables", c.PerWrite(c.TableBytes))
}

// roundSize returns the number of writes in a round. It is about a fifth of the registry's size, up to maxRound, so that the
// measurement does not make a small registry large.
func (r *run) roundSize() int { return min(maxRound, r.size/5+1) }

// The method "creates" measures and reports the steady-state cost of creating a passport.
func (r *run) creates() error {
	steady, err := measure.RepeatUntilCostIsSteady(r.createSeries)
	if err != nil {
		return err
	}
	stateBytes, err := r.node.StateSizeOnDisk()
	if err != nil {
		return err
	}

	passports := float64(r.size + r.created)
	r.report("passports after the creates", passports)
	r.reportWrites("create", steady)
	r.report("disk, bytes a passport", float64(stateBytes)/passports)
	return nil
}

// createSeries runs several rounds of creates, and returns their total cost. A median would hide the large compactions, which
// occur only in some rounds.
func (r *run) createSeries() (total measure.WriteCost, err error) {
	for range r.rounds {
		people, err := population.New(r.grown.Country, r.grown.Provider, r.roundSize())
		if err != nil {
			return measure.WriteCost{}, err
		}
		c, err := r.node.MeasureBatchWrites(people.Size, people.SignedCreateOperation)
		if err != nil {
			return measure.WriteCost{}, err
		}

		r.created += people.Size
		total.Add(c)
	}
	return total, nil
}

// The method "changes" measures the cost of replacing a key, for passports that are spread over the whole state. It runs a single
// round, after the passports are created.
func (r *run) changes() error {
	count := min(r.roundSize(), r.grown.Size)
	distance := r.grown.Size / count
	c, err := r.node.MeasureBatchWrites(count, func(i int) []byte { return r.grown.Passport(i * distance).NewReplaceGrantKeyOperation() })
	if err != nil {
		return err
	}
	r.reportWrites("change", c)
	return nil
}

// The method lookups reports the maximum rate and the cost of looking up random passports.
func (r *run) lookups() error {
	var rates, micros, allocated []float64
	for range r.rounds {
		cost, err := r.node.MeasureLookups(r.duration)
		if err != nil {
			return err
		}
		rates = append(rates, cost.PerSecond)
		micros = append(micros, cost.Micros)
		allocated = append(allocated, cost.Allocated)
	}

	r.report("lookups a second", measure.Median(rates))
	r.report("lookup, µs", measure.Median(micros))
	r.report("lookup, bytes allocated", measure.Median(allocated))
	return nil
}

// lookupsBesideWrites measures lookup latency under a fixed load of lookups and writes. It runs one long round, so that the round
// includes compactions.
func (r *run) lookupsBesideWrites() error {
	mixed, err := r.node.MeasureMixedLoad(r.grown, 3*time.Duration(r.rounds)*r.duration)
	if err != nil {
		return err
	}

	r.report("fixed load, lookups a second", mixed.Lookups.PerSecond)
	r.report("fixed load, writes a second", mixed.WritesPerSecond)
	r.report("fixed load, idle CPU in %", mixed.IdlePercent)
	r.report("lookup beside writes, median µs", mixed.Lookups.P50Micros)
	r.report("lookup beside writes, p99 µs", mixed.Lookups.P99Micros)
	return nil
}

// The method restarts kills a node that has writes to replay, and measures the time until the node serves again.
func (r *run) restarts() error {
	var millis []float64
	for range r.rounds {
		people, err := population.New(r.grown.Country, r.grown.Provider, min(r.roundSize(), 5000))
		if err != nil {
			return err
		}
		took, err := r.node.MeasureRestart(people)
		if err != nil {
			return err
		}
		millis = append(millis, float64(took.Milliseconds()))
	}

	r.report("restart, ms", measure.Median(millis))
	return nil
}
