package storewalk

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// Pass is a maintenance task that scans a whole store (DESIGN.md, "Routine work"). Under a Runner, a pass is rate-limited,
// resumes after a restart, and runs on only one of the store's gates at a time. Every part of a pass must be idempotent.
type Pass struct {
	Name string
	Poll time.Duration // how often the gate checks whether the pass is due

	// Due returns the goal of the next run, such as the month to process. It returns "" if no run is needed. The argument "last"
	// is the state of the previous run.
	Due    func(ctx context.Context, last PassState) (goal string, _ error)
	Stages func(goal string) []Stage
	// Hold, if not nil, suspends the pass for as long as it returns an error.
	Hold func(context.Context) error
}

// Stage is one scan within a pass. It visits the items that come after resumeAfter, which is empty for a new scan. After an
// interruption, resumeAfter is the last saved position, truncated to positionChars characters.
type Stage func(ctx context.Context, resumeAfter string, reportProgress ProgressFunc) error

// ProgressFunc is called by a stage to report that it has finished all work up to a position, such as a row's key. itemsVisited
// is the number of items since the previous call.
type ProgressFunc func(position string, itemsVisited int) error

const (
	passPause = 100 * time.Millisecond // pause after every rows.PageSize items
	passSave  = 10 * time.Second       // the time between two saves of the position

	// positionChars is how many characters of a position are stored. A position can contain a passport ID, which must not outlive
	// the customer's erasure. The stored part is therefore too short to identify the passport.
	positionChars = 21
)

// PassState is the state of the current or last run of a pass.
type PassState struct {
	Goal            string
	Began, Finished int64 // Finished is 0 during the run
	Stage           int
	After           string
	Items           int64
	Lease           rows.TaskLease
}

// FailClosed makes the pass begin again if its row is damaged.
func (r *PassState) FailClosed() { *r = PassState{} }

// IsRunning reports whether a run has begun and not finished.
func (r PassState) IsRunning() bool { return r.Goal != "" && r.Finished == 0 }

// RunStages runs stages at full speed, and stores no position.
func RunStages(ctx context.Context, stages []Stage) error {
	for _, run := range stages {
		if err := run(ctx, "", func(string, int) error { return ctx.Err() }); err != nil {
			return err
		}
	}
	return nil
}

// PauseBetweenPages sleeps between two pages of rows. It throttles a scan that runs without a Runner because a client is waiting
// for the result.
func PauseBetweenPages(ctx context.Context) error {
	timeutil.Sleep(ctx, passPause)
	return ctx.Err()
}

// NewRowScanStage returns a stage that calls visit for each page of the rows with a prefix.
func NewRowScanStage(s rows.Store, prefix string, visit func(context.Context, []rows.KeyValue[rows.RawValue]) error) Stage {
	return func(ctx context.Context, after string, step ProgressFunc) error {
		for {
			page, err := rows.ReadPage[rows.RawValue](ctx, s, prefix, after, rows.PageSize)
			if err != nil || len(page) == 0 {
				return err
			}

			if err := visit(ctx, page); err != nil {
				return err
			}
			after = page[len(page)-1].Key
			if err := step(after, len(page)); err != nil || len(page) < rows.PageSize {
				return err
			}
		}
	}
}

// Runner runs one pass in the background. It is not safe for concurrent use.
type Runner struct {
	Pass
	Store   rows.Store
	Journal string // the id of this gate's journal
	Now     func() time.Time

	// Polling is a mutex shared by all runners, and held during Runner.claim. Without it, idle passes would poll concurrently,
	// and each would keep a database connection open.
	Polling chan struct{}

	row, stored PassState // row is the run's state in memory; stored is the state that this gate last read or wrote
	retryAt     time.Time // after a failed run, the earliest time for the next attempt
}

var errPassYields = errors.New("the pass is on hold, or another gate has taken it over")

// StartOrResume continues the pass, or begins it if it is due. It returns when the pass has ended or failed.
func (r *Runner) StartOrResume(ctx context.Context) error {
	if time.Now().Before(r.retryAt) {
		return nil
	}

	r.Polling <- struct{}{}
	claimed, err := r.claim(ctx)
	<-r.Polling

	if claimed {
		err = r.run(ctx)
	}
	if err == nil || errors.Is(err, errPassYields) {
		return nil
	}

	if claimed { // release the lease, so that a healthy gate can take over
		r.row.Lease = rows.TaskLease{}
		_ = r.write(ctx) // if this fails, the lease still expires
		r.retryAt = time.Now().Add(2 * r.Poll)
	}
	return fmt.Errorf("the pass %s: %w", r.Name, err)
}

// The claim method takes the lease, if there is work that no other gate is doing.
func (r *Runner) claim(ctx context.Context) (bool, error) {
	r.stored = PassState{}
	if _, err := r.Store.Read(ctx, rows.PrefixPass+r.Name, &r.stored); err != nil {
		return false, err
	}

	r.row = r.stored
	if !r.row.IsRunning() {
		goal, err := r.Due(ctx, r.row)
		if goal == "" || err != nil {
			return false, err
		}
		r.row = PassState{Goal: goal, Began: r.Now().Unix()}
	}
	if r.row.Lease.IsHeldByAnotherGate(r.Journal, r.Now()) || r.onHold(ctx) {
		return false, nil
	}

	err := r.save(ctx)
	return err == nil, err
}

func (r *Runner) onHold(ctx context.Context) bool { return r.Hold != nil && r.Hold(ctx) != nil }

func (r *Runner) run(ctx context.Context) error {
	stages := r.Stages(r.row.Goal)
	for r.row.Stage < len(stages) {
		err := stages[r.row.Stage](ctx, r.row.After, func(after string, items int) error { return r.step(ctx, after, items) })
		if err != nil {
			return err
		}
		r.row.Stage++
		r.row.After = ""
	}

	r.row.Finished = r.Now().Unix()
	return r.save(ctx)
}

func (r *Runner) step(ctx context.Context, after string, items int) error {
	pagesBefore := r.row.Items / rows.PageSize
	r.row.After = after[:min(len(after), positionChars)]
	r.row.Items += int64(items)

	if r.Now().Sub(time.Unix(r.row.Lease.Renewed, 0)).Abs() >= passSave {
		if r.onHold(ctx) {
			return errPassYields
		}
		if err := r.save(ctx); err != nil {
			return err
		}
	}
	if r.row.Items/rows.PageSize > pagesBefore {
		timeutil.Sleep(ctx, passPause)
	}
	return ctx.Err()
}

// The save method stores the run's state and renews the lease. It fails if another gate or a rollback changed the stored state.
func (r *Runner) save(ctx context.Context) error {
	r.row.Lease = rows.TaskLease{Journal: r.Journal, Renewed: r.Now().Unix()}
	return r.write(ctx)
}

func (r *Runner) write(ctx context.Context) error {
	key := rows.PrefixPass + r.Name
	err := r.Store.Update(ctx, registry.ID(key), func(t *rows.Txn) error {
		var current PassState
		t.Get(key, &current)
		if current != r.stored {
			return errPassYields
		}
		t.Put(key, r.row)
		return nil
	})
	r.stored = r.row
	return err
}
