package resolver

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/internal/follow"
)

// This file hands the followers' verified leaves to callers who keep results of their own. A token names a subject of a log: a
// record, or a strand. Changes lists the tokens that have changed, and Result.Watch those that a result depends on.

// Changes lists what the logs of the followed countries show after a cursor. If there is nothing new, it waits for news until
// ctx ends, and then returns what it has. It makes no request of its own, and stores nothing about the caller.
//
// A caller looks up again each result whose Watch has a changed token, or a token of a country to recheck. It sets Query.After
// to the new cursor. A result that has no Watch must be looked up again later.
func (r *Resolver) Changes(ctx context.Context, after Cursor) (wire.Changes, Cursor) {
	for {
		published := r.fetcher.followers.nextState() // before the read, so that no state is missed
		changes, next := r.changesAfter(after)
		if !maps.Equal(next.marks, after.marks) {
			return changes, next
		}

		select {
		case <-published:
		case <-ctx.Done():
			return changes, next
		}
	}
}

func (r *Resolver) changesAfter(after Cursor) (wire.Changes, Cursor) {
	changes := wire.Changes{AsOf: map[registry.Country]wire.Time{}}
	next := Cursor{map[registry.Country]logMark{}}
	maps.Copy(next.marks, after.marks) // another resolver may follow countries that this one does not

	// The order of a map is random, so a country with a backlog does not always take the whole page.
	for country, w := range r.fetcher.followers.all() {
		state := w.state.Load()
		mark := after.marks[country]
		end := state.mark()
		room := int64(wire.MaxChanged - len(changes.Changed))

		var keys []follow.ShortKey
		switch w.placeOf(mark, state) {
		case notYetKnown:
			continue
		case lostTrack:
			changes.Recheck = append(changes.Recheck, country)
			keys = state.newestChanges(mark.Size, room)
			mark = end
		case inTable:
			var kept bool
			mark.Size = min(end.Size, mark.Size+room)
			keys, kept = state.table.Changed(after.marks[country].Size, mark.Size)
			if !kept { // the table has just dropped them, so the next call finds lostTrack
				changes.More = true
				continue
			}
		}
		for _, key := range keys {
			changes.Changed = append(changes.Changed, tokenOf(country, key))
		}

		if mark.Size == end.Size {
			mark = end
			changes.AsOf[country] = state.proof.AsOf
		} else {
			changes.More = true
		}
		next.marks[country] = mark
	}

	slices.Sort(changes.Changed)
	slices.Sort(changes.Recheck)
	changes.Cursor = next.String()
	return changes, next
}

// mark returns the newest checkpoint whose leaves are all verified.
func (f *followed) mark() logMark {
	if f.table == nil {
		return logMark{}
	}
	return logMark{identityOf(f.proof.Origin, f.reg), f.proof.Size, f.proof.AsOf.Millis()}
}

// newestChanges returns the subjects of at most limit leaves after a size, as far as the table has them. A recheck takes long, and
// these let the caller begin with the results that have really changed.
func (f *followed) newestChanges(after, limit int64) []follow.ShortKey {
	from := max(after, f.proof.Size-limit, f.table.Facts().From)
	if after == 0 || from >= f.proof.Size {
		return nil
	}

	keys, _ := f.table.Changed(from, f.proof.Size)
	return keys
}

// place says what a follower knows of the leaves after a caller's mark.
type place int

const (
	notYetKnown place = iota // the follower must first read newer or older leaves
	lostTrack                // any answer may have changed
	inTable
)

// placeOf also requests the older leaves that a mark needs, as after a restart.
func (w *follower) placeOf(mark logMark, state *followed) place {
	end := state.mark()
	switch {
	case state.table == nil:
		return notYetKnown
	case mark.Log != end.Log && mark.AsOf > end.AsOf: // another resolver has already seen a restore, or new keys
		return notYetKnown
	case mark.Log != end.Log:
		return lostTrack
	}

	facts := state.table.Facts()
	facts.To = end.Size // the table may have grown beyond that checkpoint
	if mark.Size > facts.To || facts.LastBarrier > facts.To {
		return notYetKnown
	}

	switch verdict := follow.Decide(facts, mark.Size); {
	case verdict == follow.Unchanged:
		return inTable
	case verdict == follow.Unread && mark.Size >= state.table.Oldest():
		w.want(mark.Size)
		return notYetKnown
	}
	return lostTrack
}

func tokenOf(country registry.Country, key follow.ShortKey) string {
	return fmt.Sprintf("%s:%016x", country, key)
}

// precedes reports whether an answer is older than the cursor, so that Changes would not list what it lacks.
func (c *Cursor) precedes(a *answer) bool { return c != nil && a.Proof.Size < c.marks[a.country].Size }

// withWatch sets a.Watch if Changes, from the cursor on, lists each change to the answer. It returns a. c may be nil.
func (c *Cursor) withWatch(a *answer, reg Registry) *answer {
	if c == nil || c.precedes(a) || a.Extensible == nil || a.partial || a.past || !a.isVerifiedUnder(reg) {
		return a
	}
	if c.marks[a.country].Log != identityOf(a.Proof.Origin, reg) {
		return a
	}

	for _, subject := range slices.Concat(a.ownSubjects(), a.providerSubjects()) {
		a.Watch = append(a.Watch, tokenOf(a.country, follow.Shorten(subject)))
	}
	a.Watch = sortedSet(a.Watch)
	return a
}

// joinWatch returns the Watch of a result that rests on two answers.
func joinWatch(a, b []string) []string {
	if a == nil || b == nil {
		return nil
	}
	return sortedSet(slices.Concat(a, b))
}

func sortedSet(tokens []string) []string {
	slices.Sort(tokens)
	return slices.Compact(tokens)
}
