//go:build e2e && linux

package distance_test

import (
	"flag"
	"fmt"
	"log"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/scripts/e2e/distance"
	"github.com/dcann/dcann/scripts/e2e/released"
)

// settings are the flags of the benchmarks.
type settings struct {
	other     string
	passports int
	rounds    int
	duration  time.Duration
	idle      time.Duration
}

var flags settings

func init() {
	flag.StringVar(&flags.other, "other", "", "the dcann that the benchmarks compare with (default: the last release)")
	flag.IntVar(&flags.passports, "passports", 100_000, "the passports of the parts audit, cache and table; at least 100")
	flag.IntVar(&flags.rounds, "rounds", 5, "the rounds of each measurement")
	flag.DurationVar(&flags.duration, "duration", 3*time.Second, "how long a round of lookups takes; at least 1s")
	flag.DurationVar(&flags.idle, "idle", 10*time.Minute, "how long the part cache asks for nobody, or table waits; at least 1s")
}

// BenchmarkDistance measures resolvers and an auditor that are far from a busy registry. Each part prints rows for
// "scripts/bench.sh --table".
func BenchmarkDistance(b *testing.B) {
	b.Run("lookups", fromAfar((*bench).uncachedLookups))
	b.Run("contact", fromAfar((*bench).firstLookups))
	b.Run("batch", fromAfar((*bench).coldBatches))
	b.Run("loss", fromAfar((*bench).lossyLinks))
	b.Run("commands", fromAfar((*bench).commands))
	b.Run("audit", fromAfar((*bench).firstAudits))
	b.Run("lossless", fromAfar((*bench).losslessCosts))
	b.Run("loopback", inTwoWorlds(compareLookups))
	b.Run("again", inTwoWorlds(compareProvingAgain))
}

// BenchmarkFollow prints the rows of "scripts/bench.sh --table" for a resolver that follows the registry's log.
func BenchmarkFollow(b *testing.B) {
	b.Run("changes", fromAfar((*bench).followedChanges))
	b.Run("cache", fromAfar((*bench).followedCache))
	b.Run("table", onLoopback((*bench).freshTables))
	b.Run("polls", inTwoWorlds(comparePolls))
}

// bench holds the settings and the simulated world of one sub-benchmark. Only the first country is measured and receives writes.
type bench struct {
	settings
	*distance.World
	country *distance.Country
	company *distance.Site
}

// otherProgram returns the absolute path of the binary given with -other, or else builds the last release.
func (b *bench) otherProgram() string {
	path, err := filepath.Abs(b.other)
	if b.other == "" {
		path, err = released.Latest().BinaryPath(b.Ctx)
	}
	b.Must(err)
	return path
}

func fromAfar(part func(*bench)) func(*testing.B) {
	return func(b *testing.B) { inWorld(b, sitetest.BinaryPath(b), distance.RoundTrip, part) }
}

func onLoopback(part func(*bench)) func(*testing.B) {
	return func(b *testing.B) { inWorld(b, sitetest.BinaryPath(b), 0, part) }
}

// inTwoWorlds gives each of the two binaries its own world without network delay, so that the callback can alternate between
// them.
func inTwoWorlds(part func(ours, theirs *bench)) func(*testing.B) {
	return onLoopback(func(ours *bench) {
		inWorld(ours.T, ours.otherProgram(), 0, func(theirs *bench) { part(ours, theirs) })
	})
}

func inWorld(t testing.TB, program string, roundTrip time.Duration, part func(*bench)) {
	if flags.passports < 100 || flags.rounds < 1 || min(flags.duration, flags.idle) < time.Second {
		t.Fatal("give at least -passports 100, -rounds 1, -duration 1s and -idle 1s")
	}
	log.Println("  ", t.Name())

	config := distance.Config{Link: distance.Link{RoundTrip: roundTrip}, Nodes: 1,
		Users: []string{"company", "small-company", "reference", "holder", "other-holder", "vault"}}
	distance.Run(t, program, config, func(w *distance.World) {
		part(&bench{settings: flags, World: w, country: w.Countries[0], company: w.Site("company")})
	})
}

func seconds(f func()) float64 {
	began := time.Now()
	f()
	return time.Since(began).Seconds()
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

func report(what, target, measured, details string) {
	fmt.Printf("| %s | %s | %s | %s |\n", what, target, measured, details)
}
