// Package lastbackup records the time of a server's last successful backup, for its metrics. It also tells the backup command
// which timeline a backup belongs to (timeline.go).
//
// A server cannot know whether the bytes that it sent have reached a disk. It therefore records a backup only when the backup
// command reports that the backup is verified and stored.
package lastbackup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/durable"
)

// The name and the help text of the gauge whose value is Timestamp.UnixSeconds.
const (
	Metric = "dcann_backup_last_success_timestamp_seconds"
	Help   = "When the last good backup of this server was finished; 0 if there was none."
)

// The name and the help text of the gauge for a registry's last change file (OpenChangeFileTimestamp).
const (
	ChangesMetric = "dcann_backup_changes_last_success_timestamp_seconds"
	ChangesHelp   = "When this node's changes were last backed up; 0 if they never were."
)

// The name and the help text of the gauge for the last backup of a gate's revocation journal (OpenJournalTimestamp).
const (
	JournalMetric = "dcann_backup_journal_last_success_timestamp_seconds"
	JournalHelp   = "When this gate's journal was last backed up; 0 if it never was."
)

// ReportSuccessPath is appended to the path of a server's backup route. The backup command posts there to report a successful backup.
const ReportSuccessPath = "/done"

// Timestamp is the time of the last good backup. It is safe for concurrent use.
type Timestamp struct {
	path    string
	seconds atomic.Int64
}

// Open reads the time of the last backup from a data directory. A missing or damaged file is treated as "no backup", which raises
// an alert.
func Open(dataDir string) *Timestamp { return open(filepath.Join(dataDir, "last-backup")) }

// OpenChangeFileTimestamp is like Open, but reads the time of a registry's last change file.
func OpenChangeFileTimestamp(dataDir string) *Timestamp {
	return open(filepath.Join(dataDir, "last-changes"))
}

// OpenJournalTimestamp is like Open, but reads the time at which a gate's revocation journal was last backed up.
func OpenJournalTimestamp(dataDir string) *Timestamp {
	return open(filepath.Join(dataDir, "last-journal"))
}

func open(path string) *Timestamp {
	r := &Timestamp{path: path}

	text, _ := os.ReadFile(r.path)
	if last, err := time.Parse(time.RFC3339, strings.TrimSpace(string(text))); err == nil {
		r.seconds.Store(last.Unix())
	}
	return r
}

// Set records that a good backup was finished at t. The time is saved to disk, so it survives a restart.
func (r *Timestamp) Set(t time.Time) error {
	line := t.UTC().Format(time.RFC3339) + "\n"
	if err := durable.Replace(r.path, []byte(line), 0o600); err != nil {
		return fmt.Errorf("cannot record the time of the backup: %w", err)
	}

	r.seconds.Store(t.Unix())
	return nil
}

// UnixSeconds returns the Unix time of the last successful backup, or 0 if there is none. It does no I/O. It also returns 0 if
// the recorded time is in the future. Such a time comes from a wrong clock, and would silence the alert.
func (r *Timestamp) UnixSeconds() float64 {
	seconds := r.seconds.Load()
	if IsInFuture(time.Unix(seconds, 0), time.Now()) {
		return 0
	}
	return float64(seconds)
}

// IsInFuture reports whether t is ahead of now by more than normal clock skew.
func IsInFuture(t, now time.Time) bool { return t.Sub(now) > 5*time.Minute }
