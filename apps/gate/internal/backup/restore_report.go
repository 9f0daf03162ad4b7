package backup

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
)

// This file compares the journals that a restore was given with what the backup knows of them.

// JournalState says what a restore had of a journal.
type JournalState string

// The states of a journal. If a restore has several files of one journal, the longest decides.
const (
	JournalLive    JournalState = "live"    // the gate's own file
	JournalCopy    JournalState = "copy"    // a copy, which may lack the last entries
	JournalShort   JournalState = "short"   // less than the journal had at the backup; it counts as missing
	JournalMissing JournalState = "missing" // nothing
)

// JournalReport describes a journal that a restore needed.
type JournalReport struct {
	ID           string       `json:"id"` // as in the journal's first line
	State        JournalState `json:"state"`
	Size         int64        `json:"size"`         // of the longest file, in bytes
	SizeAtBackup int64        `json:"sizeAtBackup"` // 0 if the backup does not know it
}

// Journals returns the journals that were in use in the hour before the backup, and the given ones that have begun or grown
// since. They are sorted by id.
func (r Result) Journals() []JournalReport {
	if r.journals == nil {
		return nil
	}
	return slices.Clone(*r.journals)
}

// noteJournalSize notes the size in a backup's row under rows.PrefixJournalOffset or rows.PrefixReplayed. It skips damaged rows.
func (r *restore) noteJournalSize(key string, value []byte) {
	if id, ok := strings.CutPrefix(key, rows.PrefixJournalOffset); ok {
		var offset int64
		isStamp := strings.Contains(id, "/")
		if !isStamp && rows.DecodeRow(key, value, &offset) == nil {
			r.journalSizes[id] = max(r.journalSizes[id], offset)
		}
		return
	}

	// A journal whose gate has not run since an earlier restore has no offset. The rows of offsets sort before this one.
	id := strings.TrimPrefix(key, rows.PrefixReplayed)
	var replayed journal.Position
	if r.journalSizes[id] == 0 && rows.DecodeRow(key, value, &replayed) == nil {
		r.journalSizes[id] = replayed.Offset
	}
}

// longestByID returns the longest input of each journal, and of equal ones the first. They must have been read to the end.
func longestByID(journals []journalInput) map[string]journalInput {
	longest := map[string]journalInput{}
	for _, j := range journals {
		if other, found := longest[j.id]; !found || j.read.Offset() > other.read.Offset() {
			longest[j.id] = j
		}
	}
	return longest
}

// reportJournals sets Result.Journals.
func (r *restore) reportJournals(ctx context.Context, given map[string]journalInput) error {
	needed, err := r.neededJournals(ctx, given)
	if err != nil {
		return err
	}

	var all []JournalReport
	for _, id := range needed {
		j := JournalReport{ID: id, State: JournalMissing, SizeAtBackup: r.journalSizes[id]}
		if input, found := given[id]; found {
			j.State = input.state
			j.Size = input.read.Offset()
			if j.Size < j.SizeAtBackup {
				j.State = JournalShort
			}
		}
		all = append(all, j)
	}
	if all != nil {
		r.result.journals = &all
	}
	return nil
}

// neededJournals returns the sorted ids of the journals that may have entries which the backup lacks.
func (r *restore) neededJournals(ctx context.Context, given map[string]journalInput) ([]string, error) {
	var past rollback.History
	if _, err := r.store.Read(ctx, rows.KeyRollbacks, &past); err != nil {
		return nil, err
	}

	needed := map[string]bool{}
	for id, j := range given {
		if _, awaited := past.Waiting[id]; awaited || j.read.Offset() > r.journalSizes[id] {
			needed[id] = true
		}
	}
	if r.backupJournal != "" { // on a full store, its gate runs without heartbeats
		needed[r.backupJournal] = true
	}

	err := rows.Each(ctx, r.store, rows.PrefixHeartbeat, func(id string, heartbeat int64) error {
		if r.result.Time.Sub(time.Unix(heartbeat, 0)) <= rollback.JournalInUse {
			needed[id] = true
		}
		return nil
	})
	return slices.Sorted(maps.Keys(needed)), err
}
