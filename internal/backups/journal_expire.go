package backups

import (
	"slices"
	"time"
)

// expiredPieces returns the pieces that predate the oldest backup in newest's series, and that no restore needs. Pieces of
// another timeline expire only when that timeline has no backup left, and they all predate the provider's oldest backup.
func expiredPieces(pieces []piece, backups []Backup, newest Backup) []piece {
	owner := ownerOf(newest.Series)
	oldestOfSeries := newest.Time
	oldestOfOwner := newest.Time
	inUse := map[string]bool{newest.Timeline: true}
	for _, b := range slices.Backward(backups) {
		if ownerOf(b.Series) != owner {
			continue
		}
		inUse[b.Timeline] = true
		if b.Time.After(newest.Time) {
			continue
		}

		oldestOfOwner = b.Time
		if b.Series == newest.Series && b.Timeline == newest.Timeline {
			oldestOfSeries = b.Time
		}
	}

	pieces = filterPieces(pieces, func(p piece) bool { return p.Owner == owner })
	for _, p := range pieces {
		if !p.time.Before(oldestOfOwner) {
			inUse[p.Timeline] = true
		}
	}

	old := filterPieces(pieces, func(p piece) bool { return !inUse[p.Timeline] })
	own := filterPieces(pieces, func(p piece) bool { return p.Timeline == newest.Timeline })
	for _, ofJournal := range byJournal(own) {
		old = append(old, unneededPieces(ofJournal, oldestOfSeries)...)
	}
	return old
}

// unneededPieces returns one journal's pieces from before cutoff. It keeps the pieces that later ones build on, and the
// pieces that a restore reads. The last copy of a journal therefore never expires, because names do not show whether its
// gate is retired.
func unneededPieces(pieces []piece, cutoff time.Time) []piece {
	tree := linkPieces(pieces)
	kept := filterPieces(tree.pieces, func(p piece) bool { return !p.time.Before(cutoff) })
	kept = append(kept, tipsOf(tree.pieces)...)

	needed := map[string]bool{}
	for _, last := range kept {
		for p := range tree.before(last.end) {
			if needed[p.Name] {
				break
			}
			needed[p.Name] = true
		}
	}
	for _, p := range kept {
		needed[p.Name] = true
	}

	return filterPieces(pieces, func(p piece) bool { return p.time.Before(cutoff) && !needed[p.Name] })
}
