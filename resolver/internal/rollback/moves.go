package rollback

import (
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// This file checks that a passport's histories in several countries are consistent. A stay is one period that a passport spends
// in a country. A source registry is one that the passport has left. The source closes the passport's history, and later purges
// that history.

// MoveHistory summarises a moved passport's history, as proved by one country.
type MoveHistory struct {
	Country        registry.Country
	TimelineNumber uint64        // timeline of the log that proved the history; 0 for a country's first log
	Head           registry.OpID // empty after a purge

	Openings  map[registry.Country]merkle.Opening  // the passport's entries in each country, including this one
	ClosedIn  map[registry.Country]uint64          // the timeline in which each source registry last closed the history
	ClosedAt  map[registry.Country]registry.Millis // when each source registry last closed the history
	Transfers []registry.OpID                      // transfer operations, including undone ones
}

func (a MoveHistory) purged() bool { return a.Head == "" }

// HistoryContinuity describes whether a passport's history continues the history that a source registry closed.
type HistoryContinuity int

// The results of MoveHistory.ContinuityWith.
const (
	Continues          HistoryContinuity = iota
	DifferentMoveStage                   // the histories show different stages of the move: one country may be lagging
	Contradicts
)

// ContinuityWith compares this history with a source registry's copy, which ends when the passport left that registry.
func (a MoveHistory) ContinuityWith(source MoveHistory) HistoryContinuity {
	carried := a.Openings[source.Country]     // the source's part of the history, according to the new country
	closed := source.Openings[source.Country] // the source's part of the history, according to the source itself

	switch {
	case carried == closed, a.continuesRepeated(source), a.continuesReclosed(source):
		return Continues
	case carried.Count != closed.Count && carried.Count > 0:
		return DifferentMoveStage
	}
	return Contradicts
}

// continuesRepeated reports whether the histories may differ because the source registry has repeated the move. The source does
// so if it lost the move in a restore, and then closes the passport again in a later timeline. Its new history may have any
// length. The destination's copy, from before the restore, is still valid, because the source's earlier log has signed it.
func (a MoveHistory) continuesRepeated(source MoveHistory) bool {
	closedAgainIn, known := source.ClosedIn[source.Country]
	if !known { // the response was cached by an earlier release
		closedAgainIn = source.TimelineNumber
	}
	return a.Openings[source.Country].Count > 0 && a.ClosedIn[source.Country] < closedAgainIn && !source.includesLaterStay(a)
}

// continuesReclosed reports whether a restored source registry has closed one of a.Transfers for a second time. That happens if
// the backup contains the transfer but not the entry that closed it. The restored leader closes the transfer before starting the
// new timeline, so ClosedIn still names the old timeline.
//
// An operation's ID commits to all earlier operations. If a.Transfers includes source.Head, this history therefore contains
// everything that the holder signed in the source's history.
func (a MoveHistory) continuesReclosed(source MoveHistory) bool {
	closedIn, livedThere := a.ClosedIn[source.Country]
	if !livedThere || closedIn >= source.TimelineNumber {
		return false
	}

	// Both histories record when the source closed the transfer. If the source's own history has the later time, the original
	// closing entry was lost and replaced. Otherwise the original entry survived the restore.
	closedAgain := source.ClosedAt[source.Country] > a.ClosedAt[source.Country]
	return closedAgain && slices.Contains(a.Transfers, source.Head)
}

// includesLaterStay is called on a source registry's history. It reports whether the source's history includes a stay abroad that
// is missing from the destination's history. If so, the passport has returned to the source, and the destination's history
// predates that return. The result is false after the source has purged its history.
func (a MoveHistory) includesLaterStay(destination MoveHistory) bool {
	for country, opening := range a.Openings {
		if country != a.Country && opening.Count > destination.Openings[country].Count {
			return true
		}
	}
	return false
}

// restoredSince reports whether a.Country's registry was restored after the passport last left that country. The source's history
// records the timeline in which the passport left. If the source has purged its history, that timeline is unknown, and
// restoredSince reports whether a.Country's registry was ever restored.
func (a MoveHistory) restoredSince(source MoveHistory) bool {
	closedIn, livedThere := source.ClosedIn[a.Country]
	return (livedThere || source.purged()) && closedIn < a.TimelineNumber
}

// PredatesMoveFrom reports whether this history, which ends with a move abroad, is older than the passport's move out of the
// source registry. For example, a passport moves from xa to xb (the source) and back. A lagging node in xa then still says that
// the passport has moved to xb.
func (a MoveHistory) PredatesMoveFrom(source MoveHistory) bool {
	shown := a.Openings[a.Country]
	known := source.Openings[a.Country]
	if shown != known && a.restoredSince(source) { // after a restore, the history may have any length
		return false
	}
	return shown.Count <= known.Count
}

// lacksStay reports whether this history lacks the passport's last stay in a source registry. If the source has purged its
// history, lacksStay is true only if all stays in the source are missing. The rule is narrower after a purge because the
// resolver's repair.Mark may then come from an earlier stay. A truncated history would pass a check against such a mark.
func (a MoveHistory) lacksStay(source MoveHistory) bool {
	carried := a.Openings[source.Country].Count
	if source.purged() {
		return carried == 0
	}
	return carried < source.Openings[source.Country].Count
}

// CountLostMoves returns how many of the passport's moves this history lacks because of a restore. A move is lost if the passport
// returned to an earlier country, and a restore in that country has lost the return. If the result is n, the lost moves are those
// out of sources[:n].
func (a MoveHistory) CountLostMoves(sources []MoveHistory) int {
	next := a
	for i, source := range slices.Backward(sources) {
		if a.lacksStay(source) && next.restoredSince(source) && !a.continuesRepeated(source) {
			return i + 1
		}
		next = source
	}
	return 0
}
