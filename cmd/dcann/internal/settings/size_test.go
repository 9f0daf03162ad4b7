package settings

import (
	"strings"
	"testing"
)

// A size flag takes bytes or binary units, and prints its value in the largest unit that divides it.
func TestSizeFlagParsesAndFormatsUnits(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		text, shown string
		want        int64
	}{
		{"0", "0", 0},
		{"1000", "1000B", 1000},
		{"1048576", "1MiB", 1 << 20},
		{"512MiB", "512MiB", 512 << 20},
		{"1536 KiB", "1536KiB", 1536 << 10},
		{"8GiB", "8GiB", 8 << 30},
		{"1TiB", "1TiB", 1 << 40},
	} {
		var n int64
		s := ByteSizeFlag[int64]{&n}
		if err := s.Set(tt.text); err != nil || n != tt.want || s.String() != tt.shown {
			t.Errorf("%q: %d, shown as %q, %v: expected %d, %q", tt.text, n, s, err, tt.want, tt.shown)
		}
	}

	// Malformed, negative and overflowing sizes are rejected, and leave the old value, 7.
	for _, text := range []string{"", "-5", "1XB", "1,5GiB", "MiB", "9000000000TiB", "9223372036854775808"} {
		n := int64(7)
		if err := (ByteSizeFlag[int64]{&n}).Set(text); err == nil || n != 7 || !strings.Contains(err.Error(), "such as 512MiB") {
			t.Errorf("%q: %d, %v: expected to be told what a size is", text, n, err)
		}
	}
}
