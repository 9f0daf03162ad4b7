package copyfile

import (
	"testing"
	"time"

	"github.com/dcann/dcann/registry/vault"
)

func TestLacksTrustsOnlyStoredTimeAndRevision(t *testing.T) {
	monday := time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)
	tuesday := monday.AddDate(0, 0, 1)
	revised := func(series string, number int64, sum string) File {
		return File{Revision: vault.Revision{Series: series, Number: number, SHA256: sum}}
	}
	index := func(f File, sum string) *Index {
		f.Name, f.SHA256 = "diary", sum
		return &Index{Strands: []*Strand{{Files: []File{f}}}}
	}
	for name, c := range map[string]struct {
		was, now File
		succeeds bool
	}{
		"stored later":             {File{Stored: monday}, File{Stored: tuesday}, true},
		"modified later":           {File{Modified: monday}, File{Modified: tuesday}, false},
		"a later revision":         {revised("a", 1, "old"), revised("a", 3, "new"), true},
		"an earlier revision":      {revised("a", 2, "old"), revised("a", 1, "new"), false},
		"another series":           {revised("a", 1, "old"), revised("b", 2, "new"), false},
		"restored since the write": {revised("a", 1, "old"), revised("a", 2, "other"), false},
		"edited before the copy":   {revised("a", 1, "other"), revised("a", 2, "new"), false},
	} {
		got := index(c.now, "new").Lacks(index(c.was, "old"), func(*Strand, File) bool { return false })
		if (got == Lack{}) != c.succeeds {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
