// Package trees keeps the log and the map of a registry (DESIGN 11) in the database of the state. Package
// merkle computes them; this package stores what it returns, and reads it again.
//
// All rows here follow from the journal. So they are local to a node, and no part of the state hash. A seal
// writes them in the batch that also writes its entry of the journal. So after a crash, the log is never
// ahead of the journal.
//
//	key                                value
//	lH                                 size of the log 8 ‖ its root 32 ‖ root of the map 32
//	lL ‖ level 1 ‖ index 8 ‖ place 1   hashes of a tile, from this place on (merkle.Piece)
//	lM ‖ subject 32                    the openings of a subject (merkle.Row)
//	lB ‖ name                          the hash of a bucket of the map
//	lC ‖ subject 32 ‖ count 8          the chain of a strand after count leaves 32 ‖ its next leaf 82
//
// The log and the map do not grow with each entry of the journal, but with each seal. Until then, the entries
// wait in the journal. A state that has no seals yet, because its level is too low, is followed in the
// background with [Trees.Append].
package trees
