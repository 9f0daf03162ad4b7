package server

import "testing"

func TestGOMAXPROCSIsRaisedOnlyOnSmallMachines(t *testing.T) {
	for _, c := range []struct {
		name, setting     string
		procs, processors int
		want              bool
	}{
		{name: "a small machine", procs: 2, processors: 2, want: true},
		{name: "a large machine", procs: 16, processors: 16, want: false},
		{name: "the operator's setting", setting: "2", procs: 2, processors: 2, want: false},
		{name: "a CPU limit", procs: 2, processors: 16, want: false},
	} {
		if got := needsMoreProcs(c.setting, c.procs, c.processors); got != c.want {
			t.Errorf("%s: got %t, expected %t", c.name, got, c.want)
		}
	}
}
