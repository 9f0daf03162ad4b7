package proving

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/listretry"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// This file resolves the rows of a list with proof, and decides which failures are retried.

const (
	retryPause = 200 * time.Millisecond
	// quickRetry is how long a row is retried even without --retry, because nodes limit the request rate.
	quickRetry = time.Second

	// deadCountryTimeout is how long a row waits for a country that is still unreachable after --retry has run out. The fetch
	// continues in the background, so that later rows succeed once the country is back.
	deadCountryTimeout = 3 * time.Second
)

// provingAtOnce is the number of identifiers that are looked up concurrently.
const provingAtOnce = 16

// NewListResolveFunc returns a lists.ResolveFunc that verifies each record. By default, an outage that outlasts --retry aborts
// the list. With continueOnOutage, only the rows of the affected country fail.
func (p *VerifyingResolver) NewListResolveFunc(continueOnOutage bool) lists.ResolveFunc {
	return p.NewListResolveFuncWithOptions(ListOptions{KeepGoing: continueOnOutage})
}

// ListOptions are the options of NewListResolveFuncWithOptions.
type ListOptions struct {
	KeepGoing bool
	After     *resolver.Cursor // passed as resolver.Query.After; may be nil
	Published bool             // the relevant changes are already published, so don't wait for the next checkpoint
}

// NewListResolveFuncWithOptions is like NewListResolveFunc, with more options.
func (p *VerifyingResolver) NewListResolveFuncWithOptions(o ListOptions) lists.ResolveFunc {
	keepGoing := o.KeepGoing
	one := func(ctx context.Context, batch *resolver.Batch, it lists.Item) (lists.ItemResult, error) {
		current := o.Published
		q := resolver.Query{Hint: p.Hint, Batch: batch, After: o.After}
		if !o.Published {
			q.Miss = func(country registry.Country) (err error) {
				current, err = p.awaitCheckpoint(ctx, country)
				return err
			}
		}
		r, err := p.findRow(ctx, it.ID, q, keepGoing)
		r, err = p.outcome(r, err, current)
		switch {
		case ctx.Err() != nil, !keepGoing && program.ExitCode(err) == program.ExitUnavailable:
			return lists.ItemResult{}, cmp.Or(ctx.Err(), err)
		case err != nil:
			return lists.FailedResult(it.Text, err), nil
		}
		shown := recordOf(r)
		shown.Proof = &r.Proof
		return lists.ItemResult{ID: it.Text, Status: http.StatusOK, Record: r, Shown: &shown}, nil
	}

	return func(ctx context.Context, items []lists.Item, report func(lists.ItemResult) error) error {
		dids := make([]string, len(items))
		for i, it := range items {
			dids[i] = string(it.ID)
		}
		batch := p.Resolver.NewBatch(dids)
		defer batch.Close()
		return lists.ProcessConcurrently(ctx, items, provingAtOnce,
			func(ctx context.Context, it lists.Item) (lists.ItemResult, error) { return one(ctx, batch, it) }, report)
	}
}

// findRow looks up one row. During an outage it retries, until the failing record or its country has been down for --retry.
func (p *VerifyingResolver) findRow(ctx context.Context, id registry.ID, q resolver.Query, keepGoing bool) (*resolver.Result, error) {
	began := time.Now()

	// If any country is known to be down, use the short timeout, even for a row of another country. The row's record may have
	// moved to the unreachable country, or name a provider in it.
	dead := p.outages.AbandonedServers()
	if keepGoing && len(dead) > 0 {
		q.Silence = deadCountryTimeout
	}

	for {
		found, err := p.Resolver.Find(ctx, string(id), q)

		again := false
		pause := retryPause
		for _, o := range outagesOf(id, found, err) {
			if q.Silence > 0 && !slices.Contains(dead, o.country) { // this country may just be slow, so retry without the short timeout
				q.Silence = 0
				again = true
			} else if p.outages.RecordFailure(o.country, string(o.record), o.wait) {
				pause = max(pause, o.wait)
				again = true
			}
		}
		if !keepGoing && errors.Is(err, resolver.Unreachable) && time.Since(began) < quickRetry {
			again = true
		}

		if !again || !timeutil.Sleep(ctx, pause) {
			p.noteResult(found)
			return found, err
		}
	}
}

// An outage identifies a record that a row needs, and the unreachable country that holds the record.
type outage struct {
	country string
	record  registry.ID
	wait    time.Duration
}

func outagesOf(id registry.ID, found *resolver.Result, err error) (all []outage) {
	if e, ok := errors.AsType[*resolver.Error](err); ok && e.Kind == resolver.Unreachable {
		return []outage{{string(e.Country), id, e.RetryAfter}}
	}
	if err != nil {
		return nil
	}

	for _, s := range found.Strands {
		if s.Withheld == registry.CountryUnreachable {
			all = append(all, outage{string(s.Provider.Country()), s.Provider, listretry.UnknownWait})
		}
	}
	return all
}

// noteResult clears the outages of the records that a lookup verified. The result may be nil.
func (p *VerifyingResolver) noteResult(found *resolver.Result) {
	if found == nil {
		return
	}

	p.outages.RecordSuccess("", string(found.ID))
	for provider := range found.Proofs {
		p.outages.RecordSuccess("", string(provider))
	}
}

// noteFetch implements resolver.Options.OnFetch. It clears a country's outage after any successful fetch, even one that no row is
// still waiting for.
func (p *VerifyingResolver) noteFetch(country registry.Country, failure *resolver.Error) {
	if failure == nil {
		p.outages.RecordSuccess(string(country), "")
	}
}
