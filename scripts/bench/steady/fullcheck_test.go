//go:build e2e && linux

package steady

import (
	"cmp"
	"encoding/json"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/bench/internal/measure"
	"github.com/dcann/dcann/scripts/bench/internal/population"
)

// BenchmarkFullCheck times "dcann cluster check --full" on one node whose passports have each changed once. It sends 500 lookups
// a second, and measures their p99 latency in rounds of 5 s. The rounds run during the check, and up to five more follow it. Each
// reported p99 is the median over those rounds.
func BenchmarkFullCheck(b *testing.B) {
	size := rogue.Must(strconv.Atoi(cmp.Or(os.Getenv("DCANN_BENCH_PASSPORTS"), "100000")))
	s := sitetest.NewWithDefaultSettings(b, sitetest.BinaryPath(b))
	s.Must(os.Mkdir(s.Path("data"), 0o700))
	node := measure.StartNode(s, s.Dir, 0)
	fillWithChangedPassports(node, size)

	var result struct{ Histories wire.HistoryCheck }
	var took time.Duration
	var check errgroup.Group
	var done atomic.Bool
	check.Go(func() error {
		defer done.Store(true)
		began := time.Now()
		out, err := node.RunDcann("cluster", "check", "--full", "-o", "json", "--admin", "unix:"+node.FilePath("data/admin.sock"))
		took = time.Since(began)
		if err != nil {
			return err
		}
		return json.Unmarshal([]byte(out), &result)
	})

	p99 := func() float64 {
		return rogue.Must(node.RunDcannBench("resolve", "--ids", node.FilePath("ids"), "--rate", 500, "--duration", "5s")).P99Micros / 1000
	}
	during := []float64{p99()}
	for !done.Load() {
		during = append(during, p99())
	}
	var after []float64
	for range min(len(during), 5) {
		after = append(after, p99())
	}

	if err := check.Wait(); err != nil || result.Histories.Verified != int64(size) {
		b.Fatalf("got %+v and %v, want %d verified records", result, err, size)
	}
	b.ReportMetric(took.Seconds(), "check-s")
	b.ReportMetric(measure.Median(during), "p99-during-ms")
	b.ReportMetric(measure.Median(after), "p99-after-ms")
}

// fillWithChangedPassports creates the given number of passports, changes each once, and waits until the changes are published.
// It writes the identifiers to the file "ids".
func fillWithChangedPassports(node *measure.Node, size int) {
	people := rogue.Must(population.New("xz", registry.NewID("xz", registry.OpIDOf([32]byte{1})), size))
	ids := make([]string, size)
	rogue.Must(0, node.SubmitAll(size, people.SignedCreateOperation))

	change := func(i int) []byte {
		passport := people.Passport(i)
		ids[i] = string(registry.NewID(people.Country, registry.OpIDOf(passport.IDHash())))
		return passport.NewReplaceGrantKeyOperation()
	}

	// Batches can be reordered, so submit the last change on its own, after all others. Once that change has a proof, all changes
	// are published.
	rogue.Must(0, node.SubmitAll(size-1, change))
	rogue.Must(0, node.SubmitAll(1, func(int) []byte { return change(size - 1) }))

	rogue.Must(0, os.WriteFile(node.FilePath("ids"), []byte(strings.Join(ids, "\n")+"\n"), 0o600))
	rogue.Must(node.RunDcann("prove", "--retry", "1m", ids[size-1]))
}
