// Hostile runs a registry of three real nodes and measures what an honest client gets. Then it measures the
// same while thousands of hostile clients of every sort attack the nodes. The run fails if
// the honest client is refused or gets much slower, if the leader changes, or if a node uses more memory than
// allowed.
//
// scripts/hostile.sh runs it. run.go is one run, from the first start to the table. honest.go is the client
// that is measured. attack.go runs the hostile clients. Each sort of them is a row in sorts.go, and data.go
// makes the data that they ask for.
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
)

const usage = `usage: scripts/hostile.sh [flags]

Starts three nodes, measures an honest client alone, and then beside hostile clients: such as
connect and say nothing, send half a request, ask for much and read nothing of it, or hang up.
It prints a table. The exit code is 1 if the honest client suffered, if leadership changed, or
if a node took too much memory.

  scripts/hostile.sh                     10,000 hostile clients for ten minutes
  scripts/hostile.sh -n 1000 -d 30s      a short run

`

// options are the values of the flags.
type options struct {
	clients   int
	addresses int
	duration  time.Duration
	calm      time.Duration
	memory    int64 // MiB
	slower    float64
	binary    string
	sorts     []sort
	stdout    io.Writer
	stderr    io.Writer
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	if len(os.Args) == 2 && os.Args[1] == argAttack {
		if err := attack(ctx, os.Stdin, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, "hostile: attack:", err)
			os.Exit(1)
		}
		return
	}
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run is main without globals. It returns the exit code: 0 if all is well, 1 if the registry suffered or the
// run failed, 2 for wrong usage.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	o, err := parse(args, stderr)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return 0
	case err != nil:
		fmt.Fprintln(stderr, "hostile:", err)
		return 2
	}

	o.stdout = stdout
	o.stderr = stderr
	if err := trial(ctx, o); err != nil {
		fmt.Fprintln(stderr, "hostile:", err)
		return 1
	}
	return 0
}

func parse(args []string, stderr io.Writer) (options, error) {
	o := options{sorts: sorts}
	var only string
	f := flag.NewFlagSet("hostile", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.Usage = func() {
		fmt.Fprint(stderr, usage)
		f.PrintDefaults()
	}

	f.IntVar(&o.clients, "n", 10_000, "hostile clients at a time, of all sorts together")
	f.IntVar(&o.addresses, "addresses", 250, "network addresses that they come from, up to 60000")
	f.DurationVar(&o.duration, "d", 10*time.Minute, "how long they are there")
	f.DurationVar(&o.calm, "calm", 30*time.Second, "how long the honest client is measured alone before")
	f.Int64Var(&o.memory, "memory", 1024, "MiB that a node may take at most")
	f.Float64Var(&o.slower, "slower", 5, "how many times its time alone the 99th percentile of the honest client may be")
	f.StringVar(&only, "only", "", "sorts of hostile clients, by commas; all if empty. There are: "+strings.Join(names(sorts), ", "))
	f.StringVar(&o.binary, "binary", "", "the dcann to test, instead of building it")
	if err := f.Parse(args); err != nil {
		return o, err
	}

	if only != "" {
		o.sorts = slices.DeleteFunc(slices.Clone(sorts), func(s sort) bool { return !slices.Contains(strings.Split(only, ","), s.name) })
		if len(o.sorts) != strings.Count(only, ",")+1 {
			return o, fmt.Errorf("-only %q: expected some of %s", only, strings.Join(names(sorts), ", "))
		}
	}

	countsInRange := o.clients >= len(o.sorts) && o.addresses >= 1 && o.addresses <= 60_000
	timesInRange := o.duration > 0 && o.calm > 0
	if f.NArg() > 0 || !countsInRange || !timesInRange {
		return o, fmt.Errorf("expected flags only, -n at least %d, -addresses 1 to 60000, -d and -calm above 0: see -h", len(o.sorts))
	}
	return o, nil
}

func names(sorts []sort) []string {
	var names []string
	for _, s := range sorts {
		names = append(names, s.name)
	}
	return names
}
