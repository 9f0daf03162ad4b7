//go:build e2e && linux

package watch_test

import (
	"bufio"
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

var (
	program   = flag.String("dcann", "", "the program to measure (default: build this tree)")
	baseline  = flag.String("other", "", "the program whose rounds are the baseline (default: the same)")
	customers = flag.Int("customers", 100_000, "length of the long list; 1,000 with -short")
)

// registryBench is the benchmark's fixture: a directory that holds one node's data and the clients' files.
type registryBench struct {
	*testing.B
	dir, address string
}

func (b registryBench) command(program, format string, args ...any) *exec.Cmd {
	cmd := exec.Command(program, strings.Fields(fmt.Sprintf(format, args...))...)
	cmd.Dir = b.dir
	cmd.Env = []string{"DCANN_REGISTRY=http://" + b.address, "DCANN_WALLET=wallet", "DCANN_PROOF_WAIT=0", "DCANN_RETRY=1m"}
	return cmd
}

func (b registryBench) run(format string, args ...any) string {
	return strings.TrimSpace(proc.Output(b, b.command(*program, format, args...)))
}

func (b registryBench) write(name string, lines ...string) {
	if err := os.WriteFile(filepath.Join(b.dir, name), []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		b.Fatal(err)
	}
}

// watch starts "dcann watch", and waits for its first round to end. The returned channel receives the time of each output line
// that reports a removed key.
func (b registryBench) watch(program, arguments string) (_ *proc.Process, removals <-chan time.Time) {
	out, in, err := os.Pipe()
	if err != nil {
		b.Fatal(err)
	}
	defer in.Close()

	cmd := b.command(program, "watch --trust trust.txt -o json %s", arguments)
	cmd.Stdout = in
	p := proc.Start(b, cmd)

	times := make(chan time.Time, 100)
	go func() {
		defer out.Close()
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if bytes.Contains(lines.Bytes(), []byte(`"what":"key"`)) {
				times <- time.Now()
			}
		}
	}()

	testkit.RetryUntilOKWithin(b, time.Hour, testkit.ConditionAsErrorFunc("the first round", func() bool { return strings.Contains(p.CapturedOutput(), "first answers") }))
	return p, times
}

// shortWatches is how many times each program watches ten customers. CPU time has a resolution of 10 ms, which is too coarse to
// measure a single watch.
const shortWatches = 10

func meanCPUTime(all []*proc.Process) time.Duration {
	var sum time.Duration
	for _, p := range all {
		sum += rogue.Must(p.CPUTime())
	}
	return sum / time.Duration(len(all))
}

// BenchmarkWatch measures one minute of "dcann watch" in a busy country: see "Keeping customers fresh" in
// docs/reference/performance.md. Run it with -benchtime 1x.
func BenchmarkWatch(t *testing.B) {
	defer proc.RemoveBinaries()
	if *program == "" {
		*program = proc.DcannBinaryPath(t)
	}
	other := cmp.Or(*baseline, *program)
	count, minute := *customers, time.Minute
	if testing.Short() {
		count, minute = 1000, 5*time.Second
	}

	b := registryBench{t, testkit.SocketDir(t), testkit.FreeAddress(t)}
	proc.Start(b, b.command(*program, "serve --dev --country xz --data d --min-free 1MiB --http %s", b.address))
	b.write("trust.txt", b.run("trust"))
	const removals = 5
	b.run("bench fill -n %d --ids ids.txt --accreditation-key d/accreditation.pem", count-removals)
	ids := strings.Fields(string(rogue.Must(os.ReadFile(filepath.Join(b.dir, "ids.txt")))))
	b.run("key new --out owner.pem")
	b.run("key new --out phone.pem")
	for range removals {
		ids = append(ids, b.run("passport create --rotation owner.pem --grant-key phone=phone.pem"))
	}
	b.write("all.txt", ids...)
	b.write("tenth.txt", ids[:count/10]...)
	b.write("ten.txt", ids[:10]...)

	long, reported := b.watch(*program, "all.txt --table --state all.db")
	firstRound := rogue.Must(long.CPUTime())
	watches := map[string][]*proc.Process{"long-s/min": {long}}
	for i := range shortWatches {
		ten, _ := b.watch(*program, fmt.Sprint("ten.txt --wallet ten", i))
		otherTen, _ := b.watch(other, fmt.Sprint("ten.txt --wallet other-ten", i))
		watches["ten-s/min"] = append(watches["ten-s/min"], ten)
		watches["other-ten-s/min"] = append(watches["other-ten-s/min"], otherTen)
	}
	proc.Start(b, b.command(*program, "bench write --rate 20 --conns 2 --presign 2000 --duration 100s"))
	time.Sleep(minute / 6)

	before := map[string]time.Duration{}
	for unit, all := range watches {
		before[unit] = meanCPUTime(all)
	}

	began := time.Now()
	var slowest time.Duration
	for i, id := range ids[count-removals:] {
		b.run("passport update --yes --key owner.pem --remove phone %s", id)
		acknowledged := time.Now()
		select {
		case at := <-reported:
			slowest = max(slowest, at.Sub(acknowledged))
		case <-time.After(time.Minute):
			b.Fatal("a removed key was not reported")
		}
		time.Sleep(time.Until(began.Add(minute / removals * time.Duration(i+1))))
	}
	for unit, all := range watches {
		b.ReportMetric((meanCPUTime(all)-before[unit]).Seconds()/time.Since(began).Minutes(), unit)
	}
	b.ReportMetric(slowest.Seconds(), "slowest-removal-s")
	b.ReportMetric(firstRound.Seconds(), "first-round-s")
	b.ReportMetric(float64(rogue.Must(long.PeakMemoryBytes()))/1e6, "peak-MB")
	long.SignalAndWait(os.Interrupt)

	// The baseline program reuses the first round's state file, so this measures a later round, not a first one.
	round := b.command(other, "watch --trust trust.txt --until-now --state all.db tenth.txt")
	proc.Output(b, round)
	b.ReportMetric(10*(round.ProcessState.UserTime()+round.ProcessState.SystemTime()).Seconds(), "other-round-s")
}
