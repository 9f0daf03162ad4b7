package lists

import (
	"context"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Answer is the answer to one item. With -o json it is printed as a wire.ResolveLine with the line's number.
type Answer struct {
	Line    int           `json:"line"`
	ID      string        `json:"id"`
	Status  int           `json:"status"`
	Record  any           `json:"record,omitempty"` // a *wire.Record or a *resolver.Result
	Problem *wire.Problem `json:"problem,omitzero"`

	Strand    registry.Digest `json:"strand,omitzero"`    // that a statement is about
	Op        registry.OpID   `json:"op,omitzero"`        // the name of that statement
	Path      string          `json:"path,omitzero"`      // of the strand, if it is known
	Unchanged bool            `json:"unchanged,omitzero"` // the statement was in force already

	Shown *wire.Record `json:"-"` // nil if there is no record
}

// RefusedLine returns the answer for an identifier that has failed with err.
func RefusedLine(text string, err error) Answer {
	p := wire.ProblemOf(err)
	return Answer{ID: text, Status: p.Status, Problem: &p}
}

// Refusal returns why there is no result, or nil.
func (a Answer) Refusal() *registry.Error {
	switch {
	case a.Shown != nil, a.Op != "":
		return nil
	case a.Problem == nil:
		return &registry.Error{Kind: registry.Unverifiable, Detail: "the registry gave no reason"}
	}
	return a.Problem.Err()
}

// Resolver calls report with the answer to each item, in their order. All have an identifier.
type Resolver func(ctx context.Context, items []Item, report func(Answer) error) error

// All is the Resolver for items of which some have no identifier. It answers these itself.
func (resolve Resolver) All(ctx context.Context, items []Item, report func(Item, Answer) error) error {
	valid := slices.DeleteFunc(slices.Clone(items), func(it Item) bool { return it.Err != nil })
	next := func(found Answer) error {
		it := items[0]
		found.Line = it.Line
		items = items[1:]
		return report(it, found)
	}
	refuse := func() (err error) {
		for err == nil && len(items) > 0 && items[0].Err != nil {
			err = next(RefusedLine(items[0].Text, items[0].Err))
		}
		return err
	}

	if err := refuse(); err != nil {
		return err
	}
	return resolve(ctx, valid, func(found Answer) error {
		if err := next(found); err != nil {
			return err
		}
		return refuse()
	})
}

// InOrder works on several items at once, and reports their answers in the order of the items. It ends at the first error.
func InOrder(ctx context.Context, items []Item, atOnce int, one func(context.Context, Item) (Answer, error),
	report func(Answer) error) error {
	var work sync.WaitGroup
	defer work.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	answers := make([]Answer, len(items))
	errs := make([]error, len(items))
	done := make([]chan struct{}, len(items))
	begun := 0
	for i := range items {
		for ; begun < min(i+atOnce, len(items)); begun++ {
			at := begun
			done[at] = make(chan struct{})
			work.Go(func() {
				defer close(done[at])
				answers[at], errs[at] = one(ctx, items[at])
			})
		}

		<-done[i]
		if errs[i] != nil {
			return errs[i]
		}
		if err := report(answers[i]); err != nil {
			return err
		}
		answers[i] = Answer{}
	}
	return nil
}
