package main

import (
	"context"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// answer is the answer to one item. With -o json it is printed as a wire.ResolveLine with the line's number.
type answer struct {
	Line    int           `json:"line"`
	ID      string        `json:"id"`
	Status  int           `json:"status"`
	Record  any           `json:"record,omitempty"` // a *wire.Record or a *resolver.Result
	Problem *wire.Problem `json:"problem,omitzero"`

	Strand registry.Digest `json:"strand,omitzero"` // that a statement is about
	Op     registry.OpID   `json:"op,omitzero"`     // the name of that statement

	shown *wire.Record // nil if there is no record
}

func refusedLine(text string, err error) answer {
	p := wire.ProblemOf(err)
	return answer{ID: text, Status: p.Status, Problem: &p}
}

// refusal returns why there is no result, or nil.
func (a answer) refusal() *registry.Error {
	switch {
	case a.shown != nil, a.Op != "":
		return nil
	case a.Problem == nil:
		return &registry.Error{Kind: registry.Unverifiable, Detail: "the registry gave no reason"}
	}
	return a.Problem.Err()
}

// listResolver calls report with the answer to each item, in their order. All have an identifier.
type listResolver func(ctx context.Context, items []item, report func(answer) error) error

// all is the listResolver for items of which some have no identifier. It answers these itself.
func (resolve listResolver) all(ctx context.Context, items []item, report func(item, answer) error) error {
	valid := slices.DeleteFunc(slices.Clone(items), func(it item) bool { return it.err != nil })
	next := func(found answer) error {
		it := items[0]
		found.Line, items = it.Line, items[1:]
		return report(it, found)
	}
	refuse := func() (err error) {
		for err == nil && len(items) > 0 && items[0].err != nil {
			err = next(refusedLine(items[0].text, items[0].err))
		}
		return err
	}
	if err := refuse(); err != nil {
		return err
	}
	return resolve(ctx, valid, func(found answer) error {
		if err := next(found); err != nil {
			return err
		}
		return refuse()
	})
}

// inOrder works on several items at once, and reports their answers in the order of the items. It ends at the first error.
func inOrder(ctx context.Context, items []item, atOnce int, one func(context.Context, item) (answer, error),
	report func(answer) error) error {
	var work sync.WaitGroup
	defer work.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers, errs, done := make([]answer, len(items)), make([]error, len(items)), make([]chan struct{}, len(items))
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
		if <-done[i]; errs[i] != nil {
			return errs[i]
		}
		if err := report(answers[i]); err != nil {
			return err
		}
		answers[i] = answer{}
	}
	return nil
}
