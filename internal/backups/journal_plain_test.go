package backups

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// CopyJournal appends to its copy while the journal continues it. Otherwise it starts a new copy, and keeps the old ones. The
// steps build on each other, and a journal's first line is its ID.
func TestJournalCopyOnlyGrows(t *testing.T) {
	// The entries are longer than the parts that CopyJournal compares at each end.
	entries := strings.Repeat("entry\n", comparedBytes)
	steps := []struct {
		name       string
		journal    string
		wantCopies []string
	}{
		{"first copy", "A\n", []string{"A\n"}},
		{"new entries", "A\n" + entries + "1\n", []string{"A\n" + entries + "1\n"}},
		{"no change", "A\n" + entries + "1\n", []string{"A\n" + entries + "1\n"}},
		{"rolled back and grown again", "A\n" + entries + "22\n", []string{"A\n" + entries + "1\n", "A\n" + entries + "22\n"}},
		{"new journal", "B\n", []string{"A\n" + entries + "1\n", "A\n" + entries + "22\n", "B\n"}},
	}

	output := Output{Env: quiet, Dir: t.TempDir()}
	for i, step := range steps {
		output.Now = func() time.Time { return time.Date(2026, 1, 5, 0, i, 0, 0, time.UTC) }
		check(t, output.CopyJournal(t.Context(), fileWith(t, step.journal)))

		paths, err := journalCopies(output.Dir)
		check(t, err)
		var copies []string
		for _, path := range paths {
			content, err := os.ReadFile(path)
			check(t, err)
			copies = append(copies, string(content))
		}
		if !slices.Equal(copies, step.wantCopies) {
			t.Fatalf("%s: the copies are %q, want %q", step.name, copies, step.wantCopies)
		}
	}
}
