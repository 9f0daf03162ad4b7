package updates

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

const (
	laneWidth = 8 // concurrent jobs per vault or registry
	jobTime   = time.Minute

	// routinePerSecond is the combined rate limit of all scan and recheck jobs, regardless of the number of vaults. It is a tenth
	// of the rate that a registry or a gate allows one address by default.
	routinePerSecond = 100

	// busyPause is how long scans and rechecks pause after a job has failed because the hardware security module was busy. The
	// pause leaves the module free for sign-ins and reads.
	busyPause = 10 * time.Second

	// These constants limit the attempts of a job that fails with outages or with rejections. The backoff doubles from one second
	// up to an hour. A job is therefore dropped after about a month of outages, or a day of rejections.
	maxOutages, maxRefusals = 750, 36
)

// runner runs the due jobs while this connector is the leader.
type runner struct {
	config Config
	offers *offers
	counts *counts
	all    sync.WaitGroup
	turns  <-chan time.Time // rate limiter: each scan or recheck job consumes one tick
	// busyAt is when a job last failed because the hardware security module was busy, in Unix milliseconds.
	busyAt atomic.Int64

	mu      sync.Mutex
	running map[string]map[string]bool // the running jobs, by lane and job key
}

func (r *runner) run(ctx context.Context) {
	defer r.all.Wait()
	r.running = map[string]map[string]bool{}
	r.turns = time.Tick(time.Second / routinePerSecond)

	var store failures
	r.config.Store.WatchForWork(ctx, func() {
		lanes, err := r.config.Store.JobQueue().LanesWithDueJobs(ctx)
		if store.set("", err) && err != nil && ctx.Err() == nil {
			r.config.Log.Error("cannot read the store", why(err))
		}
		for _, lane := range lanes {
			r.fill(ctx, lane)
		}
	})
}

// fill starts a lane's due jobs, until laneWidth jobs are running in that lane.
func (r *runner) fill(ctx context.Context, lane string) {
	due, _ := r.config.Store.JobQueue().DueJobsInLane(ctx, lane, 2*laneWidth) // the error is ignored, because runner.run reports a failing store

	r.mu.Lock()
	defer r.mu.Unlock()
	for _, j := range due {
		if r.running[lane] == nil {
			r.running[lane] = map[string]bool{}
		}
		if r.running[lane][j.Key()] || len(r.running[lane]) == laneWidth {
			continue
		}

		r.running[lane][j.Key()] = true
		r.all.Go(func() {
			if r.attempt(ctx, j) != nil {
				// The store failed, so the job is still due. Sleep to avoid a busy loop.
				timeutil.Sleep(ctx, time.Second)
			}

			r.mu.Lock()
			delete(r.running[lane], j.Key())
			if len(r.running[lane]) == 0 {
				delete(r.running, lane)
			}
			r.mu.Unlock()
			r.fill(ctx, lane)
		})
	}
}

// The method attempt runs a job, and stores the outcome. It returns only errors from the store or the context, and not the job's
// own error.
func (r *runner) attempt(ctx context.Context, j customers.Job) error {
	queue := r.config.Store.JobQueue()
	if waits, err := queue.IsQueued(ctx, j); !waits { // the job may have finished since runner.fill read it
		return err
	}

	if j.IsScanOrRecheck() && !r.awaitTurn(ctx) {
		return ctx.Err()
	}

	err := r.do(ctx, j)
	if errors.Is(err, keyfile.ErrAgentBusy) {
		r.busyAt.Store(time.Now().UnixMilli())
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err == nil {
		return queue.MarkDone(ctx, j)
	}

	r.counts.jobFailures.Add(1)
	if j.Tries >= maxOutages || j.Tries >= maxRefusals && !customers.IsOutage(err) {
		r.config.Log.Warn("a job has failed too often, and is dropped", "kind", j.Kind, "lane", j.Lane, why(err))
		return queue.MarkDone(ctx, j)
	}

	r.config.Log.Debug("a job has failed", "kind", j.Kind, "lane", j.Lane, why(err))
	wait := time.Second << min(j.Tries, 12)
	if refusal, ok := errors.AsType[*grant.Error](err); ok {
		wait = max(wait, refusal.RetryAfter)
	}
	return queue.Retry(ctx, j, min(wait, time.Hour))
}

// awaitTurn waits until a scan or recheck job may run. It reports false if ctx ends first.
func (r *runner) awaitTurn(ctx context.Context) bool {
	for {
		select {
		case <-r.turns:
		case <-ctx.Done():
			return false
		}
		if time.Since(time.UnixMilli(r.busyAt.Load())) >= busyPause {
			return true
		}
	}
}

func (r *runner) do(ctx context.Context, j customers.Job) error {
	ctx, cancel := context.WithTimeout(ctx, jobTime)
	defer cancel()

	switch j.Kind {
	case customers.InspectGrant:
		err := r.inspect(ctx, j.GrantRef())
		switch grant.ReasonOf(err) {
		case grant.Revoked, grant.Expired, grant.EpochChanged, company.OfferEnded, company.WrongAnswer:
			return nil
		case grant.Replaced, company.FalseSuccessor: // the successor grant is handled through its own receipt
			return nil
		}
		return err
	case customers.CheckPassport:
		return checkPassport(ctx, r.config, j)
	}
	return r.config.Store.JobQueue().RunJob(ctx, j)
}

// inspect fetches a grant, and saves it if it replaces a known grant or accepts an offer. It ignores any other grant, because
// such a grant was requested by a login, and that login saves it.
func (r *runner) inspect(ctx context.Context, ref customers.GrantRef) error {
	queue := r.config.Store.JobQueue()
	if held, err := queue.IsGrantInUse(ctx, ref); held || err != nil {
		return err
	}
	access, err := r.config.Company.Resume(ctx, &grant.Grant{Name: ref.Grant, Content: grant.Content{Aud: ref.Provider}})
	if err != nil {
		return err
	}
	if known, err := queue.SaveSuccessorGrant(ctx, access.Grant()); known || err != nil {
		return err
	}
	return r.offers.accept(ctx, access.Grant())
}
