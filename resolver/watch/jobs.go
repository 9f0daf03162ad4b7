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

// This file looks up rows in batches, reports their changes, and then stores their results.

// LookupBatch is a batch of lookups.
type LookupBatch struct {
	Items  []Item
	After  *resolver.Cursor // for resolver.Query; nil until the feed has a cursor
	Urgent bool             // the feed has already shown the change, so do not wait for the next checkpoint
}

// LookupResult is the result of one lookup. Either Record or Refusal is set.
type LookupResult struct {
	Record  *wire.Record
	Status  string   // the record's status, for display
	Tokens  []string // the change feed tokens to watch: see resolver.Result.Watch
	Refusal *registry.Error

	Source any // opaque data that the caller uses to print the result
}

// priority is the urgency of a row's lookup. Jobs with the same priority run one at a time, independently of the other
// priorities. The report of a removed key therefore never waits for a round. Nor does it wait while a changed provider's
// customers are looked up.
type priority int

const (
	inRound priority = iota // look the row up in the next round, unless the feed covers it
	soon                    // the row is new or due, or shares a change with other rows
	urgent                  // the feed has shown a change that affects only this row
)

var priorities = []priority{urgent, soon, inRound}

// batchRows is the maximum number of rows in a job. Their results are stored in one transaction.
const batchRows = 1000

// job is one batch of lookups, made by one call to Env.Resolve.
type job struct {
	priority priority
	rows     []*row
	began    time.Time
	shared   map[registry.ID]recorddiff.Facts
	changed  map[string]bool // tokens and countries that the feed has listed since the job's cursor

	// The job's goroutine sets these.
	answers []LookupResult
	err     error
}

// startJobs starts a job for each priority that has rows to look up and no running job.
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
	request := LookupBatch{After: w.feed.cursor, Urgent: j.priority == urgent}
	var ids []registry.ID
	for _, r := range j.rows {
		r.busy = true
		r.wanted = inRound
		request.Items = append(request.Items, r.Item)
		ids = append(ids, r.ID)
	}
	if j.shared, err = w.shared.LoadLastFacts(ids); err != nil {
		return err
	}

	w.jobs[j.priority] = j
	w.workers.Go(func() {
		j.answers, j.err = w.env.Resolve(ctx, request)
		w.finished <- j // never blocks: the channel has a slot for each priority
	})
	return nil
}

// The method finish reports the results of a completed job, and stores them.
func (w *Watch) finish(j *job) error {
	delete(w.jobs, j.priority)

	var rows []*row
	var answers []LookupResult
	var seen []recorddiff.Observation
	for i, r := range j.rows {
		r.busy = false
		var facts recorddiff.Facts
		facts, r.failure = j.outcome(i)
		if facts == nil {
			if j.priority != inRound { // the lookup was meant to fetch a possible change, so the row is not fresh
				r.asOf = 0
			}
			continue
		}

		r.track(j.answers[i], j.began)
		rows = append(rows, r)
		answers = append(answers, j.answers[i])
		seen = append(seen, recorddiff.Observation{ID: r.ID, Facts: facts, Shared: j.shared[r.ID]})
	}
	markChanged(j.rows, j.changed) // apply feed changes that arrived before the rows' new tokens were known

	err := w.store.ReportAndSave(seen, func(i int, isFirst bool, changed []recorddiff.Change) error {
		if isFirst {
			w.rounds.first[cmp.Or(answers[i].Status, seen[i].Facts.Status())]++
		}
		return w.reportResult(rows[i], answers[i], changed)
	})
	if err != nil {
		return err
	}
	return w.shared.Save(seen)
}

// outcome returns the facts for row i of the job. If there are no facts, it returns the failure that explains why. For a row in
// an untrusted country, it returns both facts and a failure.
func (j *job) outcome(i int) (recorddiff.Facts, *failure) {
	if i >= len(j.answers) { // the whole request failed, which says nothing about this record
		return nil, &failure{outage{registry.Unavailable, cause.Of(j.err)}, j.err.Error()}
	}

	var facts recorddiff.Facts
	refusal := j.answers[i].Refusal
	if refusal != nil {
		facts = recorddiff.FactsOfLookupError(refusal)
	} else {
		facts = recorddiff.FactsOfRecord(j.answers[i].Record)
		refusal = &registry.Error{Kind: registry.Stale, Detail: "the resolver cannot reach its country"}
	}

	if facts != nil && refusal.Kind != registry.Misdirected {
		return facts, nil
	}
	return facts, &failure{outage{refusal.Kind, cause.Of(refusal)}, string(j.rows[i].ID) + ": " + refusal.Detail}
}
