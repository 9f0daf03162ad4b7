package gate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
	"github.com/dcann/dcann/resolver/gate/internal/tasks"
)

// pass is routine work that walks a whole store (DESIGN.md, "Routine work"). In the background it is paced, keeps its
// position across a restart, and runs at one gate of a store at a time. Every part of it must be idempotent.
type pass struct {
	name string
	poll time.Duration // how often the gate asks whether the pass is due

	// due returns what the next run is for, such as a month, or "" if none is needed. last describes the last run.
	due    func(ctx context.Context, last passRow) (goal string, _ error)
	stages func(goal string) []stage
	hold   func(context.Context) error // the pass waits while this fails; may be nil
}

// stage is one walk of a pass. It begins after a position, which is empty or a prefix of one that it has given to step.
type stage func(ctx context.Context, after string, step stepFunc) error

// stepFunc reports that a stage has visited more items, and has finished all work up to a position.
type stepFunc func(after string, items int) error

const (
	passPause = 100 * time.Millisecond // for each rows.PageSize items
	passSave  = 10 * time.Second       // between two saves of the position

	// positionChars is how much of a position is stored. It is too little to identify a passport, which may get erased.
	positionChars = 21
)

// passRow is the state of the current or last run of a pass.
type passRow struct {
	Goal            string
	Began, Finished int64 // Finished is 0 during the run
	Stage           int
	After           string
	Items           int64
	Lease           rows.Lease
}

// FailClosed makes the pass begin again if its row is damaged.
func (r *passRow) FailClosed() { *r = passRow{} }

func (r passRow) running() bool { return r.Goal != "" && r.Finished == 0 }

// runStages runs stages at full speed, and stores no position.
func runStages(ctx context.Context, stages []stage) error {
	for _, run := range stages {
		if err := run(ctx, "", func(string, int) error { return ctx.Err() }); err != nil {
			return err
		}
	}
	return nil
}

// walk returns a stage that calls visit for each page of the rows with a prefix.
func walk(s rows.Store, prefix string, visit func(context.Context, []rows.KeyValue[rows.Raw]) error) stage {
	return func(ctx context.Context, after string, step stepFunc) error {
		for {
			var page []rows.KeyValue[rows.Raw]
			err := s.View(ctx, func(t *rows.Txn) error {
				page = rows.Scan[rows.Raw](t, prefix, after, rows.PageSize)
				return nil
			})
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

// passRunner runs one pass in the background. It is not safe for concurrent use.
type passRunner struct {
	pass
	store   rows.Store
	journal string // the id of this gate's journal
	now     func() time.Time

	// polling is a mutex that runners share during claim. Otherwise each idle pass would keep a database connection open.
	polling chan struct{}

	row, stored passRow   // as it is, and as this gate last saw it in the store
	retryAt     time.Time // after a failed run
}

var errPassYields = errors.New("the pass is on hold, or another gate has taken it over")

// resume continues the pass, or begins it if it is due. It returns when the pass has ended or failed.
func (r *passRunner) resume(ctx context.Context) error {
	if time.Now().Before(r.retryAt) {
		return nil
	}

	r.polling <- struct{}{}
	claimed, err := r.claim(ctx)
	<-r.polling

	if claimed {
		err = r.run(ctx)
	}
	if err == nil || errors.Is(err, errPassYields) {
		return nil
	}

	if claimed { // let a gate that does not have this fault take over
		r.row.Lease = rows.Lease{}
		_ = r.write(ctx) // otherwise the lease expires
		r.retryAt = time.Now().Add(2 * r.poll)
	}
	return fmt.Errorf("the pass %s: %w", r.name, err)
}

// claim takes the lease, if there is work that no other gate is doing.
func (r *passRunner) claim(ctx context.Context) (bool, error) {
	r.stored = passRow{}
	if _, err := r.store.Read(ctx, rows.PrefixPass+r.name, &r.stored); err != nil {
		return false, err
	}

	r.row = r.stored
	if !r.row.running() {
		goal, err := r.due(ctx, r.row)
		if goal == "" || err != nil {
			return false, err
		}
		r.row = passRow{Goal: goal, Began: r.now().Unix()}
	}
	if r.row.Lease.Excludes(r.journal, r.now()) || r.onHold(ctx) {
		return false, nil
	}

	err := r.save(ctx)
	return err == nil, err
}

func (r *passRunner) onHold(ctx context.Context) bool { return r.hold != nil && r.hold(ctx) != nil }

func (r *passRunner) run(ctx context.Context) error {
	stages := r.stages(r.row.Goal)
	for r.row.Stage < len(stages) {
		err := stages[r.row.Stage](ctx, r.row.After, func(after string, items int) error { return r.step(ctx, after, items) })
		if err != nil {
			return err
		}
		r.row.Stage++
		r.row.After = ""
	}

	r.row.Finished = r.now().Unix()
	return r.save(ctx)
}

func (r *passRunner) step(ctx context.Context, after string, items int) error {
	pagesBefore := r.row.Items / rows.PageSize
	r.row.After = after[:min(len(after), positionChars)]
	r.row.Items += int64(items)

	if r.now().Sub(time.Unix(r.row.Lease.Renewed, 0)).Abs() >= passSave {
		if r.onHold(ctx) {
			return errPassYields
		}
		if err := r.save(ctx); err != nil {
			return err
		}
	}
	if r.row.Items/rows.PageSize > pagesBefore {
		tasks.Sleep(ctx, passPause)
	}
	return ctx.Err()
}

// save stores the row and renews the lease, unless another gate or a rollback has changed the row.
func (r *passRunner) save(ctx context.Context) error {
	r.row.Lease = rows.Lease{Journal: r.journal, Renewed: r.now().Unix()}
	return r.write(ctx)
}

func (r *passRunner) write(ctx context.Context) error {
	key := rows.PrefixPass + r.name
	err := r.store.Update(ctx, registry.ID(key), func(t *rows.Txn) error {
		var current passRow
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
