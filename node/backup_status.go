package node

// This file adds the time of the registry's last backup to the output of "dcann cluster status". All members have the same data,
// so a backup of any member suffices.

import (
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// maxBackupHours is the age at which the last full backup is overdue. It matches the alert DcannBackupOld.
const maxBackupHours = 30

// addBackups finds the newest backups in the members' profiles, and adds them to the overview. It also adds a warning or note if
// a backup is overdue or missing.
func addBackups(o *wire.Overview, profiles map[string]peerrpc.NodeProfile, now time.Time) {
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
	case registry.Country(o.Country).UserAssigned(): // a test registry needs no backups
		return
	case o.LastBackup != nil && now.Sub(o.LastBackup.Time.Millis().Time()) > maxBackupHours*time.Hour:
		finding = fmt.Sprintf("the last backup is over %d hours old", maxBackupHours)
	case o.LastBackup == nil:
		finding = "no backup is known"
	default:
		return
	}

	switch {
	case len(silent) > 0: // these members are down, or run a release that does not report backups
		o.Notes = append(o.Notes, finding+", but these members have not reported theirs: "+strings.Join(silent, ", "))
	// A missing backup gets a note and not a warning, because a backup may exist without the members' knowledge. For example, the
	// member that recorded the backup may have lost its disk.
	case o.LastBackup == nil:
		o.Notes = append(o.Notes, finding+": take one with dcann backup, and check that the backup timers run")
	default:
		o.Warnings = append(o.Warnings, finding+`: see "Backups have stopped" in docs/runbook.md`)
	}
}

// newerBackup returns the later of the known backup and the member's backup. The argument "known" may be nil. The argument
// "seconds" is the Unix time of the member's backup, or 0 if the member has none.
func newerBackup(known *wire.RecordedBackup, member string, seconds int64) *wire.RecordedBackup {
	at := wire.Time(registry.MillisOf(time.Unix(seconds, 0)))
	if seconds == 0 || known != nil && known.Time >= at {
		return known
	}
	return &wire.RecordedBackup{Node: member, Time: at}
}
