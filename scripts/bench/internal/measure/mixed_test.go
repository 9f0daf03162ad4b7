package measure

import "testing"

// Of 200 ticks, 40 are idle and 10 wait for the disk. The 30 ticks of a guest are among the 100 of user.
func TestIdleShareCoversOnlyTheInterval(t *testing.T) {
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
