package damage

import (
	"cmp"
	"context"
	"errors"
	"math"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/storewalk"
	"github.com/dcann/dcann/internal/timeutil"
)

// This file decides when the background integrity check runs, and how fast.

const (
	// IntegrityCheckDelay is the time between the gate's start and the first check.
	IntegrityCheckDelay = 10 * time.Second
	// recheckInterval is the time between two checks of a damaged file. The provider may have repaired the file meanwhile.
	recheckInterval = time.Hour

	// These constants set the slowest pace. If a pass at this pace would take more than a quarter of gate.Config.ScrubEvery, the
	// check runs faster.
	checkPause = 10 * time.Millisecond // the pause for each file, and for each row that gets a checksum
	checkRate  = 16 << 20              // bytes per second

	maxCheckWorkers = 64
)

// checkPace sets the speed of an integrity check.
type checkPace struct {
	workers int     // the number of files read concurrently
	pauses  float64 // the multiplier for each worker's pauses; 0 for full speed
}

// paceFor returns the pace at which to check a vault of this size once per period. Pauses take at most a quarter of the period,
// which leaves three quarters for reading files.
func paceFor(size rows.Usage, period time.Duration) checkPace {
	slowest := float64(size.Files)*checkPause.Seconds() + float64(size.Bytes)/checkRate
	speedup := max(1, slowest/(period.Seconds()/4))
	workers := min(math.Ceil(speedup), maxCheckWorkers)
	return checkPace{workers: int(workers), pauses: workers / speedup}
}

// BackgroundIntegrityCheck is the throttled, periodic integrity check. It saves its position after each page, so that it can
// resume after a restart.
type BackgroundIntegrityCheck struct {
	*IntegrityCheck
	period    time.Duration // gate.Config.ScrubEvery
	journal   string        // the ID of this gate's revocation journal. It identifies the gate in the lease.
	rechecked time.Time     // when the damaged files were last checked
}

// NewBackgroundIntegrityCheck returns a check that reads all files once per period. journalID identifies the gate's
// revocation journal.
func NewBackgroundIntegrityCheck(d *Tracker, period time.Duration, journalID string) *BackgroundIntegrityCheck {
	s := &BackgroundIntegrityCheck{IntegrityCheck: NewIntegrityCheck(d), period: period, journal: journalID, rechecked: d.Now()}
	s.pace = paceFor(rows.Usage{}, period)
	return s
}

// ResumeOrStartIfDue continues the current pass from its saved position, or starts a new pass if one is due. It returns when the
// pass ends or a check fails.
func (s *BackgroundIntegrityCheck) ResumeOrStartIfDue(ctx context.Context) error {
	for {
		if err := s.recheckDamaged(ctx); err != nil {
			return err
		}

		var row rows.IntegrityCheckProgress
		if _, err := s.Store.Read(ctx, rows.KeyIntegrityCheck, &row); err != nil || !s.mayRun(row) {
			return err
		}
		if row.After == "" || row.Began == 0 { // a new pass, or one started by an earlier release
			size, err := s.measure(ctx)
			if err != nil {
				return err
			}
			row = rows.IntegrityCheckProgress{After: row.After, Finished: row.Finished, Began: s.Now().Unix(), Size: size}
		}

		if err := s.advance(ctx, row); err != nil {
			return err
		}
	}
}

func (s *BackgroundIntegrityCheck) recheckDamaged(ctx context.Context) error {
	if s.Now().Sub(s.rechecked) <= recheckInterval {
		return nil
	}

	s.rechecked = s.Now()
	buffer := make([]byte, CopyBufferSize)
	return s.ForEachDamagedFile(ctx, func(v FileVersion, _ DamagedFile) error { return s.checkFile(ctx, v, buffer) })
}

// mayRun reports whether this gate may run the check. It may if a new pass is due, or if no other gate holds the lease on a pass
// in progress. A new pass is also due if the last pass's start time is in the future.
func (s *BackgroundIntegrityCheck) mayRun(row rows.IntegrityCheckProgress) bool {
	if row.After != "" {
		return !row.Lease.IsHeldByAnotherGate(s.journal, s.Now())
	}
	age := s.Now().Sub(time.Unix(cmp.Or(row.Began, row.Finished), 0))
	return age >= s.period || age < -rows.TaskLeaseTTL
}

// measure returns the total storage usage of all customers.
func (s *BackgroundIntegrityCheck) measure(ctx context.Context) (size rows.Usage, _ error) {
	addUp := storewalk.NewRowScanStage(s.Store, rows.PrefixAccount, func(ctx context.Context, page []rows.KeyValue[rows.RawValue]) error {
		for _, e := range page {
			var a rows.Account
			if rows.DecodeRow(rows.PrefixAccount+e.Key, e.Value, &a) == nil {
				size.AddOrSubtract(1, a.Held)
			}
		}
		timeutil.Sleep(ctx, checkPause)
		return nil
	})

	err := storewalk.RunStages(ctx, []storewalk.Stage{addUp})
	return size, err
}

func (s *BackgroundIntegrityCheck) advance(ctx context.Context, row rows.IntegrityCheckProgress) error {
	s.pace = paceFor(row.Size, s.period)
	next, failure := s.page(ctx, row.After)
	if failure != nil && next == row.After {
		return failure
	}

	row.After = next
	row.Checked += s.checked.Swap(0)
	row.Lease = rows.TaskLease{Journal: s.journal, Renewed: s.Now().Unix()}
	if next == "" {
		row.Finished = s.Now().Unix()
	}
	err := s.Store.Update(ctx, rows.KeyIntegrityCheck, func(t *rows.Txn) error {
		var current rows.IntegrityCheckProgress
		if t.Get(rows.KeyIntegrityCheck, &current) && !s.mayRun(current) { // another gate took the lease first
			return nil
		}

		// The position is a row's key. Do not save the key of a row that was deleted meanwhile: it may identify an erased
		// customer.
		if next == "" || t.Get(next, new(rows.RawValue)) {
			t.Put(rows.KeyIntegrityCheck, row)
		}
		return nil
	})
	return errors.Join(failure, err)
}
