// Command aged times lookups, pages and commands for passports of several ages, and prints the rows of scripts/bench.sh --aged.
// The reference of each row is the youngest passport. It needs Linux.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

func main() {
	program := flag.String("dcann", "", "the `program` to measure")
	dir := flag.String("dir", "", "an empty `directory` for the servers' data and the wallets")
	operations := flag.Int("operations", 900, "the length of the longest history")
	rounds := flag.Int("rounds", 3, "each figure is the median of so many rounds")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, &site{program: *program, dir: *dir}, *operations, *rounds)
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, s *site, operations, rounds int) error {
	defer s.close()
	if err := s.start(ctx); err != nil {
		return err
	}

	log.Print("creating the passports")
	passports, err := s.populate(ctx, operations)
	if err != nil {
		return err
	}

	log.Print("measuring")
	heading := "| CPU time in ms, by operations/strands |"
	for _, p := range passports {
		heading += fmt.Sprintf(" %d/%d |", p.operations, p.strands)
	}
	fmt.Println(heading, "last ÷ first |")
	fmt.Println("|" + strings.Repeat(" --- |", len(passports)+2))

	for _, j := range append(s.lookupJobs(), s.commandJobs()...) {
		if err := j.printRow(ctx, passports, rounds); err != nil {
			return fmt.Errorf("%s: %w", j.name, err)
		}
	}
	return nil
}
