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

// This file compares the journals that a restore was given with the journal IDs and sizes recorded in the backup.

// JournalState says in what form a revocation journal was available to a restore.
type JournalState string

// Journal states. If a restore has several files for one journal, the longest file determines the state.
const (
	JournalLive JournalState = "live" // the gate's own file
	JournalCopy JournalState = "copy" // the restore was given a copy, which may lack the last entries
	// JournalShort means that the journal is shorter than it was at the time of the backup. The restore treats it as missing.
	JournalShort   JournalState = "short"
	JournalMissing JournalState = "missing" // the restore was not given the journal
)

// JournalReport describes a journal that a restore needed.
type JournalReport struct {
	ID           string       `json:"id"` // as in the journal's first line
	State        JournalState `json:"state"`
	Size         int64        `json:"size"`         // the size in bytes of the longest file given for this journal
	SizeAtBackup int64        `json:"sizeAtBackup"` // 0 if the backup does not record the journal's size
}

// JournalReports returns reports on the revocation journals, sorted by ID. It covers each journal that was in use in the hour
// before the backup. It also covers each journal that the restore was given, if that journal is new or has grown since the
// backup.
func (r Result) JournalReports() []JournalReport {
	if r.journals == nil {
		return nil
	}
	return slices.Clone(*r.journals)
}

// noteJournalSize records the journal size found in a backup row under rows.PrefixJournalOffset or rows.PrefixReplayed. It skips
// damaged rows.
func (r *restore) noteJournalSize(key string, value []byte) {
	if id, ok := strings.CutPrefix(key, rows.PrefixJournalOffset); ok {
		var offset int64
		isStamp := strings.Contains(id, "/")
		if !isStamp && rows.DecodeRow(key, value, &offset) == nil {
			r.journalSizes[id] = max(r.journalSizes[id], offset)
		}
		return
	}

	// This is a rows.PrefixReplayed row. Use it only if the journal has no offset row, which happens if its gate has not run
	// since an earlier restore. Offset rows sort first, so they have all been read by now.
	id := strings.TrimPrefix(key, rows.PrefixReplayed)
	var replayed journal.ReplayPosition
	if r.journalSizes[id] == 0 && rows.DecodeRow(key, value, &replayed) == nil {
		r.journalSizes[id] = replayed.Offset
	}
}

// longestByID returns the longest input for each journal ID. In a tie, the first input wins. All inputs must have been read to
// the end.
func longestByID(journals []journalInput) map[string]journalInput {
	longest := map[string]journalInput{}
	for _, j := range journals {
		if other, found := longest[j.id]; !found || j.read.Offset() > other.read.Offset() {
			longest[j.id] = j
		}
	}
	return longest
}

// reportJournals builds the reports that Result.JournalReports returns.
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
	var past rollback.LossHistory
	if _, err := r.store.Read(ctx, rows.KeyRollbacks, &past); err != nil {
		return nil, err
	}

	needed := map[string]bool{}
	for id, j := range given {
		if _, awaited := past.Waiting[id]; awaited || j.read.Offset() > r.journalSizes[id] {
			needed[id] = true
		}
	}
	// The journal of the gate that made the backup is needed even without a recent heartbeat. The gate may have been running but
	// unable to save heartbeats, because its store was full.
	if r.backupJournal != "" {
		needed[r.backupJournal] = true
	}

	err := rows.ForEachRow(ctx, r.store, rows.PrefixHeartbeat, func(id string, heartbeat int64) error {
		if r.result.Time.Sub(time.Unix(heartbeat, 0)) <= rollback.JournalActivePeriod {
			needed[id] = true
		}
		return nil
	})
	return slices.Sorted(maps.Keys(needed)), err
}
