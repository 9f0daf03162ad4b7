package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/scripts/bench/internal/measure"
)

const lookupRate = 1000 // a second

// tail has the 99th percentiles of one phase, in milliseconds.
type tail struct{ lookups, writes float64 }

// latency compares the latencies during a pass with those before and after it. It shortens the node's periods until the pass
// takes half the duration. The steps are then closer together than with the defaults, so the ratios are upper bounds.
func (r *run) latency() error {
	speedup, err := r.fitPassInto(r.duration / 2)
	if err != nil {
		return err
	}
	if _, _, err := r.node.Lookups(max(time.Second, r.duration/50)); err != nil { // warms the caches
		return err
	}
	before, err := r.serve(r.duration / 4)
	if err != nil {
		return err
	}

	if err := r.removeStrands(); err != nil {
		return err
	}
	during, err := r.serve(r.duration / 2)
	if err != nil {
		return err
	}
	compacted, err := r.node.Metric("dcann_scrub_compacted_bytes_total")
	if err != nil {
		return err
	}

	if err := r.scrubNow(); err != nil {
		return err
	}
	after, err := r.serve(r.duration / 4)
	if err != nil {
		return err
	}

	pass := fmt.Sprintf("the pass wrote %.0f MB, at %.0f times its default pace", compacted/megabyte, speedup)
	reportTail("lookups", before.lookups, during.lookups, after.lookups, pass)
	reportTail("writes", before.writes, during.writes, after.writes, pass)
	return nil
}

func reportTail(what string, before, during, after float64, pass string) {
	without := (before + after) / 2
	report("p99 of "+what+" during a pass, against without", "≤ 1.5 ×",
		fmt.Sprintf("%.2f ×", during/without),
		fmt.Sprintf("%.1f ms; %.1f before and %.1f after; %s", during, before, after, pass))
}

// fitPassInto restarts the node with periods with which a pass takes this long. It returns how much shorter they are than the defaults.
func (r *run) fitPassInto(duration time.Duration) (speedup float64, err error) {
	stateBytes, err := r.node.StateBytes()
	if err != nil {
		return 0, err
	}
	speedup = max(1, passInterval(stateBytes).Seconds()/2/duration.Seconds())
	shortened := func(d time.Duration) string { return time.Duration(float64(d) / speedup).String() }

	if err := r.node.Close(); err != nil {
		return 0, err
	}
	node, err := measure.StartNode(r.program, r.dir, 0, "--scrub-every", shortened(scrubEvery), "--erase-within", shortened(eraseWithin))
	if err != nil {
		return 0, err
	}
	r.node = node
	return speedup, nil
}

// serve puts lookups and single writes on the node, at fixed rates.
func (r *run) serve(duration time.Duration) (tail, error) {
	duration = max(duration, time.Second)
	var writes []time.Duration
	var writer errgroup.Group
	writer.Go(func() (err error) {
		writes, err = r.changeOneByOne(writesIn(duration))
		return err
	})

	lookups, err := r.node.Bench("resolve", "--ids", r.node.Path("ids"), "--rate", lookupRate, "--duration", duration)
	writeErr := writer.Wait()
	if err := errors.Join(err, writeErr); err != nil {
		return tail{}, err
	}

	slices.Sort(writes)
	return tail{lookups: lookups.P99Micros / 1e3, writes: writes[len(writes)*99/100].Seconds() * 1e3}, nil
}
