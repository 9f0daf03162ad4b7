// Countries runs a network of countries with a resolver, as real processes. It attacks the network, or
// measures it.
//
//	go run ./scripts/countries -d 15m       as root: chaos in network namespaces
//	go run ./scripts/countries -bench       the figures of the resolver, on loopback
//	go run ./scripts/countries -cold 5      five cold batches: the medians of their time and processor time, in seconds
//
// The exit code is 1 if the run fails. scripts/e2e/countries says what it checks.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/dcann/dcann/scripts/e2e/countries"
)

func main() {
	length := flag.Duration("d", 2*time.Minute, "how long the events go on; each kind happens at least once")
	seed := flag.Uint64("seed", uint64(time.Now().UnixNano()), "decides the order of the events")
	measure := flag.Bool("bench", false, "measure instead")
	passports := flag.Int("n", 10_000, "with -bench or -cold: passports in all ten countries")
	round := flag.Duration("round", 2*time.Second, "with -bench: how long each of five rounds of a comparison lasts")
	binary := flag.String("binary", "", "the dcann to run (default: a build of this tree)")
	cold := flag.Int("cold", 0, "measure only so many cold batches")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	var err error
	switch {
	case *cold > 0:
		err = countries.ColdBatches(ctx, *binary, *passports, *cold)
	case *measure:
		err = countries.Bench(ctx, *binary, *passports, *round)
	default:
		err = countries.Chaos(ctx, *binary, *length, *seed)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "countries:", err)
		os.Exit(1)
	}
}
