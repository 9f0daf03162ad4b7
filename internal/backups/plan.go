package backups

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
)

// This file chooses the files of a restore by their names. It does no I/O.

// RestoreTarget is the timeline and the point in time that the operator wants to restore.
type RestoreTarget struct {
	Timeline string    // if empty, the latest timeline is used, provided that it is unambiguous
	Until    time.Time // zero: restore everything
	Now      time.Time
}

// RestorePlan lists the files of one timeline that a restore needs to reach a RestoreTarget.
type RestorePlan struct {
	Catalog  Catalog // the catalog that the files were chosen from
	Timeline Timeline
	Backups  []Backup     // in the order to try them; never empty
	Changes  []ChangeFile // all change files of the timeline

	// Earlier lists the timelines that were skipped because they ended before the chosen timeline began. File names do not show
	// whether the chosen timeline continues them. Earlier is empty if the operator named the timeline.
	Earlier  []Timeline
	Warnings []string
}

// PlanRestore chooses the timeline and the files for a restore. It returns an error rather than guess between timelines that
// overlap in time.
func (c Catalog) PlanRestore(target RestoreTarget) (p RestorePlan, err error) {
	p.Catalog = c
	all := c.Timelines()
	switch {
	case len(all) == 0:
		return p, fmt.Errorf("%s has no backup of this server, and its subfolders are not searched: check the path or prefix", c)
	case target.Timeline != "":
		err = p.takeTimeline(all, target.Timeline)
	default:
		err = p.chooseTimeline(all, target.Until)
	}
	if err != nil {
		return p, err
	}

	p.Changes = slices.DeleteFunc(slices.Clone(c.Changes), func(f ChangeFile) bool { return f.Timeline != p.Timeline.ID })
	err = p.chooseBackups(c.Backups, target)
	return p, err
}

func (p *RestorePlan) takeTimeline(all []Timeline, id string) error {
	i := slices.IndexFunc(all, func(t Timeline) bool { return t.ID == id })
	if i < 0 {
		return Usagef("--timeline is %.30q, which no file has. The timelines are %s", id, FormatTimelines(all))
	}
	p.Timeline = all[i]
	return nil
}

func (p *RestorePlan) chooseTimeline(all []Timeline, until time.Time) error {
	for _, t := range all {
		if t.Owner != all[0].Owner {
			return AmbiguousTimelineError(fmt.Sprintf("there are backups of both %s and %s", all[0].Owner, t.Owner), all)
		}
	}

	anyHasData := slices.ContainsFunc(all, func(t Timeline) bool { return t.HasData })
	var candidates []Timeline
	beganLater := false
	for _, t := range all {
		switch {
		case anyHasData && !t.HasData:
			p.warn("the timeline %s is passed over, because its backups are empty", t)
		case !until.IsZero() && t.First.After(until):
			beganLater = true
		default:
			candidates = append(candidates, t)
		}
	}
	// If there is only one timeline, use it even if its files are dated after --until. A backup dated after that time may still
	// hold only entries from before it.
	if len(candidates) == 0 && len(all) == 1 {
		candidates = all
	}
	if len(candidates) == 0 {
		return AmbiguousTimelineError("no file is as old as --until", all)
	}

	p.Timeline = candidates[len(candidates)-1]
	if beganLater && p.Timeline.Last.Before(until) {
		return AmbiguousTimelineError("--until lies after the last file of one timeline, and before the first file of the next", all)
	}

	for _, t := range candidates[:len(candidates)-1] {
		switch {
		case t.ID == "":
			p.warn("the backups of an earlier release are passed over, because they name no timeline. The last is of %s",
				t.Last.Format(time.RFC3339))
		case t.Last.Before(p.Timeline.First) && p.Timeline.ID != "":
			p.Earlier = append(p.Earlier, t)
		default:
			return AmbiguousTimelineError(ReasonOverlappingTimelines, all)
		}
	}
	return nil
}

// ReasonOverlappingTimelines is the reason to pass to AmbiguousTimelineError when two timelines overlap in time.
const ReasonOverlappingTimelines = "two timelines ran side by side, as when a server from a test restore writes to production's backups"

// AmbiguousTimelineError returns an error that asks the operator to choose one of the timelines.
func AmbiguousTimelineError(reason string, timelines []Timeline) error {
	return fmt.Errorf("%s. Name the one to restore with --timeline ID. The timelines are %s", reason, FormatTimelines(timelines))
}

// FormatTimelines formats a list of timelines for use in a message.
func FormatTimelines(timelines []Timeline) string {
	var texts []string
	for _, t := range timelines {
		texts = append(texts, t.String())
	}
	return strings.Join(texts, "; ")
}

// chooseBackups fills p.Backups with the timeline's backups that suit the target, newest first. A registry's backups are ordered
// by Raft index, so that the order does not depend on a clock. Other servers' backups are ordered by time.
func (p *RestorePlan) chooseBackups(all []Backup, target RestoreTarget) error {
	own := slices.DeleteFunc(slices.Clone(all), func(b Backup) bool {
		return b.Timeline != p.Timeline.ID || SeriesOwner(b.Series) != p.Timeline.Owner
	})
	ceiling := p.indexAfter(own, target.Until)

	for _, b := range slices.Backward(own) {
		datedLater := !target.Until.IsZero() && b.Time.After(target.Until)
		switch {
		case datedLater && (b.Index == 0 || b.Index > ceiling):
		case b.Index == 0 && lastbackup.IsInFuture(b.Time, target.Now):
			p.warn("%s is passed over, because it is dated in the future: check this machine's clock", b.Path())
		default:
			p.Backups = append(p.Backups, b)
		}
	}
	p.SortBackupsByRaftIndex()

	if len(p.Backups) > 0 {
		p.warnOfRollback()
		return nil
	}
	if target.Until.IsZero() {
		return fmt.Errorf("the timeline %s has no full backup from before now: check the clock, and look for other copies", p.Timeline)
	}
	return fmt.Errorf("the timeline %s has no full backup from before --until: dcann backup list shows their times", p.Timeline)
}

// indexAfter returns the lowest Raft index among the files dated after t. All entries above that index were written after t. The
// entries up to that index may all be from before t, because every backup is made some time after its last entry.
func (p *RestorePlan) indexAfter(backups []Backup, t time.Time) uint64 {
	lowest := uint64(math.MaxUint64)
	for _, b := range backups {
		if b.Index > 0 && b.Time.After(t) {
			lowest = min(lowest, b.Index)
		}
	}
	for _, f := range p.Changes {
		if f.Time.After(t) {
			lowest = min(lowest, f.Last)
		}
	}
	return lowest
}

// warnOfRollback warns if the chosen backup has more entries than a later backup from the same node. That suggests a rollback,
// although a wrong clock has the same effect.
func (p *RestorePlan) warnOfRollback() {
	best := p.Backups[0]
	for _, b := range p.Backups {
		if b.Series == best.Series && b.isBehind(best) {
			p.warn("%s is later than the chosen backup, but has fewer entries. If that node was rolled back, each backup has writes "+
				"that the other lacks: to restore the later one, name it", b.Path())
			return
		}
	}
}

// SortBackupsByRaftIndex sorts p.Backups by descending Raft index. Call it again after setting a backup's Index. The name of a
// Stale backup has no index, so a restore sets it from the backup's header.
func (p *RestorePlan) SortBackupsByRaftIndex() {
	slices.SortStableFunc(p.Backups, func(a, b Backup) int { return cmp.Compare(b.Index, a.Index) })
}

// RaftIndexAfterReplay returns the Raft index that a restore reaches from b by replaying the plan's change files.
func (p RestorePlan) RaftIndexAfterReplay(b Backup) uint64 {
	return chain{bases: []Backup{b}, changes: p.Changes}.reach().Last
}

// PreferEncryptedBackup moves an encrypted backup to the front of p.Backups, if the first backup is unencrypted. It does so only
// if the encrypted backup, together with change files, reaches the same recovery point.
func (p *RestorePlan) PreferEncryptedBackup() {
	best := p.Backups[0]
	i := slices.IndexFunc(p.Backups, func(b Backup) bool { return b.IsEncrypted() && p.RaftIndexAfterReplay(b) >= best.Index })
	if i <= 0 || best.Index == 0 {
		return
	}

	encrypted := p.Backups[i]
	p.Backups = slices.Delete(p.Backups, i, i+1)
	p.Backups = slices.Insert(p.Backups, 0, encrypted)
}

func (p *RestorePlan) warn(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}
