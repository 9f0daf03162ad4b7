package rollback

import (
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// This file checks that the histories of a passport in several countries fit together. A donor is a country that the passport has
// left. It closes the passport's history, and later purges it.

// History summarises what one country has proved of a passport that has moved.
type History struct {
	Country registry.Country
	Epoch   uint64        // of the log that proved it; 0 for a country's first log
	Head    registry.OpID // empty after a purge

	Openings  map[registry.Country]merkle.Opening  // the passport's entries in each country, including this one
	ClosedIn  map[registry.Country]uint64          // the epoch of the log in which each donor last closed it
	ClosedAt  map[registry.Country]registry.Millis // the time of that closing
	Transfers []registry.OpID                      // including undone ones
}

func (a History) purged() bool { return a.Head == "" }

// Fit says how a history relates to that of a donor.
type Fit int

// The results of History.Fit.
const (
	Continues  Fit = iota
	OtherStage     // of the move: one of the countries may be behind
	Contradicts
)

// Fit compares a with the history that a donor had when the passport left it.
func (a History) Fit(donor History) Fit {
	carried := a.Openings[donor.Country]    // the donor's part of the history, according to the new country
	closed := donor.Openings[donor.Country] // the same part, according to the donor

	switch {
	case carried == closed, a.continuesRepeated(donor), a.continuesReclosed(donor):
		return Continues
	case carried.Count != closed.Count && carried.Count > 0:
		return OtherStage
	}
	return Contradicts
}

// continuesRepeated reports whether a continues a move that the donor has lost in a restore, and has closed again in a later log.
// The donor's history may then have any length. Its earlier log has signed the one that a continues.
func (a History) continuesRepeated(donor History) bool {
	closedAgainIn, known := donor.ClosedIn[donor.Country]
	if !known { // an earlier release has cached the answer
		closedAgainIn = donor.Epoch
	}
	return a.Openings[donor.Country].Count > 0 && a.ClosedIn[donor.Country] < closedAgainIn && !donor.knowsLaterStay(a)
}

// continuesReclosed reports whether a restored donor has closed a transfer that a contains. That happens if the backup
// has the transfer but not its closing. The restored leader closes it before it begins the new log, so ClosedIn names
// the old one.
//
// An operation's name covers all earlier operations. So a has everything that the holder signed in the donor's history.
func (a History) continuesReclosed(donor History) bool {
	closedIn, livedThere := a.ClosedIn[donor.Country]
	if !livedThere || closedIn >= donor.Epoch {
		return false
	}

	// A closing that replaces a lost one is the later of the two. An earlier one has outlasted the restore.
	closedAgain := donor.ClosedAt[donor.Country] > a.ClosedAt[donor.Country]
	return closedAgain && slices.Contains(a.Transfers, donor.Head)
}

// knowsLaterStay reports whether a donor's history has a stay abroad that the new country's history lacks. The passport has then
// returned to the donor, and that history is from before the return. A purged donor knows no stay.
func (a History) knowsLaterStay(destination History) bool {
	for country, opening := range a.Openings {
		if country != a.Country && opening.Count > destination.Openings[country].Count {
			return true
		}
	}
	return false
}

// restoredSince reports whether a's country was restored after it had closed the earlier stay that a donor knows of.
// A purged donor cannot tell, so any restore counts.
func (a History) restoredSince(donor History) bool {
	closedIn, livedThere := donor.ClosedIn[a.Country]
	return (livedThere || donor.purged()) && closedIn < a.Epoch
}

// ShowsEarlierStay reports whether a, which says that the passport has moved, is from before the move out of donor. A lagging
// node of a country to which the passport has returned still shows the pointer from the first stay, which leads backwards.
func (a History) ShowsEarlierStay(donor History) bool {
	shown := a.Openings[a.Country]
	known := donor.Openings[a.Country]
	if shown != known && a.restoredSince(donor) { // a new history may have any length
		return false
	}
	return shown.Count <= known.Count
}

// lacksStay reports whether a lacks the passport's last stay in a donor. If the donor has purged that stay, the
// resolver's mark may be from an earlier one, and would pass a history that was cut short. So all stays must be missing then.
func (a History) lacksStay(donor History) bool {
	carried := a.Openings[donor.Country].Count
	if donor.purged() {
		return carried == 0
	}
	return carried < donor.Openings[donor.Country].Count
}

// LostStays returns how many of the first donors are missing in a because a restore has lost the return from them.
func (a History) LostStays(donors []History) int {
	next := a
	for i, d := range slices.Backward(donors) {
		if a.lacksStay(d) && next.restoredSince(d) && !a.continuesRepeated(d) {
			return i + 1
		}
		next = d
	}
	return 0
}
