//go:build unix

package cli

import (
	"io/fs"
	"testing"
)

func TestKeyFileMayBeGroupReadableOnlyIfRootOwnsIt(t *testing.T) {
	for mode, want := range map[fs.FileMode][2]bool{
		0o600: {false, false}, 0o440: {true, false}, 0o640: {true, false}, 0o660: {true, true}, 0o444: {true, true},
	} {
		if got := [2]bool{tooOpen(mode, false), tooOpen(mode, true)}; got != want {
			t.Errorf("mode %04o is too open for an own file and for root's: %v: expected %v", mode, got, want)
		}
	}
}
