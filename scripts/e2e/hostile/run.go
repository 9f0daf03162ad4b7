package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// startPatience is how long the registry may take to start and to be ready.
const startPatience = 2 * time.Minute

// trial is one run. It prints the table. Its error says, a line for each reason, why the run failed.
func trial(ctx context.Context, o options) (err error) {
	dir, err := os.MkdirTemp("", "dcann-hostile.")
	if err != nil {
		return err
	}
	failed := true
	defer func() {
		if failed {
			fmt.Fprintf(o.stderr, "hostile: the logs of the nodes are in %s\n", dir)
			return
		}
		err = errors.Join(err, os.RemoveAll(dir))
	}()

	if o.binary == "" {
		o.binary = filepath.Join(dir, "dcann")
		if err := proc.Build(ctx, o.binary, ""); err != nil {
			return err
		}
	}
	f, err := fleet.New(ctx, fleet.Config{
		Binary: o.binary, Dir: dir, Log: slog.New(slog.DiscardHandler),
		// As in production, requests are limited, here also on loopback, and the log has its usual length.
		Env: []string{"DCANN_LIMIT_LOOPBACK=true", "DCANN_REQUESTS_PER_SECOND=0", "DCANN_LOG_BYTES=0"},
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	h, ids, err := prepare(ctx, f)
	if err != nil {
		return err
	}

	say := func(format string, args ...any) { fmt.Fprintf(o.stderr, "hostile: "+format+"\n", args...) }
	if err := prefer(); err != nil {
		say("the honest client waits for a processor like all others, which counts as time of the nodes: %v", err)
	}
	say("the honest client alone, for %v", o.calm)
	alone, err := h.measure(ctx, o.calm, say)
	if err != nil {
		return err
	}

	_, before := f.Leader(ctx)
	say("beside %d hostile clients from %d addresses, for %v", o.clients, o.addresses, o.duration)
	attackers, err := startAttack(ctx, f, ids, o)
	if err != nil {
		return err
	}
	beside, err := h.measure(ctx, o.duration, say)
	done, failure := attackers.stop()
	if err := errors.Join(err, failure); err != nil {
		return err
	}

	_, after := f.Leader(ctx)
	err = report(f, o, done, alone, beside, after-before)
	failed = err != nil
	return err
}

// prepare starts the three voters, fills them with data, and makes the honest client. No hostile client has
// its address.
func prepare(ctx context.Context, f *fleet.Fleet) (*honest, []registry.ID, error) {
	ctx, cancel := context.WithTimeout(ctx, startPatience)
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
		for !n.Ready(ctx) {
			if !timeutil.Sleep(ctx, 50*time.Millisecond) {
				return nil, nil, fmt.Errorf("%s is not ready after %v: see %s", n.Name, startPatience, n.LogFile())
			}
		}
	}

	all, err := client.New(strings.Join(urls, ","), client.Options{Retry: startPatience})
	if err != nil {
		return nil, nil, err
	}
	defer all.Close()
	h.ids, err = fill(ctx, all)
	return h, h.ids, err
}

// report prints the table. Its error says what is wrong.
func report(f *fleet.Fleet, o options, done deeds, alone, beside figures, terms uint64) error {
	w := tabwriter.NewWriter(o.stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\talone\tbeside %d hostile clients\n", o.clients)
	fmt.Fprintf(w, "reads\t%d\t%d\n", alone.reads, beside.reads)
	fmt.Fprintf(w, "a read, 99th percentile\t%v\t%v\n", alone.read.Round(time.Microsecond), beside.read.Round(time.Microsecond))
	fmt.Fprintf(w, "writes\t%d\t%d\n", alone.writes, beside.writes)
	fmt.Fprintf(w, "a write, 99th percentile\t%v\t%v\n", alone.write.Round(time.Microsecond), beside.write.Round(time.Microsecond))
	fmt.Fprintf(w, "refused\t%d\t%d\n", len(alone.refused), len(beside.refused))
	fmt.Fprintf(w, "changes of leader\t\t%d\n", terms)

	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	for _, n := range f.VoterNodes() {
		most, err := n.MostMemory()
		if err != nil {
			return err
		}
		fmt.Fprintf(w, "most memory of %s\t\t%d MiB\n", n.Name, most>>20)
		if most > o.memory<<20 {
			bad("%s took %d MiB of memory: expected at most %d", n.Name, most>>20, o.memory)
		}
		if ends := n.Exits(); len(ends) > 0 {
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
	if slower := float64(beside.read) / float64(alone.read); slower > o.slower {
		bad("a read took %.1f times as long as alone: expected at most %g", slower, o.slower)
	}
	if slower := float64(beside.write) / float64(alone.write); slower > o.slower {
		bad("a write took %.1f times as long as alone: expected at most %g", slower, o.slower)
	}
	return errors.Join(errs...)
}
