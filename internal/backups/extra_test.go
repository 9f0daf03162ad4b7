package backups

import (
	"io"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/registry"
)

// The node applies one entry per second, and its Raft log keeps only 100 entries. A full backup takes 330 seconds, so the changes
// must be fetched while it runs, or there would be a gap.
func TestChangesAreSavedDuringSlowFullBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		timeline := lastbackup.NewTimeline("store")
		from := NodeChangeSource{Series: "registry", Timeline: timeline.ID, Head: Range{Last: 1}}
		from.Full = sourceWith(BackupMetadata{Series: from.Series, Timeline: timeline, Index: 1}, func(w io.Writer) error {
			time.Sleep(330 * time.Second)
			return writeRows(w)
		})

		recordFiles(&from)
		from.Open = func(previous Range) (ChangeStream, error) {
			last := 1 + uint64(time.Since(began)/time.Second)
			if last > previous.Last+100 {
				return ChangeStream{}, registry.NotFound
			}
			return changesOf(Range{After: previous.Last, Last: last}), nil
		}

		// No disk has this much room, so the backup must not begin.
		output := Output{Env: quiet, Dir: t.TempDir(), MinFree: math.MaxInt64}
		_, err := output.SaveChanges(t.Context(), from)
		if err == nil || !strings.Contains(err.Error(), "lacks the room") {
			t.Fatalf("on a full disk: got %v: expected a refusal before the backup", err)
		}

		// The last change file has the entries after index 301, up to 331 (1 + 330 seconds), in term 0.
		output.MinFree = 0
		saved, err := output.SaveChanges(t.Context(), from)
		if err != nil || saved.Backup == "" || !strings.HasSuffix(saved.File, "-301-331-0.changes") {
			t.Errorf("got %+v, %v: expected a backup, and the changes up to its end", saved, err)
		}
	})
}
