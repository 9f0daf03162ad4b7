package maintenance

import (
	"testing"
	"time"
)

// A pause of the whole process during a write must not be mistaken for a hung disk, which would make the node exit. A write is
// hung only if it has exceeded the timeout (8 s here), and at least three checks have seen it stalled. In the table, a jump to
// one minute simulates a process pause.
func TestProcessPauseIsNotMistakenForHungDisk(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		elapsed []time.Duration // for each check, how many seconds the write has taken so far
		hangs   bool            // the expected result of the last check (earlier checks must report false)
	}{
		"a hung disk":               {[]time.Duration{1, 3, 5, 7, 9}, true},
		"a pause":                   {[]time.Duration{0, 60, 61}, false},
		"a pause in a slow write":   {[]time.Duration{1, 3, 60}, false},
		"a pause, then a hung disk": {[]time.Duration{0, 60, 62, 64}, true},
	} {
		detector := stallDetector{timeout: 8 * time.Second}
		began := time.Now()
		for i, elapsed := range tt.elapsed {
			elapsed *= time.Second
			want := tt.hangs && i == len(tt.elapsed)-1
			if got := detector.hangs(began.Add(elapsed), elapsed); got != want {
				t.Errorf("%s: after %s, hangs = %t, want %t", name, elapsed, got, want)
			}
		}
	}
}
