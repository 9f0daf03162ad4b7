package news

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/apps/connector/customers"
	"github.com/dcann/dcann/internal/plumbing/keyfile"
	"github.com/dcann/dcann/internal/plumbing/sleep"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

const (
	laneWidth = 8 // jobs that wait for one vault or registry at a time
	jobTime   = time.Minute

	// routinePerSecond is the pace of all passes over the customers together, however many vaults there are. It is a tenth
	// of the requests that a registry or a gate allows one address by default.
	routinePerSecond = 100

	// busyPause is how long the passes leave a hardware module to sign-ins and reads, once it has refused a job.
	busyPause = 10 * time.Second

	// A failed job waits for 1, 2, 4… seconds, and at most an hour. So it is dropped after about a month of outage, or
	// after a day of refusals.
	maxOutages, maxRefusals = 750, 36
)

// runner runs the jobs that are due, while this connector leads.
type runner struct {
	config Config
	offers *offers
	counts *counts
	all    sync.WaitGroup
	turns  <-chan time.Time // each routine job takes one
	busyAt atomic.Int64     // when the module last refused a job, in Unix milliseconds

	mu      sync.Mutex
	running map[string]map[string]bool // by lane and key
}

func (r *runner) run(ctx context.Context) {
	defer r.all.Wait()
	r.running = map[string]map[string]bool{}
	r.turns = time.Tick(time.Second / routinePerSecond)

	var store failures
	r.config.Store.Watch(ctx, func() {
		lanes, err := r.config.Store.Jobs().Lanes(ctx)
		if store.set("", err) && err != nil && ctx.Err() == nil {
			r.config.Log.Error("cannot read the store", why(err))
		}
		for _, lane := range lanes {
			r.fill(ctx, lane)
		}
	})
}

// fill starts as many due jobs as the lane has room for.
func (r *runner) fill(ctx context.Context, lane string) {
	due, _ := r.config.Store.Jobs().Due(ctx, lane, 2*laneWidth) // run reports a store that fails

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
				sleep.For(ctx, time.Second) // the store fails, so the job is still due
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

// attempt does a job, and stores the outcome. The error is that of the store.
func (r *runner) attempt(ctx context.Context, j customers.Job) error {
	queue := r.config.Store.Jobs()
	if waits, err := queue.Waits(ctx, j); !waits { // it has ended since fill read it
		return err
	}

	if j.Routine() && !r.awaitTurn(ctx) {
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
		return queue.Done(ctx, j)
	}

	r.counts.jobFailures.Add(1)
	if j.Tries >= maxOutages || j.Tries >= maxRefusals && !customers.Passing(err) {
		r.config.Log.Warn("a job has failed too often, and is dropped", "kind", j.Kind, "lane", j.Lane, why(err))
		return queue.Done(ctx, j)
	}

	r.config.Log.Debug("a job has failed", "kind", j.Kind, "lane", j.Lane, why(err))
	wait := time.Second << min(j.Tries, 12)
	if refusal, ok := errors.AsType[*grant.Error](err); ok {
		wait = max(wait, refusal.RetryAfter)
	}
	return queue.Retry(ctx, j, min(wait, time.Hour))
}

// awaitTurn waits until a routine job may run. It reports false if ctx ends first.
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
		err := r.inspect(ctx, j.Ref())
		switch grant.ReasonOf(err) {
		case grant.Revoked, grant.Expired, grant.EpochChanged, company.OfferEnded, company.WrongAnswer:
			return nil
		case grant.Replaced, company.FalseSuccessor: // its successor has a receipt of its own
			return nil
		}
		return err
	case customers.CheckPassport:
		return checkPassport(ctx, r.config, j)
	}
	return r.config.Store.Jobs().Do(ctx, j)
}

// inspect takes a grant that succeeds a known one, or accepts an offer. It ignores any other: one that answers a request
// counts only with its login.
func (r *runner) inspect(ctx context.Context, ref customers.Ref) error {
	queue := r.config.Store.Jobs()
	if held, err := queue.Holds(ctx, ref); held || err != nil {
		return err
	}
	access, err := r.config.Company.Resume(ctx, &grant.Grant{Name: ref.Grant, Content: grant.Content{Aud: ref.Provider}})
	if err != nil {
		return err
	}
	if known, err := queue.Succeed(ctx, access.Grant()); known || err != nil {
		return err
	}
	return r.offers.accept(ctx, access.Grant())
}
