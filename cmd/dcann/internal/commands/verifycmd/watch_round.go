package verifycmd

import (
	"bufio"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/changes"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// round resolves all identifiers once, and prints what has changed.
func (w *watching) round(ctx context.Context) error {
	first := map[string]int{}
	missing := map[string]int{}
	example := map[string]string{}
	w.untrusted = 0

	for some := range slices.Chunk(w.items, lists.BatchItems) {
		shared, err := w.shared.Last(idsOf(some))
		if err != nil {
			return program.ConfigError(err)
		}

		var answers []lists.Answer
		var seen []changes.Seen
		asked := 0
		note := func(it lists.Item, found lists.Answer) error {
			asked++
			facts, refusal := factsOf(found)
			if refusal.Kind == registry.Misdirected { // it is stored too, so that the change is reported
				w.untrusted++
			}
			if facts == nil {
				missing[string(refusal.Kind)]++
				example[string(refusal.Kind)] = it.Text + ": " + refusal.Detail
			} else {
				answers = append(answers, found)
				seen = append(seen, changes.Seen{ID: it.ID, Facts: facts, Shared: shared[it.ID]})
			}
			return nil
		}
		err = w.resolve.All(ctx, some, note)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil { // the refusal of a whole request says nothing of a record
			kind := string(registry.Unavailable)
			missing[kind] += len(some) - asked
			example[kind] = err.Error()
		}

		err = w.store.Update(seen, func(i int, isFirst bool, changed []changes.Change) error {
			if isFirst {
				status := seen[i].Facts.Status()
				if r := answers[i].Shown; r != nil {
					status = render.Status(*r)
				}
				first[status]++
				return nil
			}
			return w.print(answers[i], changed)
		})
		if err == nil {
			err = w.shared.Keep(seen)
		}
		if err != nil {
			return program.ConfigError(err)
		}
	}

	if _, total, text := lists.Tally(first); total > 0 {
		w.session.Say("first answers: %s", text)
	}
	w.tellOfOutages(missing, example)
	return nil
}

// factsOf returns the facts of an answer, or else why it has none.
func factsOf(found lists.Answer) (changes.Facts, *registry.Error) {
	if refusal := found.Refusal(); refusal != nil {
		return changes.Refused(refusal), refusal
	}
	return changes.Of(found.Shown), &registry.Error{Kind: registry.Stale, Detail: "the resolver cannot reach its country"}
}

// print prints the changes of one identifier.
func (w *watching) print(found lists.Answer, changed []changes.Change) error {
	now := wire.Time(registry.MillisOf(w.session.Now()))
	if w.session.Output == "json" {
		return lists.PrintJSONLine(w.session.Stdout, struct {
			Time    wire.Time        `json:"time"`
			Changes []changes.Change `json:"changes"`
			Answer  lists.Answer     `json:",embed"`
		}{now, changed, found})
	}
	out := bufio.NewWriter(w.session.Stdout)
	for _, c := range changed {
		_ = program.PrintLine(out, "%s  %s  %s", now, found.ID, c) // Flush returns the error
	}
	return out.Flush()
}

// tellOfOutages says when identifiers begin to have no answer, and when that is over.
func (w *watching) tellOfOutages(missing map[string]int, example map[string]string) {
	for _, kind := range slices.Sorted(maps.Keys(missing)) {
		if w.missing[kind] == 0 {
			w.session.Say("WARNING: no new answer for %d of %d identifiers, so their last answers are kept: %s: %s", missing[kind],
				len(w.items), kind, example[kind])
		}
	}
	if len(missing) == 0 && len(w.missing) > 0 {
		w.session.Say("all identifiers have an answer again")
	}
	w.missing = missing
}

// failure returns an error if the last round has left identifiers without an answer.
func (w *watching) failure() error {
	_, total, causes := lists.Tally(w.missing)
	var problems []string
	if total > 0 {
		problems = append(problems, fmt.Sprintf("%d of %d identifiers could not be resolved this time: %s", total, len(w.items), causes))
	}
	if w.untrusted > 0 {
		problems = append(problems, fmt.Sprintf("%d of %d identifiers are not watched, since their country is not trusted: "+
			"add it to --trust, or use --zone", w.untrusted, len(w.items)))
	}
	if w.malformed > 0 {
		problems = append(problems, text.Counted(w.malformed, "line of the list has", "lines of the list have")+" a malformed identifier")
	}

	var kind registry.Kind
	switch {
	case w.missing[string(registry.Unverifiable)] > 0:
		kind = registry.Unverifiable
	case total > 0:
		kind = registry.Unavailable
	case w.untrusted > 0:
		kind = registry.Misdirected
	case w.malformed > 0:
		kind = registry.Invalid
	default:
		return nil
	}
	return registry.Errorf(kind, "%s", strings.Join(problems, "; "))
}
