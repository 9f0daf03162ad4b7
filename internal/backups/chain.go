package backups

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/plumbing/lastbackup"
)

// chain is the backups and the change files that one node has made of one timeline. It says where the next file begins.
type chain struct {
	series  series
	bases   []Backup     // the backups that change files can follow, in the order of their indexes
	changes []ChangeFile // not always those from before the last backup

	// The files that differ from the node's manifest are not among those above.
	truncated, unknown []suspectFile
}

type suspectFile struct {
	File
	Range
	isBackup bool
}

// listMargin is how long before the last backup the listing of change files begins.
const listMargin = time.Hour

// readChain lists only the change files since the last backup, unless those do not connect. So a week of files costs a bucket no
// more requests than a day.
func (j job) readChain(ctx context.Context, from ChangeSource) (c chain, err error) {
	c.series, err = readSeries(ctx, j.store, from.Series)
	if err != nil {
		return c, err
	}
	for _, b := range c.series.files {
		if b.Index > 0 && b.Timeline == from.Timeline {
			c.bases = append(c.bases, b)
		}
	}
	slices.SortStableFunc(c.bases, func(a, b Backup) int { return cmp.Compare(a.Index, b.Index) })

	since := j.Now()
	if len(c.bases) > 0 && c.lastBase().Time.Before(since) {
		since = c.lastBase().Time
	}
	c.changes, err = c.series.readChanges(ctx, from.Timeline, since.Add(-listMargin))
	if err == nil && (len(c.changes) == 0 || c.end().Last > c.reach().Last) {
		c.changes, err = c.series.readChanges(ctx, from.Timeline, time.Time{})
	}
	if err != nil {
		return c, err
	}

	// The manifest is read last: a file is recorded before it is published.
	manifest, err := from.Manifest()
	if manifest != nil {
		c.compare(manifest)
	}
	return c, err
}

// compare sets the files aside that the node has not recorded as they are.
func (c *chain) compare(manifest lastbackup.Sizes) {
	differs := func(f suspectFile) bool {
		sizes, known := manifest[f.Name]
		switch {
		case !known:
			c.unknown = append(c.unknown, f)
		case !slices.Contains(sizes, f.Size):
			c.truncated = append(c.truncated, f)
		default:
			return false
		}
		return true
	}

	c.bases = slices.DeleteFunc(c.bases, func(b Backup) bool {
		return differs(suspectFile{File: b.File, Range: Range{Last: b.Index}, isBackup: true})
	})
	c.changes = slices.DeleteFunc(c.changes, func(f ChangeFile) bool { return differs(suspectFile{File: f.File, Range: f.Range}) })
}

// lastBase returns the backup with the highest index, or the zero Backup.
func (c chain) lastBase() Backup {
	if len(c.bases) == 0 {
		return Backup{}
	}
	return c.bases[len(c.bases)-1]
}

// end returns the range of the change file that reaches furthest, or the zero Range.
func (c chain) end() (end Range) {
	for _, f := range c.changes {
		if f.Last >= end.Last {
			end = f.Range
		}
	}
	return end
}

// reach returns how far a restore of the last backup gets.
func (c chain) reach() Range {
	if following := follow(c.lastBase().Index, c.changes); len(following) > 0 {
		return following[len(following)-1].Range
	}
	return Range{Last: c.lastBase().Index}
}

// lastUnknown returns the unknown file that reaches furthest, or the zero suspectFile.
func (c chain) lastUnknown() (last suspectFile) {
	for _, f := range c.unknown {
		if f.Last >= last.Last {
			last = f
		}
	}
	return last
}

// starts returns the ranges that the next file can follow, the best first. The last change file comes before a later backup, so
// that the older backups lead to the present too. That must not join them to the files of a past that the node has lost.
// Without any backup, change files are of no use.
func (c chain) starts() (starts []Range) {
	if len(c.bases) == 0 {
		return nil
	}

	end := c.end()
	reach := c.reach()
	if c.lastUnknown().Last < end.Last && end.Last < reach.Last {
		starts = append(starts, end)
	}
	return append(starts, reach)
}

// extras counts the extra backups of a timeline since the last regular one.
func (c chain) extras(timeline string) (count int) {
	byIndex := slices.Clone(c.series.files)
	slices.SortStableFunc(byIndex, func(a, b Backup) int { return cmp.Compare(a.Index, b.Index) })

	for _, b := range slices.Backward(byIndex) {
		if b.Timeline != timeline {
			continue
		}
		if b.Condition != Extra {
			break
		}
		count++
	}
	return count
}

// nextName names a new change file. A truncated file of the same second keeps its name.
func (c chain) nextName(now time.Time, timeline string, r Range, encrypted bool) string {
	for {
		name := c.series.changesName(now, timeline, r, encrypted)
		if !slices.ContainsFunc(c.truncated, func(f suspectFile) bool { return f.Name == name }) {
			return name
		}
		now = now.Add(time.Second)
	}
}
