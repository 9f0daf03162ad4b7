package lists

import (
	"context"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// ItemResult is the result for one item. With -o json, it is printed like a wire.ResolveLine, with the line number added.
type ItemResult struct {
	Line    int           `json:"line"`
	ID      string        `json:"id"`
	Status  int           `json:"status"`
	Record  any           `json:"record,omitempty"` // a *wire.Record or a *resolver.Result
	Problem *wire.Problem `json:"problem,omitzero"`

	Strand    registry.Digest `json:"strand,omitzero"`    // the strand that was accepted or withdrawn
	Op        registry.OpID   `json:"op,omitzero"`        // the ID of the acceptance or withdrawal
	Path      string          `json:"path,omitzero"`      // the strand's path, if known
	Unchanged bool            `json:"unchanged,omitzero"` // the acceptance or withdrawal was already in force

	Shown *wire.Record `json:"-"` // nil if there is no record
}

// FailedResult returns the ItemResult for a failed lookup.
func FailedResult(identifier string, err error) ItemResult {
	p := wire.ProblemOf(err)
	return ItemResult{ID: identifier, Status: p.Status, Problem: &p}
}

// Failure returns the reason why the item has no result, or nil if it has one.
func (a ItemResult) Failure() *registry.Error {
	switch {
	case a.Shown != nil, a.Op != "":
		return nil
	case a.Problem == nil:
		return &registry.Error{Kind: registry.Unverifiable, Detail: "the registry gave no reason"}
	}
	return a.Problem.Err()
}

// A ResolveFunc calls the "report" function with the result of each item, in order. Every item must have a valid identifier.
type ResolveFunc func(ctx context.Context, items []Item, report func(ItemResult) error) error

// ResolveAll calls the ResolveFunc for the items with a valid identifier. It reports the other items as failed, without a lookup.
func (resolve ResolveFunc) ResolveAll(ctx context.Context, items []Item, report func(Item, ItemResult) error) error {
	valid := slices.DeleteFunc(slices.Clone(items), func(it Item) bool { return it.Err != nil })
	next := func(found ItemResult) error {
		it := items[0]
		found.Line = it.Line
		items = items[1:]
		return report(it, found)
	}
	refuse := func() (err error) {
		for err == nil && len(items) > 0 && items[0].Err != nil {
			err = next(FailedResult(items[0].Text, items[0].Err))
		}
		return err
	}

	if err := refuse(); err != nil {
		return err
	}
	return resolve(ctx, valid, func(found ItemResult) error {
		if err := next(found); err != nil {
			return err
		}
		return refuse()
	})
}

// ProcessConcurrently calls processItem for each item, with at most maxConcurrent calls running at once. It reports the results
// in input order, and stops at the first error.
func ProcessConcurrently(ctx context.Context, items []Item, maxConcurrent int, processItem func(context.Context, Item) (ItemResult, error),
	report func(ItemResult) error) error {
	var work sync.WaitGroup
	defer work.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	answers := make([]ItemResult, len(items))
	errs := make([]error, len(items))
	done := make([]chan struct{}, len(items))
	begun := 0
	for i := range items {
		for ; begun < min(i+maxConcurrent, len(items)); begun++ {
			at := begun
			done[at] = make(chan struct{})
			work.Go(func() {
				defer close(done[at])
				answers[at], errs[at] = processItem(ctx, items[at])
			})
		}

		<-done[i]
		if errs[i] != nil {
			return errs[i]
		}
		if err := report(answers[i]); err != nil {
			return err
		}
		answers[i] = ItemResult{}
	}
	return nil
}
