package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/httpservice"
)

// This file implements the unattended test restore, which a timer runs. Nobody reads the output of such a restore, so the command
// validates the result and records it in a metric.

// The defaults of --max-age: one for data that is backed up every minute, and one for data that is backed up nightly.
const (
	MaxIncrementalAge = time.Hour
	MaxFullAge        = 30 * time.Hour
)

// unattendedDir is the subdirectory of --rehearse in which an unattended test restore works. Nothing outside it is deleted.
const unattendedDir = "dcann-unattended-rehearsal"

// RecoveryPoint is the time up to which a restored copy contains one kind of a server's data.
type RecoveryPoint struct {
	DataName string
	Time     time.Time // zero if the copy has none of this data
	MaxAge   time.Duration
	Advice   string // shown if Time is too old; the default says to check the backup timers
}

// runUnattended runs a test restore, and removes the copy afterwards. It first removes any copy left by a killed run.
func (r *TestRestore) runUnattended(ctx context.Context, data string, restore restoreFunc) error {
	if own, _ := contentOf(data); len(own) > 0 {
		return Usagef("--unattended: %s has a server's data. An intruder on a server must not find a key of the backups: "+
			"run test restores on a machine that runs no node, gate or connector", data)
	}

	scratch, err := r.scratchPath(data)
	if err != nil {
		return Usagef("--rehearse: %w", err)
	}
	if os.Mkdir(scratch, 0o700) == nil {
		defer os.Remove(scratch)
	}

	base := filepath.Join(scratch, unattendedDir)
	lock, err := httpservice.LockDir(base, r.Log)
	if err != nil {
		return fmt.Errorf("--rehearse: %w", err)
	}
	defer lock.Release()

	dir := filepath.Join(base, "copy")
	err = os.RemoveAll(dir)
	if err == nil {
		err = makeEmptyDir(dir)
	}
	if err == nil {
		err = r.runIn(ctx, dir, restore)
	}

	if left := os.RemoveAll(base); left != nil {
		return errors.Join(err, fmt.Errorf("cannot remove the copy, which is not encrypted: %w", left))
	}
	return err
}

// checkAges returns an error if a recovery point is missing, too old or in the future. That usually means that the backups have
// stopped.
func (r *TestRestore) checkAges(points []RecoveryPoint) error {
	for _, p := range points {
		age := r.Began.Sub(p.Time)
		limit := cmp.Or(r.MaxAge, p.MaxAge)
		when := p.Time.UTC().Format(time.RFC3339)

		switch {
		case p.Time.IsZero():
			return fmt.Errorf("the backups have no usable copy of %s: check its backup timers", p.DataName)
		case lastbackup.IsInFuture(p.Time, r.Began):
			return fmt.Errorf("the recovery point of %s, %s, is in the future: check the clocks here and on the server", p.DataName, when)
		case age > limit:
			advice := cmp.Or(p.Advice, "check that its backup timers run, and that they write to this location")
			return fmt.Errorf("the recovery point of %s, %s, is %s old, and --max-age is %s: %s",
				p.DataName, when, age.Round(time.Second), limit, advice)
		}
	}
	return nil
}

const metricsText = `# HELP dcann_rehearsal_success 1 if the last unattended test restore has passed, and otherwise 0.
# TYPE dcann_rehearsal_success gauge
dcann_rehearsal_success{server=%[1]q} %[2]d
# HELP dcann_rehearsal_timestamp_seconds When that test restore ended.
# TYPE dcann_rehearsal_timestamp_seconds gauge
dcann_rehearsal_timestamp_seconds{server=%[1]q} %[3]d
`

const registryMetricsText = `# HELP dcann_rehearsal_key_checked 1 if that test restore has found a trusted key on the registry's last checkpoint, and otherwise 0.
# TYPE dcann_rehearsal_key_checked gauge
dcann_rehearsal_key_checked{server=%[1]q} %[2]d
# HELP dcann_rehearsal_recovery_point_timestamp_seconds The time of that checkpoint.
# TYPE dcann_rehearsal_recovery_point_timestamp_seconds gauge
dcann_rehearsal_recovery_point_timestamp_seconds{server=%[1]q} %[3]d
# HELP dcann_rehearsal_writes_left_out Writes in the backups that the restore has left out, because nothing proves them.
# TYPE dcann_rehearsal_writes_left_out gauge
dcann_rehearsal_writes_left_out{server=%[1]q} %[4]d
`

func gaugeOf(value bool) int {
	if value {
		return 1
	}
	return 0
}

// WriteMetrics writes the outcome of the whole command to --metrics-file, and returns restoreErr. It writes nothing if the test
// restore was interrupted.
func (r *TestRestore) WriteMetrics(ctx context.Context, serverName string, restoreErr error) error {
	if r.MetricsFile == "" || !r.Unattended || ctx.Err() != nil {
		return restoreErr
	}

	text := fmt.Appendf(nil, metricsText, serverName, gaugeOf(restoreErr == nil), r.Now().Unix())
	if found := r.registry; found != nil {
		text = fmt.Appendf(text, registryMetricsText, serverName, gaugeOf(found.KeyChecked), found.RecoveryPoint.Unix(), found.OmittedWrites)
	}
	err := durable.Replace(r.MetricsFile, text, 0o644)
	if err == nil {
		err = os.Chmod(r.MetricsFile, 0o644) // override the umask: the exporter runs as another user
	}
	if err != nil {
		return errors.Join(restoreErr, fmt.Errorf("--metrics-file: %w", err))
	}
	return restoreErr
}
