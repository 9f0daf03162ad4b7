package program

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

// The label column has the requested minimum width, here 4, and grows for a longer label. A tab in a value is escaped.
func TestLabelledRowsAreAligned(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{"a": "a    x\nb    \\t\n", "four": "four x\nb    \\t\n", "longer": "longer x\nb      \\t\n"} {
		var b strings.Builder
		PrintLabelledRows(&b, 4, [][]string{{name, "x"}, {"b", "\t"}})
		if b.String() != want {
			t.Errorf("with the name %q: got %q: expected %q", name, b.String(), want)
		}
	}
}

func TestSizesAreFormattedInBinaryUnits(t *testing.T) {
	t.Parallel()
	for n, want := range map[int64]string{0: "0 bytes", 1023: "1023 bytes", 1536: "1.5 KiB", 5 << 30: "5 GiB", 2 << 40: "2 TiB"} {
		if got := FormatBytes(n); got != want {
			t.Errorf("%d is %q: expected %q", n, got, want)
		}
	}
}

// The progress line is written at most five times a second, and is cleared at the end.
func TestProgressLineIsThrottledAndThenCleared(t *testing.T) {
	t.Parallel()
	var w bytes.Buffer
	now := time.Unix(0, 0)
	p := &Progress{w: &w, what: "backup", now: func() time.Time { return now }}

	// The test makes 11 updates, 100 ms apart. Every other update is written, which gives 6 writes.
	for i := range 11 {
		p.SetBytesDone(int64(i)<<20, 10<<20)
		now = now.Add(100 * time.Millisecond)
	}
	p.ClearLine()
	n := strings.Count(w.String(), "backup:")
	if n != 6 || !strings.Contains(w.String(), "40 % of 10 MiB") || !strings.HasSuffix(w.String(), "\r\x1b[K") {
		t.Errorf("%d updates in %q: expected 6, one of them at 40 %%, and a cleared line at the end", n, w.String())
	}
}
