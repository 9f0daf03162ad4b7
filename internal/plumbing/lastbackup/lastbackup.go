// Package lastbackup keeps the time of a server's last good backup, for its metrics.
//
// A server cannot tell whether the bytes that it sent have reached a disk. So the backup command reports back once it has
// verified and stored them, and only that report counts.
package lastbackup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry/durable"
)

// The name and the help text of the gauge whose value is Record.Seconds.
const (
	Metric = "dcann_backup_last_success_timestamp_seconds"
	Help   = "When the last good backup of this server was finished; 0 if there was none."
)

// ReportPath follows the path of a server's backup route. The backup command posts its report there.
const ReportPath = "/done"

// Record is the time of the last good backup. It is safe for concurrent use.
type Record struct {
	path    string
	seconds atomic.Int64
}

// Open reads the record in a data directory. A missing or damaged file counts as no backup, which raises an alert.
func Open(data string) *Record {
	r := &Record{path: filepath.Join(data, "last-backup")}

	text, _ := os.ReadFile(r.path)
	if last, err := time.Parse(time.RFC3339, strings.TrimSpace(string(text))); err == nil {
		r.seconds.Store(last.Unix())
	}
	return r
}

// Set records that a good backup was finished at t. The record survives a restart.
func (r *Record) Set(t time.Time) error {
	line := t.UTC().Format(time.RFC3339) + "\n"
	if err := durable.Replace(r.path, []byte(line), 0o600); err != nil {
		return fmt.Errorf("cannot record the time of the backup: %w", err)
	}

	r.seconds.Store(t.Unix())
	return nil
}

// Seconds returns the Unix time of the last good backup, or 0. It does no I/O.
func (r *Record) Seconds() float64 { return float64(r.seconds.Load()) }
