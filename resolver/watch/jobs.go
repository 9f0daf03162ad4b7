package watch

import (
	"cmp"
	"context"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/watch/recorddiff"
)

// This file looks rows up in batches, reports their changes, and then stores their answers.

// Request is a batch of lookups.
type Request struct {
	Items  []Item
	After  *resolver.Cursor // for resolver.Query; nil until the feed has a cursor
	Urgent bool             // the feed has shown the change, so the lookups need not wait for the next checkpoint
}

// Answer is the result of one lookup. It has a Record or a Refusal.
type Answer struct {
	Record  *wire.Record
	Status  string   // of Record, as the user is to see it
	Tokens  []string // resolver.Result.Watch
	Refusal *registry.Error

	Source any // what the caller needs to print it
}

// priority says why a row is looked up. Each priority has one job at a time, so a removed key waits neither for a round, nor
// for the customers of a provider that has changed.
type priority int

const (
	inRound priority = iota // in the next round, unless the feed covers the row
	soon                    // the row is new or due, or shares a change with other rows
	urgent                  // the feed has shown a change of this row alone
)

var priorities = []priority{urgent, soon, inRound}

// batchRows is how many rows a job has at most. Their answers are stored together.
const batchRows = 1000

// job is one call of Env.Resolve.
type job struct {
	priority priority
	rows     []*row
	began    time.Time
	shared   map[registry.ID]recorddiff.Facts
	changed  map[string]bool // what the feed has listed since the job's cursor

	// The job's goroutine sets these.
	answers []Answer
	err     error
}

// startJobs starts a job for each priority that has none, and has rows to look up.
func (w *Watch) startJobs(ctx context.Context) error {
	for _, p := range priorities {
		if w.jobs[p] != nil {
			continue
		}

		var rows []*row
		if p == inRound {
			rows = w.nextOfRound()
		} else {
			rows = w.waiting(p)
		}
		if len(rows) == 0 {
			continue
		}
		if err := w.start(ctx, &job{priority: p, rows: rows, began: w.env.Now(), changed: map[string]bool{}}); err != nil {
			return err
		}
	}
	return nil
}

// waiting returns a batch of the rows that have this priority.
func (w *Watch) waiting(p priority) (rows []*row) {
	for _, r := range w.list.rows {
		if r.wanted == p && !r.busy && len(rows) < batchRows {
			rows = append(rows, r)
		}
	}
	return rows
}

func (w *Watch) start(ctx context.Context, j *job) (err error) {
	request := Request{After: w.feed.cursor, Urgent: j.priority == urgent}
	var ids []registry.ID
	for _, r := range j.rows {
		r.busy = true
		r.wanted = inRound
		request.Items = append(request.Items, r.Item)
		ids = append(ids, r.ID)
	}
	if j.shared, err = w.shared.Last(ids); err != nil {
		return err
	}

	w.jobs[j.priority] = j
	w.workers.Go(func() {
		j.answers, j.err = w.env.Resolve(ctx, request)
		w.finished <- j // it has room for all jobs
	})
	return nil
}

// finish takes the answers of a job.
func (w *Watch) finish(j *job) error {
	delete(w.jobs, j.priority)

	var rows []*row
	var answers []Answer
	var seen []recorddiff.Seen
	for i, r := range j.rows {
		r.busy = false
		var facts recorddiff.Facts
		facts, r.failure = j.outcome(i)
		if facts == nil {
			if j.priority != inRound { // the feed has put its last result in doubt
				r.asOf = 0
			}
			continue
		}

		r.track(j.answers[i], j.began)
		rows = append(rows, r)
		answers = append(answers, j.answers[i])
		seen = append(seen, recorddiff.Seen{ID: r.ID, Facts: facts, Shared: j.shared[r.ID]})
	}
	markChanged(j.rows, j.changed) // the feed has gone on meanwhile, and did not know their new tokens

	err := w.store.Update(seen, func(i int, isFirst bool, changed []recorddiff.Change) error {
		if isFirst {
			w.rounds.first[cmp.Or(answers[i].Status, seen[i].Facts.Status())]++
		}
		return w.tellResult(rows[i], answers[i], changed)
	})
	if err != nil {
		return err
	}
	return w.shared.Keep(seen)
}

// outcome returns the facts of the job's row i, or else why it has none. A row of an untrusted country has both.
func (j *job) outcome(i int) (recorddiff.Facts, *failure) {
	if i >= len(j.answers) { // the refusal of a whole request says nothing of a record
		return nil, &failure{outage{registry.Unavailable, cause.Of(j.err)}, j.err.Error()}
	}

	var facts recorddiff.Facts
	refusal := j.answers[i].Refusal
	if refusal != nil {
		facts = recorddiff.Refused(refusal)
	} else {
		facts = recorddiff.Of(j.answers[i].Record)
		refusal = &registry.Error{Kind: registry.Stale, Detail: "the resolver cannot reach its country"}
	}

	if facts != nil && refusal.Kind != registry.Misdirected {
		return facts, nil
	}
	return facts, &failure{outage{refusal.Kind, cause.Of(refusal)}, string(j.rows[i].ID) + ": " + refusal.Detail}
}
