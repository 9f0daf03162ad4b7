package admin

import (
	"math"
	"testing"
)

func TestInodesCountAsLowWhenUnderTenPercentAreFree(t *testing.T) {
	for name, c := range map[string]struct {
		inodes
		wantKnown, wantLow bool
	}{
		"a tenth":   {inodes{free: 100, total: 1000}, true, false},
		"one fewer": {inodes{free: 99, total: 1000}, true, true},
		"none left": {inodes{free: 0, total: 1000}, true, true},
		"no count":  {inodes{free: 0, total: 0}, false, false},
		"no limit":  {inodes{free: math.MaxUint64, total: 1000}, false, false},
	} {
		if c.known() != c.wantKnown || c.low() != c.wantLow {
			t.Errorf("%s: known %t, low %t, want %t, %t", name, c.known(), c.low(), c.wantKnown, c.wantLow)
		}
	}
}
