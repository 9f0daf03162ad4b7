//go:build linux

// Distance measures resolvers and an auditor that are far from a busy registry. scripts/bench.sh --table runs it for the
// rows distance and follow. It needs root.
//
//	distance -dcann PROGRAM [-other PROGRAM] [-n PASSPORTS] [-rounds N] [-duration TIME] [-idle TIME] PART...
//
// The parts of the row distance are lookups, contact, batch, loss, commands, audit, lossless, loopback and again. Those of
// the row follow are changes, cache, table and polls. Distance prints rows of a Markdown table.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/dcann/dcann/scripts/e2e/distance"
	"github.com/dcann/dcann/scripts/e2e/released"
)

// settings are the flags.
type settings struct {
	program, other string
	passports      int
	rounds         int
	duration       time.Duration
	idle           time.Duration
}

// bench is one part's world. Only its first country is measured, and takes writes.
type bench struct {
	settings
	*distance.World
	country *distance.Country
	company *distance.Site
}

var parts = map[string]func(context.Context, settings) error{
	"lookups":  fromAfar((*bench).uncachedLookups),
	"contact":  fromAfar((*bench).firstLookups),
	"batch":    fromAfar((*bench).coldBatches),
	"loss":     fromAfar((*bench).lossyLines),
	"commands": fromAfar((*bench).commands),
	"lossless": fromAfar((*bench).losslessCosts),
	"audit":    fromAfar((*bench).firstAudits),
	"loopback": inTwoWorlds(compareLookups),
	"again":    inTwoWorlds(compareProvingAgain),

	"changes": fromAfar((*bench).followedChanges),
	"cache":   fromAfar((*bench).followedCache),
	"table":   onLoopback((*bench).freshTables),
	"polls":   inTwoWorlds(comparePolls),
}

// comparing are the parts that need the other program.
var comparing = []string{"commands", "lossless", "loopback", "again", "polls"}

func main() {
	var s settings
	flag.StringVar(&s.program, "dcann", "", "the program to measure")
	flag.StringVar(&s.other, "other", "", "the program to compare it with (default: the last release)")
	flag.IntVar(&s.passports, "n", 100_000, "the passports of the parts audit, cache and table; at least 100")
	flag.IntVar(&s.rounds, "rounds", 5, "the rounds of each measurement")
	flag.DurationVar(&s.duration, "duration", 3*time.Second, "how long a round of lookups takes; at least 1s")
	flag.DurationVar(&s.idle, "idle", 10*time.Minute, "how long the part cache asks for nobody, or table waits; at least 1s")
	flag.Parse()

	unknownPart := slices.ContainsFunc(flag.Args(), func(name string) bool { return parts[name] == nil })
	tooSmall := s.passports < 100 || s.rounds < 1 || min(s.duration, s.idle) < time.Second
	if s.program == "" || flag.NArg() == 0 || unknownPart || tooSmall {
		fmt.Fprintln(os.Stderr, "Give -dcann, and some of the parts", slices.Sorted(maps.Keys(parts)))
		flag.Usage()
		os.Exit(2)
	}

	log.SetFlags(log.Ltime)
	if err := run(s, flag.Args()); err != nil {
		log.Fatal(err)
	}
}

func run(s settings, names []string) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	if slices.ContainsFunc(names, func(name string) bool { return slices.Contains(comparing, name) }) {
		if s.other, err = otherProgram(ctx, s.other); err != nil {
			return err
		}
	}

	for _, name := range names {
		log.Println("  ", name)
		if err := parts[name](ctx, s); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// otherProgram returns the absolute path of the flag -other, or else builds the last release.
func otherProgram(ctx context.Context, given string) (string, error) {
	if given == "" {
		return released.Last().Binary(ctx)
	}
	return filepath.Abs(given)
}

func fromAfar(part func(*bench)) func(context.Context, settings) error {
	return func(ctx context.Context, s settings) error {
		return s.inWorld(ctx, s.program, distance.RoundTrip, part)
	}
}

func onLoopback(part func(*bench)) func(context.Context, settings) error {
	return func(ctx context.Context, s settings) error { return s.inWorld(ctx, s.program, 0, part) }
}

// inTwoWorlds gives each program a world without delays, so that they can take turns.
func inTwoWorlds(part func(ours, theirs *bench)) func(context.Context, settings) error {
	return func(ctx context.Context, s settings) error {
		return s.inWorld(ctx, s.program, 0, func(ours *bench) {
			ours.Must(s.inWorld(ctx, s.other, 0, func(theirs *bench) { part(ours, theirs) }))
		})
	}
}

func (s settings) inWorld(ctx context.Context, program string, roundTrip time.Duration, part func(*bench)) error {
	program, err := filepath.Abs(program)
	if err != nil {
		return err
	}

	config := distance.Config{RegistryProgram: program, UserProgram: program, Line: distance.Line{RoundTrip: roundTrip}, Nodes: 1,
		Users: []string{"company", "small-company", "reference", "holder", "other-holder", "vault"}}
	return distance.Run(ctx, config, func(w *distance.World) {
		part(&bench{settings: s, World: w, country: w.Countries[0], company: w.Site("company")})
	})
}

// seconds returns how long f takes.
func seconds(f func()) float64 {
	began := time.Now()
	f()
	return time.Since(began).Seconds()
}

func report(what, target, measured, details string) {
	fmt.Printf("| %s | %s | %s | %s |\n", what, target, measured, details)
}
