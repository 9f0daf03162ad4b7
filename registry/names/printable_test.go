package names

import (
	"testing"
	"unicode"
)

// Root zones that were published under unicode.IsPrint stay valid. A later Unicode may only add characters, which IsPrint refuses.
func TestIsPrintIsThatOfUnicode17(t *testing.T) {
	for c := range rune(unicode.MaxRune + 1) {
		k, _ := classOf(c)
		addedLater := k.kind == unassigned && unicode.Version != "17.0.0"
		if want := unicode.IsPrint(c) && !addedLater; IsPrint(c) != want {
			t.Errorf("IsPrint(%U) = %t, want %t", c, !want, want)
		}
	}
}
