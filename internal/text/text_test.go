package text

import "testing"

// The cases include bidirectional text controls and invalid UTF-8, which a terminal would also interpret.
func TestControlCharactersAreEscaped(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ text, want string }{
		{"Vault “Ünö” 数据 …", "Vault “Ünö” 数据 …"},
		{"\x1b[2Jgone", `\x1b[2Jgone`},
		{"a\r\nb\tc", `a\r\nb\tc`},
		{"\u009b31m", `\u009b31m`},
		{"did:\u202eevil\u2066", `did:\u202eevil\u2066`},
		{"line\u2028end", `line\u2028end`},
		{"\xff\x9b", `\xff\x9b`},
	} {
		if got := EscapeControls(tt.text); got != tt.want {
			t.Errorf("%q is shown as %q: expected %q", tt.text, got, tt.want)
		}
	}
	if got := EscapeControlsKeepingNewlines("one\ntwo\x1b"); got != "one\ntwo\\x1b" {
		t.Errorf("EscapeLines gives %q: expected the newline unchanged, and ESC escaped", got)
	}
}
