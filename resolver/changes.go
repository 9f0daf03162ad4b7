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
	r.AwaitChanges(ctx, after)
	return r.changesAfter(after)
}

// AwaitChanges is the wait of Changes. A server calls it first, so that its waiting requests hold no pages in memory.
func (r *Resolver) AwaitChanges(ctx context.Context, after Cursor) {
	for ctx.Err() == nil {
		published := r.fetcher.followers.nextState() // before the read, so that no state is missed
		if r.hasNews(after) {
			return
		}

		select {
		case <-published:
		case <-ctx.Done():
		}
	}
}

// hasNews reports whether changesAfter would advance the cursor.
func (r *Resolver) hasNews(after Cursor) bool {
	for country, w := range r.fetcher.followers.all() {
		state := w.state.Load()
		mark := after.marks[country]
		if place := w.placeOf(mark, state); place == lostTrack || place == inTable && mark.Size < state.mark.Size {
			return true
		}
	}
	return false
}

func (r *Resolver) changesAfter(after Cursor) (wire.Changes, Cursor) {
	changes := wire.Changes{AsOf: map[registry.Country]wire.Time{}}
	next := Cursor{map[registry.Country]logMark{}}
	maps.Copy(next.marks, after.marks) // another resolver may follow countries that this one does not

	// The order of a map is random, so a country with a backlog does not always take the whole page.
	for country, w := range r.fetcher.followers.all() {
		state := w.state.Load()
		mark := after.marks[country]
		end := state.mark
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
			if keys, mark, kept = state.changesSince(mark, room); !kept { // so the next call finds lostTrack
				changes.More = true
				continue
			}
		}
		for _, key := range keys {
			changes.Changed = append(changes.Changed, tokenOf(country, key))
		}

		if mark.Size == end.Size {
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

// changesSince returns the subjects of at most limit leaves after a mark, and the mark after them. kept is false if the table has
// just dropped these leaves.
func (f *followed) changesSince(mark logMark, limit int64) (_ []follow.ShortKey, next logMark, kept bool) {
	next = logMark{Log: mark.Log, Size: min(f.mark.Size, mark.Size+limit)}
	if next.Content, kept = f.table.Fingerprint(next.Size); !kept {
		return nil, mark, false
	}

	keys, kept := f.table.Changed(mark.Size, next.Size)
	return keys, next, kept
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
	if state.table == nil {
		return notYetKnown
	}

	end := state.mark
	facts := state.table.Facts() // first, so that contradicts sees every leaf that these facts cover
	if mark.Log != end.Log || state.contradicts(mark) {
		if mark.Content.Second() > end.Content.Second() { // another resolver has already seen a restore, a rollback or new keys
			return notYetKnown
		}
		return lostTrack
	}

	facts.To = end.Size // the table may have grown beyond that checkpoint
	if mark.Size > facts.To || facts.LastBarrier > facts.To {
		return notYetKnown
	}

	last := mark.Size - 1 // this leaf shows whether the mark is of the same branch
	switch {
	case follow.Decide(facts, mark.Size) == follow.Unknown: // a later leaf may affect every answer
		return lostTrack
	case last >= facts.From:
		return inTable
	case last > state.table.Oldest():
		w.want(last)
		return notYetKnown
	}
	return lostTrack
}

// contradicts reports whether a mark is known to be of another branch of the followed log, as after a rollback of the registry.
func (f *followed) contradicts(mark logMark) bool {
	if mark.Log != f.mark.Log {
		return false
	}
	if mark.Size > f.mark.Size { // within one log, time never goes back
		return mark.Content.Second() < f.mark.Content.Second()
	}

	known, kept := f.table.Fingerprint(mark.Size)
	return kept && !mark.Content.Matches(known)
}

func tokenOf(country registry.Country, key follow.ShortKey) string {
	return fmt.Sprintf("%s:%016x", country, key)
}

// precedes reports whether an answer is older than the cursor, so that Changes would not list what it lacks.
func (c *Cursor) precedes(a *answer) bool { return a.Proof.Size < c.marks[a.country].Size }

// suits reports whether a cached answer can serve a lookup with this cursor, which may be nil. An answer that was fetched before
// its country was followed cannot get tokens.
func (f *followers) suits(c *Cursor, a *answer) bool {
	if c == nil {
		return true
	}
	lacksTokens := a.Extensible == nil && a.canBeExtended() && f.of(a.country) != nil
	return !c.precedes(a) && !lacksTokens
}

// withWatch sets a.Watch if Changes, from the cursor on, lists each change to the answer. It returns a. c may be nil.
func (f *followers) withWatch(c *Cursor, a *answer, reg Registry) *answer {
	if c == nil || c.precedes(a) || a.Extensible == nil || a.partial || a.past || !a.isVerifiedUnder(reg) {
		return a
	}
	mark := c.marks[a.country]
	if mark.Log != identityOf(a.Proof.Origin, reg) {
		return a
	}
	if w := f.of(a.country); w != nil && w.state.Load().contradicts(mark) {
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
