// Steady measures one node under sustained load, with its memory limited. scripts/bench.sh --size runs it for each size.
//
//	steady -dcann PROGRAM -dir DIR -size PASSPORTS [-memory MIB] [-rounds N] [-duration TIME]
//
// DIR is a copy of a registry that scripts/bench/kept.sh has grown; the run changes it. Steady prints a line of titles and a
// line of figures, separated by tabs. It observes the node only from outside, so it can measure any release.
//
// A round of writes ends when the node has finished the compactions that they caused. So no round leaves work to the next, and
// a rate is one that the compactions keep pace with. Rounds count only once their cost has stopped rising.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/scripts/bench/internal/population"
)

const (
	maxRound      = 100_000 // writes
	maxWarmRounds = 10

	// The rates, per second, at which the latency of lookups is measured.
	lookupRate = 2000
	writeRate  = 400
)

// run is one measurement of a registry.
type run struct {
	size     int
	rounds   int
	duration time.Duration

	node  *node
	grown *population.Population

	titles  []string
	figures []string
}

func main() {
	var r run
	program := flag.String("dcann", "", "the program to measure")
	dir := flag.String("dir", "", "a copy of a grown registry")
	memory := flag.Int64("memory", 0, "the node's memory limit in MiB; 0: none")
	flag.IntVar(&r.size, "size", 0, "how many passports the registry has")
	flag.IntVar(&r.rounds, "rounds", 3, "how many rounds of each measurement count")
	flag.DurationVar(&r.duration, "duration", 10*time.Second, "how long a round of lookups takes")
	flag.Parse()
	if *program == "" || *dir == "" || min(r.size, r.rounds) < 1 {
		flag.Usage()
		os.Exit(2)
	}

	log.SetFlags(log.Ltime)
	if err := r.measure(*program, *dir, *memory); err != nil {
		log.Fatal(err)
	}
	fmt.Println(strings.Join(r.titles, "\t"))
	fmt.Println(strings.Join(r.figures, "\t"))
}

func (r *run) measure(program, dir string, memoryMiB int64) (err error) {
	r.grown, err = population.Load(filepath.Join(dir, "population"))
	if err != nil {
		return fmt.Errorf("%w: grow the registry anew, in an empty directory", err)
	}
	r.node, err = startNode(program, dir, memoryMiB)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.node.close()) }()

	r.report("passports", float64(r.size))
	r.report("memory limit, MiB", float64(r.node.memoryMiB))
	for _, step := range []func() error{r.creates, r.changes, r.lookups, r.lookupsBesideWrites, r.restarts} {
		if err := step(); err != nil {
			return fmt.Errorf("%w\n%s", err, r.node.process.Report())
		}
	}
	return nil
}

func (r *run) report(title string, figure float64) {
	log.Printf("  %s: %.0f", title, figure)
	r.titles = append(r.titles, title)
	r.figures = append(r.figures, strconv.FormatFloat(figure, 'f', 0, 64))
}

func (r *run) reportWrites(kind string, c cost) {
	r.report(kind+"s a second", float64(c.writes)/c.elapsed.Seconds())
	r.report(kind+", µs", c.each(c.processor.Microseconds()))
	r.report(kind+", bytes to the Raft log", c.each(c.logBytes))
	r.report(kind+", bytes to tables", c.each(c.tableBytes))
}

// roundSize returns the number of writes in a round: few enough that a small registry stays small.
func (r *run) roundSize() int { return min(maxRound, r.size/5+1) }

// creates reports the mean of the rounds. A median would hide the large compactions, which only some rounds have.
func (r *run) creates() error {
	passports := r.size
	round := func() (cost, error) {
		people, err := population.New(r.grown.Country, r.grown.Provider, r.roundSize())
		if err != nil {
			return cost{}, err
		}
		passports += people.Size
		return r.node.write(people.Size, func(i int) []byte { return people.Passport(i).Create() })
	}

	var previous cost
	for range maxWarmRounds {
		c, err := round()
		if err != nil {
			return err
		}
		if c.tableBytes <= previous.tableBytes*11/10 {
			break
		}
		previous = c
	}

	var total cost
	for range r.rounds {
		c, err := round()
		if err != nil {
			return err
		}
		total.add(c)
	}
	r.reportWrites("create", total)

	tables, err := r.node.tableSizes()
	if err != nil {
		return err
	}
	r.report("disk, bytes a passport", float64(sum(tables))/float64(passports))
	return nil
}

// changes replaces a key of passports that are spread over the whole state.
func (r *run) changes() error {
	count := min(r.roundSize(), r.grown.Size)
	distance := r.grown.Size / count
	c, err := r.node.write(count, func(i int) []byte { return r.grown.Passport(i * distance).Change() })
	if err != nil {
		return err
	}
	r.reportWrites("change", c)
	return nil
}

// lookups resolves random passports as fast as the node answers.
func (r *run) lookups() error {
	var rates, micros []float64
	for range r.rounds {
		before, err := r.node.usage()
		if err != nil {
			return err
		}
		result, err := r.node.bench("resolve", "--ids", r.node.path("ids"), "--conns", 32, "--duration", r.duration)
		if err != nil {
			return err
		}
		after, err := r.node.usage()
		if err != nil {
			return err
		}

		used := after.processor - before.processor
		rates = append(rates, result.PerSecond)
		micros = append(micros, float64(used.Microseconds())/max(result.Requests, 1))
	}

	r.report("lookups a second", median(rates))
	r.report("lookup, µs", median(micros))
	return nil
}

// lookupsBesideWrites measures latency in one long round, so that flushes and compactions fall into it.
func (r *run) lookupsBesideWrites() error {
	duration := time.Duration(r.rounds) * r.duration
	people, err := population.New(r.grown.Country, r.grown.Provider, int(writeRate*duration.Seconds()))
	if err != nil {
		return err
	}

	var writer errgroup.Group
	writer.Go(func() error { return r.node.createAtRate(people, writeRate) })
	result, err := r.node.bench("resolve", "--ids", r.node.path("ids"), "--rate", lookupRate, "--duration", duration)
	writeErr := writer.Wait()
	if err := errors.Join(err, writeErr); err != nil {
		return err
	}

	r.report("lookup beside writes, median µs", result.P50Micros)
	r.report("lookup beside writes, p99 µs", result.P99Micros)
	return nil
}

// restarts kills a node that has writes to replay, and measures the time until it serves again.
func (r *run) restarts() error {
	var millis []float64
	for range r.rounds {
		people, err := population.New(r.grown.Country, r.grown.Provider, min(r.roundSize(), 5000))
		if err != nil {
			return err
		}
		if err := r.node.submitAll(people.Size, func(i int) []byte { return people.Passport(i).Create() }); err != nil {
			return err
		}

		r.node.process.Close()
		began := time.Now()
		if err := r.node.start(); err != nil {
			return err
		}
		millis = append(millis, float64(time.Since(began).Milliseconds()))
	}

	r.report("restart, ms", median(millis))
	return nil
}

func median(values []float64) float64 {
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
