// Traffic measures one node under the traffic of people: single writes, and removals that the node must erase.
// scripts/bench.sh --traffic runs it for each row.
//
//	traffic -dcann PROGRAM -dir DIR [-other PROGRAM -other-dir DIR] [-memory MIB] [-rounds N] [-duration TIME] ROW
//
// Each DIR is a copy of a registry that scripts/bench/kept.sh has grown; the run changes it. Traffic prints rows of a Markdown table.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/dcann/dcann/scripts/bench/internal/measure"
	"github.com/dcann/dcann/scripts/bench/internal/population"
)

const (
	writeRate = 20 // single writes a second

	kilobyte = 1e3
	megabyte = 1e6
)

// run is one measurement.
type run struct {
	program, dir           string
	otherProgram, otherDir string
	memoryMiB              int64
	rounds                 int
	duration               time.Duration

	node       *measure.Node
	grown      *population.Population
	otherGrown *population.Population // only in the row compare
}

var rows = map[string]func(*run) error{
	"writes":  (*run).singleWrites,
	"growth":  (*run).growth,
	"erasure": (*run).erasure,
	"compare": (*run).compare,
}

func main() {
	var r run
	flag.StringVar(&r.program, "dcann", "", "the program to measure")
	flag.StringVar(&r.dir, "dir", "", "a copy of a grown registry")
	flag.StringVar(&r.otherProgram, "other", "", "the program to compare it with")
	flag.StringVar(&r.otherDir, "other-dir", "", "a second copy, for that program")
	flag.Int64Var(&r.memoryMiB, "memory", 0, "each node's memory limit in MiB; 0: none")
	flag.IntVar(&r.rounds, "rounds", 5, "the rounds of the comparison")
	flag.DurationVar(&r.duration, "duration", 16*time.Minute, "how long the row writes takes")
	flag.Parse()
	row := rows[flag.Arg(0)]
	if r.program == "" || r.dir == "" || row == nil || r.rounds < 1 {
		flag.Usage()
		os.Exit(2)
	}

	log.SetFlags(log.Ltime)
	if err := r.measure(row); err != nil {
		log.Fatal(err)
	}
}

func (r *run) measure(row func(*run) error) (err error) {
	r.grown, err = population.Load(filepath.Join(r.dir, "population"))
	if err != nil {
		return fmt.Errorf("%w: grow the registry anew, in an empty directory", err)
	}
	r.node, err = measure.StartNode(r.program, r.dir, r.memoryMiB)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.node.Close()) }()

	if err := row(r); err != nil {
		return fmt.Errorf("%w\n%s", err, r.node.Process.Report())
	}
	return nil
}

func report(what, target, measured, details string) {
	fmt.Printf("| %s | %s | %s | %s |\n", what, target, measured, details)
}
