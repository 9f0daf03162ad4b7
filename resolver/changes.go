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

// This file implements the change feed, with which callers invalidate their own caches. The feed is built from the log leaves
// that the followers have verified. A token names a subject of a log: a record or a strand. Changes lists the tokens that have
// changed, and Result.Watch lists the tokens that a result depends on.

// Changes returns the changes in the followed countries' logs after a cursor, and the next cursor. If there are no changes, it
// waits until one arrives or ctx ends. It sends no requests itself, and stores nothing about the caller.
//
// The caller must repeat a lookup if the result's Watch contains a changed token, or any token of a country in Recheck. The
// repeated lookup must set Query.After to the new cursor. The feed does not cover a result that has no Watch. The caller must
// repeat that result's lookup later, without waiting for the feed.
func (r *Resolver) Changes(ctx context.Context, after Cursor) (wire.Changes, Cursor) {
	r.AwaitChanges(ctx, after)
	return r.changesAfter(after)
}

// AwaitChanges blocks until Changes has something to report after the cursor, or ctx ends. A server calls it before Changes, so
// that a waiting request holds no response page in memory.
func (r *Resolver) AwaitChanges(ctx context.Context, after Cursor) {
	for ctx.Err() == nil {
		published := r.fetcher.followers.nextState() // subscribe before checking, so that no update is missed
		if r.hasChanges(after) {
			return
		}

		select {
		case <-published:
		case <-ctx.Done():
		}
	}
}

// hasChanges reports whether changesAfter would advance the cursor.
func (r *Resolver) hasChanges(after Cursor) bool {
	for country, w := range r.fetcher.followers.all() {
		state := w.state.Load()
		pos := after.positions[country]
		if covered := w.coverageOf(pos, state); covered == lostTrack || covered == inTable && pos.Size < state.position.Size {
			return true
		}
	}
	return false
}

func (r *Resolver) changesAfter(after Cursor) (wire.Changes, Cursor) {
	changes := wire.Changes{AsOf: map[registry.Country]wire.Time{}}
	next := Cursor{map[registry.Country]logPosition{}}
	maps.Copy(next.positions, after.positions) // another resolver may follow countries that this one does not

	// Go iterates over a map in random order, so a country with a backlog cannot crowd the other countries out of every page.
	for country, w := range r.fetcher.followers.all() {
		state := w.state.Load()
		pos := after.positions[country]
		end := state.position
		room := int64(wire.MaxChanged - len(changes.Changed))

		var keys []follow.ShortKey
		switch w.coverageOf(pos, state) {
		case notYetKnown:
			continue
		case lostTrack:
			changes.Recheck = append(changes.Recheck, country)
			keys = state.newestChanges(pos.Size, room)
			pos = end
		case inTable:
			var kept bool
			if keys, pos, kept = state.changesSince(pos, room); !kept { // the leaves are gone, so the next call sets Recheck
				changes.More = true
				continue
			}
		}
		for _, key := range keys {
			changes.Changed = append(changes.Changed, tokenOf(country, key))
		}

		if pos.Size == end.Size {
			changes.AsOf[country] = state.proof.AsOf
		} else {
			changes.More = true
		}
		next.positions[country] = pos
	}

	slices.Sort(changes.Changed)
	slices.Sort(changes.Recheck)
	changes.Cursor = next.String()
	return changes, next
}

// changesSince returns the subjects of the leaves after pos, and the position that follows those leaves. The limit is the maximum
// number of leaves. The result "kept" is false if the leaves have just been dropped from the table.
func (f *followed) changesSince(pos logPosition, limit int64) (_ []follow.ShortKey, next logPosition, kept bool) {
	next = logPosition{Log: pos.Log, Size: min(f.position.Size, pos.Size+limit)}
	if next.Content, kept = f.table.Fingerprint(next.Size); !kept {
		return nil, pos, false
	}

	keys, kept := f.table.ChangedSubjects(pos.Size, next.Size)
	return keys, next, kept
}

// newestChanges returns the subjects of the newest leaves, up to the given limit. It skips the leaves before position "after",
// and those that have been dropped from f.table. Rechecking a whole country is slow, so this list lets the caller start with the
// subjects that are known to have changed.
func (f *followed) newestChanges(after, limit int64) []follow.ShortKey {
	from := max(after, f.proof.Size-limit, f.table.SummarizeChanges().From)
	if after == 0 || from >= f.proof.Size {
		return nil
	}

	keys, _ := f.table.ChangedSubjects(from, f.proof.Size)
	return keys
}

// coverage says whether a follower can list the leaves after a caller's log position.
type coverage int

const (
	notYetKnown coverage = iota // the follower must first read newer or older leaves
	lostTrack                   // the changes cannot be listed, so any answer may have changed
	inTable
)

// coverageOf reports whether the follower can list the leaves after pos. If that needs older leaves, as after a restart, it
// requests them.
func (w *follower) coverageOf(pos logPosition, state *followed) coverage {
	if state.table == nil {
		return notYetKnown
	}

	end := state.position
	// The table grows concurrently. Summarise it first, so that state.contradicts sees every leaf that the summary covers.
	facts := state.table.SummarizeChanges()
	if pos.Log != end.Log || state.contradicts(pos) {
		if pos.Content.LastLeafUnixSeconds() > end.Content.LastLeafUnixSeconds() { // another resolver has already seen a restore, a rollback or new keys
			return notYetKnown
		}
		return lostTrack
	}

	facts.To = end.Size // the table may already cover more leaves than end.Size
	if pos.Size > facts.To || facts.LastBarrier > facts.To {
		return notYetKnown
	}

	last := pos.Size - 1 // the table needs this leaf to check that pos is on the same branch of the log
	switch {
	case follow.ChangeStatusSince(facts, pos.Size) == follow.Unknown: // a later leaf may affect every answer
		return lostTrack
	case last >= facts.From:
		return inTable
	case last > state.table.OldestLeafToKeep():
		w.want(last)
		return notYetKnown
	}
	return lostTrack
}

// The method contradicts reports whether pos is known to be on another branch of the followed log, as after a rollback of the
// registry.
func (f *followed) contradicts(pos logPosition) bool {
	if pos.Log != f.position.Log {
		return false
	}
	if pos.Size > f.position.Size { // on one branch, a larger log never ends at an earlier time
		return pos.Content.LastLeafUnixSeconds() < f.position.Content.LastLeafUnixSeconds()
	}

	known, kept := f.table.Fingerprint(pos.Size)
	return kept && !pos.Content.Matches(known)
}

func tokenOf(country registry.Country, key follow.ShortKey) string {
	return fmt.Sprintf("%s:%016x", country, key)
}

// isAheadOf reports whether the cursor is past the answer's checkpoint. In that case, Resolver.Changes would never report a
// change that lies between the checkpoint and the cursor.
func (c *Cursor) isAheadOf(a *answer) bool { return a.Proof.Size < c.positions[a.country].Size }

// canServe reports whether a cached answer can serve a lookup with cursor c, which may be nil. It returns false for an answer
// that is older than the cursor. It also returns false for an answer that was fetched before the resolver followed the answer's
// country, because such an answer has no Watch tokens.
func (f *followers) canServe(c *Cursor, a *answer) bool {
	if c == nil {
		return true
	}
	lacksTokens := a.Extensible == nil && a.canBeExtended() && f.of(a.country) != nil
	return !c.isAheadOf(a) && !lacksTokens
}

// withWatch returns the answer, with a.Watch set if possible. Watch is set only if Resolver.Changes will report every change to
// the answer from the cursor onwards. The cursor may be nil.
func (f *followers) withWatch(c *Cursor, a *answer, reg Registry) *answer {
	if c == nil || c.isAheadOf(a) || a.Extensible == nil || a.partial || a.past || !a.isVerifiedUnder(reg) {
		return a
	}
	pos := c.positions[a.country]
	if pos.Log != identityOf(a.Proof.Origin, reg) {
		return a
	}
	if w := f.of(a.country); w != nil && w.state.Load().contradicts(pos) {
		return a
	}

	for _, subject := range slices.Concat(a.ownSubjects(), a.providerSubjects()) {
		a.Watch = append(a.Watch, tokenOf(a.country, follow.ShortKeyOf(subject)))
	}
	a.Watch = sortedSet(a.Watch)
	return a
}

// joinWatch merges the Watch tokens of two answers that a result depends on. It returns nil if either answer has none.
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
