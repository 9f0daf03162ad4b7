//go:build e2e && linux

package custody

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// run is the state of one test run with one binary. It belongs to one goroutine. A failure causes a panic, from which the method
// run.play recovers.
type run struct {
	t       *testing.T
	site    *sitetest.Site // runs commands as the operator
	s3      string         // URL of the S3 server
	random  *rand.Rand
	history []string
	tally   map[string]int // how often each fault and operation has taken effect

	own, database, webdav *vault
	vaults                []*vault
	companies             []company
	strands               []*strand
	grants                []*grantChain
	breakpoint            *breakpoint // used by the next call of r.act
	onlyDevice            string      // the only device to use, while the holder's other device is busy
}

func (r *run) fail(why reason, format string, args ...any) {
	panic(&failure{why, fmt.Sprintf(format, args...)})
}

func (r *run) must(err error) {
	if err != nil {
		r.fail(stuck, "%v", err)
	}
}

// await retries the callback until it succeeds.
func (r *run) await(try func() error) {
	r.must(testkit.PollUntilOK(r.t.Context(), testkit.WaitTimeout, try))
}

func (r *run) path(parts ...string) string { return r.site.Path(filepath.Join(parts...)) }

func pick[T any](r *run, from []T) T { return from[r.random.IntN(len(from))] }

func (r *run) coin() bool { return r.random.IntN(2) == 0 }

// longName matches identifiers and tokens, which the history abbreviates.
var longName = regexp.MustCompile(`(bciq\w{8})\w+|(eyJ\w{8})[\w.-]+`)

// logf adds a line to the history. It replaces the vaults' identifiers by their names.
func (r *run) logf(format string, args ...any) {
	line := strings.ReplaceAll(strings.TrimSpace(fmt.Sprintf(format, args...)), "\n", "\n                   ")
	for _, v := range r.vaults {
		line = strings.ReplaceAll(line, v.id, v.name)
	}
	r.history = append(r.history, time.Now().UTC().Format("15:04:05.000  ")+longName.ReplaceAllString(line, "$1$2…"))
}

// The method count records in r.tally that a fault or an operation has taken effect.
func (r *run) count(kind string) { r.tally[kind]++ }

// report returns the last warnings in each gate's server log, the run's history, and the failure.
func (r *run) report(failed *failure) string {
	var logs string
	for _, v := range r.vaults {
		for _, g := range v.gates {
			text, _ := os.ReadFile(r.site.LogFile(g.name))
			lines := regexp.MustCompile(`.*(WARN|ERROR|panic|dcann:).*\n`).FindAllString(string(text), -1)
			logs += fmt.Sprintf("the last warnings of %s:\n%s", g.name, strings.Join(lines[max(0, len(lines)-8):], ""))
		}
	}
	return fmt.Sprintf("%s\n%s\n\nseed %d: %v", logs, strings.Join(r.history, "\n"), *seed, failed)
}

type result struct {
	out, stderr  string
	code         int // the exit status; -1 if the command was killed
	began, ended time.Time
}

func (res result) err() error {
	if res.code == 0 {
		return nil
	}
	return fmt.Errorf("exit code %d: %s", res.code, res.stderr)
}

// The method try runs a command once, with the wallet in the given directory. No argument may contain a space.
func (r *run) try(who, format string, args ...any) result {
	return r.tryWithBreakpoint(nil, who, format, args...)
}

// tryWithBreakpoint is like r.try, but takes a breakpoint, which may be nil.
func (r *run) tryWithBreakpoint(a *breakpoint, who, format string, args ...any) result {
	line := fmt.Sprintf(format, args...)
	cmd := r.site.WithEnv("DCANN_WALLET=" + r.path(who)).Command(line)
	var out bytes.Buffer
	cmd.Stdout = &out
	r.logf("%s: dcann %s", who, line)
	res := result{began: time.Now()}
	res.stderr = r.watch(cmd, a)
	res.out = out.String()
	res.code = cmd.ProcessState.ExitCode()
	res.ended = time.Now()

	warnings := regexp.MustCompile(`(?m)^(WARNING|dcann).*\n`).FindAllString(res.stderr, -1)
	warnings = r.recordLostSpans(warnings)
	if res.code != 0 || warnings != nil {
		r.logf("  %s: exit code %d\n%s", who, res.code, strings.Join(warnings, ""))
	}
	return res
}

// The method do retries a command until it succeeds, and returns its output. Retries are needed because a gate briefly rejects
// requests after a record changes, and after the gate's store is rolled back.
func (r *run) do(who, format string, args ...any) string {
	return strings.TrimSpace(r.retry(func() result { return r.try(who, format, args...) }).out)
}

// retry repeats the callback until it succeeds. A usage error fails the run at once.
func (r *run) retry(attempt func() result) (res result) {
	r.await(func() error {
		if res = attempt(); res.code == 2 {
			r.must(res.err())
		}
		return res.err()
	})
	return res
}

// device returns r.onlyDevice if it is set, and otherwise one of the holder's two devices at random.
func (r *run) device() string { return cmp.Or(r.onlyDevice, pick(r, []string{"laptop", "phone"})) }
