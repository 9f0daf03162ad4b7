package node

// This file tells dcann cluster status when the registry was last backed up. All members have the same data, so a backup of any
// one counts.

import (
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// maxBackupHours is the age at which the last full backup is overdue, as for the alert DcannBackupOld.
const maxBackupHours = 30

// addBackups adds the newest backups in the members' profiles to an overview, and reports an overdue or missing one.
func addBackups(o *wire.Overview, profiles map[string]peerrpc.Profile, now time.Time) {
	var silent []string
	for _, member := range o.Nodes {
		times := profiles[member.Name].Backups
		if times == nil {
			silent = append(silent, member.Name)
			continue
		}
		o.LastBackup = newerBackup(o.LastBackup, member.Name, times.Full)
		o.LastChanges = newerBackup(o.LastChanges, member.Name, times.Changes)
	}

	var finding string
	switch {
	case registry.Country(o.Country).UserAssigned(): // a trial needs no backups
		return
	case o.LastBackup != nil && now.Sub(o.LastBackup.Time.Millis().Time()) > maxBackupHours*time.Hour:
		finding = fmt.Sprintf("the last backup is over %d hours old", maxBackupHours)
	case o.LastBackup == nil:
		finding = "no backup is known"
	default:
		return
	}

	switch {
	case len(silent) > 0: // they are down, or run a release that does not report its backups
		o.Notes = append(o.Notes, finding+", but these members have not reported theirs: "+strings.Join(silent, ", "))
	case o.LastBackup == nil: // no warning, because a member does not learn of every backup, and forgets them with its disk
		o.Notes = append(o.Notes, finding+": take one with dcann backup, and check that the backup timers run")
	default:
		o.Warnings = append(o.Warnings, finding+`: see "Backups have stopped" in docs/runbook.md`)
	}
}

// newerBackup returns the later of known, which may be nil, and a member's backup at this Unix time, which may be 0.
func newerBackup(known *wire.RecordedBackup, member string, seconds int64) *wire.RecordedBackup {
	at := wire.Time(registry.MillisOf(time.Unix(seconds, 0)))
	if seconds == 0 || known != nil && known.Time >= at {
		return known
	}
	return &wire.RecordedBackup{Node: member, Time: at}
}
