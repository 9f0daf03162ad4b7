package process

import "testing"

func TestOnlyASmallMachineGetsMoreProcs(t *testing.T) {
	for _, c := range []struct {
		name, setting     string
		procs, processors int
		want              bool
	}{
		{"a small machine", "", 2, 2, true},
		{"a large machine", "", 16, 16, false},
		{"the operator's setting", "2", 2, 2, false},
		{"a CPU limit", "", 2, 16, false},
	} {
		if got := needsMoreProcs(c.setting, c.procs, c.processors); got != c.want {
			t.Errorf("%s: got %t, expected %t", c.name, got, c.want)
		}
	}
}
