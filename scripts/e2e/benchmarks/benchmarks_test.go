//go:build e2e && linux

// Package benchmarks is a smoke test for the benchmarks in scripts/bench/README.md that start real processes. It runs them at
// tiny sizes, so the figures are meaningless.
package benchmarks

import (
	"regexp"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) { e2e.Main(m) }

const (
	tiny    = ` -d 1 -r 1 -b "$DCANN" -k "$KEPT"`
	goBench = `go test -tags e2e -run '^$' -benchtime 1x `
)

var benchmarks = []struct {
	name, command string
	last          string // a regular expression for the last figure in the command's output
}{
	{"table", `scripts/bench.sh --table -s 100 -l 1 -c "$DCANN"` + tiny, `(?s)batch of 100 .*longest pause.*DID resolution`},
	{"size", `scripts/bench.sh --size -n 1000 -s 100` + tiny, `\| restart, ms \| \d+ \| \d+ \|`},
	{"traffic", `scripts/bench.sh --traffic -n 1000 -s 100 -c "$DCANN"` + tiny, `\| a restart after kill -9`},
	{"aged", `scripts/bench.sh --aged -n 2` + tiny, `\| dcann strand remove, and add \| \d`},
	{"distance", `scripts/bench.sh --table -s 100 -w 2` + tiny + ` distance`, `\| proving again with 64 strands`},
	{"follow", `scripts/bench.sh --table -s 100 -w 2` + tiny + ` follow`, `\| 100 followers`},
	{"resolver", goBench + `./scripts/e2e/countries -bench Resolver -passports 500 -round 1s`, `\d+ MiB at its peak`},
	{"customers", goBench + `./scripts/e2e/programs -bench Customers -customers 40 -phase 1s`, `(?s)PostgreSQL.*gate has started`},
	{"full check", `DCANN_BENCH_PASSPORTS=1000 ` + goBench + `./scripts/bench/steady -bench FullCheck`, `p99-during-ms`},
	{"auditor crash", goBench + `./scripts/bench/steady -bench AuditorCrash -short`, `verified-lookups`},
	{"coalition", `scripts/coalition.sh 4 80`, `MiB`},
}

// The benchmarks run sequentially, because some have real deadlines. All runs of bench.sh use the same registries.
func TestEachBenchmarkRunsToCompletion(t *testing.T) {
	testkit.SkipIfShort(t)
	testkit.FailUnlessRoot(t)
	env := []string{"DCANN=" + sitetest.BinaryPath(t), "KEPT=" + testkit.SocketDir(t)}

	for _, b := range benchmarks {
		t.Run(b.name, func(t *testing.T) {
			// Unset DCANN_PROOF_WAIT, so that commands wait for proofs as they do for a user.
			out := proc.Output(t, e2e.Command("", env, "env", "-u", "DCANN_PROOF_WAIT", "bash", "-c", b.command))
			t.Log(out)
			if !regexp.MustCompile(b.last).MatchString(out) {
				t.Errorf("the output does not match %s", b.last)
			}
		})
	}
}
