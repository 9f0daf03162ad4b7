//go:build e2e && mutants && linux

package chaos

import (
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
)

// TestSeededBugsAreCaught checks that the harness reports a violation when one of the registry's safety checks is disabled.
//   - Without leadership confirmation, a leader that was frozen serves stale reads when it resumes, or rejects operations that
//     have become valid.
//   - Without the Raft log's fsync, a node that loses power restarts without entries that it had acknowledged. It then refuses to
//     run, or acknowledged writes are lost.
func TestSeededBugsAreCaught(t *testing.T) {
	// A stale response may be reported as either of two violations.
	oldAnswer := []history.ViolationKind{history.StaleRead, history.StalerThanStated}

	tests := map[string]struct {
		fault string
		netns bool
		found []history.ViolationKind // the run must report at least one of these
	}{
		"confirm": {"freeze-leader", false, append([]history.ViolationKind{history.FalseRefusal}, oldAnswer...)},
		"fsync": {"power-cut", true,
			append([]history.ViolationKind{history.NoRecovery, history.AckedWriteLost, history.StatesDiffer, history.NotLinearizable}, oldAnswer...)},
	}

	for guard, tc := range tests {
		t.Run(guard, func(t *testing.T) {
			t.Parallel()
			kinds, err := parseKinds(tc.fault)
			if err != nil {
				t.Fatal(err)
			}

			// The run ends at its first violation.
			run := play(t, options{duration: 4 * time.Minute, netns: tc.netns, rate: *rate, kinds: kinds,
				env: []string{"DCANN_CHAOS_GUARDS_OFF=" + guard}})
			violations, _, _ := run.checker.found()
			if !slices.ContainsFunc(violations, func(v history.Violation) bool { return slices.Contains(tc.found, v.Kind) }) {
				t.Errorf("got %d other violations, want one of %q", len(violations), tc.found)
			}
		})
	}
}
