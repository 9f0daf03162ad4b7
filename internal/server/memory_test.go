package server

import (
	"runtime/debug"
	"testing"
)

func TestGCPercentIsRaisedOnlyUnderTightMemoryLimit(t *testing.T) {
	const usual = 100
	before := debug.SetGCPercent(usual)
	defer debug.SetGCPercent(before)

	for _, c := range []struct {
		name, gogc string
		limit      int64
		want       int
	}{
		{name: "no limit", want: usual},
		{name: "room for ballast", limit: 1 << 30, want: usual},
		{name: "a tight limit", limit: 416 << 20, want: tightGCPercent},
		{name: "the operator's setting", gogc: "100", limit: 416 << 20, want: usual},
	} {
		p := &Process{Env: map[string]string{"GOGC": c.gogc}, Ballast: 64 << 20, MemoryLimit: c.limit}
		p.ballast()
		if got := debug.SetGCPercent(usual); got != c.want {
			t.Errorf("%s: GOGC is %d, want %d", c.name, got, c.want)
		}
	}
}
