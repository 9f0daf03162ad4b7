//go:build e2e && mutants && linux

package chaos

import (
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
)

// TestSeededBug: the harness finds what goes wrong when a guard of the registry is taken out.
//   - Without the confirmation of leadership, a leader that was frozen answers reads with old data when it
//     comes back. Or it refuses operations that are right by now.
//   - Without the Raft log's fsync, a node whose power is cut comes back without entries that it had
//     acknowledged. It refuses to go on, or acknowledged writes are gone.
func TestSeededBug(t *testing.T) {
	// Either of two checks can see an old answer.
	oldAnswer := []history.Fault{history.StaleRead, history.Staler}

	tests := map[string]struct {
		fault string
		netns bool
		found []history.Fault // at least one of these
	}{
		"confirm": {"freeze-leader", false, append([]history.Fault{history.FalseRefusal}, oldAnswer...)},
		"fsync": {"power-cut", true,
			append([]history.Fault{history.NoRecovery, history.Lost, history.Differ, history.NotLinearizable}, oldAnswer...)},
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
			violations, _, _ := run.court.found()
			if !slices.ContainsFunc(violations, func(v history.Violation) bool { return slices.Contains(tc.found, v.Kind) }) {
				t.Errorf("got %d other violations, want one of %q", len(violations), tc.found)
			}
		})
	}
}
