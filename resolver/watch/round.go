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

// This file polls the rows that the change feed does not cover. A round is one pass over all those rows. Outages are reported at
// the end of each round.

// shortestRest is the minimum pause between two rounds if Env.RoundInterval is 0.
const shortestRest = 5 * time.Second

type rounds struct {
	running bool
	began   time.Time
	next    time.Time // start of the next round
	ended   int       // number of completed rounds

	left   []*row         // the rows that the running round has not reached
	looked int            // number of rows looked up in the running round
	first  map[string]int // number of rows, by status, that got their first result since the last round

	missing map[string]int // number of rows, by error kind, that had no result after the last round
	// warned holds the outages that were already reported. An entry is removed once lookups stop failing with its error kind.
	warned    map[outage]bool
	untrusted int // number of identifiers whose country is not in the trust file or zone
}

// nextOfRound returns the next batch of rows to poll, and first starts a round if one is due. It ends the round if no rows are
// left.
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

	if _, total, statuses := text.SummariseCounts(round.first); total > 0 {
		w.env.Logf("first answers: %s", statuses)
	}
	clear(round.first)
	w.reportOutages()

	if w.env.RoundInterval > 0 {
		round.next = round.began.Add(w.env.RoundInterval)
		return
	}

	// Pause for as long as the next round is expected to take. The estimate uses this round's time per row.
	again := 0
	for _, r := range w.list.rows {
		if w.needsRound(r) && again < round.looked {
			again++
		}
	}
	perRow := time.Since(round.began) / time.Duration(max(round.looked, 1))
	round.next = time.Now().Add(max(perRow*time.Duration(again), shortestRest))
}

// failure describes why a row's lookup returned no result, or why the row is not watched.
type failure struct {
	outage
	text string
}

// outage is the class of a failed lookup. Failures of the same class are reported together.
type outage struct {
	kind  registry.Kind
	cause cause.Cause
}

func (o outage) compare(other outage) int {
	return cmp.Or(cmp.Compare(o.kind, other.kind), cmp.Compare(o.cause, other.cause))
}

// reportOutages warns once for each cause of failed lookups, and reports when all lookups succeed again.
func (w *Watch) reportOutages() {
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
			w.env.Logf("WARNING: no new answer for %d of %d identifiers, so their last answers are kept: %s: %s", missing[why],
				len(w.list.rows), why.kind, example[why])
		}
	}
	maps.DeleteFunc(round.warned, func(why outage, _ bool) bool { return byKind[string(why.kind)] == 0 })

	if len(missing) == 0 && len(round.missing) > 0 {
		w.env.Logf("all identifiers have an answer again")
	}
	round.missing = byKind
}

// LastRoundError returns an error if the last round left any identifier without a result, or if the list has malformed lines.
func (w *Watch) LastRoundError() error {
	round := &w.rounds
	_, total, causes := text.SummariseCounts(round.missing)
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
		lines := text.CountWithNoun(w.list.malformed, "line of the list has", "lines of the list have")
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
