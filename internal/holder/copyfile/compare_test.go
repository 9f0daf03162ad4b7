package copyfile

import (
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
)

func TestALaterTimeProvesNothingAtARestoredUpstream(t *testing.T) {
	monday := time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)
	tuesday := monday.AddDate(0, 0, 1)
	index := func(diary string, diaryTime, photoTime time.Time) *Index {
		return &Index{Strands: []*Strand{
			{Strand: registry.Strand{ID: "notes"}, Files: []File{{Name: "diary", SHA256: diary, Modified: diaryTime}}},
			{Strand: registry.Strand{ID: "photos"}, Files: []File{{Name: "cat", SHA256: "same", Modified: photoTime}}},
		}}
	}
	for name, c := range map[string]struct {
		newer *Index
		lacks string
	}{
		"overwritten":           {index("third", tuesday, monday), ""},
		"restored":              {index("first", tuesday, tuesday), "another version of notes/diary"},
		"restored without loss": {index("second", tuesday, tuesday), ""},
	} {
		got := c.newer.Lacks(index("second", monday, monday), func(*Strand, File) bool { return false })
		if got != (Lack{What: c.lacks}) {
			t.Errorf("%s: got %+v: expected %q", name, got, c.lacks)
		}
	}
}
