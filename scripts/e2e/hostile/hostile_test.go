//go:build e2e && linux

// Package hostile runs a registry of three real nodes, and measures the latency and errors that an honest client sees. It then
// repeats the measurement while thousands of hostile clients of every kind attack the nodes.
//
// honest_test.go is the measured client, and attack_test.go runs the hostile clients. sorts_test.go lists their kinds, and
// data_test.go creates the data that they request.
package hostile

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// The defaults run few clients for a short time, so their latencies are not meaningful. scripts/bench/README.md has the flags for
// a full-size run.
var (
	clients   = flag.Int("clients", 1500, "hostile clients at a time, of all sorts together")
	addresses = flag.Int("addresses", 250, "network addresses that they come from, up to 60000")
	duration  = flag.Duration("d", 20*time.Second, "how long they are there")
	calm      = flag.Duration("calm", 5*time.Second, "how long the honest client is measured alone before")
	memory    = flag.Int64("memory", 1024, "MiB that a node may take at most")
	slowdown  = flag.Float64("slower", 1000, "how many times its time alone the 99th percentile of the honest client may be")
	only      = flag.String("only", "", "sorts of hostile clients, by commas; by default: "+strings.Join(names(sorts), ", "))
)

// startTimeout is how long the registry may take to start and become ready.
const startTimeout = 2 * time.Minute

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == argAttack {
		if err := attack(context.Background(), os.Stdin, os.Stdout); err != nil {
			log.Fatal(err)
		}
		return
	}

	defer proc.RemoveBinaries()
	m.Run()
}

// The honest client must see no errors and no large slowdown, the leader must not change, and no node may exceed its memory
// limit.
func TestHonestClientIsServedDuringAttack(t *testing.T) {
	testkit.SkipIfShort(t)
	chosen := chosenSorts(t)
	if *clients < len(chosen) || *addresses < 1 || *addresses > 60_000 || min(*duration, *calm) <= 0 {
		t.Fatalf("expected -clients at least %d, -addresses 1 to 60000, -d and -calm above 0", len(chosen))
	}

	ctx := t.Context()
	s := sitetest.NewWithDefaultSettings(t, sitetest.BinaryPath(t))
	// As in production, requests are rate limited (here also on loopback), and the Raft log has its default size.
	f := fleet.New(s, fleet.Config{Env: []string{"DCANN_LIMIT_LOOPBACK=true", "DCANN_REQUESTS_PER_SECOND=0", "DCANN_LOG_BYTES=0"}})
	h, ids, err := prepare(ctx, f)
	s.Must(err)

	// A real honest client has its own machine, so raise this process's priority. The nodes are already running, so they do not
	// inherit the higher priority.
	if err := sitetest.SetNiceness(-10); err != nil {
		t.Logf("the honest client waits for a processor like all others, which counts as time of the nodes: %v", err)
	}
	t.Logf("the honest client alone, for %v", *calm)
	alone, err := h.measure(ctx, *calm, t.Logf)
	s.Must(err)

	_, before := f.LeaderAndTerm(ctx)
	t.Logf("beside %d hostile clients from %d addresses, for %v", *clients, *addresses, *duration)
	attackers, err := startAttack(ctx, f, ids, chosen)
	s.Must(err)
	beside, err := h.measure(ctx, *duration, t.Logf)
	done, failure := attackers.stop()
	s.Must(errors.Join(err, failure))

	_, after := f.LeaderAndTerm(ctx)
	s.Must(report(t.Output(), f, done, alone, beside, after-before))
}

// chosenSorts returns the kinds of hostile client that -only selects, or all kinds.
func chosenSorts(t *testing.T) []string {
	all := names(sorts)
	if *only == "" {
		return all
	}

	chosen := strings.Split(*only, ",")
	for _, name := range chosen {
		if !slices.Contains(all, name) {
			t.Fatalf("-only %q: expected some of %s", name, strings.Join(all, ", "))
		}
	}
	return chosen
}

func names(sorts []sort) (names []string) {
	for _, s := range sorts {
		names = append(names, s.name)
	}
	return names
}

// prepare starts the three voters, fills them with data, and creates the honest client, whose IP address no hostile client
// shares.
func prepare(ctx context.Context, f *fleet.Fleet) (*honest, []registry.ID, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()

	h := new(honest)
	var urls []string
	for _, n := range f.VoterNodes() {
		if err := n.Start(); err != nil {
			return nil, nil, err
		}
		c, err := client.New(n.URL(), client.Options{})
		if err != nil {
			return nil, nil, err
		}
		h.clients = append(h.clients, c)
		urls = append(urls, n.URL())
	}

	for _, n := range f.VoterNodes() {
		for !n.IsReady(ctx) {
			if !timeutil.Sleep(ctx, 50*time.Millisecond) {
				return nil, nil, fmt.Errorf("%s is not ready after %v: see %s", n.Name, startTimeout, n.LogFile())
			}
		}
	}

	all, err := client.New(strings.Join(urls, ","), client.Options{Retry: startTimeout})
	if err != nil {
		return nil, nil, err
	}
	defer all.Close()
	h.ids, err = fill(ctx, all)
	return h, h.ids, err
}

// The function report prints the table of results, and returns an error that lists every failed expectation.
func report(out io.Writer, f *fleet.Fleet, done attackReport, alone, beside figures, terms uint64) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\talone\tbeside %d hostile clients\n", *clients)
	fmt.Fprintf(w, "reads\t%d\t%d\n", alone.reads, beside.reads)
	fmt.Fprintf(w, "a read, 99th percentile\t%v\t%v\n", alone.read.Round(time.Microsecond), beside.read.Round(time.Microsecond))
	fmt.Fprintf(w, "writes\t%d\t%d\n", alone.writes, beside.writes)
	fmt.Fprintf(w, "a write, 99th percentile\t%v\t%v\n", alone.write.Round(time.Microsecond), beside.write.Round(time.Microsecond))
	fmt.Fprintf(w, "refused\t%d\t%d\n", len(alone.refused), len(beside.refused))
	fmt.Fprintf(w, "changes of leader\t\t%d\n", terms)

	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	for _, n := range f.VoterNodes() {
		most, err := n.PeakMemoryBytes()
		if err != nil {
			return err
		}
		fmt.Fprintf(w, "most memory of %s\t\t%d MiB\n", n.Name, most>>20)
		if most > *memory<<20 {
			bad("%s took %d MiB of memory: expected at most %d", n.Name, most>>20, *memory)
		}
		if ends := n.UnexpectedExitCounts(); len(ends) > 0 {
			bad("%s ended by itself: %v", n.Name, ends)
		}
	}

	fmt.Fprint(w, "\nhostile clients\tclients\tconnections\topen at the end\tanswered\tread\n")
	for _, d := range done.Sorts {
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d KiB\n", d.Name, d.Clients, d.Opened, d.Open, d.Answered, d.Received>>10)
		if d.Opened < int64(d.Clients) {
			bad("%q: %d hostile clients made only %d connections, so they got too little processor time to attack", d.Name, d.Clients, d.Opened)
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}

	if terms > 0 {
		bad("the leader lost its leadership")
	}
	if n := done.Taken; n > 0 {
		bad("%d forged operations were acknowledged", n)
	}
	if refused := append(alone.refused, beside.refused...); len(refused) > 0 {
		bad("the honest client was refused %d times, first with: %w", len(refused), refused[0])
	}
	if slower := float64(beside.read) / float64(alone.read); slower > *slowdown {
		bad("a read took %.1f times as long as alone: expected at most %g", slower, *slowdown)
	}
	if slower := float64(beside.write) / float64(alone.write); slower > *slowdown {
		bad("a write took %.1f times as long as alone: expected at most %g", slower, *slowdown)
	}
	return errors.Join(errs...)
}
