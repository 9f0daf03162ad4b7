package names

import (
	"testing"
	"unicode"
)

// IsPrintable must match unicode.IsPrint for Unicode 17, so that any root zone that passed unicode.IsPrint stays valid. Later
// Unicode versions only add characters, and IsPrintable rejects the added ones.
func TestIsPrintableMatchesUnicode17(t *testing.T) {
	for c := range rune(unicode.MaxRune + 1) {
		k, _ := classOf(c)
		addedLater := k.kind == unassigned && unicode.Version != "17.0.0"
		if want := unicode.IsPrint(c) && !addedLater; IsPrintable(c) != want {
			t.Errorf("IsPrintable(%U) = %t, want %t", c, !want, want)
		}
	}
}
