package operatorcmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/restore"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// runTestRestore restores a backup into a scratch directory, and verifies the restored state. The real node's settings are in
// original, which may be zero. The restore trusts that node's keys, but the restored copy inherits no setting except the country.
func runTestRestore(ctx context.Context, a *program.Session, o *restoreOptions, original node.Config) error {
	return o.TestRestore.Run(ctx, original.Data, func(ctx context.Context, dir string) (none backups.TestRestoreResult, _ error) {
		scratch, err := nodeconfig.ParseConfig(strings.NewReader("data: .\nadmin: off\n"), filepath.Join(dir, "node.yaml"))
		if err != nil {
			return none, err
		}
		scratch.Country = original.Country

		done, err := o.restore(ctx, a, scratch)
		if err != nil {
			return none, err
		}
		o.printRecoveryPoint(a, done)

		h := done.Backup
		found := restoredState{Country: h.Country, Created: h.Created, KeyChecked: done.Proved,
			Reached: done.RecoveryPoint, LeftOut: done.OmittedWrites, LeftOutRecords: done.OmittedRecords}
		if err := found.inspect(ctx, dir); err != nil {
			return none, fmt.Errorf("the check of the restored state failed: %w", err)
		}

		return found.findings(done, o.unverified), nil
	})
}

// The method findings summarises a test restore. The recovery point is the time of the last checkpoint, because the timestamps of
// later entries are unsigned and could be forged.
func (r restoredState) findings(done restore.Result, unverified bool) backups.TestRestoreResult {
	point := backups.RecoveryPoint{DataName: "the registry", Time: registry.Millis(done.RecoveryPoint).Time(), MaxAge: backups.MaxIncrementalAge}
	if registry.Millis(done.LastWrite).Time().Sub(point.Time) > maxCheckpointGap {
		point.Advice = "the backups go on until " + done.LastWrite.String() + ", but without a signed checkpoint. " +
			"dcann cluster status says why, as when the witnesses are down"
	}

	found := backups.TestRestoreResult{
		Summary: fmt.Sprintf("backup of country %s as of %s, last log entry %d; passports: %d; organisations: %d; "+
			"recovery point: %s; writes left out: %d",
			r.Country, r.Created.Format(time.RFC3339), r.Position, r.Passports, r.Organisations, r.Reached, r.LeftOut),
		Details:        r,
		RecoveryPoints: []backups.RecoveryPoint{point},
		Registry:       &backups.RegistryTestRestoreMetrics{KeyChecked: r.KeyChecked, RecoveryPoint: point.Time, OmittedWrites: r.LeftOut},
	}
	if !r.KeyChecked {
		found.Summary += "; key not checked"
	}
	if !r.KeyChecked && !unverified {
		found.Problem = errors.New("no trusted key proves these backups, so a forged one would look the same: " +
			"give the registry's trust file with --trust FILE. If the registry signs no log, add --unverified")
	}
	return found
}

// maxCheckpointGap limits the time between the last checkpoint and the last write. A test restore reports any longer gap. Even an
// idle registry signs a checkpoint every minute.
const maxCheckpointGap = 5 * time.Minute

// restoredState describes the state that a test restore produced.
type restoredState struct {
	Country       string    `json:"country"`
	Created       time.Time `json:"created"` // when the backup was taken
	Position      uint64    `json:"position"`
	StateHash     string    `json:"stateHash"`
	Passports     int64     `json:"passports"`
	Organisations int64     `json:"organisations"`
	KeyChecked    bool      `json:"keyChecked"` // the last checkpoint is signed by a trusted key

	// These fields match the output of a real restore.
	Reached        wire.Time     `json:"reached"`
	LeftOut        int           `json:"leftOut"`
	LeftOutRecords []registry.ID `json:"leftOutRecords"`
}

// inspect verifies all rows in a data directory against the state hash, and counts the records.
func (r *restoredState) inspect(ctx context.Context, data string) (err error) {
	dir, err := fsm.OpenDir(vfs.Default, data)
	if err != nil {
		return err
	}
	store, err := state.Open(dir.ActiveStatePath(), state.Options{CacheBytes: 8 << 20}) // a small cache leaves memory for a node on this machine
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()

	if err := store.VerifyContent(ctx); err != nil {
		return err
	}
	for more := true; more && ctx.Err() == nil; {
		if more, err = store.UpdateRecordCounts(); err != nil {
			return err
		}
	}

	counts := store.RecordCounts()
	for _, n := range counts.Passports {
		r.Passports += n
	}
	for _, n := range counts.Organisations {
		r.Organisations += n
	}

	_, hash := store.StateHash()
	r.StateHash = fmt.Sprintf("%x", hash)
	r.Position = store.NextLogPosition()
	return ctx.Err()
}
