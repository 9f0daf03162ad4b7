package measure

import "testing"

// Of the 200 ticks between the samples, 40 are idle and 10 are iowait. The 30 guest ticks are included in the 100 user ticks.
func TestIdleCPUPercentIsComputedBetweenTwoSamples(t *testing.T) {
	before, err := parseMachineTicks("cpu  1000 0 500 9000 0 0 0 0 0 0\ncpu0 1 1 1 1 1 1 1 1 1 1\n")
	if err != nil {
		t.Fatal(err)
	}
	after, err := parseMachineTicks("cpu  1100 5 525 9040 10 5 5 10 30 0\ncpu0 2 2 2 2 2 2 2 2 2 2\n")
	if err != nil {
		t.Fatal(err)
	}
	if got := after.idlePercentSince(before); got != 25 {
		t.Errorf("got %v%% idle, want 25%%", got)
	}
}
