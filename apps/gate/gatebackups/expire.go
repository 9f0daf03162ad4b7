package gatebackups

import (
	"slices"
	"time"

	"github.com/dcann/dcann/internal/backups"
)

// ExpiredPieces returns the pieces that predate the oldest backup in newest's series, and that no restore needs. Pieces of
// another timeline expire only when that timeline has no backup left, and they all predate the provider's oldest backup.
func ExpiredPieces(pieces []piece, remaining []backups.Backup, newest backups.Backup) []piece {
	owner := backups.OwnerOf(newest.Series)
	oldestOfSeries := newest.Time
	oldestOfOwner := newest.Time
	inUse := map[string]bool{newest.Timeline: true}
	for _, b := range slices.Backward(remaining) {
		if backups.OwnerOf(b.Series) != owner {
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

	pieces = backups.FilterPieces(pieces, func(p piece) bool { return p.Owner == owner })
	for _, p := range pieces {
		if !p.Time.Before(oldestOfOwner) {
			inUse[p.Timeline] = true
		}
	}

	old := backups.FilterPieces(pieces, func(p piece) bool { return !inUse[p.Timeline] })
	own := backups.FilterPieces(pieces, func(p piece) bool { return p.Timeline == newest.Timeline })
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
	kept := backups.FilterPieces(tree.pieces, func(p piece) bool { return !p.Time.Before(cutoff) })
	kept = append(kept, backups.TipsOf(tree.pieces)...)

	needed := map[string]bool{}
	for _, last := range kept {
		for p := range tree.before(last.End) {
			if needed[p.Name] {
				break
			}
			needed[p.Name] = true
		}
	}
	for _, p := range kept {
		needed[p.Name] = true
	}

	return backups.FilterPieces(pieces, func(p piece) bool { return p.Time.Before(cutoff) && !needed[p.Name] })
}
