package watch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/watch/changes"
)

// round resolves all identifiers once, and reports what has changed.
func (w *Watch) round(ctx context.Context) error {
	first := map[string]int{}
	missing := map[outage]int{}
	example := map[outage]string{}
	w.untrusted = 0

	for _, batch := range w.list.Batches {
		shared, err := w.shared.Last(batch.IDs)
		if err != nil {
			return err
		}

		var answers []Answer
		var seen []changes.Seen
		asked := 0
		note := func(found Answer) error {
			asked++
			facts, refusal := factsOf(found)
			if refusal.Kind == registry.Misdirected { // it is stored too, so that the change is reported
				w.untrusted++
			}
			if facts == nil {
				why := outage{refusal.Kind, cause.Of(refusal)}
				missing[why]++
				example[why] = string(found.ID) + ": " + refusal.Detail
			} else {
				answers = append(answers, found)
				seen = append(seen, changes.Seen{ID: found.ID, Facts: facts, Shared: shared[found.ID]})
			}
			return nil
		}
		err = batch.Resolve(ctx, note)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil { // the refusal of a whole request says nothing of a record
			why := outage{registry.Unavailable, cause.Of(err)}
			missing[why] += len(batch.IDs) - asked
			example[why] = err.Error()
		}

		err = w.store.Update(seen, func(i int, isFirst bool, changed []changes.Change) error {
			if isFirst {
				first[cmp.Or(answers[i].Status, seen[i].Facts.Status())]++
				return nil
			}
			return answers[i].Report(changed)
		})
		if err == nil {
			err = w.shared.Keep(seen)
		}
		if err != nil {
			return err
		}
	}

	if _, total, statuses := text.Tally(first); total > 0 {
		w.env.Say("first answers: %s", statuses)
	}
	w.tellOfOutages(missing, example)
	return nil
}

// factsOf returns the facts of an answer, or else why it has none.
func factsOf(found Answer) (changes.Facts, *registry.Error) {
	if found.Refusal != nil {
		return changes.Refused(found.Refusal), found.Refusal
	}
	return changes.Of(found.Record), &registry.Error{Kind: registry.Stale, Detail: "the resolver cannot reach its country"}
}

// outage is why an identifier has no answer.
type outage struct {
	kind  registry.Kind
	cause cause.Cause
}

func (o outage) compare(other outage) int {
	return cmp.Or(cmp.Compare(o.kind, other.kind), cmp.Compare(o.cause, other.cause))
}

// tellOfOutages warns once of each cause for which identifiers have no answer, and says when all that is over.
func (w *Watch) tellOfOutages(missing map[outage]int, example map[outage]string) {
	byKind := map[string]int{}
	for _, why := range slices.SortedFunc(maps.Keys(missing), outage.compare) {
		byKind[string(why.kind)] += missing[why]
		if !w.warned[why] {
			w.warned[why] = true
			w.env.Say("WARNING: no new answer for %d of %d identifiers, so their last answers are kept: %s: %s", missing[why],
				w.list.size(), why.kind, example[why])
		}
	}
	maps.DeleteFunc(w.warned, func(why outage, _ bool) bool { return byKind[string(why.kind)] == 0 })

	if len(missing) == 0 && len(w.missing) > 0 {
		w.env.Say("all identifiers have an answer again")
	}
	w.missing = byKind
}

// Failure returns an error if the last round has left identifiers without an answer.
func (w *Watch) Failure() error {
	_, total, causes := text.Tally(w.missing)
	var problems []string
	if total > 0 {
		problems = append(problems, fmt.Sprintf("%d of %d identifiers could not be resolved this time: %s",
			total, w.list.size(), causes))
	}
	if w.untrusted > 0 {
		problems = append(problems, fmt.Sprintf("%d of %d identifiers are not watched, since their country is not trusted: "+
			"add it to --trust, or use --zone", w.untrusted, w.list.size()))
	}
	if w.list.Malformed > 0 {
		lines := text.Counted(w.list.Malformed, "line of the list has", "lines of the list have")
		problems = append(problems, lines+" a malformed identifier")
	}

	var kind registry.Kind
	switch {
	case w.missing[string(registry.Unverifiable)] > 0:
		kind = registry.Unverifiable
	case total > 0:
		kind = registry.Unavailable
	case w.untrusted > 0:
		kind = registry.Misdirected
	case w.list.Malformed > 0:
		kind = registry.Invalid
	default:
		return nil
	}
	return registry.Errorf(kind, "%s", strings.Join(problems, "; "))
}
