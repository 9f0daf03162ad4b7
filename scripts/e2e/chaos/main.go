// Chaos runs a registry of three voting nodes and a read replica as real processes. Clients write and read at
// all of them. Meanwhile chaos kills, freezes and cuts off nodes, and fills their disks. Then it judges what
// the clients saw:
//
//   - Was every passport linearizable?
//   - Was anything lost that had been acknowledged?
//   - Was anything refused that was right?
//   - Did any client miss its own write?
//
// scripts/chaos.sh runs it. These are its parts. Each uses only the parts above it:
//
//	check    judges histories; pure
//	load     the clients
//	fleet    the processes, their cables and disks
//	nemesis  the faults
//	chaos    one run, from the first start to the summary (run.go), and its report (report.go)
//
// The nodes run a binary that is built with the tag chaos. Its clock can be set wrong, and guards of the
// registry can be taken out. A harness that finds nothing may itself be broken. So a run without a guard
// (--guards-off) must find a violation (--expect-violation).
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/dcann/dcann/scripts/e2e/chaos/nemesis"
)

const usage = `usage: scripts/chaos.sh [flags]

Starts three voting nodes and a read replica, lets clients work on them while faults are
injected, judges what the clients saw, and prints a summary. The exit code is 1 if the
registry did anything wrong, or if too little was tried to tell.

  scripts/chaos.sh -d 3m                         on loopback: processes, members, data and clocks, not cables and disks
  sudo scripts/chaos.sh -d 1h -netns             all faults, each node with a network and a disk of its own
  scripts/chaos.sh -d 2m -guards-off confirm -expect-violation    a seeded bug, which must be found
  sudo scripts/chaos.sh -netns -sick all         lasting faults, one at a time, with the longest pause for each

Kinds of faults: %s.

Health faults: %s.
Each strikes the leader and then a follower; NAME/leader or NAME/follower plays one of the two. It is
healed only after the registry has made and proved a write. In the scene busy, healthy nodes work
under full load beside busy loops, and no leader may hand over for its fitness.

`

// options are the values of the flags.
type options struct {
	duration    time.Duration
	seed        uint64
	netns       bool
	guardsOff   string
	expect      bool
	keep        string
	binary      string
	rate        float64
	desks       int
	kinds       []nemesis.Kind
	scenes      []scene
	hold        time.Duration
	goOn        bool
	minWrites   int
	minFaults   int
	stdout, err io.Writer
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run is main without globals. It returns the exit code: 0 if all is well, 1 after a violation or a failure,
// 2 for wrong usage.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	o, err := parse(args, stderr)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return 0
	case err != nil:
		fmt.Fprintln(stderr, "chaos:", err)
		return 2
	}

	o.stdout = stdout
	o.err = stderr
	if err := chaos(ctx, o); err != nil {
		fmt.Fprintln(stderr, "chaos:", err)
		return 1
	}
	return 0
}

func parse(args []string, stderr io.Writer) (options, error) {
	var o options
	var kinds, unhealthy string
	f := flag.NewFlagSet("chaos", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.Usage = func() {
		fmt.Fprintf(stderr, usage, strings.Join(names(nemesis.Kinds()), ", "), healthFaultNames())
		f.PrintDefaults()
	}

	f.DurationVar(&o.duration, "d", time.Minute, "how long faults are injected; up to three minutes more while a kind of fault is missing")
	f.Uint64Var(&o.seed, "seed", uint64(time.Now().UnixNano()), "of the plan of faults; the same seed gives the same plan")
	f.BoolVar(&o.netns, "netns", false, "a network namespace and a file system for each node; needs root")
	f.StringVar(&o.guardsOff, "guards-off", "", "guards of the registry to take out: some of confirm, flush and fsync, by commas")
	f.BoolVar(&o.expect, "expect-violation", false, "succeed only if a violation is found")
	f.StringVar(&o.keep, "keep", "", "new directory for logs and histories, kept whatever comes out; without it they are kept on failure only")
	f.StringVar(&o.binary, "binary", "", "the dcann to test, instead of building it; clocks are wrong only if it was built with -tags chaos")
	f.Float64Var(&o.rate, "rate", 400, "calls of all clients a second")
	f.IntVar(&o.desks, "desks", 32, "passports that are worked on at a time, each by three clients")
	f.StringVar(&kinds, "faults", "", "kinds of faults, by commas, with - for spaces; all that are possible if empty")
	f.StringVar(&unhealthy, "sick", "", "play these health faults, by commas, or all, in place of -d and -faults; needs -netns")
	f.DurationVar(&o.hold, "hold", 20*time.Second, "how long each scene of -sick lasts at least")
	f.BoolVar(&o.goOn, "go-on", false, "go on after the first violation")
	f.IntVar(&o.minWrites, "min-writes", -1, "acknowledged writes below which the run proves nothing; -1: five for each second")
	f.IntVar(&o.minFaults, "min-faults", 1, "faults of each kind below which the run proves nothing")

	if err := f.Parse(args); err != nil {
		return o, err
	}
	outOfRange := o.duration <= 0 || o.rate <= 0 || o.desks < 1
	if f.NArg() > 0 || outOfRange {
		return o, errors.New("expected flags only, -d, -rate and -desks above 0: see -h")
	}

	var err error
	if o.scenes, err = parseScenes(unhealthy); err != nil {
		return o, err
	}
	if o.scenes != nil {
		if !o.netns || kinds != "" {
			return o, errors.New("-sick: expected -netns, and no -faults")
		}
		o.kinds = []nemesis.Kind{}
		o.minWrites = max(o.minWrites, 0) // each scene demands its own write
	}

	if o.minWrites < 0 {
		o.minWrites = int(5 * o.duration.Seconds())
	}
	if o.expect { // the run ends at its first violation
		o.minWrites = 0
		o.minFaults = 0
	}

	if kinds == "" {
		return o, nil
	}
	for name := range strings.SplitSeq(kinds, ",") {
		i := slices.Index(names(nemesis.Kinds()), name)
		if i < 0 {
			return o, fmt.Errorf("-faults %q: expected some of %s", name, strings.Join(names(nemesis.Kinds()), ", "))
		}
		o.kinds = append(o.kinds, nemesis.Kinds()[i])
	}
	return o, nil
}

func names(kinds []nemesis.Kind) []string {
	var names []string
	for _, k := range kinds {
		names = append(names, strings.ReplaceAll(string(k), " ", "-"))
	}
	return names
}
