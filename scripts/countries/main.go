// Countries runs a network of countries with a resolver, as real processes. It attacks the network, or
// measures it.
//
//	go run ./scripts/countries -d 15m       as root: chaos in network namespaces
//	go run ./scripts/countries -bench       the figures of the resolver, on loopback
//	go run ./scripts/countries -cold 5      five cold batches: the medians of their time and processor time, in seconds
//
// In the chaos run, three countries of three nodes each witness each other. People change their passports and
// move them, while cables are cut, processes are killed, and one country lies. Each answer of the resolver is
// held against what the people have signed. Routine things happen too: cosigners stop, keys rotate, policies
// change, a country is restored, and a fourth one leaves. A company reads at a gate under grants that come and go.
//
// The exit code is 1 after a wrong answer, a stale one without its mark, a lie that was not caught, a read after a
// revocation, or a refusal without an excuse (see excuses.go). The directory with all logs then stays.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"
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
		err = withNetwork(ctx, false, *binary, func(n *network) { coldBatches(n, max(*passports, 10), *cold) })
	case *measure:
		err = withNetwork(ctx, false, *binary, func(n *network) { bench(n, *passports, *round) })
	default:
		err = withNetwork(ctx, true, *binary, func(n *network) { chaos(n, *length, *seed) })
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "countries:", err)
		os.Exit(1)
	}
}
