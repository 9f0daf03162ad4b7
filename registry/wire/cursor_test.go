package wire

import (
	"strings"
	"testing"
)

// A cursor is written as TIMELINE.NUMBER or NUMBER. It stores the number plus one, so that the zero value is "start".
func TestCursorCanBeFormattedAndParsed(t *testing.T) {
	t.Parallel()
	cases := map[string]Cursor{
		"start":                 {},
		"0":                     {0, 1},
		"17":                    {0, 18},
		"1795000000000.0":       {1795000000000, 1},
		"1795000000000.17":      {1795000000000, 18},
		"9223372036854775807":   {0, 1 << 63},
		"1.9223372036854775807": {1, 1 << 63},
	}

	for text, want := range cases {
		got, err := ParseCursor(text)
		if err != nil || got != want || got.String() != text {
			t.Errorf("%s: got %+v, %v, want %+v", text, got, err, want)
		}
		if text != "start" && CursorAt(want.Epoch, want.Number()) != want {
			t.Errorf("%s: CursorAt with its epoch and its number %d gives a different cursor", text, want.Number())
		}
	}

	// ParseCursor rejects missing parts, non-canonical numbers, an explicit timeline number 0, and numbers of 2^63 or more.
	for _, text := range []string{"", ".", "1.", ".1", "0.1", "01", "1.01", "+1", "-1", "1.2.3", " 1", "1_0", "0x1", "Start",
		"9223372036854775808", "18446744073709551616", strings.Repeat("9", 100)} {
		if c, err := ParseCursor(text); err == nil {
			t.Errorf("ParseCursor(%q) = %s, want an error", text, c)
		}
	}
}

// The cursor "start" comes before all others.
func TestCursorsAreOrderedByTimelineThenPosition(t *testing.T) {
	t.Parallel()
	order := []Cursor{{}, CursorAt(0, 0), CursorAt(0, 9), CursorAt(1, 0), CursorAt(1, 5), CursorAt(2, 3)}
	for i, c := range order {
		for j, d := range order {
			if c.Before(d) != (i < j) {
				t.Errorf("%s.Before(%s) = %t, want %t", c, d, c.Before(d), i < j)
			}
		}
	}
}

func FuzzCursor(f *testing.F) {
	for _, s := range []string{"start", "0", "17", "1795000000000.17", "0.1", "1.", "9223372036854775807"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if c, err := ParseCursor(s); err == nil && c.String() != s {
			t.Errorf("%q is read as %q", s, c)
		}
	})
}
