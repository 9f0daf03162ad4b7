//go:build unix

package keyring

import (
	"io/fs"
	"testing"
)

// A user's own key file must be private. If root provides the file, as in Kubernetes, the file may also be group-readable.
func TestKeyFileMayBeGroupReadableOnlyIfRootOwnsIt(t *testing.T) {
	for mode, want := range map[fs.FileMode]struct{ ownTooOpen, rootsTooOpen bool }{
		0o600: {},
		0o440: {ownTooOpen: true},
		0o640: {ownTooOpen: true},
		0o660: {ownTooOpen: true, rootsTooOpen: true},
		0o444: {ownTooOpen: true, rootsTooOpen: true},
	} {
		if got := tooOpen(mode, false); got != want.ownTooOpen {
			t.Errorf("the user's file with mode %04o is too open: %t: expected %t", mode, got, want.ownTooOpen)
		}
		if got := tooOpen(mode, true); got != want.rootsTooOpen {
			t.Errorf("root's file with mode %04o is too open: %t: expected %t", mode, got, want.rootsTooOpen)
		}
	}
}
