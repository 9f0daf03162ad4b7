package watch

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
)

// This file resolves the rows that the feed does not cover, in rounds. The end of each round reports the outages.

// shortestRest is the least pause between two rounds that have no interval.
const shortestRest = 5 * time.Second

type rounds struct {
	running bool
	began   time.Time
	next    time.Time // when the next one begins
	ended   int       // how many

	left   []*row         // the rows that the running round has not reached
	looked int            // how many it has looked up
	first  map[string]int // the first answers since the last round, by status

	missing   map[string]int  // how many had no answer after the last round, by kind
	warned    map[outage]bool // those that have been reported, since their kind of failure began
	untrusted int             // identifiers whose country the trust file or the zone lacks
}

// nextOfRound returns the next batch of the running round, or of one that is due. It ends a round that has none.
func (w *Watch) nextOfRound() (rows []*row) {
	round := &w.rounds
	if !round.running {
		if time.Now().Before(round.next) {
			return nil
		}
		w.beginRound()
	}

	for len(round.left) > 0 && len(rows) < batchRows {
		r := round.left[0]
		round.left = round.left[1:]
		if w.needsRound(r) {
			rows = append(rows, r)
		}
	}

	round.looked += len(rows)
	if len(rows) == 0 {
		w.endRound()
	}
	return rows
}

func (w *Watch) needsRound(r *row) bool {
	return r.wanted == inRound && !r.busy && !r.removed && w.feed.covers(r) == 0
}

func (w *Watch) beginRound() {
	round := &w.rounds
	if round.ended > 0 {
		w.env.NextRound()
	}
	round.running = true
	round.began = time.Now()
	round.left = slices.Clone(w.list.rows)
	round.looked = 0
}

func (w *Watch) endRound() {
	round := &w.rounds
	round.running = false
	round.ended++

	if _, total, statuses := text.Tally(round.first); total > 0 {
		w.env.Say("first answers: %s", statuses)
	}
	clear(round.first)
	w.tellOfOutages()

	if w.env.Every > 0 {
		round.next = round.began.Add(w.env.Every)
		return
	}

	// The pause is as long as this round took for the rows that the next one has too.
	again := 0
	for _, r := range w.list.rows {
		if w.needsRound(r) && again < round.looked {
			again++
		}
	}
	perRow := time.Since(round.began) / time.Duration(max(round.looked, 1))
	round.next = time.Now().Add(max(perRow*time.Duration(again), shortestRest))
}

// failure is why a row has no answer, or is not watched.
type failure struct {
	outage
	text string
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
func (w *Watch) tellOfOutages() {
	round := &w.rounds
	missing := map[outage]int{}
	example := map[outage]string{}
	round.untrusted = 0
	for _, r := range w.list.rows {
		switch {
		case r.failure == nil:
		case r.failure.kind == registry.Misdirected:
			round.untrusted++
		default:
			missing[r.failure.outage]++
			example[r.failure.outage] = r.failure.text
		}
	}

	byKind := map[string]int{}
	for _, why := range slices.SortedFunc(maps.Keys(missing), outage.compare) {
		byKind[string(why.kind)] += missing[why]
		if !round.warned[why] {
			round.warned[why] = true
			w.env.Say("WARNING: no new answer for %d of %d identifiers, so their last answers are kept: %s: %s", missing[why],
				len(w.list.rows), why.kind, example[why])
		}
	}
	maps.DeleteFunc(round.warned, func(why outage, _ bool) bool { return byKind[string(why.kind)] == 0 })

	if len(missing) == 0 && len(round.missing) > 0 {
		w.env.Say("all identifiers have an answer again")
	}
	round.missing = byKind
}

// Failure returns an error if the last round has left identifiers without an answer.
func (w *Watch) Failure() error {
	round := &w.rounds
	_, total, causes := text.Tally(round.missing)
	var problems []string
	if total > 0 {
		problems = append(problems, fmt.Sprintf("%d of %d identifiers could not be resolved this time: %s",
			total, len(w.list.rows), causes))
	}
	if round.untrusted > 0 {
		problems = append(problems, fmt.Sprintf("%d of %d identifiers are not watched, since their country is not trusted: "+
			"add it to --trust, or use --zone", round.untrusted, len(w.list.rows)))
	}
	if w.list.malformed > 0 {
		lines := text.Counted(w.list.malformed, "line of the list has", "lines of the list have")
		problems = append(problems, lines+" a malformed identifier")
	}

	var kind registry.Kind
	switch {
	case round.missing[string(registry.Unverifiable)] > 0:
		kind = registry.Unverifiable
	case total > 0:
		kind = registry.Unavailable
	case round.untrusted > 0:
		kind = registry.Misdirected
	case w.list.malformed > 0:
		kind = registry.Invalid
	default:
		return nil
	}
	return registry.Errorf(kind, "%s", strings.Join(problems, "; "))
}
