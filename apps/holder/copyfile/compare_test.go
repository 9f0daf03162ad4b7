package copyfile

import (
	"testing"
	"time"

	"github.com/dcann/dcann/registry/vault"
)

// Two copies hold different versions of one file. The newer copy is considered complete only if the gate's timestamp or revision
// shows that its version is the later one. The modification time proves nothing, because clients set it.
func TestVersionComparisonIgnoresClientModificationTime(t *testing.T) {
	monday := time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)
	tuesday := monday.AddDate(0, 0, 1)
	revised := func(series string, number int64, sum string) File {
		return File{Revision: vault.Revision{Series: series, Number: number, SHA256: sum}}
	}

	index := func(f File, sum string) *Index {
		f.Name = "diary"
		f.SHA256 = sum
		return &Index{Strands: []*Strand{{Files: []File{f}}}}
	}

	// In the older copy, the file has the checksum "old". In the newer copy, it has "new". A revision with any other checksum
	// describes other content, so it proves nothing.
	for name, c := range map[string]struct {
		was, now File
		succeeds bool
	}{
		"stored later":             {was: File{Stored: monday}, now: File{Stored: tuesday}, succeeds: true},
		"modified later":           {was: File{Modified: monday}, now: File{Modified: tuesday}, succeeds: false},
		"a later revision":         {was: revised("a", 1, "old"), now: revised("a", 3, "new"), succeeds: true},
		"an earlier revision":      {was: revised("a", 2, "old"), now: revised("a", 1, "new"), succeeds: false},
		"another series":           {was: revised("a", 1, "old"), now: revised("b", 2, "new"), succeeds: false},
		"restored since the write": {was: revised("a", 1, "old"), now: revised("a", 2, "other"), succeeds: false},
		"edited before the copy":   {was: revised("a", 1, "other"), now: revised("a", 2, "new"), succeeds: false},
	} {
		got := index(c.now, "new").FindMissingData(index(c.was, "old"), func(*Strand, File) bool { return false })
		if (got == MissingData{}) != c.succeeds {
			t.Errorf("%s: Lacks = %+v, want nothing lacking: %t", name, got, c.succeeds)
		}
	}
}
