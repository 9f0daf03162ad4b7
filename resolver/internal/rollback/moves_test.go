package rollback

import (
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// A passport had 3 entries when it moved from xa to xb, which now serves it. Country xa was then restored, and has since closed
// the passport again, with 6 entries.
func TestHistoriesMayDifferOnlyIfLostMoveWasRepeated(t *testing.T) {
	type openings = map[registry.Country]merkle.Opening
	shown := MoveHistory{Country: "xb", Openings: openings{"xa": {Count: 3}}, ClosedIn: map[registry.Country]uint64{"xa": 0}}
	shown.ClosedAt = map[registry.Country]registry.Millis{"xa": 2}
	shown.Transfers = []registry.OpID{"transfer"}

	for name, test := range map[string]struct {
		timeline uint64
		closedIn uint64
		openings openings
		accepted bool
	}{
		"the lost move was repeated":             {5, 5, openings{"xa": {Count: 6}}, true},
		"the closing outlasted the restore":      {5, 0, openings{"xa": {Count: 6}}, false},
		"only the hash differs, in that closing": {5, 0, openings{"xa": {Count: 3, Chain: merkle.Hash{1}}}, false},
		"it returned, and left again":            {5, 5, openings{"xa": {Count: 6}, "xb": {Count: 3}}, false},
		"there was no restore":                   {0, 0, openings{"xa": {Count: 6}}, false},
	} {
		source := MoveHistory{Country: "xa", Head: "transfer", Openings: test.openings, ClosedAt: shown.ClosedAt}
		source.TimelineNumber = test.timeline
		source.ClosedIn = map[registry.Country]uint64{"xa": test.closedIn}
		if got := shown.ContinuityWith(source); (got == Continues) != test.accepted {
			t.Errorf("%s: got %v, want it accepted: %t", name, got, test.accepted)
		}
	}
}

// Country xa was restored, and serves a passport. The source registry xb says that the passport moved to xa after 6 entries.
func TestLostMovesAreCountedAfterDestinationIsRestored(t *testing.T) {
	type openings = map[registry.Country]merkle.Opening
	for name, test := range map[string]struct {
		carried  uint64 // number of xb's entries in the history that xa serves
		purged   bool
		closedIn uint64 // the timeline in which xa closed the passport, according to xb
		lost     int
	}{
		"the stay is missing":                      {lost: 1},
		"the second stay is missing":               {carried: 3, lost: 1},
		"the stay is missing, and purged":          {purged: true, lost: 1},
		"the second stay is missing, and purged":   {carried: 3, purged: true},
		"the restore was before the passport left": {closedIn: 5},
		"nothing is missing":                       {carried: 6},
	} {
		shown := MoveHistory{Country: "xa", Openings: openings{"xb": {Count: test.carried}}}
		shown.TimelineNumber = 5
		source := MoveHistory{Country: "xb", Openings: openings{"xb": {Count: 6}}}
		if !test.purged {
			source.Head = "transfer"
			source.ClosedIn = map[registry.Country]uint64{"xa": test.closedIn, "xb": 0}
		}

		if got := shown.CountLostMoves([]MoveHistory{source}); got != test.lost {
			t.Errorf("%s: %d stays count as lost, want %d", name, got, test.lost)
		}
	}
}

// Country xb serves a history that disagrees with the source registry, xa, about the entry with which xa closed the passport.
// Both versions of that entry belong to xa's first timeline.
func TestRestoredRegistryMayRepeatOutgoingMove(t *testing.T) {
	type openings = map[registry.Country]merkle.Opening
	shown := MoveHistory{Country: "xb", Openings: openings{"xa": {Count: 5}}, ClosedIn: map[registry.Country]uint64{"xa": 0},
		ClosedAt: map[registry.Country]registry.Millis{"xa": 2}, Transfers: []registry.OpID{"undone", "final"}}

	for name, test := range map[string]struct {
		timeline uint64
		head     registry.OpID
		count    uint64
		closedAt registry.Millis
		accepted bool
	}{
		"the same transfer":                           {5, "final", 5, 4, true},
		"a transfer that was undone later":            {5, "undone", 3, 4, true},
		"a transfer that was closed, and then undone": {5, "undone", 3, 1, false},
		"the source's closing is the earlier one":     {5, "final", 5, 1, false},
		"another history of the same length":          {5, "forked", 5, 4, false},
		"there was no restore":                        {0, "final", 5, 4, false},
	} {
		source := MoveHistory{Country: "xa", Openings: openings{"xa": {Count: test.count, Chain: merkle.Hash{1}}}}
		source.Head = test.head
		source.ClosedAt = map[registry.Country]registry.Millis{"xa": test.closedAt}
		source.TimelineNumber = test.timeline
		source.ClosedIn = map[registry.Country]uint64{"xa": 0}
		if got := shown.ContinuityWith(source); (got == Continues) != test.accepted {
			t.Errorf("%s: got %v, want it accepted: %t", name, got, test.accepted)
		}
	}
}

// The passport had 3 entries in xa before it moved to xb, and xb says that it has returned to xa. But xa says that the passport
// has moved away.
func TestStaleMovedStatusIsDetectedAfterPassportReturns(t *testing.T) {
	type openings = map[registry.Country]merkle.Opening
	source := MoveHistory{Country: "xb", Head: "transfer", Openings: openings{"xa": {Count: 3}}, ClosedIn: map[registry.Country]uint64{"xa": 0}}

	for name, test := range map[string]struct {
		count, timeline uint64
		earlier         bool
	}{
		"a lagging node":                    {3, 0, true},
		"it has left again":                 {7, 0, false},
		"a restore has lost the return":     {3, 5, true},
		"a shorter history after a restore": {2, 5, false},
	} {
		shown := MoveHistory{Country: "xa", TimelineNumber: test.timeline, Openings: openings{"xa": {Count: test.count}}}
		if got := shown.PredatesMoveFrom(source); got != test.earlier {
			t.Errorf("%s: got %t, want %t", name, got, test.earlier)
		}
	}
}
