package resolver

import (
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// Country xb shows a passport that left xa with 3 entries, before xa was restored. Now xa has closed it with 6.
func TestRestoreOfDonorExcusesOnlyTheSameStay(t *testing.T) {
	type openings = map[registry.Country]merkle.Opening
	shown := &answer{country: "xb", Openings: openings{"xa": {Count: 3}}, ClosedIn: map[registry.Country]uint64{"xa": 0}}

	for name, test := range map[string]struct {
		origin   string
		closedIn uint64
		openings openings
		accepted bool
	}{
		"the lost move was repeated":             {"xa.example/xa/5", 5, openings{"xa": {Count: 6}}, true},
		"the closing outlasted the restore":      {"xa.example/xa/5", 0, openings{"xa": {Count: 6}}, false},
		"only the hash differs, in that closing": {"xa.example/xa/5", 0, openings{"xa": {Count: 3, Chain: merkle.Hash{1}}}, false},
		"it returned, and left again":            {"xa.example/xa/5", 5, openings{"xa": {Count: 6}, "xb": {Count: 3}}, false},
		"there was no restore":                   {"xa.example/xa", 0, openings{"xa": {Count: 6}}, false},
	} {
		donor := &answer{country: "xa", Openings: test.openings}
		donor.Proof.Origin = test.origin
		donor.ClosedIn = map[registry.Country]uint64{"xa": test.closedIn}
		if err := shown.continues([]*answer{donor}); (err == nil) != test.accepted {
			t.Errorf("%s: got %v, want it accepted: %t", name, err, test.accepted)
		}
	}
}

// Country xa was restored, and shows a passport. The donor xb says that the passport has moved there after 6 entries.
func TestRestoreOfDestinationLosesStays(t *testing.T) {
	type openings = map[registry.Country]merkle.Opening
	for name, test := range map[string]struct {
		carried  uint64 // entries of xb in the history that xa shows
		purged   bool
		closedIn uint64 // the log of xa that closed the passport, according to xb
		lost     int
	}{
		"the stay is missing":                      {lost: 1},
		"the second stay is missing":               {carried: 3, lost: 1},
		"the stay is missing, and purged":          {purged: true, lost: 1},
		"the second stay is missing, and purged":   {carried: 3, purged: true},
		"the restore was before the passport left": {closedIn: 5},
		"nothing is missing":                       {carried: 6},
	} {
		shown := &answer{country: "xa", Openings: openings{"xb": {Count: test.carried}}}
		shown.Proof.Origin = "xa.example/xa/5"
		donor := &answer{country: "xb", Openings: openings{"xb": {Count: 6}}}
		if !test.purged {
			donor.Head = "transfer"
			donor.ClosedIn = map[registry.Country]uint64{"xa": test.closedIn, "xb": 0}
		}

		if got := shown.lostStays([]*answer{donor}); got != test.lost {
			t.Errorf("%s: %d stays count as lost, want %d", name, got, test.lost)
		}
	}
}

// The donor's closing differs from the one that xb shows, and is dated before any restore.
func TestRestoredDonorMayCloseTheSameTransferAgain(t *testing.T) {
	type openings = map[registry.Country]merkle.Opening
	shown := &answer{country: "xb", Openings: openings{"xa": {Count: 5}}, ClosedIn: map[registry.Country]uint64{"xa": 0},
		Transfers: []registry.OpID{"undone", "final"}}

	for name, test := range map[string]struct {
		origin   string
		head     registry.OpID
		count    uint64
		accepted bool
	}{
		"the same transfer":                  {"xa.example/xa/5", "final", 5, true},
		"a transfer that was undone later":   {"xa.example/xa/5", "undone", 3, true},
		"another history of the same length": {"xa.example/xa/5", "forked", 5, false},
		"there was no restore":               {"xa.example/xa", "final", 5, false},
	} {
		donor := &answer{country: "xa", Openings: openings{"xa": {Count: test.count, Chain: merkle.Hash{1}}}}
		donor.Head = test.head
		donor.Proof.Origin = test.origin
		donor.ClosedIn = map[registry.Country]uint64{"xa": 0}
		if err := shown.continues([]*answer{donor}); (err == nil) != test.accepted {
			t.Errorf("%s: got %v, want it accepted: %t", name, err, test.accepted)
		}
	}
}

func TestCachedMoveWithoutTransfersIsOutdated(t *testing.T) {
	cached := &answer{Openings: map[registry.Country]merkle.Opening{"xa": {Count: 3}}}
	if cached.outdated() {
		t.Error("a purged donor's result is outdated, although it can have no transfers")
	}

	cached.Head = "transfer"
	if !cached.outdated() {
		t.Error("a result that was cached without its transfers is not fetched again")
	}

	cached.Transfers = []registry.OpID{cached.Head}
	if cached.outdated() {
		t.Error("a result with its transfers is outdated")
	}
}
