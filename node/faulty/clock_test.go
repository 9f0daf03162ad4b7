//go:build e2e

package faulty

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
)

func TestFileClockAppliesOffsetFromFile(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "clock")
	c := &fileClock{path: file}
	for _, tt := range []struct {
		text string // offset in seconds
		by   time.Duration
	}{
		{"", 0},
		{"315360000\n", 315360000 * time.Second},
		{"-2.5", -2500 * time.Millisecond},
		{"0", 0},
	} {
		if err := os.WriteFile(file, []byte(tt.text), 0o600); err != nil {
			t.Fatal(err)
		}
		testkit.Eventually(t, "the clock is wrong by "+tt.by.String(), func() bool {
			return (time.Until(c.Now()) - tt.by).Abs() < 100*time.Millisecond
		})
	}
}
