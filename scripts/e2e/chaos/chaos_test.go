//go:build e2e && linux

package main

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e/chaos/nemesis"
)

func TestMain(m *testing.M) {
	proc.Isolate()
	defer proc.RemoveBinaries()
	m.Run()
}

// TestSeededBug: the harness finds what goes wrong when a guard of the registry is taken out.
//   - Without the confirmation of leadership, a leader that was frozen answers reads with old data when it
//     comes back. Or it refuses operations that are right by now.
//   - Without the Raft log's fsync, a node whose power is cut comes back without entries that it had
//     acknowledged. It refuses to go on, or acknowledged writes are gone.
func TestSeededBug(t *testing.T) {
	testkit.NeedRoot(t)
	// Either of two checks can see an old answer.
	oldAnswer := []history.Fault{history.StaleRead, history.Staler}

	tests := map[string]struct {
		faults string
		found  []history.Fault // at least one of these
	}{
		"confirm": {"-faults freeze-leader", append([]history.Fault{history.FalseRefusal}, oldAnswer...)},
		"fsync": {"-faults power-cut -netns",
			append([]history.Fault{history.NoRecovery, history.Lost, history.Differ, history.NotLinearizable}, oldAnswer...)},
	}

	for guard, tc := range tests {
		t.Run(guard, func(t *testing.T) {
			t.Parallel()
			var stdout, stderr bytes.Buffer
			args := append([]string{"-d", "4m", "-guards-off", guard, "-expect-violation", "-keep", t.TempDir()}, strings.Fields(tc.faults)...)
			if code := run(t.Context(), args, &stdout, &stderr); code != 0 {
				t.Fatalf("got exit code %d, want 0\n%s\n%s", code, &stdout, &stderr)
			}
			named := func(what history.Fault) bool { return strings.Contains(stdout.String(), "VIOLATION: "+string(what)) }
			if !slices.ContainsFunc(tc.found, named) {
				t.Errorf("got other violations, want one of %q:\n%s", tc.found, &stdout)
			}
		})
	}
}

// TestRunFailsOnViolationOrTooLittleWork: a run fails if it finds a violation, and also if it did too little to prove anything.
func TestRunFailsOnViolationOrTooLittleWork(t *testing.T) {
	t.Parallel()

	// By default, a run of one minute needs 300 acknowledged operations and one fault of each chosen kind. At most 1% of its
	// passports (subjects) may be left undecided.
	tests := []struct {
		args                                          string
		violations, acknowledged, subjects, undecided int
		transfers                                     int
		want                                          string // part of the error; empty for success
	}{
		{acknowledged: 300, subjects: 100, transfers: 1, want: ""},
		{acknowledged: 299, subjects: 100, transfers: 1, want: "too little to tell: 299 operations"},
		{acknowledged: 300, subjects: 100, want: `too little to tell: 0 faults of kind "transfer"`},
		{args: "-min-faults 300", acknowledged: 300, subjects: 100, transfers: 299, want: "too little to tell: 299 faults"},
		{acknowledged: 300, subjects: 100, undecided: 2, transfers: 1, want: "2 of 100 passports are not checked"},
		{violations: 1, acknowledged: 300, subjects: 100, transfers: 1, want: "1 violations"},
		{args: "-expect-violation", violations: 1, want: ""},
		{args: "-expect-violation", acknowledged: 300, subjects: 100, transfers: 1, want: "no violation was found"},
	}

	for _, tc := range tests {
		o, err := parse(append(strings.Fields(tc.args), "-d", "1m", "-faults", "transfer"), io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		o.stdout = io.Discard
		err = (&trial{options: o}).verdict(tc.violations, tc.acknowledged, tc.subjects, tc.undecided, map[nemesis.Kind]int{nemesis.Transfer: tc.transfers})
		if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("verdict for %+v: got %v, want the error %q", tc, err, tc.want)
		}
	}
}

func TestUsage(t *testing.T) {
	t.Parallel()
	tests := []struct {
		args string
		code int
		want string
	}{
		{"-h", 0, "one-way-loss"},
		{"-d 0s", 2, "see -h"},
		{"-faults lightning", 2, `"lightning": expected some of kill-leader`},
		{"-netns -sick flu", 2, `"flu": expected all, busy, or some of low-disk`},
		{"-sick frozen/leader", 2, "expected -netns"},
		{"-no-such-flag", 2, "flag provided but not defined"},
	}

	for _, tc := range tests {
		var stdout, stderr bytes.Buffer
		if code := run(t.Context(), strings.Fields(tc.args), &stdout, &stderr); code != tc.code || !strings.Contains(stderr.String(), tc.want) {
			t.Errorf("%s: got exit code %d and %q, want %d and %q", tc.args, code, &stderr, tc.code, tc.want)
		}
	}
}
